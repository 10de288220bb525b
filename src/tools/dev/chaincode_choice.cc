#include "dev/chaincode_choice.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <utility>

#include "client/collections_file.h"
#include "client/policy_signers.h"
#include "client/policy_text.h"
#include "dev/check/findings.h"
#include "dev/dev_files.h"
#include "project/yaml_tree.h"
#include "validation/system_chaincodes.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

bool IsMeant(const DevDefinition& chaincode, const std::string& name) {
  return name == chaincode.name || name == chaincode.name + "@" + chaincode.channel;
}

// `sources` has the paths of the options so far, by the chaincode's name.
Result<void> AddChaincode(const std::string& argument, std::map<std::string, std::string>& sources, DevPlan& plan) {
  const std::size_t equals = argument.find('=');
  const std::string path = argument.substr(equals + 1);
  const std::string source = path.empty() ? "" : UserPath(path);
  const std::string meant =
      equals == std::string::npos ? std::filesystem::path(source).filename().string() : argument.substr(0, equals);
  const std::size_t at = meant.find('@');
  const std::string name = meant.substr(0, at);
  const std::string channel = at == std::string::npos ? plan.channels.front().name : meant.substr(at + 1);
  if (!validation::IsChaincodeName(name)) {
    return Fail(ErrorCode::kInvalid, "'{}' {}; write NAME=PATH", name, kChaincodeNameRule);
  }
  if (std::ranges::count(plan.channels, channel, &DevChannel::name) == 0) {
    return Fail(ErrorCode::kInvalid, "the network has no channel '{}'; add it with -c", channel);
  }
  if (sources.emplace(name, source).first->second != source) {
    return Fail(ErrorCode::kInvalid, "the name '{}' is given twice, with different paths", name);
  }
  if (std::ranges::none_of(plan.chaincodes, [&](const DevDefinition& one) { return IsMeant(one, meant); })) {
    plan.chaincodes.push_back({.name = name, .channel = channel});
  }
  for (DevDefinition& chaincode : plan.chaincodes) {
    if (chaincode.name != name) continue;
    chaincode.source = source;
    chaincode.place = "--chaincode " + argument;
  }
  return {};
}

using ChaincodeChange = std::function<Result<void>(DevDefinition& chaincode, const std::string& value)>;

// Applies each argument of an option to the chaincodes that it is about. An option with a value is NAME=VALUE.
Result<void> ChangeChaincodes(DevPlan& plan, const char* option, const std::vector<std::string>& arguments,
                              bool has_value, const ChaincodeChange& change) {
  const auto is_like_first = [&](const DevDefinition& one) { return one.name == plan.chaincodes.front().name; };
  for (const std::string& argument : arguments) {
    const std::size_t equals = has_value ? argument.find('=') : std::string::npos;
    const bool means_all =
        has_value && equals == std::string::npos && std::ranges::all_of(plan.chaincodes, is_like_first);
    bool is_applied = false;
    for (DevDefinition& chaincode : plan.chaincodes) {
      if (!means_all && !IsMeant(chaincode, argument.substr(0, equals))) continue;
      if (auto changed = change(chaincode, argument.substr(equals + 1)); !changed) {
        return base::Wrap(changed.error(), "{}", option);
      }
      is_applied = true;
    }
    if (is_applied) continue;
    return Fail(ErrorCode::kInvalid, "{} {}: {}", option, argument,
                has_value ? "begin it with NAME=, the name of a --chaincode" : "no --chaincode has this name");
  }
  return {};
}

// Returns a policy without rules if the bytes name one of the channel's policies.
common::SignaturePolicyEnvelope SignaturePolicyIn(const std::string& policy) {
  common::ApplicationPolicy parsed;
  parsed.ParseFromString(policy);
  return parsed.signature_policy();
}

Result<void> CheckSatisfiable(const std::string& policy, const DevChannel& channel) {
  const std::set<std::string> strangers = FindStrangers(policy, channel);
  const common::SignaturePolicyEnvelope signatures = SignaturePolicyIn(policy);
  if (strangers.empty() || CanSatisfy({channel.members.begin(), channel.members.end()}, signatures)) return {};
  return Fail(ErrorCode::kInvalid, "the policy {} can never be satisfied: channel {} has no {}, but {}",
              PolicyText(signatures), channel.name, fmt::join(strangers, ", "), fmt::join(channel.members, ", "));
}

