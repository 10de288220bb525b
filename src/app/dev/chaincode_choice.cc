#include "app/dev/chaincode_choice.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <utility>

#include "app/client/collections_file.h"
#include "app/client/policy_text.h"
#include "app/dev/running_networks.h"
#include "runtime/platform/read_file.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

// Fabric's rule: letters and digits, in parts that single dashes or underscores join.
bool CanNameChaincode(const std::string& name) {
  bool is_in_part = false;
  for (const char letter : name) {
    const bool is_joint = letter == '-' || letter == '_';
    if (is_joint ? !is_in_part : !std::isalnum(static_cast<unsigned char>(letter))) return false;
    is_in_part = !is_joint;
  }
  return is_in_part;
}

// Shells leave a tilde behind an equals sign as it is.
std::string UserPath(const std::string& typed) {
  const char* const home = std::getenv("HOME");
  return FullPath(typed.starts_with("~/") && home != nullptr ? home + typed.substr(1) : typed);
}

Result<ChaincodeChoice> ChooseOne(const std::string& argument) {
  const std::size_t equals = argument.find('=');
  const std::string path = argument.substr(equals + 1);
  ChaincodeChoice choice{.name = argument.substr(0, equals), .source = path.empty() ? "" : UserPath(path)};
  if (equals == std::string::npos) choice.name = std::filesystem::path(choice.source).filename();
  if (!CanNameChaincode(choice.name)) {
    return Fail(ErrorCode::kInvalid,
                "'{}' is no name of a chaincode, which has letters, digits, and single - or _ between them; write "
                "NAME=PATH",
                choice.name);
  }
  if (choice.source.empty()) return choice;
  std::error_code error;
  if (!std::filesystem::exists(choice.source, error) || choice.source.contains('\n')) {
    return Fail(ErrorCode::kNotFound, "there is no folder or program '{}'; write NAME=PATH", choice.source);
  }
  const std::string collections = choice.source + "/collections_config.json";
  if (std::filesystem::exists(collections, error)) choice.collections_file = collections;
  return choice;
}

// Returns the chaincode that an option is about, and the option's value.
Result<std::pair<ChaincodeChoice*, std::string>> Addressee(std::vector<ChaincodeChoice>& choices, const char* option,
                                                           const std::string& argument) {
  const std::size_t equals = argument.find('=');
  if (equals == std::string::npos && choices.size() == 1) return std::pair(&choices.front(), argument);
  const auto choice = std::ranges::find(choices, argument.substr(0, equals), &ChaincodeChoice::name);
  if (choice != choices.end() && equals != std::string::npos) return std::pair(&*choice, argument.substr(equals + 1));
  return Fail(ErrorCode::kInvalid, "{} {}: begin it with NAME=, the name of a --chaincode", option, argument);
}

}  // namespace

Result<std::string> ReadCollectionsFile(const std::string& path) {
  auto text = runtime::ReadFile(path, "the collections");
  if (!text) return text;
  auto collections = ParseCollections(std::move(*text));
  if (!collections) return base::Wrap(collections.error(), "the collections in '{}'", path);
  return collections;
}

Result<std::vector<ChaincodeChoice>> ChooseChaincodes(const ChaincodeArguments& arguments) {
  std::vector<ChaincodeChoice> choices;
  for (const std::string& argument : arguments.chaincodes) {
    auto choice = ChooseOne(argument);
    if (!choice) return base::Wrap(choice.error(), "--chaincode {}", argument);
    if (std::ranges::count(choices, choice->name, &ChaincodeChoice::name) > 0) {
      return Fail(ErrorCode::kInvalid, "--chaincode {}: the name '{}' is given twice", argument, choice->name);
    }
    choices.push_back(std::move(*choice));
  }
  for (const std::string& argument : arguments.policies) {
    const auto given = Addressee(choices, "--policy", argument);
    if (!given) return std::unexpected(given.error());
    common::ApplicationPolicy policy;
    policy.set_channel_config_policy_reference(given->second);
    if (!given->second.starts_with('/')) {
      auto signatures = ParsePolicyText(given->second);
      if (!signatures) return base::Wrap(signatures.error(), "--policy");
      *policy.mutable_signature_policy() = std::move(*signatures);
    }
    given->first->policy = policy.SerializeAsString();
  }
  for (const std::string& argument : arguments.collections) {
    const auto given = Addressee(choices, "--collections", argument);
    if (!given) return std::unexpected(given.error());
    given->first->collections_file = UserPath(given->second);
  }
  for (const std::string& name : arguments.debugged) {
    const auto choice = std::ranges::find(choices, name, &ChaincodeChoice::name);
    if (choice == choices.end()) return Fail(ErrorCode::kInvalid, "--debug {}: no --chaincode has this name", name);
    choice->is_debugged = true;
  }
  for (const ChaincodeChoice& choice : choices) {
    if (choice.collections_file.empty()) continue;
    if (auto read = ReadCollectionsFile(choice.collections_file); !read) return std::unexpected(read.error());
  }
  return choices;
}

}  // namespace grapevine::app
