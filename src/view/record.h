// What a network looked like over time: filled from a simulated run or by a running node, shown by the page (page.h).
//
// A source says what is so at a moment, as often as it likes; only changes are kept. Texts may come from anybody.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "view/history.h"

namespace grapevine::view {

struct Source {
  std::string title;         // a simulation's scenario, or the node that tells what it knows
  bool live = false;         // told by a running node, the first peer that is added
  std::uint64_t seed = 0;    // a simulation's seed
  std::string version = {};  // this program's version
  base::WallTime started{};  // all other times count from here; tells one live record from the next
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

enum class PeerState { kUnknown, kAlive, kDead, kStopped, kUnreachable };  // the last: runs, and is cut off

// How far a peer is in a channel. Height 0: it is not in it.
struct Progress {
  std::uint64_t height = 0;
  std::uint64_t judged = 0;   // blocks whose transactions are judged; 0: not known
  std::uint64_t missing = 0;  // private data sets that it still looks for
  bool leader = false;        // pulls from the ordering service for its organisation
  bool operator==(const Progress&) const = default;
};

// Messages of one type, in total.
struct Traffic {
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;
  bool operator==(const Traffic&) const = default;
};

enum class Way { kUnknown, kOrderer, kPush, kPull, kStateTransfer, kGossip };  // the last: pushed or pulled

// A block reaches a peer for the first time.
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
  bool is_fault = false;   // one that the scenario makes: marked on the time line
  base::Duration lasts{};  // a fault's duration
};

// What a scenario demands, and what became of it.
struct Expectation {
  std::string text;
  bool met = false;
  std::string found = {};  // what was measured
};

// The limits beyond which old changes are thinned out, and the oldest arrivals and events go.
struct RecordLimits {
  std::size_t max_changes = 400'000;   // per kind
  std::size_t max_arrivals = 600'000;  // blocks times peers
  std::size_t max_events = 20'000;
};

// Times count from Source::started and do not go back, except for those of arrivals, which may be told late: an earlier
// one is taken for the last. One thread.
class Record {
 public:
  explicit Record(Source source, RecordLimits limits = {});

  PeerIndex AddPeer(Peer peer);
  // Describes it anew, as after a move to another address.
  void SetPeer(PeerIndex index, Peer peer);

  void SetState(base::Duration time, PeerIndex peer, PeerState state);
  void SetProgress(base::Duration time, PeerIndex peer, const std::string& channel, const Progress& progress);
  // Whether two peers are connected; a stream has no direction here.
  void SetStream(base::Duration time, PeerIndex one, PeerIndex other, bool is_open);
  // `type`: gossip's names, as data_msg.
  void SetTraffic(base::Duration time, const std::string& type, const Traffic& total);
  void AddArrival(base::Duration time, const Arrival& arrival);
  void AddEvent(base::Duration time, Event event);
  void SetExpectations(std::vector<Expectation> expectations);
  // Advances the time; until then everything stays as it was set.
  void Advance(base::Duration time);

  // Returns JSON for the page: everything, or what has changed since an earlier answer, whose "next" is the cursor.
  // A cursor of another record, or from before something was thinned out, gets everything.
  std::string ToJson(std::string_view cursor = {}) const;

 private:
  // Texts that are told once; others name their places.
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
};

}  // namespace grapevine::view
