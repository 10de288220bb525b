// The kinds of keys under which pushed sets wait for their transactions. Internal to the library.
#pragma once

namespace grapevine::privatestore {

// A kind follows the channel's name and a zero byte. An id is the set's name, the digest of its content and that of the
// configuration.
inline constexpr char kConfigKind = 'c';    // id -> collection configuration, size of the content, height, purges
inline constexpr char kContentKind = 'd';   // id -> content
inline constexpr char kAgeKind = 'h';       // height, id -> size, sender, organisation, client, time in seconds
inline constexpr char kUnerasedKind = 't';  // -> nothing: deleted content may still be on the disk

}  // namespace grapevine::privatestore
