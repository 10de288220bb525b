#include "endorsement/endorser.h"

#include <utility>

#include "endorsement/endorser_context.h"
#include "endorsement/proposal_run.h"

namespace grapevine::endorsement {

Endorser::Endorser(const base::Environment& environment, EndorserParts parts, EndorserConfig config)
    : context_(std::make_unique<EndorserContext>(environment,
                                                 EndorserContext::Parts{.msp = std::move(parts.msp),
                                                                        .identity = std::move(parts.identity),
                                                                        .sign = std::move(parts.sign),
                                                                        .chaincodes = &parts.chaincodes,
                                                                        .packages = &parts.packages,
                                                                        .private_sets = &parts.private_sets,
                                                                        .signing_workers = parts.signing_workers,
                                                                        .find_indexes = std::move(parts.find_indexes)},
                                                 std::move(config), parts.channels)) {}
Endorser::Endorser(const base::Environment& environment, const EndorserConfig& config, QueryParts parts)
    : context_(std::make_unique<EndorserContext>(
          environment,
          EndorserContext::Parts{
              .msp = std::move(parts.msp), .identity = std::move(parts.identity), .crypto = &parts.crypto},
          config, parts.channels)) {}
Endorser::~Endorser() = default;

void Endorser::AddSystemChaincode(const std::string& name, SystemChaincode& chaincode) {
  context_->system_chaincodes[name] = &chaincode;
}

void Endorser::RemoveSystemChaincode(const std::string& name) { context_->system_chaincodes.erase(name); }

std::shared_ptr<const PackageIndexes> Endorser::FindIndexes(const std::string& channel,
                                                            const std::string& chaincode) const {
  return context_->parts.find_indexes ? context_->parts.find_indexes(channel, chaincode) : nullptr;
}

// Ends the proposals of each channel that closes.
base::Handle Endorser::WatchChannels() {
  return context_->channels.closed.Add([this](const std::string& channel, const committer::ChannelView&) {
    context_->values.Forget(channel);
    for (const auto& [id, run] : runs_) {
      if (run->Concerns(channel)) run->Abort(base::StatusCode::kUnavailable, "the peer leaves the channel");
    }
  });
}

base::Handle Endorser::Process(base::Bytes signed_proposal, std::move_only_function<void(base::UnaryResult)> done) {
  return Start(std::move(signed_proposal), Purpose::kEndorsement, {}, std::move(done));
}

base::Handle Endorser::Start(base::Bytes signed_proposal, Purpose purpose, std::weak_ptr<AdmittedCall> call,
                             std::move_only_function<void(base::UnaryResult)> done,
                             std::function<bool()> is_cancelled) {
  const std::uint64_t id = next_id_++;
  auto run = std::make_unique<ProposalRun>(*context_, std::move(signed_proposal),
                                           [this, id, done = std::move(done)](base::UnaryResult result) mutable {
                                             const auto over = runs_.extract(id);
                                             done(std::move(result));
                                           });
  run->Start(purpose, std::move(call), std::move(is_cancelled));
  runs_.emplace_hint(runs_.end(), id, std::move(run));
  return base::Handle(lifetime_.Guard([this, id] {
    const auto left = runs_.find(id);
    if (left != runs_.end() && !left->second->Detach([this, id](const auto&) { runs_.erase(id); })) runs_.erase(left);
  }));
}

}  // namespace grapevine::endorsement
