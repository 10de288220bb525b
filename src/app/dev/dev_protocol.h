// What commands say to a running development network, over a socket that is this user's alone. Answers are lines for
// people.
#pragma once

namespace grapevine::app {

// The request of these two is the name of a state, and the answer comes when the network is ready again.
inline constexpr const char* kDevSave = "/grapevine.Dev/Save";
inline constexpr const char* kDevRestore = "/grapevine.Dev/Restore";
// The request is the result of EncodeUserRequest.
inline constexpr const char* kDevAddUser = "/grapevine.Dev/AddUser";

}  // namespace grapevine::app
