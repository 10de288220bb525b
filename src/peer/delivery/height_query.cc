#include "delivery/height_query.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "msp/block.h"

namespace grapevine::delivery {

namespace {
// Fabric 2's orderers send the whole block instead of its header, so another one is asked only if no answer has begun.
constexpr base::Duration kNextOrdererDelay = std::chrono::milliseconds(500);
// An orderer may be silent for this long, in addition to the connection timeout.
constexpr base::Duration kHeightAnswerTimeout = std::chrono::seconds(3);
}  // namespace

HeightQuery::Request::Request(HeightQuery& owner, const OrdererAddress& address)
    : query(owner), endpoint(address.endpoint), active(owner.Now()) {
  stream.emplace(query.context_, address, OrdererStreamOptions{.headers_only = true, .from_newest = true}, *this)
      .Read();
}

void HeightQuery::Request::OnBlock(std::uint64_t number, msp::Block /*block*/) {
  query.heights_.push_back(number + 1);
  stream.reset();
  query.ContinueAfter({});
}

void HeightQuery::Request::OnStreamFailed(DeliverFailure failure) {
  query.failure_ = endpoint + ": " + failure.message;
  stream.reset();
  query.ContinueAfter({});
}

HeightQuery::HeightQuery(OrdererStreamContext context, std::vector<OrdererAddress> orderers, bool is_byzantine,
                         Done done)
    : context_(std::move(context)),
      unasked_(std::move(orderers)),
      faulty_(is_byzantine && !unasked_.empty() ? (unasked_.size() - 1) / 3 : 0),
      done_(std::move(done)) {
  context_.environment.random.Shuffle(unasked_);
  ContinueAfter({});
}

void HeightQuery::ContinueAfter(base::Duration delay) {
  next_step_ = context_.environment.executor.After(delay, [this] { Continue(); });
}

void HeightQuery::Continue() {
  const std::size_t quorum = 2 * faulty_ + 1;
  std::size_t arriving = 0;
  for (Request& request : requests_) {
    if (!request.stream) continue;
    const std::uint64_t received = request.stream->progress().received;
    if (std::exchange(request.received, received) != received) request.active = Now();
    if (Now() - request.active > context_.conn_timeout + kHeightAnswerTimeout) {
      request.OnStreamFailed({.message = "it does not answer"});
    } else if (received > 0 && faulty_ == 0) {
      ++arriving;
    }
  }
  std::erase_if(requests_, [](const Request& request) { return !request.stream; });
  if (heights_.size() >= quorum || (requests_.empty() && unasked_.empty())) return Finish();
  if (arriving == 0 && !unasked_.empty()) {
    requests_.emplace_back(*this, unasked_.back());
    unasked_.pop_back();
  }
  ContinueAfter(kNextOrdererDelay);
}

void HeightQuery::Finish() {
  next_step_.Reset();
  requests_.clear();
  const Done done = std::move(done_);
  if (heights_.size() <= faulty_) return done(base::Fail(base::ErrorCode::kUnavailable, "{}", failure_));
  std::ranges::sort(heights_, std::greater());
  done(heights_[faulty_]);
}

}  // namespace grapevine::delivery
