// What `grapevine dev save` and `restore` say to a running development network, over a socket that is this user's
// alone. The request is the name of a state; the answer, a line for people, comes when the network is ready again.
#pragma once

namespace grapevine::app {

inline constexpr const char* kDevSave = "/grapevine.Dev/Save";
inline constexpr const char* kDevRestore = "/grapevine.Dev/Restore";

}  // namespace grapevine::app
