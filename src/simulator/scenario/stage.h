// The network of a scenario: complete nodes and an ordering service in one simulated world, and what can befall them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "scenario/application.h"
#include "scenario/bank_launcher.h"
#include "scenario/orderer.h"
#include "scenario/scenario.h"
#include "simulation/model_orderer.h"
#include "simulation/node_peer.h"
#include "simulation/world.h"

namespace grapevine::scenario {

using MachineIndex = std::size_t;

// The newest lines of a machine's log.
class MachineLog final : public base::LogSink {
 public:
  struct Line {
    base::SteadyTime time;
    base::LogLevel level;
    std::string text;
    bool is_election;
  };

  // `told` hears of each line, too.
  MachineLog(const simulation::Scheduler& scheduler, std::function<void(const Line& line)> told)
      : scheduler_(scheduler), told_(std::move(told)) {}
  // A line for each committed block would push out all others.
  bool Enabled(base::LogLevel level, std::string_view logger) const override {
    return level >= base::LogLevel::kInfo && !logger.ends_with("kvledger");
  }
  void Write(base::LogLevel level, std::string_view logger, std::string_view line) override {
    WriteWithFields(level, logger, line, {});
  }
  void WriteWithFields(base::LogLevel level, std::string_view logger, std::string_view line,
                       std::span<const base::LogField> fields) override;
  const std::deque<Line>& lines() const { return lines_; }

 private:
  static constexpr std::size_t kMaxLines = 50;
  const simulation::Scheduler& scheduler_;
  std::function<void(const Line& line)> told_;
  std::deque<Line> lines_;
};

inline constexpr MachineIndex kStranger = ~MachineIndex{0};  // a machine that is not of the scenario

// Told what happens on the stage, as it happens.
class StageObserver {
 public:
  virtual ~StageObserver() = default;
  virtual void Ordered(const std::string& /*channel*/, std::uint64_t /*number*/, std::size_t /*bytes*/) {}
  virtual void Committed(MachineIndex /*peer*/, const std::string& /*channel*/, std::uint64_t /*number*/) {}
  // Whether a machine runs and reaches the others has changed.
  virtual void Reachable(MachineIndex /*machine*/, bool /*reachable*/) {}
  // A peer has left a channel, or joined it again.
  virtual void ChangedChannels(MachineIndex /*peer*/, const std::string& /*channel*/) {}
  virtual void LostVolume(MachineIndex /*peer*/) {}
  // A message of a stream leaves its sender.
  virtual void Sent(MachineIndex /*from*/, MachineIndex /*to*/, const base::Bytes& /*message*/) {}
  // The initiator of a gossip stream has completed its handshake. Only a strict run with applications reports this.
  virtual void Authenticated(MachineIndex /*initiator*/, MachineIndex /*responder*/) {}
  // A line of a machine's log.
  virtual void Said(MachineIndex /*machine*/, base::LogLevel /*level*/, const std::string& /*line*/) {}
  // A peer was elected as a leader, and has logged this line.
  virtual void Elected(MachineIndex /*peer*/, const std::string& /*line*/) {}
};

// Single-threaded, like the world. Calls come from outside of events or from events of the world.
class Stage {
 public:
  struct Machine {
    std::string name;
    std::string organization{};  // empty: an orderer
    std::unique_ptr<MachineLog> log{};
    simulation::Host* host = nullptr;
    std::unique_ptr<simulation::NodePeer> peer{};  // null: an orderer
    std::unique_ptr<Orderer> orderer{};            // null: a peer, or it does not run
    Orderer::Withheld withheld{};                  // by an orderer
    bool models_fabric = false;
    bool joins_later = false;
    bool was_started = false;
    bool running = false;
    int obstacles = 0;         // what keeps a running machine from the others: cuts, pauses
    int partial_cuts = 0;      // These obstacles keep it from some machines only.
    bool elects = false;       // It takes part in its organisation's leader elections.
    bool is_draining = false;  // It no longer counts as running.
    bool is_damaged = false;
    std::set<std::string> left{};              // the channels that it has left for now
    std::string relay{};                       // the peer that stands in for the orderers; empty if there is none
    bool is_fabric = false;                    // It is one of its organisation's `fabric_peers`.
    base::Duration disk_cost{};                // the time of an access while the disk has no fault
    std::shared_ptr<BankService> chaincode{};  // null: an orderer
  };
  struct ChainState {
    const Channel* description = nullptr;
    std::unique_ptr<simulation::OrderedChain> chain;
    node::AppliedConfiguration configuration;
    std::vector<std::string>
        private_members;  // organisations that get private data; none: transactions are not validated
    std::unique_ptr<TransactionMaker> transactions;  // null: likewise
    std::unique_ptr<Application> application;        // null without `privateData`
    std::vector<std::string> batch;                  // the clients' transactions for the next block
    std::set<std::string> ordered{};                 // their transactions in earlier blocks
  };

  // `scenario` must outlive it.
  Stage(const Scenario& scenario, std::uint64_t seed);
  ~Stage();
  Stage(const Stage&) = delete;
  Stage& operator=(const Stage&) = delete;

  // Adds an observer, which must live while the stage runs. Call it before the start.
  void Observe(StageObserver& observer) { observers_.push_back(&observer); }
  // Everybody who does not join later.
  void StartAll();

