#include "delivery/deliver_client.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "delivery/backoff.h"
#include "delivery/block_receiver.h"
#include "delivery/header_watch.h"
#include "delivery/orderer_endpoints.h"
#include "delivery/outage_log.h"
#include "delivery/silent_source_watch.h"
#include "delivery/source_watch.h"

namespace grapevine::delivery {

namespace {

using namespace std::chrono_literals;

// Fabric's BFT deliverer uses these values in place of configured durations that are not positive.
constexpr base::Duration kFallbackFirstPause = 50ms;
constexpr base::Duration kFallbackLongestPause = 10s;
constexpr base::Duration kFallbackCensorshipTimeout = 20s;

// A source that is silent for this long is assumed to have no more blocks.
constexpr base::Duration kSilenceAtTheEnd = 1s;

// A connection that lasts this long resets the count of failures even without a block, since a channel may be idle.
constexpr base::Duration kLastingConnection = 1min;

// The longest pause while other peers get blocks, which shows that the ordering service works.
constexpr base::Duration kPauseWhileBehind = 10s;

base::Duration Positive(base::Duration configured, base::Duration fallback) {
  return configured > base::Duration::zero() ? configured : fallback;
}

base::Environment Named(base::Environment environment) {
  environment.log = environment.log.Renamed("peer.blocksprovider");
  return environment;
}

}  // namespace

// Decides which orderer to connect to, and when. Each connection attempt is a BlockReceiver.
class DeliverClient::Impl final : public BlockReceiverUser, public HeaderWatchUser {
 public:
  Impl(base::Environment environment, DeliverParts parts, DeliverOptions options, OrdererSources sources,
       std::function<void(base::Error)> ended)
      : blocks_(parts.blocks),
        options_(std::move(options)),
        context_{Named(std::move(environment)), parts.dialer, parts.crypto, options_.channel, options_.identity,
                 options_.config.conn_timeout},
        pauses_{Positive(options_.config.minimal_reconnect_interval, kFallbackFirstPause),
                Positive(options_.config.reconnect_backoff_threshold, kFallbackLongestPause)},
        outages_(context_.environment, options_.channel),
        sources_(std::move(sources)),
        ended_(std::move(ended)) {
    next_step_ = executor().After(base::Duration::zero(), [this] { Begin(); });
  }

  void SetSources(OrdererSources sources) {
    if (stopped_) return;
    const bool differ = OrderersDiffer(sources_, sources);
    sources_ = std::move(sources);
    if (differ) refresh_ = executor().After(base::Duration::zero(), [this] { Begin(); });
  }

  void SetPeersHeight(std::uint64_t height) {
    if (std::exchange(peers_height_, height) < height && silence_) silence_->LookSoon();
    if (!pause_ || std::max(height, blocks_.next()) <= pause_->next_block) return;
    const base::Duration lasted = executor().Now() - pause_->since;
    if (lasted < kPauseWhileBehind) return;
    paused_ -= pause_->length - lasted;
    ++early_attempts_;
    pause_.reset();
    next_step_ = executor().After(base::Duration::zero(), [this] { Connect(); });
  }

  base::StreamProgress progress() const { return receiver_ ? receiver_->progress() : base::StreamProgress(); }

  bool is_refused() const { return !refusing_.empty() && refusing_.size() == addresses_.size(); }

  DeliverState state() const {
    const bool connected = receiver_ != nullptr && receiver_->connected();
    return {.endpoint = connected ? addresses_[current_].endpoint : base::Endpoint(),
            .failures = failures_,
            .last_failure = last_failure_,
            .suspicion = SuspicionNow(),
            .has_all = connected && receiver_->reading() && executor().Now() - heard_ >= kSilenceAtTheEnd &&
                       progress().arriving_size == 0,
            .bytes_per_second = source_ ? source_->bytes_per_second() : 0,
            .orderers_height = OrderersHeight(),
            .is_falling_behind = source_ && source_->is_falling_behind()};
  }

 private:
  struct Pause {
    base::SteadyTime since;
    base::Duration length;
    std::uint64_t next_block;  // the block that the sink needed when the pause began
  };

  base::Executor& executor() const { return context_.environment.executor; }
  bool byzantine() const { return watch_ != nullptr; }

  std::uint64_t OrderersHeight() const {
    const std::optional<Suspicion> held = byzantine() ? watch_->suspicion() : std::nullopt;
    return held ? held->number + 1 : 0;
  }

  base::Duration CensorshipTimeout() const {
    return Positive(options_.config.block_censorship_timeout, kFallbackCensorshipTimeout);
  }

  std::optional<DeliverSuspicion> SuspicionNow() const {
    const std::optional<Suspicion> held = byzantine() ? watch_->suspicion() : std::nullopt;
    if (!held || (IsSourceSending() && progress().arriving_size > 0)) return std::nullopt;
    return DeliverSuspicion{.block = held->number,
                            .since = executor().WallNow() - (executor().Now() - held->since),
                            .headers_from = watch_->WitnessesOf(held->number)};
  }

