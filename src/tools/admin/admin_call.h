// What the handlers of the admin socket share: entries of requests, answers, refusals (admin_protocol.h).
//
// On the server's executor.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/result.h"
#include "base/transport.h"

namespace grapevine::tools {

// An entry of the request; null if it is not there.
nlohmann::json EntryOf(const base::UnaryCall& call, const char* name);
// Empty if it is not there, or no text.
std::string TextOf(const base::UnaryCall& call, const char* name);

void Answer(base::UnaryCall& call, const nlohmann::json& response);
void Refuse(base::UnaryCall& call, const base::Error& error);

}  // namespace grapevine::tools
