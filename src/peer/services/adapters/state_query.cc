#include "services/queries/state_query.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "chaincode/definition.h"
#include "crypto/hash.h"
#include "endorsement/access.h"
#include "endorsement/definition_queries.h"
#include "endorsement/lifecycle.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "services/adapted_state.h"
#include "services/queries/state_functions.h"
#include "services/queries/system_chaincodes.h"
#include "validation/chaincode_definitions.h"
#include "wire/decode.h"

namespace grapevine::services::compat {

namespace {

using base::Result;
using endorsement::DefinitionReaders;
using validation::kLifecycleNamespace;

constexpr base::ByteView kDefinitionStart = chaincode::kDefinitionPrefix;

std::string DefinitionEnd() { return std::string(kDefinitionStart) + '\x7f'; }

Result<std::optional<std::string>> ReadValue(const state::StateReader& state, base::ByteView name_space,
                                             base::ByteView key) {
  auto value = state.Get(name_space, key);
  if (!value) return std::unexpected(value.error());
  return *value ? std::optional(std::move((*value)->value)) : std::nullopt;
}

std::string CollectionOf(const std::string& organization) {
  return std::string(validation::kImplicitCollectionPrefix) + organization;
}

// The readers borrow from the question.
DefinitionReaders ReadersOf(const StateQuestion& question) {
  const StateView& state = question.state;
  return {.definitions = [&state](const std::string& key) { return ReadValue(state, kLifecycleNamespace, key); },
          .approved_hashes =
              [&state](const std::string& organization) {
                return [&state, name_space = state::HashedNamespace(kLifecycleNamespace, CollectionOf(organization))](
                           const std::string& key) { return ReadValue(state, name_space, crypto::Sha256(key).view()); };
              },
          .approvals = [&state, collection = CollectionOf(question.own_organization)](
                           const std::string& key) { return state.ReadPrivate(kLifecycleNamespace, collection, key); },
          .organizations = question.organizations,
          .channel = question.channel};
}

// Lists the chaincodes that are defined, ascending.
Result<std::vector<std::string>> ListChaincodes(const state::StateReader& state) {
  std::vector<std::string> names;
  const auto scanned = state.Scan(kLifecycleNamespace, kDefinitionStart, DefinitionEnd(),
                                  [&](base::ByteView key, const state::StoredValue&) {
                                    names.emplace_back(key.substr(kDefinitionStart.size()));
                                    return true;
                                  });
  if (!scanned) return std::unexpected(scanned.error());
  return names;
}

Result<std::string> QueryChaincodeDefinition(const StateQuestion& question) {
  const auto arguments = wire::Decode<::lifecycle::QueryChaincodeDefinitionArgs>(question.arguments[0]);
  if (!arguments) return std::unexpected(arguments.error());
  return endorsement::DescribeDefinition(ReadersOf(question), arguments->name());
}

Result<std::string> QueryChaincodeDefinitions(const StateQuestion& question) {
  const auto names = ListChaincodes(question.state);
  if (!names) return std::unexpected(names.error());
  return endorsement::DescribeDefinitions(ReadersOf(question), *names);
}

Result<std::string> CheckCommitReadiness(const StateQuestion& question) {
  const auto arguments = wire::Decode<::lifecycle::CheckCommitReadinessArgs>(question.arguments[0]);
  if (!arguments) return std::unexpected(arguments.error());
  const auto definition = endorsement::ProposedDefinition(*arguments);
  if (!definition) return std::unexpected(definition.error());
  const auto mismatches = endorsement::CheckNextDefinition(ReadersOf(question), arguments->name(), *definition);
  if (!mismatches) return std::unexpected(mismatches.error());
  return endorsement::DescribeReadiness(*mismatches);
}

Result<std::string> QueryApprovedChaincodeDefinition(const StateQuestion& question) {
  const auto arguments = wire::Decode<::lifecycle::QueryApprovedChaincodeDefinitionArgs>(question.arguments[0]);
  if (!arguments) return std::unexpected(arguments.error());
  return endorsement::DescribeApproved(ReadersOf(question), arguments->name(), arguments->sequence());
}

Result<std::string> QueryApprovedChaincodeDefinitions(const StateQuestion& question) {
  const auto keys = question.state.ListPrivate(kLifecycleNamespace, CollectionOf(question.own_organization),
                                               kDefinitionStart, DefinitionEnd());
  if (!keys) return std::unexpected(keys.error());
  std::vector<std::pair<std::string, std::int64_t>> approved;  // name and sequence, as "basic#1"
  for (const std::string& key : *keys) {
    const std::string entry = key.substr(kDefinitionStart.size());
    const std::size_t mark = entry.rfind('#');
    if (mark == std::string::npos) continue;
    const std::int64_t sequence = base::ParseNumber<std::int64_t>(entry.substr(mark + 1)).value_or(0);
    if (sequence > 0) approved.emplace_back(entry.substr(0, mark), sequence);
  }
  return endorsement::DescribeAllApproved(ReadersOf(question), approved);
}

Result<std::string> CallFunction(const char* chaincode, const char* function, const StateQuestion& question) {
  return FindStateFunction(chaincode, function)->answer({.state = question.state, .arguments = question.arguments});
}

Result<std::string> GetChaincodes(const StateQuestion& question) {
  return CallFunction("lscc", "GetChaincodes", question);
}
Result<std::string> GetValue(const StateQuestion& question) { return CallFunction(kStateChaincode, "Get", question); }
Result<std::string> GetRange(const StateQuestion& question) {
  return CallFunction(kStateChaincode, "GetRange", question);
}
Result<std::string> GetHistory(const StateQuestion& question) {
  return CallFunction(kStateChaincode, "GetHistory", question);
}

constexpr char kReadBlocks[] = "event/Block";
constexpr std::array kStateQueries = {
    StateQuery{"_lifecycle", "QueryChaincodeDefinition", "_lifecycle/QueryChaincodeDefinition", "Writers", 1, 1,
               QueryChaincodeDefinition},
    StateQuery{"_lifecycle", "QueryChaincodeDefinitions", "_lifecycle/QueryChaincodeDefinitions", "Writers", 1, 1,
               QueryChaincodeDefinitions},
    StateQuery{"_lifecycle", "CheckCommitReadiness", "_lifecycle/CheckCommitReadiness", "Writers", 1, 1,
               CheckCommitReadiness},
    StateQuery{"lscc", "getchaincodes", "lscc/GetInstantiatedChaincodes", "Readers", 0, 0, GetChaincodes},
    StateQuery{"_lifecycle", "QueryApprovedChaincodeDefinition", nullptr, nullptr, 1, 1,
               QueryApprovedChaincodeDefinition},
    StateQuery{"_lifecycle", "QueryApprovedChaincodeDefinitions", nullptr, nullptr, 1, 1,
               QueryApprovedChaincodeDefinitions},
    StateQuery{"lscc", "GetChaincodes", "lscc/GetInstantiatedChaincodes", "Readers", 0, 0, GetChaincodes},
    StateQuery{kStateChaincode, "Get", kReadBlocks, "Readers", 2, 2, GetValue},
    StateQuery{kStateChaincode, "GetRange", kReadBlocks, "Readers", 3, 4, GetRange},
    StateQuery{kStateChaincode, "GetHistory", kReadBlocks, "Readers", 2, 2, GetHistory},
};

Result<void> CheckQueryAccess(const StateQuery& query, const msp::Msp& own, const msp::ChannelConfig& config,
                              const msp::SignedData& request) {
  if (query.resource == nullptr) return endorsement::CheckAdmin(own, request.identity);
  const auto allowed = endorsement::CheckAccess(config, query.resource, request, query.policy);
  return allowed ? Result<void>() : std::unexpected(allowed.error());
}

protos::Response AnswerLifecycle(const StateQuery& query, const msp::Msp& own, const msp::ChannelConfig& config,
                                 const endorsement::Proposal& proposal, const follower::JudgedState& state) {
  if (const auto allowed = CheckQueryAccess(query, own, config, proposal.request); !allowed) {
    return endorsement::ErrorResponse("Failed to authorize invocation due to failed ACL check: " +
                                      allowed.error().message);
  }
  // The program's own view knows private data that the adapter does not pass on.
  const auto* const adapted = dynamic_cast<const AdaptedState*>(&state);
  const StateView wrapped(state);
  const std::vector arguments(proposal.input.args().begin() + 1, proposal.input.args().end());
  StateQuestion question{.state = adapted != nullptr && adapted->view() != nullptr ? *adapted->view() : wrapped,
                         .arguments = arguments,
                         .own_organization = own.id(),
                         .channel = proposal.channel};
  for (const auto& [organization, unused] : config.application_organizations()) {
    question.organizations.push_back(organization);
  }
  auto payload = query.answer(question);
  if (payload) return endorsement::SuccessResponse(std::move(*payload));
  if (payload.error().code == base::ErrorCode::kNotFound)
    return endorsement::ErrorResponse(payload.error().message, 404);
  return endorsement::LifecycleFailure(query.function, payload.error());
}

}  // namespace

}  // namespace grapevine::services::compat

