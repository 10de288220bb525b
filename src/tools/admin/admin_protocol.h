// What the command line and a running node say to each other over the node's admin socket: unary calls
// /grapevine.Admin/NAME. Requests and responses are JSON, except that Join takes and Fetch gives a serialised block,
// and Transactions gives a line of JSON for each. Errors are gRPC statuses whose message is for people.
#pragma once

#include <array>
#include <cstddef>

#include "base/result.h"
#include "base/status.h"

namespace grapevine::tools {

// {} -> {"version", "pid", "id", "mspId", "pkiId", "endpoint", "externalEndpoint", "tls", "certificateExpires",
//        "dataFolder", "alive", "dead", "channels": [as GetInfo, {"channel", "stopped": why}, or
//        {"channel", "opening": true} while its ledger is being opened, or {"channel", "paused": true}],
//        "sharedFolder": the folder around "dataFolder" that a Fabric peer uses too; absent if there is none,
//        "bootstrap": [endpoints], "hiddenBecause": why other organisations do not see it; absent if they do,
//        "ready": whether it can serve applications, "notReadyBecause": [reasons]; absent if it can,
//        "warnings": [what could not be deleted at the start]; absent if there are none,
//        "renewalFailure": why renewed certificates and keys are not in use; absent if they are}
inline constexpr const char* kAdminStatus = "/grapevine.Admin/Status";
// {} -> {"channels": ["mychannel", ...]}, stopped ones too, and those whose ledgers are not open yet;
// besides "paused": [names], if there are any
inline constexpr const char* kAdminChannels = "/grapevine.Admin/Channels";
// {"channel"} -> {"channel", "height", "currentBlockHash", "previousBlockHash" (base64, as Fabric has them), "leader",
//                 "leaderPkiId", "delivery", "stateTransfer", "trouble",
//                 "serving": {"state": the name of a node::ServingState, "reason"},
//                 "obstacle": why no block can come, and what would help; absent if one can,
//                 "supply": {"knownHeight", "source", "bytesPerSecond", "trouble": only while it does not advance},
//                 "peers": how many others of the channel it sees, "warnings": [why they refuse it or differ from it],
//                 "rollback": why the node endorses nothing; the last two absent if nothing is wrong,
//                 "unseenOrganizations": [{"mspId", "cause", "reason"}]: those without a living member,
//                 "chaincodes": those that are executed here: [{"name", "version", "sequence", "packageId", "running",
//                 "failure": why it does not run}],
//                 "privateData": {"sets", "bytes": pushed and not committed yet, "missing": committed sets that should
//                                 be here, "trouble": why more may be missing; absent if nothing is wrong,
//                                 "awaited": the oldest awaited set, its holders and the time left; absent if none},
//                 "validation": {"state": building, current, failing, stopped or notJudged, "height", "secondsLeft",
//                                "reason", "disputed": true while peers with another world state outvote it,
//                                "transactions": {"firstBlock", "valid", "invalid", "codes": {name: number}}:
//                                those that were validated since the start, all of them from "firstBlock" on};
//                 absent if the node does not validate transactions,
//                 "agreement": {"block", "peer"}: the last peer that had the same world state; absent if none has yet}
inline constexpr const char* kAdminGetInfo = "/grapevine.Admin/GetInfo";
// serialised common.Block -> {"channel", "height", "notice": optional, what the user should know}
inline constexpr const char* kAdminJoin = "/grapevine.Admin/Join";
// {"folder": of a snapshot, an absolute path} -> as Join
inline constexpr const char* kAdminJoinBySnapshot = "/grapevine.Admin/JoinBySnapshot";
// {"channel"} -> {}
inline constexpr const char* kAdminLeave = "/grapevine.Admin/Leave";
// {"channel"} -> {"dismissed": false if the channel was not in dispute}
inline constexpr const char* kAdminDismissDispute = "/grapevine.Admin/DismissDispute";
// {"channel", "position": "oldest", "newest", "config" or a number} -> serialised common.Block
inline constexpr const char* kAdminFetch = "/grapevine.Admin/Fetch";
// {"channel": optional} -> {"peers": [{"pkiId", "mspId", "endpoint", "externalEndpoint", "alive", "self",
//                           "channels": [{"channel", "height", "leader"}]}]}
inline constexpr const char* kAdminPeers = "/grapevine.Admin/Peers";
// {"channel", "id", "whole": optional, true} ->
// {"id", "channel", "block", "transaction": its place there, from 0 on, "valid", "code", "codeName", "reason", "time",
//  "creator": {"mspId", "subject"}, "configuration": whether it is one; if not: "endorsers": [as creator], "chaincode",
//  "chaincodeVersion", "function"}, and what docs/reference/client-commands.md#transactions lists
inline constexpr const char* kAdminTransaction = "/grapevine.Admin/Transaction";
// {"channel", "block", "transaction": where to begin, "chaincode": optional, only those that concern it, "wait":
//  optional, true} ->
// {"block", "transaction": where to go on}, and behind it a line for each transaction, as docs/develop/off-chain.md has
// them. The answer has as many as fit. It has none if there are no more; with "wait" only after most of a minute.
inline constexpr const char* kAdminTransactions = "/grapevine.Admin/Transactions";
// {"channel", "chaincode", "key", "history": optional, true} ->
// {"channel", "chaincode", "key", "height", "exists", "value" or, if it is no text, "valueBase64", "block",
//  "transaction", "policy": the key's own, if any, "history": [{"block", "transaction", "id", "time", "deleted",
//  "value" or "valueBase64"}], newest first, "historyComplete", "snapshotBlock": the last block of the snapshot with
//  which the ledger begins, if any}
inline constexpr const char* kAdminState = "/grapevine.Admin/State";
// {"channel", "chaincode", "prefix": optional, "start": optional, the first key} ->
// {"keys": [{"key", "value" or "valueBase64", "block", "transaction"}], "next": the start of the rest, if there is one}
inline constexpr const char* kAdminKeys = "/grapevine.Admin/Keys";
// {"channel", "chaincode", "query", "bookmark": optional, "limit": optional} -> what services::RunDirectQuery returns
inline constexpr const char* kAdminQuery = "/grapevine.Admin/Query";
// {"channel"} ->
// {"channel", "height": private data of blocks below it was looked for, "pushed": {"sets", "bytes"}: not committed yet,
//  "collections": [{"chaincode", "collection", "sets", "bytes", "missing", "expired": sets, "purged": keys,
//                   "missingSince", "missingSets": [{"block", "transaction", "id", "since"}], newest block first, the
//                   first ones, "asked": [endpoints or PKI-IDs of who was asked in vain],
//                   "completeness": as PrivateLoss; absent while the world state is not open}],
//  "incompleteQueries": the setting,
//  "unerased": {"purged", "expired", "uncommitted", "fabric"}: whether such removed values may still be on the disk,
//  "comparing": whether the store is being compared with all blocks; absent while that is not known yet,
//  "olderBlocks": {"next", "end"}: those that the store still has to look at; absent if there are none,
//  "lost": {"height": private data of blocks below it was here and is looked for, "since"}; absent if nothing was lost}
inline constexpr const char* kAdminPrivateData = "/grapevine.Admin/PrivateData";
// {"channel", "chaincode", "collection"} ->
// {"state": complete, incomplete, accepted, unchecked or notMember, "lackingKeys": live keys without their values,
//  "mayLackMore": present if that count has ended at its bound,
//  "firstBlock", "lastBlock": of these keys; absent if there are none, "acceptedThrough": a block; absent if no loss is
//  accepted, "refusesQueries", "unacceptedSets": missing sets of shown blocks, with or without live keys,
//  "lastSetBlock": of these sets; both are absent if there are none,
//  "awaitedThrough": the last block that waits for holders behind a partition; only PrivateLoss has it, and only then}
inline constexpr const char* kAdminPrivateLoss = "/grapevine.Admin/PrivateLoss";
// {"channel", "chaincode", "collection", "through": the number of a shown or awaited block, as a text} -> {}
inline constexpr const char* kAdminAcceptLoss = "/grapevine.Admin/AcceptLoss";
// {"channel", "folder": to make, an absolute path; empty: one in the data folder} ->
// {"channel", "folder", "lastBlock", "snapshotHash", "commitHash": both in hexadecimal, the latter empty if there is
// none}
inline constexpr const char* kAdminSnapshot = "/grapevine.Admin/Snapshot";
// {"channel": optional, "caCertsFile": optional, at the peers} ->
// {"endpoint", "tls", "clientCertificates": whether the node demands them, "caCertsFile": empty without TLS,
//  "findings": [{"severity": error, warning or note, "rule", "remedy"}],
//  "channels": [{"channel", "height", "firstBlock", "consensus", "source": the orderer in use, "supplied": whether new
//                blocks come, "orderers": [as the channel has them]}],
//  "overrides": [{"from", "to", "caCertsFile"}], for peer.deliveryclient.addressOverrides of Fabric's peers}
inline constexpr const char* kAdminRelay = "/grapevine.Admin/Relay";

// The errors that a client can tell apart, and their statuses. It takes any other status for kInternal.
struct AdminError {
  base::ErrorCode error;
  base::StatusCode status;
};
inline constexpr std::array<AdminError, 6> kAdminErrors = {{
    {base::ErrorCode::kInvalid, base::StatusCode::kInvalidArgument},
    {base::ErrorCode::kNotFound, base::StatusCode::kNotFound},
    {base::ErrorCode::kDenied, base::StatusCode::kPermissionDenied},
    {base::ErrorCode::kUnavailable, base::StatusCode::kUnavailable},
    {base::ErrorCode::kTimeout, base::StatusCode::kDeadlineExceeded},
    {base::ErrorCode::kExhausted, base::StatusCode::kResourceExhausted},
}};

// The largest answer, in bytes: more than the largest transaction takes as JSON.
inline constexpr std::size_t kMaxAdminAnswer = 1UL << 30;

}  // namespace grapevine::tools
