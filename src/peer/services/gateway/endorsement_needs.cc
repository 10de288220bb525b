#include "services/gateway/endorsement_needs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "peer/transaction.pb.h"
#include "services/discovery/endorsement_terms.h"
#include "state/read_write_set.h"
#include "wire/in_place.h"

namespace grapevine::services {

namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

constexpr char kImpossible[] = "no combination of peers can be derived which satisfy the endorsement policy";
// This many layouts suffice to replace failing endorsers. The client waits while they are searched.
constexpr LayoutLimits kLimits{.max_layouts = 1000};

// The collections into which a transaction writes, also those of whose keys the interest names the policies only.
Result<std::vector<CollectionName>> WrittenCollections(base::Bytes payload) {
  const auto response = wire::ReadInPlace<protos::ProposalResponsePayload>(payload);
  base::Bytes extension = response ? payload.Slice(response->bytes[2]) : base::Bytes();
  const auto action = wire::ReadInPlace<protos::ChaincodeAction>(extension);
  if (!response || !action) return Fail(ErrorCode::kInvalid, "what was endorsed does not decode");
  GRAPEVINE_ASSIGN(const auto& results, state::ParseReadWriteSet(action->bytes[1]));
  std::vector<CollectionName> written;
  for (const state::NamespaceSet& name_space : results.namespaces) {
    for (const state::CollectionSet& collection : name_space.collections) {
      if (collection.writes.empty() && collection.metadata_writes.empty()) continue;
      written.push_back({.chaincode = std::string(name_space.name), .collection = std::string(collection.name)});
    }
  }
  return written;
}

protos::ChaincodeInterest InterestOf(const EndorsedTransaction& transaction) {
  auto interest = wire::Decode<protos::ChaincodeInterest>(transaction.interest).value_or(protos::ChaincodeInterest());
  // Validators ask for its policy even if it has touched nothing of its own.
  const auto& calls = interest.chaincodes();
  if (std::ranges::find(calls, transaction.chaincode, &protos::ChaincodeCall::name) == calls.end()) {
    interest.add_chaincodes()->set_name(transaction.chaincode);
  }
  return interest;
}

Result<EndorsementPlan> Combine(const EndorsementTerms& terms, const msp::ChannelConfig& config,
                                std::vector<Candidate>& candidates, const std::vector<Standing>& standings,
                                bool presumes_chaincodes, base::Random random) {
  // A peer that has endorsed has the chaincodes, even if it has not told others yet.
  for (std::size_t i = 0; i < candidates.size(); ++i) {
    if (standings[i] != Standing::kEndorsed && !presumes_chaincodes) continue;
    for (const auto& [name, version] : terms.chaincodes) {
      candidates[i].member.chaincodes.push_back({.name = name, .version = version, .metadata = {}});
    }
  }
  auto found = FindCombinations(terms, config, candidates, kLimits, random);
  if (!found) return base::Wrap(found.error(), kImpossible);
  random.Shuffle(found->layouts);  // equal ones share the work
  std::vector<EndorsementPlan::Endorsers> groups;
  for (const EndorserGroups::Endorsers& group : found->groups) {
    EndorsementPlan::Endorsers& members = groups.emplace_back();
    for (const std::uint32_t endorser : group) {
      members.push_back(static_cast<std::size_t>(found->endorsers[endorser] - candidates.data()));
    }
  }
  return EndorsementPlan(standings, std::move(groups), std::move(found->layouts));
}

}  // namespace

bool DependsOnCollections(const EndorsedTransaction& transaction) {
  const auto names_collection = [](const protos::ChaincodeCall& call) { return !call.collection_names().empty(); };
  if (std::ranges::any_of(InterestOf(transaction).chaincodes(), names_collection)) return true;
  const auto written = WrittenCollections(transaction.payload);
  return !written || !written->empty();
}

Result<EndorsementPlan> PlanEndorsements(const EndorsedTransaction& transaction, const state::StateReader& state,
                                         const msp::ChannelConfigPtr& config, std::vector<Candidate>& candidates,
                                         const std::vector<Standing>& standings, base::Random random) {
  const protos::ChaincodeInterest interest = InterestOf(transaction);
  std::vector<CollectionName> guarded;
  if (transaction.has_transient_data) {
    GRAPEVINE_ASSIGN(guarded, WrittenCollections(transaction.payload));
  }
  const auto plan = [&](const std::vector<CollectionName>& collections) -> Result<EndorsementPlan> {
    const auto terms = ReadEndorsementTerms(interest, state, config, collections);
    if (!terms) return base::Wrap(terms.error(), kImpossible);
    return Combine(*terms, *config, candidates, standings, transaction.presumes_chaincodes, random);
  };
  auto found = plan(guarded);
  if (found || guarded.empty()) return found;
  GRAPEVINE_TRY(plan({}));
  std::vector<std::string> names;
  for (const CollectionName& name : guarded) names.push_back(name.collection);
  return Fail(ErrorCode::kDenied,
              "requires endorsement from organisation(s) that are not in the distribution policy of the private data "
              "collection(s): [{}]; retry specifying trusted endorsing organizations to protect transient data",
              fmt::join(names, " "));
}

}  // namespace grapevine::services
