// Values as Fabric's command line prints them through Go's libraries. Pure functions.
#pragma once

#include <google/protobuf/message.h>

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/status.h"
#include "peer/transaction.pb.h"

namespace grapevine::tools {

// Returns what encoding/json/v2 makes of the message's Go struct, which is not protobuf's own JSON: empty texts, lists
// and objects are left out, zero and false stay, enums are numbers, and a oneof is an object with capitalised names.
nlohmann::ordered_json GoStruct(const google::protobuf::Message& message);
// Formats JSON as Fabric's command line does, on one line or indented with tabs.
std::string GoJson(const nlohmann::ordered_json& value, bool is_indented);
// Returns protobuf's text format on one line: status:200 payload:"abc".
std::string GoText(const protos::Response& response);
// Returns gRPC's error: "rpc error: code = Unknown desc = ...".
std::string GoText(const base::Status& status);

}  // namespace grapevine::tools
