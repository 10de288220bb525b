#include "endorsement/endorser.h"

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "endorsement/endorser_context.h"
#include "endorsement/proposal_run.h"

namespace grapevine::endorsement {

struct Endorser::Impl {
  Impl(const base::Environment& environment, EndorserContext::Parts parts, const EndorserConfig& config)
      : values(config.database == state::StateDatabase::kCouchDb ? config.cache_bytes : 0),
        context{.environment = environment,
                .parts = std::move(parts),
                .config = config,
                .metrics = EndorserMetrics(environment.metrics),
                .creators = creators,
                .chaincodes = chaincodes,
                .indexes = indexes,
                .values = values,
                .searches = searches,
                .told_of_index = told_of_index} {}

  void Leave(const std::string& channel) {
    creators.Forget(channel);
    chaincodes.Forget(channel);
    values.Forget(channel);
    for (const auto& [id, run] : runs) {
      if (run->Concerns(channel)) run->Abort(base::StatusCode::kUnavailable, "the peer leaves the channel");
    }
  }

  KnownCreators creators;
  KnownChaincodes chaincodes;
  KnownIndexes indexes;
  ValueCache values;
  Searches searches;
  std::set<std::string> told_of_index;
  EndorserContext context;
  std::uint64_t next_id = 0;
  std::map<std::uint64_t, std::unique_ptr<ProposalRun>> runs;
  base::Lifetime lifetime;
};

Endorser::Endorser(const base::Environment& environment, EndorserParts parts, EndorserConfig config)
    : impl_(std::make_unique<Impl>(environment,
                                   EndorserContext::Parts{.msp = std::move(parts.msp),
                                                          .identity = std::move(parts.identity),
                                                          .sign = std::move(parts.sign),
                                                          .chaincodes = &parts.chaincodes,
                                                          .packages = &parts.packages,
                                                          .private_sets = &parts.private_sets,
                                                          .signing_workers = parts.signing_workers},
                                   config)) {}
Endorser::Endorser(const base::Environment& environment, const EndorserConfig& config, QueryParts parts)
    : impl_(std::make_unique<Impl>(
          environment,
          EndorserContext::Parts{
              .msp = std::move(parts.msp), .identity = std::move(parts.identity), .crypto = &parts.crypto},
          config)) {}
Endorser::~Endorser() = default;

void Endorser::AddChannel(const std::string& name, Channel& channel) { impl_->context.channels[name] = &channel; }

void Endorser::RemoveChannel(const std::string& name) {
  impl_->context.channels.erase(name);
  impl_->Leave(name);
}

void Endorser::AddSystemChaincode(const std::string& name, SystemChaincode& chaincode) {
  impl_->context.system_chaincodes[name] = &chaincode;
}

void Endorser::RemoveSystemChaincode(const std::string& name) { impl_->context.system_chaincodes.erase(name); }

void Endorser::SetQueriedChannel(const std::string& name, Channel* channel) {
  if (channel != nullptr) {
    impl_->context.queried_channels[name] = channel;
  } else if (impl_->context.queried_channels.erase(name) > 0) {
    impl_->Leave(name);
  }
}

base::Handle Endorser::Process(base::Bytes signed_proposal, std::move_only_function<void(base::UnaryResult)> done) {
  const std::uint64_t id = impl_->next_id++;
  auto run = std::make_unique<ProposalRun>(impl_->context, std::move(signed_proposal),
                                           [this, id, done = std::move(done)](base::UnaryResult result) mutable {
                                             const auto over = impl_->runs.extract(id);
                                             done(std::move(result));
                                           });
  run->Start();
  impl_->runs[id] = std::move(run);
  return base::Handle(impl_->lifetime.Guard([this, id] { impl_->runs.erase(id); }));
}

}  // namespace grapevine::endorsement
