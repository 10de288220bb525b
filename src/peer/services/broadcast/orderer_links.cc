#include "services/broadcast/orderer_links.h"

#include <fmt/format.h>

#include <chrono>
#include <optional>

#include "base/client_channel.h"
#include "base/grpc_methods.h"
#include "delivery/full_orderer.h"
#include "orderer/ab.pb.h"

namespace grapevine::services {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kMaxAnswerBytes = 64UL << 10;
// Further envelopes wait here, where their time does not run, instead of in the orderer's queue.
constexpr std::size_t kMaxUnansweredBytes = 8UL << 20;
// These are a quarter of what Fabric's orderers allow all clients together by default. A stream has one of 64 places
// until its envelope has arrived, and then one of 2,500 until its answer. The first bound counts only envelopes that
// have not left, so it does not tie the rate to the round trip: one that has left arrives right behind its headers.
constexpr std::size_t kMaxUnsentEnvelopes = 16;
constexpr std::size_t kMaxUnansweredEnvelopes = 625;
// BFT's orderers forward an envelope to their leader after this time by default. They remember ordered envelopes only
// for some seconds, so a copy that comes much later could be ordered again.
constexpr base::Duration kMaxAbandonedWait = std::chrono::seconds(2);

Result<BroadcastAnswer> ParseAnswer(const base::Bytes& message, const base::PeerInfo& sender) {
  orderer::BroadcastResponse response;
  if (!response.ParseFromArray(message.data(), static_cast<int>(message.size()))) {
    return Fail(ErrorCode::kUnavailable, "its answer is no BroadcastResponse");
  }
  if (auto full = delivery::FindCapacityRefusal(response.status(), response.info())) return std::unexpected(*full);
  return BroadcastAnswer{.status = response.status(), .info = response.info(), .certificate = sender.certificate};
}

}  // namespace

// The channel to one orderer, with the envelopes that wait for answers.
class OrdererLinks::Link {
 public:
  Link(OrdererLinks& links, const delivery::OrdererAddress& address);

  Upload Send(base::Bytes envelope, IfAbandoned if_abandoned, Done<BroadcastAnswer> done);
  base::ClientChannel& channel() { return channel_; }
  bool IsDistrusted() const {
    const base::SteadyTime now = executor().Now();
    return channel_.IsSilent() || (envelopes_.IsSilent(now) && (unanswered_bytes_ > 0 || now < distrusted_until_));
  }

 private:
  friend class OrdererLinks::Exchange;

  struct Waiting {
    base::Bytes envelope;
    Done<BroadcastAnswer> done;
    std::optional<base::Error> failure{};  // set when the orderer has failed while the envelope waited
    base::SteadyTime dropped_after = base::SteadyTime::max();
  };

  base::Executor& executor() const { return links_.environment_.executor; }
  bool HasRoom() const {
    return unsent_ < kMaxUnsentEnvelopes && unanswered_ < kMaxUnansweredEnvelopes &&
           unanswered_bytes_ < kMaxUnansweredBytes;
  }
  void Abandon(std::uint64_t id, IfAbandoned if_abandoned);
  void Begin(std::uint64_t id, Waiting waiting);
  void ServeWaitingSoon();
  void ServeWaiting();

  OrdererLinks& links_;
  base::Silence envelopes_;  // An orderer that is cut off from its cluster answers probes, but may hold envelopes.
  base::SteadyTime distrusted_until_{};
  base::ClientChannel channel_;
  std::uint64_t next_id_ = 0;
  std::size_t unsent_ = 0;
  std::size_t unanswered_ = 0;
  std::size_t unanswered_bytes_ = 0;
  std::map<std::uint64_t, Waiting> waiting_;  // oldest first
  std::optional<base::Handle> serving_;
  std::map<std::uint64_t, std::unique_ptr<Exchange>> exchanges_;
  base::Lifetime lifetime_;
};