  // Starts afresh with the current list of orderers.
  void Begin() {
    next_step_.Reset();
    refresh_.Reset();
    Disconnect();
    watch_.reset();
    failed_.reset();
    ForgetFailures();
    current_ = 0;
    addresses_ = BlockSources(sources_, options_.overrides);
    const bool is_byzantine = IsByzantine(options_.config, sources_);
    context_.environment.log.Info("Creating a {} BlockDeliverer for channel `{}`",
                                  is_byzantine ? "BFT (byzantine fault tolerant)" : "CFT (crash fault tolerant)",
                                  options_.channel);
    if (is_byzantine) {
      context_.environment.random.Shuffle(addresses_);
      watch_ = std::make_unique<HeaderWatch>(
          context_, blocks_, addresses_, HeaderWatch::Options{options_.limits, pauses_, CensorshipTimeout()}, *this);
    }
    Connect();
  }

  void Disconnect() {
    lasting_.Reset();
    silence_.reset();
    source_.reset();
    receiver_.reset();
  }

  void Connect() {
    pause_.reset();
    if (addresses_.empty()) return OnFailed({"no_endpoints", "the channel's configuration names no orderer"});
    ConnectTo(byzantine() ? current_ : ChooseAddress());
    // Raft's followers end their streams when the leader falls silent, so this dial may go to that leader. After a
    // failed dial the next one gets no rival, which could make it time out on a slow link.
    if (failed_ && was_connected_) WatchSource();
    was_connected_ = false;
  }

  void ConnectTo(std::size_t source) {
    current_ = source;
    if (byzantine()) watch_->Watch(current_);
    receiver_ = std::make_unique<BlockReceiver>(context_, blocks_, addresses_[current_], options_.limits, *this);
  }

  // Picks a random orderer, avoiding the one that has just failed if there is another.
  std::size_t ChooseAddress() {
    if (!failed_ || addresses_.size() == 1) return context_.environment.random.Below(addresses_.size());
    const std::size_t chosen = context_.environment.random.Below(addresses_.size() - 1);
    return chosen < *failed_ ? chosen : chosen + 1;
  }

  void WatchSource() {
    const SourceWatch::Parts parts{
        .context = context_,
        .blocks = blocks_,
        .receiver = *receiver_,
        .addresses = addresses_,
        .schedule = trials_,
        .known_height = [this] { return std::max({peers_height_, blocks_.next(), OrderersHeight()}); },
        .outrun = [this](std::size_t rival, const std::string& reason) { ChangeSource(rival, reason); }};
    const SourceWatch::Options options{
        .source = current_,
        .censorship_timeout = byzantine() ? std::optional(CensorshipTimeout()) : std::nullopt,
        .watches_backlog = options_.gives_up};
    if (receiver_->connected()) source_.emplace(parts, options);
    if (addresses_.size() > 1) silence_.emplace(parts, options);
  }

  void ChangeSource(std::size_t rival, const std::string& reason) {
    Disconnect();
    Record({"slow", reason});
    context_.environment.log.Warn("channel '{}': leaving the orderer {}", options_.channel, last_failure_);
    ConnectTo(rival);
  }

  // These implement BlockReceiverUser.
  void OnConnected() override {
    heard_ = executor().Now();
    was_connected_ = true;
    WatchSource();
    outages_.Opened(addresses_[current_].endpoint);
    lasting_ = executor().After(kLastingConnection, [this] { ForgetFailures(); });
  }

  void OnAccepted() override {
    heard_ = executor().Now();
    ForgetFailures();
    outages_.Delivered();
  }

  void OnFailed(DeliverFailure failure) override {
    Disconnect();
    if (watch_ != nullptr) watch_->Rest();
    ++failures_;
    if (failure.is_forbidden) refusing_.insert(current_);
    Record(failure);
    outages_.Failed(last_failure_);
    if (failure.terminal && options_.gives_up) return End({base::ErrorCode::kUnavailable, last_failure_});
    const base::Duration pause = NextPause();
    if (GivesUp(pause)) {
      return End({base::ErrorCode::kTimeout,
                  fmt::format("channel '{}': gave up after {} failures to reach the ordering service, the last: {}",
                              options_.channel, failures_, last_failure_)});
    }
    pause_ = Pause{.since = executor().Now(), .length = pause, .next_block = blocks_.next()};
    next_step_ = executor().After(pause, [this] { Connect(); });
  }

  void ForgetFailures() {
    failures_ = 0;
    refusing_.clear();
    early_attempts_ = 0;
    paused_ = base::Duration::zero();
  }

  void Record(const DeliverFailure& failure) {
    context_.environment.metrics
        .GetCounter("grapevine_deliver_failures", "Attempts to get blocks from the ordering service that failed",
                    {{"channel", options_.channel}, {"reason", failure.reason}})
        .Add();
    last_failure_ = addresses_.empty() ? failure.message : addresses_[current_].endpoint + ": " + failure.message;
    if (LacksCertificate(failure.message)) {
      last_failure_ += "; the orderer wants a client certificate: set peer.tls.clientAuthRequired to true";
    }
  }