  const Scenario& scenario() const { return scenario_; }
  simulation::World& world() { return world_; }
  std::uint64_t line_bytes() const { return world_.network().line_bytes(); }
  simulation::Authority& authority() { return authority_; }
  const std::vector<Machine>& machines() const { return machines_; }
  const std::map<wire::PkiId, MachineIndex>& peers() const { return by_id_; }
  const std::map<std::string, ChainState>& chains() const { return chains_; }
  // Blocks that exist.
  std::uint64_t HeightOf(const std::string& channel) const { return chains_.at(channel).chain->height(); }
  base::SteadyTime Now() const { return world_.scheduler().Now(); }
  bool IsReachable(MachineIndex index) const { return machines_[index].running && machines_[index].obstacles == 0; }
  static bool HasMember(const ChainState& state, const std::string& organization);
  // Running peers of a channel that lead their organisation.
  std::vector<MachineIndex> Leaders(const std::string& organization, const std::string& channel) const;
  // Returns the machines that a group stands for now; shares are drawn with `random`.
  std::vector<MachineIndex> Find(const Group& group, base::Random& random) const;

  void Order(const std::string& channel, std::size_t bytes);
  // Orders a configuration block. Only a scenario with applications applies `changes`.
  void Configure(const std::string& channel, std::vector<testnet::ConfigChange> changes = {});
  // Starts a peer that joins later. The first one of an organisation brings it into its channels.
  void Join(MachineIndex index);

  // Ends the process of a machine: by a crash of this kind, or else in good order.
  void Stop(MachineIndex index, std::optional<simulation::CrashKind> crash = std::nullopt);
  void Start(MachineIndex index);  // unless it runs
  // Kills a peer and empties its disk.
  void LoseVolume(MachineIndex index);
  void Freeze(MachineIndex index, bool frozen);
  // Nothing passes between the two sides, until it is taken back as often.
  void Cut(const std::vector<MachineIndex>& side, const std::vector<MachineIndex>& from, bool cut);
  void Withhold(MachineIndex orderer, bool withholds);

  // The following methods are for scenarios with applications.
  const testnet::Organization& CredentialsOf(const std::string& organization) const;
  // Stops a peer as SIGTERM does. Start kills it if it has not finished.
  void Drain(MachineIndex index);
  // Makes a peer leave a channel or join it again. It keeps its ledger meanwhile.
  void SetJoined(MachineIndex index, const std::string& channel, bool joined);
  // Restarts a peer with wrong commit hashes, or repairs it by a restart without its world states.
  void SetDamaged(MachineIndex index, bool damaged);
  void LosePrivateValue(const std::string& channel);
  // Orders a block with the chaincode's next definition. It has the other package, and adds `admit` to the collection.
  void Upgrade(const std::string& channel, const std::vector<std::string>& admit);

  // Changes links until it is taken back with what this returns. Of several changes the last one counts.
  std::uint64_t SetLink(const Link& link);
  void TakeBack(std::uint64_t link_change);
  // Returns false if a link with `connects: no` forbids it.
  bool CanDial(MachineIndex from, MachineIndex to) const;

 private:
  struct LinkChange {
    Link link;
    bool is_one_way;
    std::vector<std::vector<bool>> groups;  // members by index; none: everywhere

    bool is_everywhere() const { return groups.empty(); }
    bool Covers(MachineIndex from, MachineIndex to) const;
  };

  void AddOrderers();
  void AddPeers(const Organization& organization, const std::set<std::string>& late);
  void AddChannels(const std::set<std::string>& late);
  void AddMember(ChainState& state, const Organization& organization);
  void AddChain(ChainState& state);
  std::vector<simulation::Host*> EndorsersOf(const ChainState& state);
  simulation::NodePeerOptions PeerOptions(const Organization& organization, std::size_t index,
                                          const Machine& machine) const;
  static std::unique_ptr<const testnet::Network> IssueCredentials(const Scenario& scenario);
  void AddServices(const config::Configuration& core, std::size_t index, const Machine& machine,
                   simulation::NodePeerOptions& options) const;
  void Broadcast(const std::string& channel, std::string envelope);
  void GiveApprovals(const ChainState& state);
  static void EndDrain(Machine& machine);
  void JoinChannel(Machine& machine, const ChainState& state);
  void Announce(const std::string& channel);
  void Obstruct(MachineIndex index, bool obstructed);
  void SetRunning(MachineIndex index, bool running);
  std::unique_ptr<MachineLog> MakeLog(MachineIndex index);
  void TellReachable(MachineIndex index, bool reachable);
  MachineIndex IndexOf(const simulation::Host& host) const;
  void Opened(const simulation::Host& client, const simulation::Host& server, const base::Bytes& message);
  void Sent(const simulation::Host& from, const simulation::Host& to, const base::Bytes& message);
  void RenewLinks(const LinkChange& changed);
  void RenewLink(MachineIndex from, MachineIndex to);

  const Scenario& scenario_;
  const std::unique_ptr<const testnet::Network> credentials_ =
      IssueCredentials(scenario_);  // null without applications
  simulation::World world_;
  simulation::Authority authority_;
  std::vector<StageObserver*> observers_;
  std::map<std::string, ChainState> chains_;
  std::vector<Machine> machines_;
  std::map<std::string, MachineIndex> by_name_;
  std::map<std::uint32_t, MachineIndex> by_host_;
  std::map<wire::PkiId, MachineIndex> by_id_;
  std::map<std::uint64_t, LinkChange> link_changes_;  // in force
  std::uint64_t next_link_change_ = 0;
  std::vector<bool> own_links_;  // by both ends: not the network's default
  std::map<std::pair<MachineIndex, MachineIndex>, int> cuts_;
};

}  // namespace grapevine::scenario
