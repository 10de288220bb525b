// The history of a network, which the web UI shows (page.h). A simulation or a running peer records it.
//
// The recorder reports the current values as often as it likes, and only changes are kept. Texts may come from other
// peers, so they must not be trusted.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/executor.h"

namespace grapevine::webui {

// How many things of one kind have changed over time. Old changes are thinned out, the newest half stays whole.
// One thread.
template <typename Key, typename Value>
class History {
 public:
  struct Change {
    base::Duration time;
    std::uint64_t sequence;
    Key key;
    Value value;
  };

  explicit History(std::size_t max_changes) : limit_(max_changes) {}

  // Times and sequences grow. False if `key` has this value already.
  bool Set(base::Duration time, std::uint64_t sequence, const Key& key, const Value& value) {
    const auto [latest, is_new] = latest_.try_emplace(key, value);
    if (!is_new && latest->second == value) return false;
    latest->second = value;
    changes_.push_back({time, sequence, key, value});
    return true;
  }

  bool is_full() const { return changes_.size() > limit_; }
  // Thins out the older half: only the last change of each key in a period stays, so the state at the end of each
  // period is unchanged.
  void ThinOut() {
    const std::size_t half = changes_.size() / 2;
    if (half == 0) return;
    const std::size_t whiles = std::max<std::size_t>(1, half / 4 / latest_.size());
    const base::Duration begin = changes_.front().time;
    const base::Duration length =
        (changes_[half - 1].time - begin) / static_cast<std::int64_t>(whiles) + base::Duration(1);
    std::map<Key, std::int64_t> kept;  // in which while, from the last on
    std::size_t target = half;
    for (std::size_t i = half; i-- > 0;) {
      const std::int64_t at = (changes_[i].time - begin) / length;
      const auto [last, is_new] = kept.try_emplace(changes_[i].key, at);
      if (!is_new && last->second == at) continue;
      last->second = at;
      if (--target != i) changes_[target] = std::move(changes_[i]);
    }
    changes_.erase(changes_.begin(), changes_.begin() + static_cast<std::ptrdiff_t>(target));
    limit_ = std::max(limit_, 4 * latest_.size());  // each key keeps its last change, however many there are
  }

  const std::vector<Change>& changes() const { return changes_; }

 private:
  std::size_t limit_;
  std::vector<Change> changes_;
  std::map<Key, Value> latest_;
};

// Describes who records the history.
struct Source {
  std::string title;         // a simulation's scenario, or the name of the recording peer
  bool live = false;         // A running peer records it, and is the first peer that is added.
  std::uint64_t seed = 0;    // a simulation's seed
  std::string version = {};  // this program's version
  base::WallTime started{};  // All other times count from here. It also tells live records apart.
};

using PeerIndex = std::size_t;  // in the order of AddPeer
inline constexpr PeerIndex kNobody = static_cast<PeerIndex>(-1);

enum class PeerKind { kNode, kFabric, kOrderer };

struct Peer {
  std::string name;
  std::string organization;  // MSP id
  std::string endpoint = {};
  std::string id = {};  // PKI-ID in short form
  PeerKind kind = PeerKind::kNode;
  bool operator==(const Peer&) const = default;
};

// kUnreachable means that the peer is running but cut off from the network.
enum class PeerState { kUnknown, kAlive, kDead, kStopped, kUnreachable };

// A peer's progress in a channel. A height of 0 means that it has not joined the channel.
struct Progress {
  std::uint64_t height = 0;
  std::uint64_t validated = 0;  // the number of validated blocks, or 0 if unknown
  std::uint64_t missing = 0;    // private write sets that it is still fetching
  bool leader = false;          // pulls from the ordering service for its organisation
  bool operator==(const Progress&) const = default;
};

// The total traffic of one message type.
struct Traffic {
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;
  bool operator==(const Traffic&) const = default;
};

// Says how a block reached a peer. kGossip means either push or pull.
enum class Way { kUnknown, kOrderer, kPush, kPull, kStateTransfer, kGossip };

// The first arrival of a block at a peer.
struct Arrival {
  PeerIndex peer = 0;
  std::string channel;
  std::uint64_t block = 0;
  PeerIndex from = kNobody;
  Way way = Way::kUnknown;
};

enum class Severity { kInfo, kWarning, kError };

struct Event {
  std::string text;
  Severity severity = Severity::kInfo;
  PeerIndex peer = kNobody;
  bool is_fault = false;     // A fault that the scenario injects is marked on the timeline.
  base::Duration lasts{};    // a fault's duration
  bool is_from_log = false;  // Its text may quote callers' names and ledger data.
};

// An expectation of a scenario, and whether it was met.
struct Expectation {
  std::string text;
  bool met = false;
  std::string found = {};  // what was measured
};

// Beyond these limits, old changes are thinned out and the oldest arrivals and events are dropped.
struct RecordLimits {
  std::size_t max_changes = 400'000;   // per kind
  std::size_t max_arrivals = 600'000;  // blocks times peers
  std::size_t max_events = 20'000;
};

// The recorder owns it, adds each peer with AddPeer, and reports changes with the other methods. The web UI polls
// ToJson. Use it on one thread. No method fails.
//
// Times count from Source::started, and a time earlier than the latest one is replaced by that. Only arrivals keep
// their time, because they may be reported late.
class Record {
 public:
  explicit Record(Source source, RecordLimits limits = {});