// One envelope and its answer, on a stream of its own. It stays behind the answer until the orderer ends the stream:
// for the orderer it would be a client that vanishes otherwise.
class OrdererLinks::Exchange final : public base::StreamHandler {
 public:
  Exchange(Link& link, std::uint64_t id, base::Bytes envelope, Done<BroadcastAnswer> done)
      : link_(link), id_(id), done_(std::move(done)), stream_(link.channel_.OpenStream(methods::kBroadcast, {})) {
    if (link.unanswered_bytes_ == 0 && !link.IsDistrusted()) link.envelopes_.Heard();
    link.envelopes_.Asked(link.executor().Now());
    ++link.unsent_;
    unsent_ = base::Handle(link.lifetime_.Guard([&link] {
      --link.unsent_;
      link.ServeWaitingSoon();
    }));
    ++link.unanswered_;
    link.unanswered_bytes_ += envelope.size();
    unanswered_ = base::Handle(link.lifetime_.Guard([&link, bytes = envelope.size()] {
      --link.unanswered_;
      link.unanswered_bytes_ -= bytes;
      const base::SteadyTime now = link.executor().Now();
      if (link.envelopes_.IsSilent(now)) link.distrusted_until_ = now + link.links_.config_.distrust;
      link.ServeWaitingSoon();
    }));
    stream_->SetHandler(*this);
    stream_->SetReceiveLimit(kMaxAnswerBytes);
    stream_->Send(std::move(envelope));
    stream_->HalfClose();
    stream_->Read(1);
    AwaitAnswer();
  }

  bool is_answered() const { return done_ == nullptr; }
  std::uint64_t sent() const { return stream_->progress().sent; }
  void IgnoreAnswer() {
    done_ = [](const Result<BroadcastAnswer>&) {};
  }

  void OnMessage(base::Bytes message) override {
    link_.envelopes_.Heard();
    unanswered_.Reset();
    if (auto done = std::exchange(done_, nullptr)) done(ParseAnswer(message, stream_->peer()));
  }
  // The orderer's time begins anew when the envelope has left, however long the connection has taken.
  void OnSent(std::size_t) override {
    unsent_.Reset();
    AwaitAnswer();
  }
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override {
    auto done = std::exchange(done_, nullptr);
    if (done == nullptr) return Forget();
    if (auto full = delivery::FindCapacityRefusal(status)) {
      link_.envelopes_.Heard();
      Forget();
      return done(std::unexpected(std::move(*full)));
    }
    link_.envelopes_.Lost(link_.executor().Now());
    base::Error reason = stream_->failure().value_or(base::Error{
        ErrorCode::kUnavailable,
        fmt::format("it ended the stream without an answer: {} {}", ToString(status.code), status.message)});
    if (stream_->failure()) {
      for (auto& [id, waiting] : link_.waiting_) waiting.failure = reason;
    }
    Forget();
    done(std::unexpected(std::move(reason)));
  }

 private:
  void AwaitAnswer() {
    deadline_ = base::ProgressDeadline(
        link_.executor(), link_.links_.config_.answer_timeout, [this] { return sent(); },
        [this] {
          if (is_answered()) return Forget();
          if (stream_->is_waiting()) return AwaitAnswer();  // The dial has a timeout of its own.
          if (!stream_->failure()) link_.channel_.Close({ErrorCode::kTimeout, "it does not answer"});
        });
  }
  // Destroys this object.
  void Forget() { const auto gone = link_.exchanges_.extract(id_); }

  Link& link_;
  std::uint64_t id_;
  Done<BroadcastAnswer> done_;  // null: has run
  std::unique_ptr<base::ChannelStream> stream_;
  base::Handle deadline_;
  base::Handle unsent_;
  base::Handle unanswered_;
};

OrdererLinks::Link::Link(OrdererLinks& links, const delivery::OrdererAddress& address)
    : links_(links),
      channel_(executor(),
               [&dialer = links.dialer_, address](base::Duration timeout, base::ClientChannel::Dialled done) {
                 return dialer.Dial(address, timeout, std::move(done));
               },
               {.dial_timeout = links.config_.dial_timeout,
                .long_dial_timeout = links.config_.long_dial_timeout,
                .idle_timeout = links.config_.idle_timeout,
                .probes = true}) {}

