// A scenario for the simulator: a network, its load, the faults that occur, and the expected results. It is a plain
// value. reader.h reads it from a file, whose format is in docs/internals/simulation.md, and run.h runs it.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/reader.h"
#include "scenario/bank.h"
#include "simulation/network.h"

namespace grapevine::scenario {

using namespace std::chrono_literals;  // NOLINT: 1s in the defaults below

// Selects simulated machines by words such as "org1", "peer0.org1", "leader.org1", "europe", "orderers" or "30%"
// (machines.h).
using Group = std::vector<std::string>;

// Where the peers of an organisation get their blocks.
enum class Supply {
  kLeader,    // An elected leader pulls them from the ordering service, and gossip brings them to the others.
  kOrderers,  // Every peer pulls them from the ordering service, and none forwards them.
  kRelays,    // The first `relays` peers pull them, and act as the ordering service for the others.
  kPackaged   // The peers have all keys of the packaged core.yaml, as a new installation does.
};

enum class Program { kGrapevine, kFabric };

struct Organization {
  std::string name;  // its MSP id, too
  std::size_t peers = 4;
  Supply supply = Supply::kLeader;
  std::size_t relays = 1;
  config::ConfigValues core{};                              // keys of core.yaml, for all its peers
  std::map<std::size_t, config::ConfigValues> peer_core{};  // A peer that is listed here has these keys instead.
  std::vector<std::size_t> anchors = {0};
  bool has_balancer = false;   // One address before all its peers replaces those of its bootstrap and anchor peers.
  bool models_fabric = false;  // Its peers follow Fabric's rules for membership and state infos.
  std::vector<std::size_t> fabric_peers{};  // These peers also push, pull, elect and transfer state as Fabric's do.
  std::optional<Program> first_leader{};    // If this is empty, any peer may win the first election.
  std::uint64_t fabric_version = 3;         // In a strict run, `fabric_peers` pull blocks as this major version does.
};

struct Channel {
  std::string name;
  std::vector<std::string> organizations;
};

struct Region {
  std::string name;
  Group members;
};

// Sets the properties of the links between groups of machines. Properties that are not set keep their values.
struct Link {
  std::vector<Group> between;  // connects each of these groups with each other, in both directions
  Group from;                  // Alternatively, `from` and `to` set one direction only.
  Group to;
  std::optional<base::Duration> latency;  // one way
  std::optional<base::Duration> jitter;   // on top of the latency; a tenth of it if not set
  std::optional<std::uint64_t> bytes_per_second;
  std::optional<std::uint32_t> loss_per_million;
  std::optional<bool> connects;  // whether `from` may open connections to `to`
};

// A site whose machines share the bandwidth of one uplink for their connections to all other machines.
struct Line {
  Group site;
  simulation::LineModel model;
};

// The load that each channel gets.
struct Load {
  std::size_t blocks = 30;
  base::Duration every = 1s;
  std::uint64_t bytes = 20'000;     // transaction bytes per block
  std::uint64_t private_bytes = 0;  // the minimum size of the private value that goes with each block
};

// A kind of operation that clients start.
struct CallKind {
  std::string_view name;
  Operation::Function function;
  std::string_view prefix;  // begins its keys; if it is empty, the client asks for the height and then lists accounts

