#include "runtime/fabric_erasure_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/backoff.h"
#include "node/channel.h"

namespace grapevine::runtime {

namespace {

constexpr base::Duration kErasureTick = std::chrono::seconds(1);
// Steady purges share a round after this pause, and so the rewriting of the files.
constexpr base::Duration kErasureRoundPause = std::chrono::seconds(10);
// Each attempt may read the Fabric peer's whole store, so the pauses between failed ones grow up to this.
constexpr base::Duration kLongestErasurePause = std::chrono::minutes(10);

std::uint64_t CountPurges(const node::Channel& channel) {
  std::uint64_t purges = 0;
  for (const auto& [name, use] : channel.private_data()->collections()) purges += use.purged;
  return purges;
}

}  // namespace

FabricErasureWatch::FabricErasureWatch(base::Environment environment, Parts parts)
    : environment_(std::move(environment)), parts_(std::move(parts)) {
  tick_ = environment_.executor.After(kErasureTick, [this] { Tick(); });
}

bool FabricErasureWatch::IsPending(const std::string& name, const node::Channel& channel) const {
  const auto found = channels_.find(name);
  if (found == channels_.end()) return parts_.channels().contains(name);
  const Channel& own = found->second;
  return own.outcome.state != datafolder::ErasureOutcome::State::kDone || !own.outcome.troubles.empty() ||
         own.purges != CountPurges(channel) || own.outcome.expires_with < channel.private_data()->gathered_to();
}

std::vector<std::string> FabricErasureWatch::TroublesOf(const std::string& name) const {
  const auto found = channels_.find(name);
  return found == channels_.end() ? std::vector<std::string>() : found->second.outcome.troubles;
}

bool FabricErasureWatch::IsDue(const Channel& own, const node::Channel& channel) const {
  const base::SteadyTime now = environment_.executor.Now();
  if (channel.private_data()->gathered_to() == 0 || now < own.next_round) return false;
  return own.outcome.state != datafolder::ErasureOutcome::State::kDone || !own.outcome.troubles.empty() ||
         own.purges != CountPurges(channel) || now >= own.next_expiry;
}

void FabricErasureWatch::Tick() {
  tick_ = environment_.executor.After(kErasureTick, [this] { Tick(); });
  const auto running = parts_.channels();
  // A channel that is opened again may have another ledger.
  std::erase_if(channels_, [&](const auto& entry) {
    const auto found = running.find(entry.first);
    return found == running.end() || found->second->private_data()->gathered_to() < entry.second.height;
  });
  std::vector<std::string> due;
  for (const auto& [name, channel] : running) {
    if (IsDue(channels_[name], *channel)) due.push_back(name);
    environment_.metrics
        .GetGauge("grapevine_fabric_erasure_pending",
                  "1 while the Fabric peer's stores in a shared folder may have purged or expired private values",
                  {{"channel", name}})
        .Set(IsPending(name, *channel) ? 1 : 0);
  }
  if (is_working_ || due.empty()) return;
  const auto next = std::ranges::upper_bound(due, last_channel_);
  last_channel_ = next == due.end() ? due.front() : *next;
  Work(last_channel_, *running.at(last_channel_));
}

void FabricErasureWatch::Work(const std::string& name, node::Channel& channel) {
  Channel& own = channels_[name];
  const base::SteadyTime now = environment_.executor.Now();
  // Only a step that begins a round looks for expiry. Half of the time is left for the work.
  const bool checks_expiry = now >= own.next_expiry && own.outcome.state != datafolder::ErasureOutcome::State::kWorking;
  if (checks_expiry) own.next_expiry = now + parts_.erase_expired_within / 2;
  own.height = channel.private_data()->gathered_to();
  const auto source = std::make_shared<datafolder::ErasureSource>(
      datafolder::ErasureSource{.channel = name,
                                .organization = parts_.organization,
                                .store = parts_.store,
                                .chain = std::make_unique<committer::ValidatedBlocks>(channel.committer()->blocks()),
                                .height = own.height,
                                .uses = channel.private_data()->collections(),
                                .is_new = std::exchange(own.is_new, false),
                                .checks_expiry = checks_expiry});
  is_working_ = true;
  job_ = environment_.workers.Run(
      base::WorkKind::kDisk, [step = parts_.step, source] { return step(*source); },
      [this, name, purges = CountPurges(channel)](base::Result<datafolder::ErasureOutcome> outcome) {
        Worked(name, purges, std::move(outcome));
      });
}

void FabricErasureWatch::Worked(const std::string& name, std::uint64_t purges,
                                base::Result<datafolder::ErasureOutcome> outcome) {
  is_working_ = false;
  const auto found = channels_.find(name);
  if (found == channels_.end() || found->second.is_new) return;
  Channel& own = found->second;
  const base::SteadyTime now = environment_.executor.Now();
  if (outcome) {
    if (outcome->state == datafolder::ErasureOutcome::State::kDone) {
      own.purges = purges;
      own.failures = 0;
      own.next_round = now + kErasureRoundPause;
    } else if (outcome->state == datafolder::ErasureOutcome::State::kWorking) {
      outcome->troubles = own.outcome.troubles;
    } else {
      // The node may have lost values, so the earlier advice on CouchDB must not stay while it finds that out.
      own.next_round = now + kErasureTick;
    }
  } else {
    own.next_round = now + base::DoublingPause(own.failures++, kErasureRoundPause, kLongestErasurePause);
    outcome = datafolder::ErasureOutcome{
        .state = datafolder::ErasureOutcome::State::kWaiting,
        .troubles = {fmt::format("purged or expired values cannot be erased from the Fabric peer's files ({}): correct "
                                 "that, and the peer tries again",
                                 outcome.error().message)}};
  }
  for (const std::string& trouble : outcome->troubles) {
    if (std::ranges::count(own.outcome.troubles, trouble) == 0) environment_.log.Warn("channel {}: {}", name, trouble);
  }
  own.outcome = std::move(*outcome);
  Tick();
}

}  // namespace grapevine::runtime