  // Returns whether the error suggests that the orderer requires a client certificate. TLS 1.3 has an alert for that;
  // with TLS 1.2, servers send one of the other two.
  bool LacksCertificate(const std::string& message) const {
    return context_.dialer.client_certificate().empty() &&
           (message.contains("alert certificate required") || message.contains("alert bad certificate") ||
            message.contains("alert handshake failure"));
  }

  // Returns the pause before the next attempt, and makes that attempt use another orderer.
  base::Duration NextPause() {
    if (!byzantine()) {
      failed_ = current_;
      return GrowingPause(failures_ - early_attempts_, options_.config.reconnect_backoff_threshold);
    }
    const std::size_t sources = std::max<std::size_t>(addresses_.size(), 1);
    current_ = (current_ + 1) % sources;
    return DoublingPause((failures_ - early_attempts_) / sources, pauses_.first, pauses_.longest);
  }

  // Adds the pause to the total, and returns whether the client should give up. With BFT it never does.
  bool GivesUp(base::Duration pause) {
    const base::Duration threshold = options_.config.reconnect_total_time_threshold;
    const bool before = paused_ > threshold;
    paused_ += pause;
    if (byzantine() || paused_ <= threshold) return false;
    if (!options_.gives_up && !before) {
      context_.environment.log.Warn(
          "channel '{}': no block from the ordering service for so long that an elected leader would give up, but this "
          "peer is a static leader, ignoring peer.deliveryclient.reconnectTotalTimeThreshold",
          options_.channel);
    }
    return options_.gives_up;
  }

  // These implement HeaderWatchUser.
  std::optional<std::uint64_t> ExpectedFromSource() const override {
    if (receiver_ == nullptr || !receiver_->reading()) return std::nullopt;
    return receiver_->received_up_to();
  }

  bool IsSourceSending() const override { return source_ && source_->is_sending(); }

  void OnCensorship(std::uint64_t number) override {
    context_.environment.log.Warn("channel '{}': Block censorship detected, block source endpoint: {}",
                                  options_.channel, addresses_[current_].endpoint);
    OnFailed({"censorship", fmt::format("it does not send block {}, which others have", number)});
    outages_.AwaitBlock();
  }

  void End(base::Error reason) {
    stopped_ = true;
    refresh_.Reset();
    watch_.reset();
    next_step_ = executor().After(base::Duration::zero(), [this, reason = std::move(reason)]() mutable {
      const auto ended = std::move(ended_);
      ended(std::move(reason));
    });
  }

  ledger::BlockSink& blocks_;
  DeliverOptions options_;
  OrdererStreamContext context_;
  ByzantinePauses pauses_;
  OutageLog outages_;
  OrdererSources sources_;
  std::function<void(base::Error)> ended_;
  bool stopped_ = false;
  bool was_connected_ = false;  // The last attempt has reached an orderer.

  std::vector<OrdererAddress> addresses_;
  std::size_t current_ = 0;            // the source's index in the addresses
  std::optional<std::size_t> failed_;  // the index of the last source, if it failed
  std::uint64_t failures_ = 0;         // consecutive failures
  base::Duration paused_{};            // the sum of the pauses after these failures
  base::SteadyTime heard_;             // when the connection was made, or last delivered a block
  std::string last_failure_;
  std::set<std::size_t> refusing_;  // the indices of the orderers that have answered FORBIDDEN
  std::optional<Pause> pause_;
  std::uint64_t early_attempts_ = 0;  // Attempts that cut a pause short do not lengthen later pauses.
  std::uint64_t peers_height_ = 0;
  TrialSchedule trials_;

  std::unique_ptr<HeaderWatch> watch_;  // null unless the service is BFT
  std::unique_ptr<BlockReceiver> receiver_;
  std::optional<SourceWatch> source_;         // while the receiver is connected
  std::optional<SilentSourceWatch> silence_;  // also during some dials; it needs another orderer
  base::Handle next_step_;
  base::Handle refresh_;
  base::Handle lasting_;  // fires after kLastingConnection
};

DeliverClient::DeliverClient(base::Environment environment, DeliverParts parts, DeliverOptions options,
                             OrdererSources sources, std::function<void(base::Error)> ended)
    : impl_(std::make_unique<Impl>(std::move(environment), parts, std::move(options), std::move(sources),
                                   std::move(ended))) {}

DeliverClient::~DeliverClient() = default;

void DeliverClient::SetSources(OrdererSources sources) { impl_->SetSources(std::move(sources)); }

void DeliverClient::SetPeersHeight(std::uint64_t height) { impl_->SetPeersHeight(height); }

base::StreamProgress DeliverClient::progress() const { return impl_->progress(); }

bool DeliverClient::is_refused() const { return impl_->is_refused(); }

DeliverState DeliverClient::state() const { return impl_->state(); }

}  // namespace grapevine::delivery
