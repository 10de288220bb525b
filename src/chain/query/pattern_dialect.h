// Says in what CouchDB's regular expressions differ from PCRE2's own: Erlang has tables for Latin-1, and up to its
// release 27 an older PCRE. Internal to the library.
//
// Pure functions, any thread.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::query {

// Returns the tables for pcre2_set_character_tables, which say which bytes are letters, digits and so on.
const std::uint8_t* Latin1Tables();

// Rewrites a pattern so that later releases of PCRE2 read it as 10.42 and CouchDB do: {,2} and {1, 2} are text, \x
// without digits is the byte 0, and (?i) does not apply to \p{Lu}. Error (kInvalid): the pattern has syntax that only
// later releases know.
base::Result<std::string> WithOlderMeaning(base::ByteView pattern);

// Rewrites what the older PCRE takes literally and PCRE2 refuses: unknown escapes such as \y, references \8 and \9, and
// a hyphen behind a class within brackets, as in [\w-.].
std::string WithLiteralsEscaped(base::ByteView pattern);

}  // namespace grapevine::query
