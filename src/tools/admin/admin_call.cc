#include "admin/admin_call.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "admin/admin_protocol.h"
#include "client/printable.h"

namespace grapevine::tools {

using base::ErrorCode;
using nlohmann::json;

namespace {

base::StatusCode ToStatusCode(ErrorCode code) {
  if (code == ErrorCode::kCancelled) return base::StatusCode::kCancelled;
  if (code == ErrorCode::kCorrupt) return base::StatusCode::kDataLoss;
  const auto* const known = std::ranges::find(kAdminErrors, code, &AdminError::error);
  return known == kAdminErrors.end() ? base::StatusCode::kInternal : known->status;
}

}  // namespace

json EntryOf(const base::UnaryCall& call, const char* name) {
  const base::ByteView text = call.request();
  const json request = json::parse(text.begin(), text.end(), nullptr, false);
  if (!request.is_object()) return nullptr;
  const auto found = request.find(name);
  return found != request.end() ? *found : json();
}

std::string TextOf(const base::UnaryCall& call, const char* name) {
  const json entry = EntryOf(call, name);
  return entry.is_string() ? entry.get<std::string>() : std::string();
}

void Answer(base::UnaryCall& call, const json& response) {
  call.Respond({.status = {}, .response = base::Bytes(CompactJson(response))});
}

void Refuse(base::UnaryCall& call, const base::Error& error) {
  call.Respond({.status = {.code = ToStatusCode(error.code), .message = error.message, .details = {}}, .response = {}});
}

}  // namespace grapevine::tools
