#include "delivery/header_watch.h"

#include <algorithm>
#include <utility>

namespace grapevine::delivery {

namespace {
constexpr int kLooksPerTimeout = 100;

bool Shows(const HeaderReceiver& receiver, std::uint64_t number) {
  return receiver.newest() && receiver.newest()->number >= number;
}
}  // namespace

HeaderWatch::HeaderWatch(const OrdererStreamContext& context, const ledger::BlockSink& blocks,
                         std::vector<OrdererAddress> addresses, Options options, HeaderWatchUser& user)
    : context_(context), blocks_(blocks), addresses_(std::move(addresses)), options_(options), user_(user) {}

// The new source begins where the chain is.
void HeaderWatch::Watch(std::size_t source) {
  receivers_.erase(source);
  const std::uint64_t end = blocks_.next() + options_.limits.max_header_lead;
  for (const auto& [index, receiver] : receivers_) receiver->ReadUpTo(end);
  for (std::size_t i = 0; i < addresses_.size() && receivers_.size() < options_.limits.max_header_streams; ++i) {
    if (i == source || receivers_.contains(i)) continue;
    receivers_[i] =
        std::make_unique<HeaderReceiver>(context_, blocks_, addresses_[i], options_.limits, options_.pauses, end);
  }
  watched_since_ = context_.environment.executor.Now();
  suspicion_.reset();
  tick_ = context_.environment.executor.After(options_.timeout / kLooksPerTimeout, [this] { Tick(); });
}

void HeaderWatch::Tick() {
  const base::SteadyTime now = context_.environment.executor.Now();
  const std::optional<std::uint64_t> expected = user_.ExpectedFromSource();
  if (!expected) {
    watched_since_ = now;
    suspicion_.reset();
  } else {
    // No more is demanded of the source than this lead, however far others have brought the chain.
    for (const auto& [index, receiver] : receivers_) {
      receiver->ReadUpTo(*expected + options_.limits.max_header_lead);
    }
    if (suspicion_ && suspicion_->number < *expected) suspicion_.reset();
    if (!suspicion_) Suspect(*expected);
  }
  if (suspicion_ && now - suspicion_->since >= options_.timeout && !user_.IsSourceSending()) {
    return user_.OnCensorship(suspicion_->number);
  }
  tick_ = context_.environment.executor.After(options_.timeout / kLooksPerTimeout, [this] { Tick(); });
}

void HeaderWatch::Rest() {
  tick_.Reset();
  suspicion_.reset();
}

std::optional<Suspicion> HeaderWatch::suspicion() const {
  const std::optional<std::uint64_t> expected = user_.ExpectedFromSource();
  if (!suspicion_ || !expected || suspicion_->number < *expected) return std::nullopt;
  const base::Duration lasted = context_.environment.executor.Now() - suspicion_->since;
  return lasted < options_.timeout / kLooksPerTimeout ? std::nullopt : suspicion_;
}

std::vector<base::Endpoint> HeaderWatch::WitnessesOf(std::uint64_t number) const {
  std::vector<base::Endpoint> witnesses;
  for (const auto& [index, receiver] : receivers_) {
    if (Shows(*receiver, number)) witnesses.push_back(addresses_[index].endpoint);
  }
  return witnesses;
}

// The earliest header of a block that the source has not given.
void HeaderWatch::Suspect(std::uint64_t expected) {
  for (const auto& [index, receiver] : receivers_) {
    if (!Shows(*receiver, expected)) continue;
    const base::SteadyTime since = std::max(receiver->newest()->arrived, watched_since_);
    if (!suspicion_ || since < suspicion_->since) suspicion_ = Suspicion{receiver->newest()->number, since};
  }
}

}  // namespace grapevine::delivery
