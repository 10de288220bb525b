// A scenario: a network, its load, what befalls it, and what must come of it. docs/simulation.md has the format of the
// files; reader.h reads them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/reader.h"
#include "simulation/network.h"

namespace grapevine::scenario {

using namespace std::chrono_literals;  // NOLINT: 1s in the defaults below

// Words that name machines: "org1", "peer0.org1", "leader.org1", "europe", "orderers", "30%" (machines.h).
using Group = std::vector<std::string>;

// Where the peers of an organisation get their blocks.
enum class Supply {
  kLeader,    // an elected leader pulls them from the ordering service, gossip brings them to the others
  kOrderers,  // every peer pulls them from the ordering service, nobody passes them on
  kRelays     // the first peers pull them, and are the ordering service of the others
};

struct Organization {
  std::string name;  // its MSP id, too
  std::size_t peers = 4;
  Supply supply = Supply::kLeader;
  std::size_t relays = 1;
  config::ConfigValues core{};  // keys of core.yaml, for all its peers
  bool models_fabric = false;   // its peers follow Fabric's rules for members and state infos
};

struct Channel {
  std::string name;
  std::vector<std::string> organizations;
};

struct Region {
  std::string name;
  Group members;
};

// The link between every machine of one group and every machine of another. What is not set stays as it was.
struct Link {
  std::vector<Group> between;  // each with each, in both directions
  Group from;                  // or one direction only
  Group to;
  std::optional<base::Duration> latency;  // one way
  std::optional<base::Duration> jitter;   // on top of the latency; a tenth of it if not set
  std::optional<std::uint64_t> bytes_per_second;
  std::optional<std::uint32_t> loss_per_million;
  std::optional<bool> connects;  // whether `from` may open connections to `to`
};

// Machines whose connections to all others share one line.
struct Line {
  Group site;
  simulation::LineModel model;
};

// The load that each channel gets.
struct Load {
  std::size_t blocks = 30;
  base::Duration every = 1s;
  std::uint64_t bytes = 20'000;     // transaction bytes per block
  std::uint64_t private_bytes = 0;  // the least size of the private value that goes with each block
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
  kSlowProcessor
};

struct Event {
  Action action = Action::kStop;
  base::Duration at{};
  Group who{};
  std::optional<base::Duration> lasts{};  // the field `for`; nothing: to the end
  base::Duration every{};                 // not zero: one after the other, so long apart
  base::Duration by{};                    // kSlowDisk, kSlowProcessor, kSlowReader, kClock: how much
  Group from{};                           // kCut: only from these; empty: from everybody else
  Link link{};                            // kLink
};

// A figure (figures.h) must not be greater.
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
  std::vector<std::string> private_data;  // organisations whose peers get some with each block; none: nothing is judged
  std::vector<Region> regions;
  std::vector<Link> links;
  std::vector<Line> lines{};
  Load load{};
  std::vector<Event> events;
  std::vector<Expectation> expectations;
  base::Duration at_least{};       // goes on for so long, also if nothing is left to do
  base::Duration patience = 2min;  // so long after the last block and event everybody must have everything
};

// Bounds of what one process simulates in reasonable time.
struct Limits {
  std::size_t machines = 2000;
  std::size_t blocks = 100'000;
  std::size_t events = 1000;
  std::uint64_t block_bytes = 50'000'000;
  base::Duration time = std::chrono::hours(24);
  std::size_t file_bytes = 1'000'000;
};

}  // namespace grapevine::scenario