Result<void> CompleteChaincode(const DevPlan& plan, DevDefinition& chaincode) {
  std::error_code error;
  if (!chaincode.source.empty()) {
    if (!std::filesystem::exists(chaincode.source, error) || chaincode.source.contains('\n')) {
      return Fail(ErrorCode::kNotFound, "there is no folder or program '{}'; {}", chaincode.source,
                  chaincode.place.starts_with("--chaincode ") ? "write NAME=PATH" : "correct its `path`");
    }
    const std::string own = OwnCollectionsFile(chaincode);
    if (!chaincode.collections && chaincode.collections_file.empty() && std::filesystem::exists(own, error)) {
      chaincode.collections_file = own;
    }
  }
  if (!chaincode.collections_file.empty()) {
    GRAPEVINE_TRY(ReadCollectionsFile(chaincode.collections_file));
  }
  const DevChannel& channel = plan.channel(chaincode.channel);
  GRAPEVINE_TRY(CheckSatisfiable(chaincode.policy.value_or(""), channel));
  for (DevCall& call : chaincode.calls) {
    if (call.msp_id.empty()) call.msp_id = plan.PeerFor("", channel).msp_id;
    const DevOrganization& organization = plan.organization(call.msp_id);
    if (call.user.empty()) call.user = organization.default_user();
    if (std::ranges::count(organization.users, call.user) == 0) {
      return Fail(ErrorCode::kInvalid, "a call names the user {}: add it to the `users` of {}", call.user, call.msp_id);
    }
  }
  return {};
}

}  // namespace

std::string UserPath(const std::string& typed) {
  const char* const home = std::getenv("HOME");
  return FullPath(typed.starts_with("~/") && home != nullptr ? home + typed.substr(1) : typed);
}

Result<std::string> ParseApplicationPolicy(const std::string& text) {
  common::ApplicationPolicy policy;
  policy.set_channel_config_policy_reference(text);
  if (!text.starts_with('/')) {
    GRAPEVINE_ASSIGN(*policy.mutable_signature_policy(), ParsePolicyText(text));
  }
  return policy.SerializeAsString();
}

std::set<std::string> FindStrangers(const std::string& policy, const DevChannel& channel) {
  std::set<std::string> strangers = OrganizationsIn(SignaturePolicyIn(policy));
  for (const std::string& member : channel.members) strangers.erase(member);
  return strangers;
}

Result<std::string> ReadCollectionsFile(const std::string& path) {
  std::error_code error;
  if (const auto size = std::filesystem::file_size(path, error); !error && size > project::kMaxYamlBytes) {
    return base::Fail(base::ErrorCode::kInvalid, "'{}' has more than {} bytes: name the file that has the collections",
                      path, project::kMaxYamlBytes);
  }
  GRAPEVINE_ASSIGN(auto&& text, ReadPlainFile(path, "the collections"));
  auto collections = ParseCollections(std::move(text));
  if (!collections) return base::Wrap(collections.error(), "the collections in '{}'", path);
  return collections;
}

Result<void> ChooseChaincodes(const ChaincodeArguments& arguments, DevPlan& plan) {
  std::map<std::string, std::string> sources;
  for (const std::string& argument : arguments.chaincodes) {
    if (auto added = AddChaincode(argument, sources, plan); !added) {
      return base::Wrap(added.error(), "--chaincode {}", argument);
    }
  }
  const auto set_policy = [](DevDefinition& chaincode, const std::string& text) {
    auto policy = ParseApplicationPolicy(text);
    if (policy) chaincode.policy = std::move(*policy);
    return policy ? Result<void>() : std::unexpected(policy.error());
  };
  const auto set_collections = [](DevDefinition& chaincode, const std::string& path) {
    chaincode.collections_file = UserPath(path);
    return Result<void>();
  };
  const auto set = [](bool DevDefinition::* flag) {
    return [flag](DevDefinition& chaincode, const std::string&) {
      chaincode.*flag = true;
      return Result<void>();
    };
  };
  Result<void> done = ChangeChaincodes(plan, "--policy", arguments.policies, true, set_policy);
  if (done) done = ChangeChaincodes(plan, "--collections", arguments.collections, true, set_collections);
  if (done) done = ChangeChaincodes(plan, "--debug", arguments.debugged, false, set(&DevDefinition::is_debugged));
  if (done) {
    done = ChangeChaincodes(plan, "--init-required", arguments.init_required, false,
                            set(&DevDefinition::is_init_required));
  }
  const auto accept = [](DevDefinition& chaincode, const std::string& entry) {
    chaincode.accepted.push_back(entry);
    return check::CheckAcceptance(entry);
  };
  if (done) done = ChangeChaincodes(plan, "--accept", arguments.accepted, true, accept);
  if (done) done = ChangeChaincodes(plan, "--service", arguments.services, false, set(&DevDefinition::is_service));
  if (!done) return done;
  for (DevDefinition& chaincode : plan.chaincodes) {
    if (auto completed = CompleteChaincode(plan, chaincode); !completed) {
      return base::Wrap(completed.error(), "{}", chaincode.place);
    }
  }
  return {};
}

}  // namespace grapevine::tools