OrdererLinks::Upload OrdererLinks::Link::Send(base::Bytes envelope, IfAbandoned if_abandoned,
                                              Done<BroadcastAnswer> done) {
  const std::uint64_t id = next_id_++;
  if (waiting_.empty() && HasRoom()) {
    Begin(id, {std::move(envelope), std::move(done)});
  } else {
    waiting_.emplace(id, Waiting{std::move(envelope), std::move(done)});
  }
  base::Handle handle(lifetime_.Guard([this, id, if_abandoned] { Abandon(id, if_abandoned); }));
  const auto sent = [this, id] {
    const auto found = exchanges_.find(id);
    return found != exchanges_.end() ? found->second->sent() : 0;
  };
  return {.handle = std::move(handle), .sent = sent, .is_queued = [this, id] { return waiting_.contains(id); }};
}

void OrdererLinks::Link::Abandon(std::uint64_t id, IfAbandoned if_abandoned) {
  const auto queued = waiting_.find(id);
  const auto begun = exchanges_.find(id);
  const bool is_unanswered = begun != exchanges_.end() && !begun->second->is_answered();
  if (if_abandoned == IfAbandoned::kCancel) {
    if (queued != waiting_.end()) waiting_.erase(queued);
    if (is_unanswered) exchanges_.erase(begun);
  } else if (queued != waiting_.end()) {
    queued->second.done = [](const Result<BroadcastAnswer>&) {};
    queued->second.dropped_after = executor().Now() + kMaxAbandonedWait;
  } else if (is_unanswered) {
    begun->second->IgnoreAnswer();
  }
}

void OrdererLinks::Link::Begin(std::uint64_t id, Waiting waiting) {
  exchanges_.emplace(id, std::make_unique<Exchange>(*this, id, std::move(waiting.envelope), std::move(waiting.done)));
}

void OrdererLinks::Link::ServeWaitingSoon() {
  if (waiting_.empty() || serving_) return;
  serving_ = executor().After({}, [this] {
    serving_.reset();
    ServeWaiting();
  });
}

// Envelopes that waited for an orderer that has failed were never sent, so their callers may try the next orderer.
void OrdererLinks::Link::ServeWaiting() {
  while (!waiting_.empty() && (HasRoom() || waiting_.begin()->second.failure)) {
    auto next = waiting_.extract(waiting_.begin());
    if (next.mapped().failure) {
      next.mapped().done(std::unexpected(*next.mapped().failure));
    } else if (executor().Now() <= next.mapped().dropped_after) {
      Begin(next.key(), std::move(next.mapped()));
    }
  }
}

OrdererLinks::OrdererLinks(const base::Environment& environment, delivery::Dialer& dialer, OrdererLinksConfig config)
    : environment_(environment), dialer_(dialer), config_(config) {}
OrdererLinks::~OrdererLinks() = default;

OrdererLinks::Upload OrdererLinks::StartUpload(const delivery::OrdererAddress& address, base::Bytes envelope,
                                               IfAbandoned if_abandoned, Done<BroadcastAnswer> done) {
  return LinkTo(address).Send(std::move(envelope), if_abandoned, std::move(done));
}

OrdererLinks::Link& OrdererLinks::LinkTo(const delivery::OrdererAddress& address) {
  std::unique_ptr<Link>& link = links_[{address.endpoint, address.tls_authorities}];
  if (link == nullptr) link = std::make_unique<Link>(*this, address);
  return *link;
}

void OrdererLinks::Watch(const delivery::OrdererAddress& address) { LinkTo(address).channel().ProbeBetweenCalls(); }

bool OrdererLinks::IsSilent(const delivery::OrdererAddress& address) const {
  const auto found = links_.find({address.endpoint, address.tls_authorities});
  return found != links_.end() && found->second->channel().IsSilent();
}

bool OrdererLinks::IsDistrusted(const delivery::OrdererAddress& address) const {
  const auto found = links_.find({address.endpoint, address.tls_authorities});
  return found != links_.end() && found->second->IsDistrusted();
}

}  // namespace grapevine::services
