#include "services/gateway/gateway.h"

#include <cstdint>
#include <list>
#include <utility>
#include <vector>

#include "base/access_table.h"
#include "delivery/client_name.h"
#include "endorsement/admission.h"
#include "endorsement/proposal.h"
#include "ledger/varint.h"
#include "services/client_path.h"
#include "services/gateway/chaincode_events.h"
#include "services/gateway/commit_status.h"
#include "services/gateway/endorse_call.h"
#include "services/gateway/gateway_call.h"
#include "services/gateway/gateway_context.h"
#include "services/gateway/gateway_observer.h"
#include "services/gateway/peer_trust.h"
#include "services/gateway/refusal_pace.h"
#include "services/gateway/relayed_call.h"
#include "services/gateway/submit_call.h"

namespace grapevine::services {

using base::StatusCode;
using endorsement::AdmittedCall;

class Gateway::Impl {
 public:
  Impl(const base::Environment& environment, const GatewayParts& parts, EndorserIdentity identity,
       const GatewayConfig& config)
      : context_{.environment = environment,
                 .config = config,
                 .identity = std::move(identity),
                 .members = parts.members,
                 .queries = parts.queries,
                 .opens_channels = parts.opens_channels,
                 .peers = PeerConnections(environment, parts.transport,
                                          {.dial_timeout = config.dial_timeout,
                                           .idle_timeout = config.idle_timeout,
                                           .check_interval = config.avoid_time,
                                           .long_dial_timeout = config.long_dial_timeout},
                                          [this](const std::string& organization, const base::PeerInfo& peer) {
                                            return CheckPeer(organization, peer);
                                          }),
                 .orderers = parts.orderers == nullptr
                                 ? nullptr
                                 : std::make_unique<OrdererLinks>(
                                       environment, *parts.orderers,
                                       OrdererLinksConfig{.answer_timeout = config.broadcast_timeout,
                                                          .long_dial_timeout = config.long_dial_timeout}),
                 .find_orderers = parts.find_orderers,
                 .channels = {parts.channels,
                              [environment](const std::string&, committer::ChannelView& view) {
                                return std::make_unique<GatewayChannel>(environment, view);
                              },
                              std::bind_front(&Impl::EndCalls, this)}},
        server_(parts.server),
        views_(parts.channels) {
    // A peer without channels has had no reason to meet other organisations.
    first_channel_ = views_.opened.Add([this](const std::string&, const committer::ChannelView&) {
      if (views_.Names().size() == 1) context_.started = context_.environment.executor.Now();
    });
    Serve(ServedTo(base::Audience::kChannelPolicy, methods::kEvaluate), [this](GatewayCall& call) {
      AdmitProposal(call, AdmittedCall::Kind::kEvaluation, [this, &call] { Relay(call, kRelayedEvaluate); });
    });
    Serve(ServedTo(base::Audience::kChannelPolicy, methods::kEndorse), [this](GatewayCall& call) {
      AdmitProposal(call, AdmittedCall::Kind::kNew, [this, &call] { Endorse(call); });
    });
    Serve(ServedTo(base::Audience::kChannelPolicy, methods::kSubmit), [this](GatewayCall& call) {
      if (!Enter(call, context_.submissions)) return;
      call.Admit(MakeAdmitted(call.request().size(), PathOf(call.client(), {}, call.stream().peer()),
                              AdmittedCall::Kind::kSubmit),
                 [this, &call] { call.Run(std::make_unique<SubmitCall>(context_, call)); });
    });
    Serve(ServedTo(base::Audience::kChannelPolicy, methods::kCommitStatus), [this](GatewayCall& call) {
      if (Enter(call, context_.waiting)) call.Run(std::make_unique<CommitStatus>(context_, call));
    });
    Serve(ServedTo(base::Audience::kChannelPolicy, methods::kChaincodeEvents), [this](GatewayCall& call) {
      if (Enter(call, context_.event_streams)) call.Run(std::make_unique<ChaincodeEvents>(context_, call));
    });
  }

  void Stop() {
    stopped_ = true;
    for (const auto& call : calls_) call->Fail(StatusCode::kUnavailable, "the peer stops");
  }

 private:
  using Begin = std::function<void(GatewayCall&)>;