  PeerIndex AddPeer(Peer peer);
  // Replaces a peer's description, for example after it has moved to another address.
  void SetPeer(PeerIndex index, Peer peer);

  void SetState(base::Duration time, PeerIndex peer, PeerState state);
  void SetProgress(base::Duration time, PeerIndex peer, const std::string& channel, const Progress& progress);
  // Sets whether two peers are connected. The direction of the stream does not matter here.
  void SetStream(base::Duration time, PeerIndex one, PeerIndex other, bool is_open);
  // Sets the total for one message type. `type` is the type's name in gossip, such as data_msg.
  void SetTraffic(base::Duration time, const std::string& type, const Traffic& total);
  void AddArrival(base::Duration time, const Arrival& arrival);
  void AddEvent(base::Duration time, Event event);
  void SetExpectations(std::vector<Expectation> expectations);
  // Sets the sentences with which a simulation's report begins, and the notes that follow them.
  void SetVerdict(std::vector<std::string> sentences, std::vector<std::string> notes);
  // Advances the time without changing any value.
  void Advance(base::Duration time);

  // Returns JSON for the web UI. Without a cursor it has everything. With the "next" field of an earlier answer as the
  // cursor, it has only the changes since. A cursor of another record, or from before data was thinned out, gets
  // everything.
  std::string ToJson(std::string_view cursor = {}) const;
  // Does the same, with `log_substitute` in the place of each text from the log, unless that is empty.
  std::string ToJson(std::string_view cursor, std::string_view log_substitute) const;

 private:
  // A table of names. Each is sent once, and other entries refer to it by its index.
  struct Names {
    std::vector<std::string> all;
    std::size_t Find(const std::string& name);
  };
  template <typename T>
  struct Entry {
    base::Duration time;
    std::uint64_t sequence;
    T value;
  };
  struct Landing {
    PeerIndex peer;
    std::size_t channel;
    std::uint64_t block;
    PeerIndex from;
    Way way;
  };
  template <typename Key, typename Value>
  void Change(base::Duration time, History<Key, Value>& history, const Key& key, const Value& value);
  void ForgetOldBlocks();
  std::uint64_t Since(std::string_view cursor) const;

  Source source_;
  RecordLimits limits_;
  base::Duration now_{};
  std::uint64_t sequence_ = 0;    // the last change's number
  std::uint64_t thinned_at_ = 0;  // a client with an older cursor gets everything
  std::vector<Entry<Peer>> peers_;
  Names channels_;
  Names types_;
  History<PeerIndex, PeerState> states_;
  History<std::pair<PeerIndex, std::size_t>, Progress> progress_;
  History<std::pair<PeerIndex, PeerIndex>, bool> streams_;
  History<std::size_t, Traffic> traffic_;
  std::vector<Entry<Landing>> arrivals_;
  std::vector<Entry<Event>> events_;
  std::vector<Expectation> expectations_;
  std::vector<std::string> verdict_;
  std::vector<std::string> notes_;
};

}  // namespace grapevine::webui
