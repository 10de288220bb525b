#include "services/relay/orderer_broadcast.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "base/access_table.h"
#include "base/error_texts.h"
#include "common/common.pb.h"
#include "delivery/client_name.h"
#include "endorsement/access.h"
#include "ledger/ledger.h"
#include "msp/consenters.h"
#include "orderer/ab.pb.h"
#include "services/broadcast/ordered_envelope.h"
#include "services/broadcast/repeated_id.h"
#include "services/broadcast/submission.h"

namespace grapevine::services {

using base::Result;

// One stream: the next envelope is read when the last one has its answer.
class OrdererBroadcast::Client final : public base::StreamHandler {
 public:
  Client(OrdererBroadcast& service, std::uint64_t id, base::Handle place, std::unique_ptr<base::Stream> stream)
      : service_(service), id_(id), place_(std::move(place)), stream_(std::move(stream)) {
    stream_->SetHandler(*this);
    stream_->Read(1);
  }
  ~Client() override { service_.pending_bytes_ -= envelope_.size(); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void OnMessage(base::Bytes message) override {
    auto parsed = ReadOrderedEnvelope(message);
    if (!parsed && parsed.error().code == base::ErrorCode::kExhausted) {
      return Finish({.code = base::StatusCode::kResourceExhausted, .message = parsed.error().message, .details = {}});
    }
    if (!parsed) return Answer(common::BAD_REQUEST, parsed.error().message);
    const Relayed* const relayed = service_.channels_.Find(parsed->channel);
    if (relayed == nullptr) {
      return Answer(common::SERVICE_UNAVAILABLE, "this peer is not in the channel of the envelope");
    }
    if (service_.pending_bytes_ > 0 && service_.pending_bytes_ + message.size() > service_.config_.max_pending_bytes) {
      return Answer(common::SERVICE_UNAVAILABLE,
                    fmt::format("{}envelopes wait for their orderers here: try again later", texts::kTooMany));
    }
    envelope_ = std::move(message);
    service_.pending_bytes_ += envelope_.size();
    auto check = [this, request = parsed->request, name = parsed->channel, config = relayed->channel.config()] {
      return CheckAccess(request, name, config);
    };
    check_ =
        service_.proofs_.Run(parsed->request.identity, msp::ProofTurns::ClientAt(stream_->peer()), std::move(check));
  }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {
    half_closed_ = true;
    if (envelope_.empty()) Finish();
  }
  void OnEnd(const base::Status&) override { service_.clients_.erase(id_); }

 private:
  base::Handle CheckAccess(const msp::SignedData& request, const std::string& name,
                           const msp::ChannelConfigPtr& config) {
    return service_.environment_.workers.Run(
        base::WorkKind::kVerify,
        [config, request] { return endorsement::CheckPolicy(*config, "/Channel/Writers", request); },
        [this, name](const Result<base::WallTime>& allowed) {
          check_.Reset();
          if (!allowed) return Answer(common::FORBIDDEN, allowed.error().message);
          LookUpId(name);
        });
  }

  void LookUpId(const std::string& name) {
    const Relayed* const relayed = service_.channels_.Find(name);
    const ledger::Ledger* const ledger = relayed != nullptr ? relayed->channel.stored_blocks() : nullptr;
    std::string id = RepeatableIdOf(envelope_, name);
    if (ledger == nullptr || id.empty()) return Submit(name);
    lookup_limit_ = service_.environment_.executor.After(kMaxIdLookup, [this, name] { Submit(name); });
    check_ = service_.environment_.workers.Run(
        base::WorkKind::kDisk,
        [blocks = ledger->reader(), height = ledger->height(), id = std::move(id)] {
          return blocks.FindTransaction(id, height).has_value();
        },
        [this, name](bool is_stored) {
          lookup_limit_.Reset();
          is_stored ? Answer(common::SUCCESS, {}) : Submit(name);
        });
  }

  void Submit(const std::string& name) {
    check_.Reset();
    const Relayed* const relayed = service_.channels_.Find(name);
    if (relayed == nullptr) return Answer(common::SERVICE_UNAVAILABLE, "this peer is leaving the channel");
    // No blocks come from the orderers either, so the outage is a longer one: gateways need not wait for another
    // attempt.
    if (!relayed->channel.is_supplied() && relayed->is_unreached) {
      return Answer(common::SERVICE_UNAVAILABLE, "no orderer takes envelopes from this peer at the moment");
    }
    submission_.emplace(
        service_.environment_, service_.links_, relayed->channel.ordering_service(), envelope_,
        [this, name](const Result<BroadcastAnswer>& answer) {
          if (Relayed* const now = service_.channels_.Find(name)) {
            now->is_unreached = !answer && answer.error().code != base::ErrorCode::kExhausted;
          }
          if (answer) return Answer(answer->status, answer->info);
          Answer(common::SERVICE_UNAVAILABLE, answer.error().message);
        },
        msp::CountConsenters(*relayed->channel.config()), stream_->deadline());
  }

  void Answer(int status, const std::string& info) {
    submission_.reset();
    service_.pending_bytes_ -= envelope_.size();
    envelope_ = {};
    service_.environment_.metrics
        .GetCounter("grapevine_relayed_envelopes", "Envelopes of other peers for the ordering service, by its answer",
                    {{"status", fmt::format("{}", status)}})
        .Add();
    orderer::BroadcastResponse response;
    response.set_status(static_cast<common::Status>(status));
    response.set_info(info);
    stream_->Send(base::Bytes(response.SerializeAsString()));
    if (status != common::SUCCESS || half_closed_) return Finish();
    stream_->Read(1);
  }

  void Finish(base::Status status = {}) {
    if (!std::exchange(finished_, true)) stream_->Finish(std::move(status));
  }

  OrdererBroadcast& service_;
  std::uint64_t id_;
  base::Handle place_;
  std::unique_ptr<base::Stream> stream_;
  base::Bytes envelope_;  // waits for its answer; empty: none does
  base::Handle check_;
  base::Handle lookup_limit_;
  std::optional<Submission> submission_;
  bool half_closed_ = false;
  bool finished_ = false;
};

void OrdererBroadcast::Accept(std::unique_ptr<base::Stream> stream) {
  auto place = streams_.Take(delivery::ClientOf(stream->peer(), config_.mutual_tls), stream->peer().root_authority);
  if (!place) {
    return stream->Finish({.code = base::StatusCode::kResourceExhausted,
                           .message = fmt::format("{}envelopes at a time: try again later", texts::kTooMany),
                           .details = {}});
  }
  const std::uint64_t id = next_id_++;
  clients_.emplace(id, std::make_unique<Client>(*this, id, std::move(*place), std::move(stream)));
}

OrdererBroadcast::OrdererBroadcast(const base::Environment& environment, base::Server& server, delivery::Dialer& dialer,
                                   OrderedChannels& channels, OrdererBroadcastConfig config)
    : environment_(environment),
      config_(config),
      links_(environment, dialer, config.links),
      channels_(
          channels, [](const std::string&, OrderedChannel& channel) { return std::make_unique<Relayed>(channel); },
          nullptr) {
  environment_.log = environment.log.Named("broadcast");
  serving_ = server.ServeStream(ServedTo(base::Audience::kChannelPolicy, methods::kBroadcast),
                                [this](std::unique_ptr<base::Stream> stream) { Accept(std::move(stream)); });
}

OrdererBroadcast::~OrdererBroadcast() = default;

}  // namespace grapevine::services
