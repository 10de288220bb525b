#include "services/relay/orderer_links.h"

#include <fmt/format.h>

#include <optional>
#include <ranges>

#include "orderer/ab.pb.h"

namespace grapevine::services {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr char kOrdererBroadcast[] = "/orderer.AtomicBroadcast/Broadcast";
constexpr std::size_t kMaxAnswerBytes = 64UL << 10;

Result<BroadcastAnswer> ParseAnswer(const base::Bytes& message) {
  orderer::BroadcastResponse response;
  if (!response.ParseFromArray(message.data(), static_cast<int>(message.size()))) {
    return Fail(ErrorCode::kUnavailable, "its answer is no BroadcastResponse");
  }
  return BroadcastAnswer{.status = response.status(), .info = response.info()};
}

}  // namespace

// The connection to one orderer, made when there is something to send, with the envelopes that wait for answers.
class OrdererLinks::Link {
 public:
  Link(OrdererLinks& links, delivery::OrdererAddress address);

  Upload Send(base::Bytes envelope, Done<BroadcastAnswer> done);
  bool IsDistrusted() const { return failed_ && executor().Now() - *failed_ < links_.config_.distrust; }

 private:
  friend class OrdererLinks::Exchange;

  base::Executor& executor() const { return links_.environment_.executor; }
  void Connected(Result<std::unique_ptr<base::Connection>> connection);
  void DialLonger();
  void CloseWhenIdle();
  void Forget(std::uint64_t id);
  void Break(const base::Error& reason);

  OrdererLinks& links_;
  const delivery::OrdererAddress address_;
  std::optional<base::SteadyTime> failed_;
  std::optional<base::Handle> dial_;
  std::optional<base::Handle> long_dial_;
  std::unique_ptr<base::Connection> connection_;
  base::Handle idle_;
  std::uint64_t next_id_ = 0;
  std::map<std::uint64_t, std::unique_ptr<Exchange>> exchanges_;  // their streams end before the connection
  base::Lifetime lifetime_;
};

// One envelope and its answer, on a stream of its own. It stays behind the answer until the orderer ends the stream:
// for the orderer it would be a client that vanishes otherwise.
class OrdererLinks::Exchange final : public base::StreamHandler {
 public:
  Exchange(Link& link, std::uint64_t id, base::Bytes envelope, Done<BroadcastAnswer> done)
      : link_(link), id_(id), envelope_(std::move(envelope)), done_(std::move(done)) {}

  bool is_answered() const { return done_ == nullptr; }
  std::uint64_t sent() const { return stream_ != nullptr ? stream_->progress().sent : 0; }

  void Begin(base::Connection& connection) {
    stream_ = connection.Open(kOrdererBroadcast, {});
    stream_->SetHandler(*this);
    stream_->SetReceiveLimit(kMaxAnswerBytes);
    stream_->Send(std::exchange(envelope_, {}));
    stream_->HalfClose();
    stream_->Read(1);
    deadline_ = base::ProgressDeadline(
        link_.executor(), link_.links_.config_.answer_timeout, [this] { return sent(); },
        [this] {
          if (is_answered()) return link_.Forget(id_);
          link_.Break({ErrorCode::kTimeout, "it does not answer"});
        });
  }
  void Complete(Result<BroadcastAnswer> answer) {
    if (auto done = std::exchange(done_, nullptr)) done(std::move(answer));
  }

  void OnMessage(base::Bytes message) override {
    link_.failed_.reset();
    Complete(ParseAnswer(message));
  }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override {
    auto done = std::exchange(done_, nullptr);
    if (done != nullptr) link_.failed_ = link_.executor().Now();
    link_.Forget(id_);  // destroys this object
    if (done == nullptr) return;
    done(Fail(ErrorCode::kUnavailable, "it ended the stream without an answer: {} {}", ToString(status.code),
              status.message));
  }

 private:
  Link& link_;
  std::uint64_t id_;
  base::Bytes envelope_;
  Done<BroadcastAnswer> done_;  // null: has run
  std::unique_ptr<base::Stream> stream_;
  base::Handle deadline_;
};

OrdererLinks::Link::Link(OrdererLinks& links, delivery::OrdererAddress address)
    : links_(links), address_(std::move(address)) {}