  bool is_private() const { return IsPrivateKey(prefix); }
};

inline constexpr std::array kCallKinds = {
    CallKind{"transfer", Operation::Function::kTransfer, "a"},
    CallKind{"balance", Operation::Function::kBalance, "a"},
    CallKind{"list", Operation::Function::kList, "a"},
    CallKind{"protect", Operation::Function::kProtect, "a"},
    CallKind{"open", Operation::Function::kOpen, "n"},
    CallKind{"height", Operation::Function::kList, ""},
    CallKind{"privateTransfer", Operation::Function::kTransfer, "p"},
    CallKind{"privateBalance", Operation::Function::kBalance, "p"},
    CallKind{"privateList", Operation::Function::kList, "p"},
    CallKind{"privateProtect", Operation::Function::kProtect, "p"},
    CallKind{"purge", Operation::Function::kPurge, "p"},
};

// The clients, of which each organisation has one in each of its channels.
struct Applications {
  std::vector<CallKind> calls{};  // Each operation is drawn from these. If there are none, there are no clients.
  base::Duration every = 1s;      // the mean time between a client's operations
  std::optional<base::Duration> lasts{};  // If this is empty, the clients outlast all faults.
  std::vector<std::string> collection{};  // the organisations that get private data
  std::uint64_t block_to_live = 0;
  std::uint64_t pushes = 1;                  // the collection's maxPeerCount
  std::uint64_t acknowledgements = 0;        // its requiredPeerCount
  std::uint64_t bytes = 0;                   // the transient data of each transaction's proposal
  std::uint32_t slow_per_million = 100'000;  // the operations in which the chaincode is slow
  std::uint32_t hasty_per_million = 50'000;  // the calls that get a very short deadline, and are repeated
  base::Duration within = 3s;                // A call that meets no fault must succeed within this time.
};

enum class Action {
  kJoin,
  kStop,
  kRestart,
  kCrash,
  kPowerLoss,
  kFreeze,
  kCut,
  kLink,
  kReset,
  kSlowDisk,
  kFullDisk,
  kSlowReader,
  kClock,
  kWithhold,
  kHostile,
  kConfigure,
  kForget,
  kSlowProcessor,
  kReadOnlyStart,
  kFailingStores,
  kLostVolume,
  kMove,
  kRefuse,
  kSwallow,
  kDrain,
  kLeave,
  kLag,
  kDamage,
  kLosePrivate,
  kCrashChaincode,
  kUpgrade
};

// A fault or an operator's action, which happens to the machines `who` at the time `at`.
struct Event {
  Action action = Action::kStop;
  base::Duration at{};
  Group who{};
  std::optional<base::Duration> lasts{};  // the field `for`; if empty, it lasts until the end
  base::Duration every{};                 // if not zero, the machines are affected in turn, this far apart
  base::Duration by{};                    // kSlowDisk, kSlowProcessor, kSlowReader, kClock, kLag: how much
  Group from{};                           // kCut, kForget: the machines at the other end; if empty, all others
  Link link{};                            // kLink
  std::string channel{};                  // kLeave
  std::vector<std::string> collection{};  // kUpgrade: the field `admit`, whose organisations join the collection
};

// Requires that a measured figure (figures.h) is at most `most`.
struct Expectation {
  std::string figure;
  std::int64_t most = 0;
};

struct Scenario {
  std::string name;
  std::string question;
  std::string answer;  // with figures in braces: "Everybody has a block after {block}."
  std::vector<Organization> organizations;
  std::size_t orderers = 3;
  bool byzantine = false;  // the ordering service is a BFT one
  std::vector<Channel> channels;
  // The peers of these organisations get private data with each block. If there are none, transactions are not
  // validated.
  std::vector<std::string> private_data;
  std::vector<Region> regions;
  std::vector<Link> links;
  std::vector<Line> lines{};
  Load load{};
  std::vector<Event> events;
  std::vector<Expectation> expectations;
  base::Duration at_least{};       // The run lasts at least this long, even if nothing is left to do.
  base::Duration patience = 2min;  // All peers must have all data this long after the last block and event.
  Applications applications{};
  std::vector<std::string> warnings{};  // A peer would log these about the core.yaml files that the scenario names.
  // Selects the swarm's checks, clients and model of Fabric (scenario/README.md#strict-runs).
  bool is_strict = false;

  bool has_applications() const { return !applications.calls.empty(); }
  // Adds the expectation unless its figure has one.
  void ExpectByDefault(const Expectation& expectation) {
    if (std::ranges::count(expectations, expectation.figure, &Expectation::figure) == 0) {
      expectations.push_back(expectation);
    }
  }
};

// Limits a scenario to what one process can simulate in reasonable time.
struct Limits {
  std::size_t machines = 2000;
  std::size_t blocks = 100'000;
  std::size_t events = 1000;
  std::uint64_t block_bytes = 50'000'000;
  base::Duration time = std::chrono::hours(24);
  std::size_t file_bytes = 1'000'000;
};

}  // namespace grapevine::scenario
