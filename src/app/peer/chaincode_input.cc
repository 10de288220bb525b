#include "app/peer/chaincode_input.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "base/base64.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// The error leaves the text out, since it may be private.
Result<nlohmann::json> ParseInputObject(const std::string& text) try {
  nlohmann::json parsed = nlohmann::json::parse(text);
  if (!parsed.is_object()) return Fail(ErrorCode::kInvalid, "it is no JSON object");
  return parsed;
} catch (const nlohmann::json::parse_error& error) {
  return Fail(ErrorCode::kInvalid, "it is no JSON at character {}; mind the quotes of the shell", error.byte);
} catch (const nlohmann::json::exception&) {
  return Fail(ErrorCode::kInvalid, "it has a number that is too large; write numbers in quotes");
}

}  // namespace

Result<std::vector<std::string>> ParseChaincodeArguments(const std::string& text) {
  auto input = ParseInputObject(text);
  if (!input) return base::Wrap(input.error(), "chaincode argument error");
  std::map<std::string, nlohmann::json> members;
  for (auto member = input->begin(); member != input->end(); ++member) {
    members[base::ToLower(member.key())] = std::move(*member);
  }
  if (!members.contains("args") || input->size() != 1 + members.count("function")) {
    return Fail(ErrorCode::kInvalid,
                "{}empty JSON chaincode parameters must contain the following keys: 'Args' or 'Function' and 'Args'",
                members.empty() ? "" : "non-");
  }
  const nlohmann::json& function = members["function"];
  const nlohmann::json& list = members["args"];
  bool are_strings = (function.is_null() || function.is_string()) && (list.is_null() || list.is_array());
  std::vector<std::string> arguments;
  if (function.is_string() && function != "") arguments.push_back(function);
  for (const nlohmann::json& argument : list) {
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
    std::string encoded = member->is_string() ? member->get<std::string>() : std::string();
    std::erase_if(encoded, [](char letter) { return letter == '\r' || letter == '\n'; });
    auto value = base::DecodeBase64(encoded);
    if (!value || !(member->is_string() || member->is_null())) {
      return Fail(ErrorCode::kInvalid, "error parsing transient string: the value of '{}' is not base64", member.key());
    }
    transient[member.key()] = std::move(*value);
  }
  return transient;
}

}  // namespace grapevine::app
