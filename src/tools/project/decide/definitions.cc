// Decides a chaincode's endorsement policy, collections and first calls.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "client/collections_file.h"
#include "client/policy_text.h"
#include "project/chaincode_folders.h"
#include "project/decide/decisions.h"

namespace grapevine::tools::project {
namespace {

// Tells whether all quoted principals of a policy, as 'Org1MSP.peer', are of the channel's members.
bool NamesOnlyMembers(const std::string& text, const FoundChannel& channel) {
  static const std::set<std::string> kRoles = {"member", "peer", "admin", "client"};
  return std::ranges::all_of(SplitAt(text, "'\""), [&](const std::string& part) {
    const std::size_t dot = part.rfind('.');
    return dot == std::string::npos || !kRoles.contains(part.substr(dot + 1)) ||
           std::ranges::count(channel.members, part.substr(0, dot)) > 0;
  });
}

void DecideCollections(const ProjectFiles& files, const Deployment* deployment, const FoundChannel& channel,
                       FoundChaincode& chaincode) {
  const std::string folder = chaincode.path == "." ? "" : chaincode.path;
  std::string file = deployment == nullptr ? "" : deployment->collections;
  if (!files.paths.contains(file)) {
    if (!file.empty())
      chaincode.notes.push_back(
          fmt::format("GAP: {} names the collections {}, which are not found.", deployment->place.Text(), file));
    Words candidates = files.Below(folder);
    std::erase_if(candidates, [&](const std::string& path) {
      return ParentOf(path) != folder || !MatchesGlob("*collection*.json", LastPartOf(path));
    });
    if (candidates.empty()) {
      if (SourceMentions(files, folder, {"putprivatedata("}) && !SourceMentions(files, folder, {"_implicit_org_"}))
        chaincode.notes.emplace_back("TODO: this chaincode writes private data. Name the file of its `collections`.");
      return;
    }
    file = *std::ranges::min_element(candidates, {}, &std::string::size);
    chaincode.notes.emplace_back("GUESS: the collections lie in its folder, but no script names them.");
  }
  const auto text = files.read(file);
  const auto collections = text ? ParseCollections(*text) : text;
  chaincode.ignores_collections = !collections || !NamesOnlyMembers(*text, channel);
  if (!chaincode.ignores_collections) {
    chaincode.collections_file = file;
    return;
  }
  chaincode.notes.push_back(fmt::format(
      "TODO: the collections of {} are left out: {}. Correct that file, and name it as `collections`.", file,
      collections ? "they name organisations that are not members of the channel" : collections.error().message));
}

FoundCall WithKnownCaller(FoundCall call, const FoundNetwork& network, const FoundChannel& channel) {
  if (std::ranges::count(channel.members, call.msp_id) == 0) call.msp_id.clear();
  const auto organization = std::ranges::find(network.organizations, call.msp_id, &FoundOrganization::msp_id);
  if (organization == network.organizations.end() || std::ranges::count(organization->users, call.user) == 0)
    call.user = "Admin";
  return call;
}

// Takes the calls that initialise the ledger. Other calls are mostly tests, and one that fails would end the start.
void DecideCalls(const Evidence& evidence, const Deployment& deployment, const FoundNetwork& network,
                 const FoundChannel& channel, FoundChaincode& chaincode) {
  Words functions;
  Words left_out;
  std::vector<Invocation> invocations = evidence.scripts.invocations;
  SortBy(invocations, [](const Invocation& one) { return !one.is_init; });
  for (const Invocation& one : invocations) {
    if (one.value != deployment.value || one.channel != deployment.channel) continue;
    const bool is_same_run = one.place.tier() == deployment.place.tier() &&
                             std::ranges::any_of(evidence.scripts.deployments, [&](const Deployment& other) {
                               return other.value == one.value && other.place.entry == one.place.entry;
                             });
    const std::string function = one.call.arguments.empty() ? "" : one.call.arguments[0];
    const std::string plain = base::ToLower(function.substr(function.rfind(':') + 1));
    if (std::ranges::count(functions, function) > 0) continue;
    const bool is_wanted = chaincode.is_init_required && functions.empty()
                               ? one.is_init
                               : is_same_run && (IsOneOf(plain, {"init", "initledger", "initialize", "instantiate"}) ||
                                                 (plain.starts_with("init") && one.call.arguments.size() == 1));
    const bool is_of_member = one.call.msp_id.empty() || !IsKnown(one.call.msp_id) ||
                              std::ranges::count(channel.members, one.call.msp_id) > 0;
    if (is_wanted && !function.empty() && (one.is_init || is_of_member) &&
        (one.is_init || SourceMentions(evidence.files, chaincode.path, {plain}))) {
      functions.push_back(function);
      chaincode.calls.push_back(WithKnownCaller(one.call, network, channel));
    } else if ((is_same_run || plain == "initledger") && one.place.tier() == Rank::kScript) {
      AddOnce(left_out, (function.empty() ? "a call" : function) + " in " + one.place.file);
    }
  }
  if (chaincode.is_init_required && chaincode.calls.empty()) {
    chaincode.is_init_required = false;
    chaincode.notes.push_back(
        fmt::format("TODO: {} requires Init, but its function is unknown. To call it, add `init_required: true` and "
                    "`calls: [[FUNCTION]]`.",
                    deployment.place.Text()));
  }
  if (!left_out.empty())
    chaincode.notes.push_back(fmt::format("GAP: add to `calls` what the ledger needs of these: {}.", SomeOf(left_out)));
}

}  // namespace

void DecideDefinition(const Evidence& evidence, const Deployment* deployment, const FoundNetwork& network,
                      FoundChaincode& chaincode) {
  const FoundChannel& channel = *std::ranges::find(network.channels, chaincode.channel, &FoundChannel::name);
  DecideCollections(evidence.files, deployment, channel, chaincode);
  if (deployment == nullptr) {
    chaincode.notes.emplace_back("GUESS: no script was seen to deploy it, so it has the channel's endorsement policy.");
    return;
  }
  if (deployment->value != chaincode.name || deployment->place.tier() != Rank::kScript)
    chaincode.notes.push_back(fmt::format("GUESS: its options are those of {}.", deployment->place.Text()));
  for (const std::string& note : deployment->notes) AddOnce(chaincode.notes, note);
  const std::string& policy = deployment->policy;
  if (IsKnown(policy) && (policy.starts_with('/') || (ParsePolicyText(policy) && NamesOnlyMembers(policy, channel)))) {
    chaincode.policy = policy;
  } else if (!policy.empty()) {
    chaincode.notes.push_back(fmt::format("GAP: the policy {} does not fit the channel, and is left out; see {}.",
                                          policy, deployment->place.Text()));
  }
  std::set<std::string> seen = {policy};
  for (const Deployment& other : evidence.scripts.deployments) {
    if (other.value != deployment->value || other.channel != deployment->channel || other.place.rank == Rank::kDistant)
      continue;
    if (evidence.files.paths.contains(other.collections) &&
        !IsOneOf(other.collections, {deployment->collections, chaincode.collections_file}) &&
        seen.insert(other.collections).second)
      chaincode.notes.push_back(
          fmt::format("GUESS: the collections. {} has {} instead.", other.place.Text(), other.collections));
    if ((other.policy.empty() && other.place.tier() != Rank::kScript) || !seen.insert(other.policy).second) continue;
    chaincode.notes.push_back(fmt::format("GUESS: the policy. {} has {} instead.", other.place.Text(),
                                          other.policy.empty() ? "the channel's" : other.policy));
  }
  chaincode.is_init_required = deployment->is_init_required;
  chaincode.is_service = deployment->is_service;
  DecideCalls(evidence, *deployment, network, channel, chaincode);
}

}  // namespace grapevine::tools::project