OrdererLinks::Upload OrdererLinks::Link::Send(base::Bytes envelope, Done<BroadcastAnswer> done) {
  idle_.Reset();
  const std::uint64_t id = next_id_++;
  Exchange& exchange =
      *exchanges_.emplace(id, std::make_unique<Exchange>(*this, id, std::move(envelope), std::move(done)))
           .first->second;
  if (connection_ != nullptr) {
    exchange.Begin(*connection_);
  } else if (!dial_) {
    dial_ = links_.dialer_.Dial(
        address_, links_.config_.dial_timeout,
        [this](Result<std::unique_ptr<base::Connection>> connection) { Connected(std::move(connection)); });
  }
  base::Handle handle(lifetime_.Guard([this, id] {
    const auto found = exchanges_.find(id);
    if (found != exchanges_.end() && !found->second->is_answered()) Forget(id);
  }));
  const auto sent = [this, id] {
    const auto found = exchanges_.find(id);
    return found != exchanges_.end() ? found->second->sent() : 0;
  };
  return {.handle = std::move(handle), .sent = sent};
}

void OrdererLinks::Link::Connected(Result<std::unique_ptr<base::Connection>> connection) {
  dial_.reset();
  if (!connection && connection.error().code == ErrorCode::kTimeout) DialLonger();
  if (!connection) return Break(connection.error());
  long_dial_.reset();
  CloseWhenIdle();
  connection_ = std::move(*connection);
  connection_->OnClosed([this](const base::Status& status) {
    Break({ErrorCode::kUnavailable, fmt::format("the connection is lost: {}", status.message)});
  });
  for (const auto& [id, exchange] : exchanges_) exchange->Begin(*connection_);
}

// No envelope waits for this dial, because the orderer may be down.
void OrdererLinks::Link::DialLonger() {
  if (links_.config_.long_dial_timeout <= links_.config_.dial_timeout || long_dial_) return;
  long_dial_ = links_.dialer_.Dial(address_, links_.config_.long_dial_timeout,
                                   [this](Result<std::unique_ptr<base::Connection>> connection) {
                                     const auto ended = std::exchange(long_dial_, std::nullopt);
                                     if (connection) Connected(std::move(connection));
                                   });
}

void OrdererLinks::Link::Forget(std::uint64_t id) {
  exchanges_.erase(id);
  CloseWhenIdle();
}

void OrdererLinks::Link::CloseWhenIdle() {
  if (!exchanges_.empty()) return;
  idle_ = executor().After(links_.config_.idle_timeout, [this] { connection_.reset(); });
}

// The connection is of no use, if there is one: everybody who waits is told.
void OrdererLinks::Link::Break(const base::Error& reason) {
  failed_ = executor().Now();
  const auto ids = exchanges_ | std::views::keys;
  const std::vector<std::uint64_t> waiting(ids.begin(), ids.end());
  const std::unique_ptr<base::Connection> broken = std::move(connection_);
  for (const std::uint64_t id : waiting) {
    // A callback may cancel other exchanges.
    if (const auto exchange = exchanges_.extract(id)) exchange.mapped()->Complete(std::unexpected(reason));
  }
}

OrdererLinks::OrdererLinks(const base::Environment& environment, delivery::Dialer& dialer, OrdererLinksConfig config)
    : environment_(environment), dialer_(dialer), config_(config) {}
OrdererLinks::~OrdererLinks() = default;

base::Handle OrdererLinks::Send(const delivery::OrdererAddress& address, base::Bytes envelope,
                                Done<BroadcastAnswer> done) {
  return StartUpload(address, std::move(envelope), std::move(done)).handle;
}

OrdererLinks::Upload OrdererLinks::StartUpload(const delivery::OrdererAddress& address, base::Bytes envelope,
                                               Done<BroadcastAnswer> done) {
  std::unique_ptr<Link>& link = links_[{address.endpoint, address.tls_authorities}];
  if (link == nullptr) link = std::make_unique<Link>(*this, address);
  return link->Send(std::move(envelope), std::move(done));
}

bool OrdererLinks::IsDistrusted(const delivery::OrdererAddress& address) const {
  const auto found = links_.find({address.endpoint, address.tls_authorities});
  return found != links_.end() && found->second->IsDistrusted();
}

}  // namespace grapevine::services
