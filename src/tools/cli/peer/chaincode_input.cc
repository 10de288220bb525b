#include "cli/peer/chaincode_input.h"

#include <algorithm>
#include <climits>
#include <optional>
#include <utility>

#include "base/base64.h"
#include "base/characters.h"
#include "chaincode/json_members.h"
#include "client/user_json.h"
#include "encoding/json_error.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::ordered_json;

namespace {

// Fabric 3.1.6 refuses such a byte too. Earlier releases send U+FFFD in its place, and so change the user's data.
Result<void> CheckInputEncoding(std::string_view text) {
  for (std::string_view rest = text; !rest.empty();) {
    const std::size_t position = text.size() - rest.size() + 1;
    if (base::TakeCharacter(rest)) continue;
    return Fail(ErrorCode::kInvalid, "byte {} is not UTF-8; convert the script or the input to that encoding",
                position);
  }
  return {};
}

// The parser's own message is not shown, since it quotes the text.
const char* RemedyOfSyntaxError(std::string_view message) {
  const std::string_view reason = encoding::SplitJsonError(message).reason;
  if (reason.contains("surrogate")) return R"(a \u escape there is only half of a UTF-16 surrogate pair)";
  if (reason.contains("control character")) return R"(write line ends and tabs in a string as \n and \t)";
  if (reason.contains("backslash") || reason.contains("hex digits")) return R"(write a backslash in a string as \\)";
  return "mind the quotes of the shell";
}

// Null counts as an empty object, as in Go. The error leaves the text out, since it may be private.
Result<ordered_json> ParseInputObject(const std::string& text) try {
  GRAPEVINE_TRY(CheckInputEncoding(text));
  ordered_json parsed = ParseUserJson(text);
  GRAPEVINE_TRY(ParseStrictJson(text));
  if (parsed.is_null()) return ordered_json::object();
  if (!parsed.is_object()) return Fail(ErrorCode::kInvalid, "it is not a JSON object");
  return parsed;
} catch (const ordered_json::parse_error& error) {
  return Fail(ErrorCode::kInvalid, "it is not JSON at character {}; {}", error.byte, RemedyOfSyntaxError(error.what()));
} catch (const ordered_json::exception&) {
  return Fail(ErrorCode::kInvalid, "it has a number that is too large; write numbers in quotes");
}

// Fabric 2.5 reads bytes from base64 with line ends, from a list of numbers, and from null.
std::optional<std::string> ReadTransientValue(const ordered_json& value) {
  if (value.is_string()) {
    std::string encoded = value.get<std::string>();
    std::erase_if(encoded, [](char letter) { return letter == '\r' || letter == '\n'; });
    return base::DecodeBase64(encoded);
  }
  if (!value.is_array() && !value.is_null()) return std::nullopt;
  std::string bytes;
  for (const ordered_json& byte : value) {
    if (!byte.is_null() && (!byte.is_number_unsigned() || byte.get<std::uint64_t>() > UCHAR_MAX)) return std::nullopt;
    bytes += static_cast<char>(byte.is_null() ? 0 : byte.get<int>());
  }
  return bytes;
}

}  // namespace

Result<std::vector<std::string>> ParseChaincodeArguments(const std::string& text) {
  const auto input = ParseInputObject(text);
  if (!input) return base::Wrap(input.error(), "chaincode argument error");
  const auto has = [&](const char* name) {
    const auto& members = input->get_ref<const ordered_json::object_t&>();
    return std::ranges::any_of(members,
                               [&](const auto& member) { return chaincode::EqualsInAnyCase(member.first, name); });
  };
  if (!has("args") || input->size() != (has("function") ? 2U : 1U)) {
    return Fail(ErrorCode::kInvalid,
                "{}empty JSON chaincode parameters must contain the following keys: 'Args' or 'Function' and 'Args'",
                input->empty() ? "" : "non-");
  }
  const ordered_json* const function = chaincode::FindMember(*input, "function");
  const ordered_json* const list = chaincode::FindMember(*input, "args");
  bool are_strings = (function == nullptr || function->is_string()) && (list == nullptr || list->is_array());
  std::vector<std::string> arguments;
  if (are_strings && function != nullptr && *function != "") arguments.push_back(function->get<std::string>());
  const ordered_json none;
  for (const ordered_json& argument : list != nullptr ? *list : none) {
    are_strings = are_strings && (argument.is_null() || argument.is_string());
    arguments.push_back(argument.is_string() ? argument.get<std::string>() : std::string());
  }
  if (are_strings) return arguments;
  return Fail(ErrorCode::kInvalid, R"(chaincode argument error: Args must be a list of strings, as ["Set","a","1"])");
}

Result<std::map<std::string, std::string>> ParseTransientMap(const std::string& text) {
  std::map<std::string, std::string> transient;
  if (text.empty()) return transient;
  const auto input = ParseInputObject(text);
  if (!input) return base::Wrap(input.error(), "error parsing transient string");
  for (auto member = input->begin(); member != input->end(); ++member) {
    auto value = ReadTransientValue(*member);
    if (!value) {
      return Fail(ErrorCode::kInvalid,
                  "error parsing transient string: the value of '{}' is not base64 or a list of bytes", member.key());
    }
    transient[member.key()] = std::move(*value);
  }
  return transient;
}

}  // namespace grapevine::tools
