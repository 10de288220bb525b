#include "webui/record.h"

#include <algorithm>
#include <set>

namespace grapevine::webui {

std::size_t Record::Names::Find(const std::string& name) {
  const auto found = std::ranges::find(all, name);
  const auto index = static_cast<std::size_t>(found - all.begin());
  if (found == all.end()) all.push_back(name);
  return index;
}

Record::Record(Source source, RecordLimits limits)
    : source_(std::move(source)),
      limits_(limits),
      states_(limits.max_changes),
      progress_(limits.max_changes),
      streams_(limits.max_changes),
      traffic_(limits.max_changes) {}

PeerIndex Record::AddPeer(Peer peer) {
  peers_.push_back({now_, ++sequence_, std::move(peer)});
  return peers_.size() - 1;
}

void Record::SetPeer(PeerIndex index, Peer peer) {
  if (peers_[index].value != peer) peers_[index] = {now_, ++sequence_, std::move(peer)};
}

void Record::Advance(base::Duration time) { now_ = std::max(now_, time); }

template <typename Key, typename Value>
void Record::Change(base::Duration time, History<Key, Value>& history, const Key& key, const Value& value) {
  Advance(time);
  if (!history.Set(now_, sequence_ + 1, key, value)) return;
  ++sequence_;
  if (!history.is_full()) return;
  history.ThinOut();
  thinned_at_ = sequence_;
}

void Record::SetState(base::Duration time, PeerIndex peer, PeerState state) { Change(time, states_, peer, state); }

void Record::SetProgress(base::Duration time, PeerIndex peer, const std::string& channel, const Progress& progress) {
  Change(time, progress_, std::pair(peer, channels_.Find(channel)), progress);
}

void Record::SetStream(base::Duration time, PeerIndex one, PeerIndex other, bool is_open) {
  Change(time, streams_, std::pair(std::min(one, other), std::max(one, other)), is_open);
}

void Record::SetTraffic(base::Duration time, const std::string& type, const Traffic& total) {
  Change(time, traffic_, types_.Find(type), total);
}

void Record::AddArrival(base::Duration time, const Arrival& arrival) {
  Advance(time);
  arrivals_.push_back({time,
                       ++sequence_,
                       {.peer = arrival.peer,
                        .channel = channels_.Find(arrival.channel),
                        .block = arrival.block,
                        .from = arrival.from,
                        .way = arrival.way}});
  if (arrivals_.size() > limits_.max_arrivals) ForgetOldBlocks();
}

// Drops about the oldest tenth of the arrivals. It drops all arrivals of a block together, because part of a block's
// path would mislead. Browsers that already have them may keep them.
void Record::ForgetOldBlocks() {
  std::set<std::pair<std::size_t, std::uint64_t>> forgotten;
  for (std::size_t i = 0; i <= limits_.max_arrivals / 10; ++i) {
    forgotten.emplace(arrivals_[i].value.channel, arrivals_[i].value.block);
  }
  std::erase_if(arrivals_, [&](const Entry<Landing>& entry) {
    return forgotten.contains({entry.value.channel, entry.value.block});
  });
}

void Record::AddEvent(base::Duration time, Event event) {
  Advance(time);
  events_.push_back({now_, ++sequence_, std::move(event)});
  if (events_.size() <= limits_.max_events) return;
  events_.erase(events_.begin(), events_.begin() + static_cast<std::ptrdiff_t>(limits_.max_events / 10 + 1));
  thinned_at_ = sequence_;
}

void Record::SetVerdict(std::vector<std::string> sentences, std::vector<std::string> notes) {
  verdict_ = std::move(sentences);
  notes_ = std::move(notes);
}

void Record::SetExpectations(std::vector<Expectation> expectations) { expectations_ = std::move(expectations); }

}  // namespace grapevine::webui
