// What commands say to a running development network, over a socket that is this user's alone. Answers are lines for
// people, unless their comment says otherwise.
#pragma once

namespace grapevine::tools {

// The request of these two is the name of a state, and the answer comes when the network is ready again.
inline constexpr const char* kDevSave = "/grapevine.Dev/Save";
inline constexpr const char* kDevRestore = "/grapevine.Dev/Restore";
// The request is the start of a transaction id, and the answer is the JSON of CallLog::DescribeById.
inline constexpr const char* kDevFindCall = "/grapevine.Dev/FindCall";
// The request of these two is the result of EncodeUserRequest.
inline constexpr const char* kDevAddUser = "/grapevine.Dev/AddUser";
inline constexpr const char* kDevRevokeUser = "/grapevine.Dev/RevokeUser";
// The request is a line {"channel", "chaincode", "collection"} and then the file. LoadDevState describes the answer.
inline constexpr const char* kDevLoadState = "/grapevine.Dev/LoadState";
// It works like kAdminKeys, and the request also has "collection" and "organization".
inline constexpr const char* kDevPrivateKeys = "/grapevine.Dev/PrivateKeys";
// The following requests are empty.
inline constexpr const char* kDevHold = "/grapevine.Dev/Hold";
// These two answer when the blocks are committed: {"blocks": [{"channel": "trade", "number": 7, "transactions": 2}]}.
inline constexpr const char* kDevCut = "/grapevine.Dev/Cut";
inline constexpr const char* kDevRelease = "/grapevine.Dev/Release";
// The network may end before its empty answer has left.
inline constexpr const char* kDevStop = "/grapevine.Dev/Stop";

}  // namespace grapevine::tools