namespace grapevine::services {

const StateQuery* FindStateQuery(const std::string& chaincode, const std::string& function) {
  const auto* const found = std::ranges::find_if(compat::kStateQueries, [&](const StateQuery& query) {
    return query.chaincode == chaincode && query.function == function;
  });
  return found == compat::kStateQueries.end() ? nullptr : found;
}

base::Handle SystemChaincodes::AskLifecycle(const endorsement::Proposal& proposal, const std::string& function,
                                            Respond done) {
  // No chaincode is installed on a peer that only answers queries.
  if (function == "QueryInstalledChaincodes") {
    return environment_.workers.Run(
        base::WorkKind::kVerify,
        [own = own_, identity = proposal.request.identity] {
          const auto allowed = endorsement::CheckAdmin(*own, identity);
          return allowed ? endorsement::SuccessResponse({})
                         : endorsement::ErrorResponse("access denied for [QueryInstalledChaincodes]: " +
                                                      allowed.error().message);
        },
        std::move(done));
  }
  const StateQuery* const query = FindStateQuery(proposal.chaincode, function);
  if (query == nullptr) {
    return Refuse(std::move(done), fmt::format("this peer does not answer '{}' of _lifecycle", function),
                  kUnimplemented);
  }
  const auto channel = channels_.find(proposal.channel);
  if (channel == channels_.end()) return Refuse(std::move(done), "_lifecycle is asked in a channel");
  if (const int count = proposal.input.args_size() - 1; count != 1) {
    return Refuse(std::move(done), fmt::format("{} of _lifecycle takes 1 arguments, not {}", function, count));
  }
  return channel->second->ReadState(
      [query, own = own_, config = channel->second->config(), proposal](const follower::JudgedState& state) {
        return compat::AnswerLifecycle(*query, *own, *config, proposal, state);
      },
      std::move(done));
}

}  // namespace grapevine::services