  void Serve(const char* path, Begin begin) {
    methods_.push_back(
        server_.ServeStream(path, [this, path, begin = std::move(begin)](std::unique_ptr<base::Stream> stream) {
          const auto entry = calls_.emplace(calls_.end());
          std::string caller = delivery::ClientOf(stream->peer(), context_.config.mutual_tls);
          const auto start = [this, path, begin](GatewayCall& call) {
            if (GatewayObserver* observer = context_.config.observer)
              call.OnStatus(observer->Begin(path, call.request()));
            if (stopped_) return call.Fail(StatusCode::kUnavailable, "the peer stops");
            begin(call);
          };
          *entry = std::make_unique<GatewayCall>(
              context_.environment.executor, std::move(stream), std::move(caller), context_.config.finish_timeout,
              GatewayCall::Owner{.begin = start, .over = [this, entry] { calls_.erase(entry); }});
        }));
  }

  void EndCalls(const std::string& channel) {
    for (const auto& call : calls_) {
      if (call->Concerns(channel)) call->Fail(StatusCode::kUnavailable, "the peer leaves the channel");
    }
  }

  // Returns false if the call is refused for lack of a place.
  bool Enter(GatewayCall& call, SharedLimit& limit) {
    return Enter(call, limit.Take(call.client(), call.stream().peer().root_authority));
  }
  bool Enter(GatewayCall& call, std::optional<base::Handle> place) {
    if (place) {
      call.Keep(std::move(*place));
      return true;
    }
    context_.environment.log.Warn(
        "refused a call: too many at a time (peer.limits.concurrency.gatewayService, or too many that wait)");
    call.RefuseForLoad(refusals_.NextDelay(context_.environment.executor.Now(), call.request().size()));
    return false;
  }

  // Only evaluations and endorsements are refused when the peer is busy: the other methods finish what they began.
  void AdmitProposal(GatewayCall& call, AdmittedCall::Kind kind, base::Task begin) {
    constexpr std::uint32_t kProposalField = 3;
    const auto weight = WeighProposalRequest(call.request());
    if (!weight) return call.Fail(StatusCode::kResourceExhausted, weight.error().message);
    const base::ByteView creator = endorsement::CreatorOf(ledger::BytesField(call.request(), kProposalField));
    const base::ClientPath client = PathOf(call.client(), creator, call.stream().peer());
    if (!Enter(call, TakePlace(context_.running, client, call.stream().peer()))) return;
    call.Admit(MakeAdmitted(*weight, client, kind), std::move(begin));
  }

  std::shared_ptr<AdmittedCall> MakeAdmitted(std::size_t request_bytes, const base::ClientPath& client,
                                             AdmittedCall::Kind kind) const {
    if (context_.config.admission == nullptr) return nullptr;
    return std::make_shared<AdmittedCall>(*context_.config.admission, client, kind, request_bytes);
  }

  void Relay(GatewayCall& call, const RelayedMethod& method) {
    call.Run(std::make_unique<RelayedCall>(context_, call, method));
  }

  // RelayedCall refuses wrong requests, too.
  void Endorse(GatewayCall& call) {
    auto request = ReadProposalRequest(call.request(), call.admitted().get());
    GatewayChannel* const channel = request ? context_.channels.Find(request->channel) : nullptr;
    if (channel == nullptr || context_.queries == nullptr) {
      return Relay(call, kRelayedEndorse);
    }
    call.Run(std::make_unique<EndorseCall>(context_, call, *channel, std::move(*request)));
  }

  // Checks a peer's TLS certificate against the TLS CAs that its organisation has in any of the channels.
  base::Result<void> CheckPeer(const std::string& organization, const base::PeerInfo& peer) const {
    std::vector<msp::CertificatePtr> authorities;
    bool is_known = false;
    for (const std::string& name : views_.Names()) {
      const msp::ChannelConfigPtr config = views_.Find(name)->config();
      const msp::Msp* msp = config->msp_manager().Find(organization);
      if (msp == nullptr || msp->is_idemix()) continue;
      is_known = true;
      authorities.insert(authorities.end(), msp->tls_roots().begin(), msp->tls_roots().end());
      authorities.insert(authorities.end(), msp->tls_intermediates().begin(), msp->tls_intermediates().end());
    }
    if (is_known) return CheckIssuer(peer, authorities);
    return base::Fail(base::ErrorCode::kDenied, "{} is in no channel of this peer", organization);
  }

  GatewayContext context_;
  base::Server& server_;
  committer::ChannelViews& views_;
  base::Handle first_channel_;
  bool stopped_ = false;
  RefusalPace refusals_;
  std::list<std::unique_ptr<GatewayCall>> calls_;
  std::vector<base::Handle> methods_;
};

Gateway::Gateway(const base::Environment& environment, const GatewayParts& parts, EndorserIdentity identity,
                 GatewayConfig config)
    : impl_(std::make_unique<Impl>(base::WithLogger(environment, "gateway"), parts, std::move(identity), config)) {}
Gateway::~Gateway() = default;

void Gateway::Stop() { impl_->Stop(); }

}  // namespace grapevine::services
