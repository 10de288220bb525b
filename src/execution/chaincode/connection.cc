#include "chaincode/connection.h"

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/duration.h"
#include "chaincode/json_members.h"

namespace grapevine::chaincode {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::ordered_json;

namespace {

constexpr ByteView kOpen = "{{";
constexpr ByteView kClose = "}}";
// A number without unit counts nanoseconds. Below this it was meant as seconds or milliseconds.
constexpr base::Duration kShortestBareTime = std::chrono::milliseconds(1);

Result<ordered_json> ParseObject(ByteView text, ByteView what) {
  auto parsed = ParsePackageJson(text);
  if (!parsed) return Fail(ErrorCode::kInvalid, "{} is not a JSON object ({})", what, parsed.error().message);
  if (parsed->is_object()) return parsed;
  return Fail(ErrorCode::kInvalid, "{} is not a JSON object", what);
}

Result<ordered_json> ParseValues(ByteView text) {
  auto values = ParseObject(text.empty() ? "{}" : text, "CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG");
  if (!values) values.error().message += R"(; a shell may have removed the quotes of {"peername": "peer0org1"})";
  return values;
}

// What stands for `.a.b`.
Result<std::string> Look(const ordered_json& values, ByteView name) {
  const ordered_json* value = &values;
  ByteView rest = name;
  while (rest.starts_with('.')) {
    rest.remove_prefix(1);
    const ByteView part = rest.substr(0, rest.find('.'));
    rest.remove_prefix(part.size());
    const auto found = value->is_object() ? value->find(std::string(part)) : value->end();
    if (!value->is_object() || found == value->end()) {
      return Fail(ErrorCode::kInvalid,
                  "connection.json asks for '{}', which CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG in the peer's "
                  "environment does not have",
                  name);
    }
    value = &*found;
  }
  if (!rest.empty() || value == &values) {
    return Fail(ErrorCode::kInvalid, "connection.json has '{}' as a template; only names such as .peername are known",
                name);
  }
  return value->is_string() ? value->get<std::string>() : value->dump();
}

Result<std::string> Fill(ByteView text, const Result<ordered_json>& values) {
  std::string filled;
  for (std::size_t open = text.find(kOpen); open != ByteView::npos; open = text.find(kOpen)) {
    filled += text.substr(0, open);
    text.remove_prefix(open + kOpen.size());
    const std::size_t close = text.find(kClose);
    if (close == ByteView::npos) return Fail(ErrorCode::kInvalid, "connection.json has a template that does not end");
    if (!values) return std::unexpected(values.error());
    GRAPEVINE_ASSIGN(const auto& value, Look(*values, base::Trim(text.substr(0, close), " ")));
    filled += value;
    text.remove_prefix(close + kClose.size());
  }
  return filled + std::string(text);
}

// Members of connection.json, with the first thing that is wrong.
class Members {
 public:
  Members(const ordered_json& object, const Result<ordered_json>& values) : object_(object), values_(values) {}

  std::string Text(const char* name) {
    const ordered_json* const found = FindMember(object_, name);
    if (found == nullptr) return "";
    if (!found->is_string()) return Refuse(name, "no text");
    auto filled = Fill(found->get_ref<const std::string&>(), values_);
    if (!filled) result_ = std::unexpected(filled.error());
    return filled.value_or("");
  }
  std::string NeededText(const char* name) {
    std::string text = Text(name);
    return text.empty() && result_ ? Refuse(name, "missing") : text;
  }
  bool Flag(const char* name) {
    const ordered_json* const found = FindMember(object_, name);
    if (found == nullptr) return false;
    if (!found->is_boolean()) Refuse(name, "neither true nor false (without quotes)");
    return found->is_boolean() && found->get<bool>();
  }
  base::Duration Time(const char* name, base::Duration fallback) {
    const ordered_json* const found = FindMember(object_, name);
    if (found == nullptr) return fallback;
    const std::string text = found->is_number() ? found->dump() : Text(name);
    if (text.empty()) return fallback;
    const auto time = base::ParseDuration(text);
    if (!time || *time < base::Duration::zero()) {
      Refuse(name, "no duration such as \"10s\"");
    } else if (base::LacksUnit(text) && text != "0" && *time < kShortestBareTime) {
      Refuse(name, fmt::format("{0} without a unit, which means nanoseconds: write \"{0}s\" or \"{0}ms\"", text));
    }
    return time && *time > base::Duration::zero() ? *time : fallback;
  }
  const Result<void>& result() const { return result_; }

 private:
  std::string Refuse(const char* name, ByteView what) {
    if (result_) result_ = Fail(ErrorCode::kInvalid, "{} of connection.json is {}", name, what);
    return "";
  }

  const ordered_json& object_;
  const Result<ordered_json>& values_;  // an error counts only for a text with places
  Result<void> result_;
};

}  // namespace

Result<Connection> ParseConnection(ByteView text, ByteView values_text) {
  const auto values = ParseValues(values_text);
  GRAPEVINE_ASSIGN(const auto& object, ParseObject(text, "connection.json"));
  Members members(object, values);
  Connection connection;
  connection.address = members.NeededText("address");
  connection.dial_timeout = members.Time("dial_timeout", connection.dial_timeout);
  if (members.Flag("tls_required")) {
    connection.tls.emplace();
    connection.tls->root_certificate = members.NeededText("root_cert");
    connection.tls->server_name = members.Text("domain");
    if (members.Flag("client_auth_required")) {
      connection.tls->client_certificate = members.NeededText("client_cert");
      connection.tls->client_key = members.NeededText("client_key");
    }
  }
  if (!members.result()) return std::unexpected(members.result().error());
  return connection;
}

std::string FormatConnection(const Connection& connection) {
  ordered_json object = {{"address", connection.address},
                         {"dial_timeout", base::FormatDuration(connection.dial_timeout)},
                         {"tls_required", connection.tls.has_value()}};
  if (connection.tls) {
    object["root_cert"] = connection.tls->root_certificate;
    object["domain"] = connection.tls->server_name;
    object["client_auth_required"] = !connection.tls->client_certificate.empty();
    object["client_cert"] = connection.tls->client_certificate;
    object["client_key"] = connection.tls->client_key;
  }
  return object.dump();
}

Result<void> CheckServiceValues(ByteView values) {
  const auto parsed = ParseValues(values);
  return parsed ? Result<void>() : std::unexpected(parsed.error());
}

bool IsService(const Package& package) { return EqualsInAnyCase(package.metadata.type, "ccaas"); }

Result<Connection> ConnectionOf(const Package& package, ByteView values) {
  if (!IsService(package)) return Fail(ErrorCode::kInvalid, "docker build failed: docker build is disabled");
  GRAPEVINE_ASSIGN(const auto& connection, ReadCodeFile(package.code, "connection.json"));
  return ParseConnection(connection, values);
}

}  // namespace grapevine::chaincode
