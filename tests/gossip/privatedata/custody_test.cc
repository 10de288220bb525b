// Checks the private data of three peers against its model, on virtual time. Gossip, ledgers, world states and
// snapshots are real. Blocks are not signed, and operators' commands are applied as their effect on the stores.
#include <gtest/gtest.h>

#include <deque>
#include <list>
#include <set>

#include "committer/snapshot_import.h"
#include "committer/snapshot_writer.h"
#include "privatedata/custody_peers.h"
#include "privatestore/store/revisit.h"
#include "simulation/gossip_peer.h"
#include "simulation/simulated_block.h"
#include "simulation/simulated_disk.h"
#include "state/memory_state.h"
#include "support/seeds.h"
#include "validation/parsed_block.h"
#include "validation/validation_code.h"

namespace grapevine::custody {
namespace {

using namespace std::chrono_literals;  // NOLINT

// Keeps deleted and replaced values until their keys are compacted, as the files of a database do.
class LingeringIndex final : public base::KeyValueIndex {
 public:
  using Remains = std::multimap<std::string, std::string, std::less<>>;
  using Visit = std::function<bool(base::ByteView, base::ByteView)>;

  LingeringIndex(simulation::SimulatedDisk& disk, Remains& remains)
      : index_(disk.OpenIndex("private").value()), remains_(remains) {}

  base::Result<std::optional<std::string>> Get(base::ByteView key) const override { return index_->Get(key); }
  base::Result<void> Scan(base::ByteView prefix, const Visit& visit) const override {
    return index_->Scan(prefix, visit);
  }
  base::Result<void> ScanFrom(base::ByteView prefix, base::ByteView start, const Visit& visit) const override {
    return index_->ScanFrom(prefix, start, visit);
  }
  base::Result<std::unique_ptr<KeyValueIndex>> TakeSnapshot() const override { return index_->TakeSnapshot(); }
  base::Result<void> Write(const base::IndexBatch& batch, bool sync) override {
    for (const auto& [key, value] : batch.changes) {
      auto old = Get(key).value_or(std::nullopt);
      if (old) unsynced_.push_back(remains_.emplace(key, std::move(*old)));
    }
    auto written = index_->Write(batch, sync);
    if (written && sync) unsynced_.clear();
    return written;
  }
  base::Result<void> Compact(base::ByteView first, base::ByteView end) override {
    auto synced = Write({}, true);
    if (synced && first < end) remains_.erase(remains_.lower_bound(first), remains_.lower_bound(end));
    return synced;
  }
  void LoseUnsynced() {
    for (const auto& one : std::exchange(unsynced_, {})) remains_.erase(one);
  }

 private:
  std::unique_ptr<base::KeyValueIndex> index_;
  Remains& remains_;
  std::vector<Remains::iterator> unsynced_;
};

std::string UnsignedTransaction(const Transaction& transaction) {
  const auto field = [](std::uint32_t number, const std::string& content) {
    return wire::FieldWriter().Bytes(number, content).Take();
  };
  ::common::ChannelHeader header;
  header.set_type(::common::ENDORSER_TRANSACTION);
  header.set_channel_id(kChannel);
  header.set_tx_id(transaction.name);
  const std::string response = field(2, field(1, ResultsOf(transaction)));
  const std::string actions = field(1, field(2, field(2, field(1, response))));
  return field(1, field(1, field(1, header.SerializeAsString())) + field(2, actions));
}

class SimulatedPeers final : public Driver {
 public:
  SimulatedPeers() {
    channel::JoinMessage join{.organizations = Organizations(), .anchor_peers = {}};
    authority_.SetReaders(kChannel, {"Org1MSP", "Org2MSP", "Org3MSP"});
    for (std::size_t i = 0; i < kNetworks; ++i) Append(i, {simulation::ConfigTransaction(kChannel, i < 2 ? "a" : "b")});
    for (const std::string& organization : join.organizations) {
      Peer& peer =
          peers_.emplace_back(world_, authority_, QuietOptions("peer" + std::to_string(peers_.size()), organization));
      peer.member.Join(kChannel, join);
      peer.member.Start();
      join.anchor_peers.push_back({.endpoint = peer.member.endpoint(), .organization = organization});
      MakeLedger(peer, {});
    }
    asker_.Start();
    for (Peer& peer : peers_) {
      EXPECT_TRUE(RunUntil([&] { return peer.member.gossip().PeersOfChannel(kChannel).size() == kPeers - 1; }, 1h));
    }
  }

  void Order(std::size_t network, const Block& block) override {
    std::vector<std::string> envelopes;
    for (const Transaction& transaction : block.transactions) envelopes.push_back(UnsignedTransaction(transaction));
    Append(network, envelopes);
  }
  void Run(std::chrono::seconds time) override { world_.scheduler().RunFor(time); }
  void SetCutOff(std::size_t peer, bool is_cut_off) override {
    peers_[peer].is_cut_off = is_cut_off;
    for (Peer& from : peers_) {
      for (Peer& to : peers_) {
        if (&from != &to)
          world_.network().SetPath(from.member.host(), to.member.host(), !from.is_cut_off && !to.is_cut_off);
      }
    }
  }

  bool Endorse(std::size_t number, const Transaction& transaction, std::uint64_t members) override {
    Peer& peer = peers_[number];
    std::optional<bool> is_stored;
    const base::Handle call =
        peer.data->Distribute(transaction.name, peer.extent.height, EndorsedSetsOf(transaction, members),
                              [&](const base::Result<void>& stored) { is_stored = stored.has_value(); });
    EXPECT_TRUE(RunUntil([&] { return is_stored.has_value(); }));
    return is_stored.value_or(false);
  }
  void CatchUp(std::size_t number) override {
    Peer& peer = peers_[number];
    const std::uint64_t height = chains_[peer.extent.network].blocks.size();
    if (peer.extent.height == height) return;
    Store(peer, height);
    Validate(peer);
  }
  void Snapshot(std::size_t number) override {
    const Peer& peer = peers_[number];
    const std::string folder = SnapshotFolder(peer.extent.network, peer.extent.height);
    if (snapshots_.contains(folder)) return;
    ASSERT_TRUE(files_.MakeFolder(folder));
    snapshots_[folder] = WriteSnapshot(files_, folder, kChannel, state::StateDatabase::kLevelDb, peer.blocks()).value();
  }
  void Backup(std::size_t number) override {
    Peer& peer = peers_[number];
    peer.backup = {peer.extent, peer.ledger->reader().ReadNote(kNote).value(), {}};
    EXPECT_TRUE(peer.indexes.back().Scan({}, [&](base::ByteView key, base::ByteView value) {
      peer.backup.store.Put(std::string(key), std::string(value));
      return true;
    }));
  }
  Observation Observe(std::size_t number, const std::vector<Place>& places) override {
    Peer& peer = peers_[number];
    Observation seen;
    ObserveReads(*peer.data, peer.blocks(), seen);
    ObserveWire(
        asker_.gossip(), {.endpoint = peer.member.endpoint(), .pki_id = peer.member.pki_id()}, places,
        [this](const auto& done) { return RunUntil(done); }, seen);
    seen.stored = AllValuesOf(peer.indexes.back());
    for (const auto& [key, value] : peer.remains) seen.disk += value;
    seen.log = AllLinesOf(peer.log);
    return seen;
  }
  StrictRanges ObserveStrict(std::size_t number) override {
    return ObserveStrictRanges(*peers_[number].data, peers_[number].blocks());
  }
  std::optional<std::string> Pull(std::size_t asker, std::size_t peer, const std::vector<const Set*>& sets) override {
    constexpr std::uint64_t kNonce = 9;
    wire::PrivateDataRequest request;
    for (const Set* set : sets) {
      request.digests.push_back({set->transaction, testing::kChaincode, set->collection, /*block=*/1'000'000, 0});
    }
    channel::GossipService& gossip = peers_[asker].member.gossip();
    std::optional<std::string> answer;
    auto answers = gossip.AcceptUnvalidated(
        "answers", [](const comm::ReceivedMessage& received) { return received.message().nonce == kNonce; });
    answers.ReceiveAll(
        [&](const comm::ReceivedMessagePtr& received) { answer = received->envelope().encoded().ToString(); });
    gossip.Send(wire::NewMessage(std::move(request), kChannel, kNonce),
                {{.endpoint = peers_[peer].member.endpoint(), .pki_id = peers_[peer].member.pki_id()}});
    EXPECT_TRUE(RunUntil([&] { return answer.has_value(); }));
    return answer;
  }
  void Stop(std::size_t peer) override {
    peers_[peer].data.reset();
    world_.scheduler().RunFor(kTimeForJobs);
    if (peers_[peer].disk.crashed()) FinishKill(peer);
  }
  void PlanKill(std::size_t number, std::uint64_t write, bool loses_power) override {
    Peer& peer = peers_[number];
    peer.loses_power = loses_power;
    peer.disk.CrashAt(peer.disk.operations() + write);
  }
  void FinishKill(std::size_t number) override {
    Peer& peer = peers_[number];
    peer.disk.Restart(peer.loses_power ? simulation::Unsynced::kLost : simulation::Unsynced::kKept, world_.random());
    if (peer.loses_power) peer.indexes.back().LoseUnsynced();
    peer.indexes.emplace_back(peer.disk, peer.remains);
    if (!peer.data) return;
    Stop(number);
    Start(number);
    Run(1s);
  }

  void Start(std::size_t number) override {
    Peer& peer = peers_[number];
    const auto chain = [&peer] {
      return peer.validated == 0 ? nullptr : std::make_unique<privatestore::HeldState>(peer.blocks());
    };
    peer.data = std::make_unique<privatedata::PrivateData>(
        peer.member.host().environment(),
        privatedata::PrivateDataParts{.gossip = peer.member.gossip(),
                                      .crypto = peer.crypto,
                                      .ledger = *peer.ledger,
                                      .index = peer.indexes.back(),
                                      .chain = chain,
                                      .is_current = [&peer] { return !peer.is_cut_off; }},
        kChannel, privatestore::PrivateDataConfig{.pull_retry_threshold = 2s, .erase_expired_within = 1min},
        privatestore::PrivateDataLimits{.max_gathered_blocks = 3, .max_snapshot_keys = 3});
    Validate(peer);
  }
  bool Join(std::size_t peer, const Extent& ledger) override {
    MakeLedger(peers_[peer], ledger);
    return true;
  }
  void Unjoin(std::size_t number) override {
    Peer& peer = peers_[number];
    peer.disk.RemoveIndex("private");
    peer.remains.clear();
    peer.indexes.emplace_back(peer.disk, peer.remains);
  }
  void RollBack(std::size_t number, std::uint64_t height) override {
    Peer& peer = peers_[number];
    Revisit(number);
    MakeLedger(peer, {peer.extent.network, peer.extent.first, height}, peer.ledger->reader().ReadNote(kNote).value());
  }
  void Rebuild(std::size_t number) override {
    Revisit(number);
    MakeState(peers_[number]);
  }
  void Restore(std::size_t number, bool /*is_over_folder*/) override {
    Peer& peer = peers_[number];
    Unjoin(number);
    RunCommand(number, [&] { return peer.indexes.back().Write(peer.backup.store, true); });
    MakeLedger(peer, peer.backup.extent, peer.backup.note);
  }

 private:
  // The private store keeps this file beside the blocks.
  static constexpr const char* kNote = "grapevine_private_data";
  static constexpr base::Duration kTimeForJobs = 100ms;

  struct Chain {
    std::vector<base::Bytes> blocks;
    std::vector<state::BlockChanges> changes;
    state::MemoryState state;
    std::string last_hash;
    std::set<std::string> ids;
  };
  struct Copy {
    Extent extent;
    std::string note;
    base::IndexBatch store;
  };
  // Gossip runs all the time, because new connections would cost more than the rest of a sequence.
  struct Peer {
    Peer(simulation::World& world, simulation::Authority& authority, simulation::GossipPeerOptions options)
        : member(world, authority, std::move(options)),
          crypto(member.host().environment(), authority, member.identity()) {
      indexes.emplace_back(disk, remains);
      member.host().SetLog(&log);
    }
    committer::ValidatedBlocks blocks() const { return {ledger->reader(), state, validated, extent.first}; }

    testing::KeptLog log;
    simulation::GossipPeer member;
    simulation::SimulatedCrypto crypto;
    simulation::SimulatedDisk disk;  // It has only the private store.
    LingeringIndex::Remains remains;
    std::list<LingeringIndex> indexes;  // Jobs of a killed peer may still use the earlier ones.
    std::unique_ptr<base::KeyValueIndex> block_index;
    std::unique_ptr<ledger::Ledger> ledger;
    std::shared_ptr<committer::OpenState> state;
    std::unique_ptr<privatedata::PrivateData> data;
    Extent extent;
    std::uint64_t validated = 0;
    Copy backup;
    bool is_cut_off = false;
    bool loses_power = false;
  };

  static simulation::GossipPeerOptions QuietOptions(const std::string& name, const std::string& organization) {
    channel::GossipConfig config;
    config.membership.alive_interval = config.membership.sync_interval = 100s;
    config.membership.alive_expiration = 1h;
    config.channel.publish_state_info_interval = config.channel.request_state_info_interval = 60s;
    config.channel.tracker_interval = config.channel.pull.pull_interval = config.identity_exchange.pull.pull_interval =
        1h;
    return {.name = name, .organization = organization, .gossip = config, .host = {}};
  }
  static std::string SnapshotFolder(std::size_t network, std::uint64_t height) {
    return "snapshot" + std::to_string(network) + "-" + std::to_string(height);
  }
  std::string NewPath() { return std::to_string(++paths_); }
  bool RunUntil(const std::function<bool()>& done, base::Duration limit = 10s) {
    return world_.scheduler().RunUntil(done, limit);
  }

  void Append(std::size_t network, const std::vector<std::string>& envelopes) {
    Chain& chain = chains_[network];
    const std::uint64_t number = chain.blocks.size();
    chain.blocks.push_back(simulation::MakeBlock(authority_, orderer_, kChannel, number, chain.last_hash, envelopes));
    const auto block = validation::ParsedBlock::Parse(chain.blocks.back()).value();
    chain.last_hash = block.view.header.Hash().ToString();
    state::CheckedBlock checked{number, chain.last_hash, {}, {}};
    for (const validation::Transaction& transaction : block.transactions) {
      const bool is_new = number == 0 || chain.ids.emplace(transaction.id).second;
      const auto code = is_new ? state::kValid : static_cast<std::uint8_t>(validation::Code::kDuplicateId);
      checked.transactions.push_back({code, number == 0 ? nullptr : &transaction.results.value(), transaction.data});
    }
    const auto block_to_live = [](base::ByteView, base::ByteView name) { return name == "brief" ? kBlockToLive : 0; };
    chain.changes.push_back(ApplyBlock(checked, chain.state, state::StateDatabase::kLevelDb, block_to_live).value());
    chain.state.Apply(chain.changes.back());
  }

  void MakeLedger(Peer& peer, const Extent& extent, const std::string& note = {}) {
    peer.extent = extent;
    MakeState(peer);
    const ledger::ChainStart start{extent.first, peer.state->beginning ? peer.state->beginning->last_block_hash : ""};
    peer.ledger.reset();
    peer.block_index = files_.OpenIndex(NewPath()).value();
    peer.ledger = ledger::Ledger::Open(peer.member.host().environment(), files_, *peer.block_index,
                                       {NewPath(), kChannel, {}, start})
                      .value();
    EXPECT_TRUE(note.empty() || peer.ledger->reader().WriteNote(kNote, note));
    Store(peer, extent.height);
  }
  void MakeState(Peer& peer) {
    peer.state = std::make_shared<committer::OpenState>(files_.OpenIndex(NewPath()).value());
    ASSERT_TRUE(peer.state->store.Open());
    peer.validated = peer.extent.first;
    if (peer.extent.first == 0) return;
    const committer::SnapshotSource source{&files_, SnapshotFolder(peer.extent.network, peer.extent.first)};
    peer.state->beginning = snapshots_.at(source.folder);
    peer.state->beginning_files = source;
    const auto imported = ImportSnapshot(source, snapshots_.at(source.folder), peer.state->store, {});
    ASSERT_TRUE(imported) << imported.error().message;
  }
  void Store(Peer& peer, std::uint64_t height) {
    for (std::uint64_t number = peer.ledger->height(); number < height; ++number) {
      peer.ledger->Commit(chains_[peer.extent.network].blocks[number], [](const base::Result<void>&) {}).Detach();
    }
    ASSERT_TRUE(RunUntil([&] { return peer.ledger->height() == height; }));
    peer.extent.height = height;
  }
  // Peer 0 validates single blocks, and the others larger groups, so that the world state can be ahead of the store.
  void Validate(Peer& peer) {
    const std::uint64_t group = &peer == &peers_[0] ? 1 : &peer == &peers_[1] ? 4 : 16;
    const std::span changes(chains_[peer.extent.network].changes);
    while (peer.validated < peer.extent.height) {
      const std::uint64_t count = std::min(group, peer.extent.height - peer.validated);
      ASSERT_TRUE(peer.state->store.Write(changes.subspan(peer.validated, count), true));
      peer.validated += count;
      peer.data->HeightChanged();
      world_.scheduler().RunFor(kTimeForJobs);
    }
  }

  // An operator repeats a command that was killed.
  void RunCommand(std::size_t peer, const std::function<base::Result<void>()>& command) {
    if (command()) return;
    ASSERT_TRUE(peers_[peer].disk.crashed());
    FinishKill(peer);
    EXPECT_TRUE(command());
  }
  void Revisit(std::size_t peer) {
    RunCommand(peer, [&] {
      privatestore::CommittedStore store(peers_[peer].indexes.back(), kChannel);
      return RevisitBlocks(store, peers_[peer].extent.first);
    });
  }

  simulation::SimulatedDisk files_;  // It has all ledgers, world states and snapshots.
  simulation::World world_{1};
  simulation::Authority authority_{1};
  base::Bytes orderer_ = authority_.Issue(simulation::kOrdererMspId, "orderer");
  std::array<Chain, kNetworks> chains_;
  std::map<std::string, committer::SnapshotInfo> snapshots_;
  simulation::GossipPeer asker_{world_, authority_, QuietOptions("asker", "Org1MSP")};
  std::deque<Peer> peers_;
  std::size_t paths_ = 0;
};

std::unique_ptr<Driver> MakeSimulatedPeers() { return std::make_unique<SimulatedPeers>(); }

TEST(CustodyTest, ChosenSequencesBreakNoPromise) {
  constexpr const char* kSequences[] = {
      // A peer that is no member deletes what it has endorsed.
      "write 2 +c",
      // It also does so if it learns of the commit only from a snapshot.
      "members 1 2; cut 1; write 1 +y; snapshot 2; join-snapshot 1",
      // A peer rejoins from a snapshot, without and with a gap, and supplies a new member.
      "members 0; write 0 +a+b; write 0 -a; blocks 0; snapshot 0; join-snapshot 0; members 0 1",
      "members 0; write 0 +a+b; write 0 -a; stop 0; blocks 1; snapshot 1; join-snapshot 0; members 0 1",
      // A peer joins another network.
      "write 0 +a; join 0 1",
      "write 0 +a; join 0 2",
      "invalid 0 +y; write 0 +y; write 2 +y; join 2 1; write 2 +y; join 2",
      "snapshot 1; join-snapshot 1; write 0 +y; write 1 +x; write 0 !x; join 1 1",
      "members 0; write 0 +a; join 0 1; write 0 +a; join 0",
      "members 0; write 0 +a; join 1 2; snapshot 1; join-snapshot 0; join 0",
      // A peer that began with a snapshot rejoins with the genesis block.
      "write 0 +a; write 0 +a; snapshot 0; unjoin 1 1; check; join 1",
      // A key of the snapshot is written again before its set is fetched.
      "write 0 +b; snapshot 0; write 0 +b; unjoin 1 1",
      "write 0 +b; snapshot 2; join-snapshot 2; write 0 +b; members 1 3",
      // The snapshot has no key of a set that was missing before.
      "lose 0 +a; write 0 +a; snapshot 1; join-snapshot 1",
      // A purge takes a key's policy out of a set.
      "write 1 ~a+c; write 0 !a; unjoin 1",
      // A key's policy is newer than its value, and both are before the snapshot.
      "write 0 +a; write 0 ~a; snapshot 0; unjoin 1 1",
      // The transaction of an only copy is committed in blocks that its endorser never sees.
      "members 0; endorse 0 +a+b; stop 0; lose 1 !b; snapshot 1; join-snapshot 0",
      // A new member has only older sets when it rejoins from a later snapshot.
      "write 0 +a; members 0 3; stop 2; write 0 !a; snapshot 0; join-snapshot 2",
      // A power cut after a rejoin must not take back what the earlier ledger has committed.
      "write 2 +b; lose 1 -b; snapshot 2; join-snapshot 2; power 2 3",
      // Another peer wrongly says that a set has only a key's policy.
      "write 2 +y; write 1 ~c; join 2 2; snapshot 2; join-snapshot 0; write 0 -c",
      // A key is purged between two snapshots.
      "write 0 +a; snapshot 0; unjoin 1 1; check; stop 1; write 0 !a; snapshot 0; join-snapshot 1",
  };
  for (const char* sequence : kSequences) EXPECT_EQ(Play(MakeSimulatedPeers, sequence), "") << sequence;
}

TEST(CustodyTest, AValueWithALaterPolicyArrivesAfterASnapshot) {
  for (const char* sequence : {
           "write 0 +a+b; write 0 ~a; write 0 -b; snapshot 0; unjoin 1 1",
           // The value's own set has expired.
           "write 0 +x; blocks 0 2; write 0 ~x; blocks 0 1; snapshot 0; unjoin 1 1",
           // The only holder has the value from a snapshot itself.
           "members 0 3; write 0 +a; write 0 ~a; snapshot 0; unjoin 1 1; check; cut 0; unjoin 2 1",
       }) {
    EXPECT_EQ(Play(MakeSimulatedPeers, sequence), "") << sequence;
  }
}

TEST(CustodyTest, ADuplicateKeepsNoPurgedOrExpiredValue) {
  for (const char* sequence : {
           "endorse 0 +a+b; endorse 0 !a; duplicate 0 1",
           "write 2 +b; endorse 1 !b; duplicate 1 1",
           "write 0 +a+b; check; endorse 0 !a; duplicate 0 1",
           "write 0 +x; blocks 0 1; duplicate 0; blocks 0 1",
           "write 0 +x; blocks 0 1; duplicate 0; snapshot 0; join-snapshot 0; blocks 0 1",
           // The duplicate lacks its other key until that is purged too.
           "lose 0 +a+b; write 0 !a; duplicate 0 1; write 0 !b",
           // The transaction and the purge are before the snapshot.
           "write 0 +a+b; write 0 !a; snapshot 0; unjoin 1 1; duplicate 0 1",
           // The only copy is uncommitted, and the snapshot does not tell its place.
           "members 0; endorse 0 +x; stop 0; lose 1 ~x; blocks 1; snapshot 1; join-snapshot 0; duplicate 0 1",
       }) {
    EXPECT_EQ(Play(MakeSimulatedPeers, sequence), "") << sequence;
  }
}

// The endorser no longer answers, so another peer is asked for the duplicate's set first.
TEST(CustodyTest, ADuplicatesSetCompletesTheFirstTransaction) {
  EXPECT_EQ(Play(MakeSimulatedPeers, "endorse 1 +a; join 1 1; duplicate 0"), "");
}

TEST(CustodyTest, AnUncommittedSetLosesAPurgedKeyAfterAnHour) {
  for (const char* sequence : {
           // Sets that are endorsed after the purge stay.
           "abandon 0 +a; abandon 2 +a+b; write 0 !a; abandon 0 +a; kill 0 1; hour 0",
           // A transaction that comes in time has its values, and a later one those of its other keys.
           "members 0; cut 0; write 1 !a; write 0 +a+b; heal 0; hour 0",
           "members 0; cut 0; write 1 !a; endorse 0 +a+b; heal 0; check; blocks 1; hour 0",
           "members 0; cut 0; write 1 !a; endorse 0 +a+b; heal 0; hour 0; blocks 1",
           // The endorser has seen the purge, and gets the transaction's block more than an hour later.
           "members 0; cut 0; write 1 !a; endorse 0 +a+b; heal 0; check; cut 0; blocks 1; hour 0; heal 0",
       }) {
    EXPECT_EQ(Play(MakeSimulatedPeers, sequence), "") << sequence;
  }
}

TEST(CustodyTest, OnlyAPeerThatIsStillAMemberPullsAnUncommittedSet) {
  for (const char* sequence : {
           "abandon 0 +a+x; pull 1; members 0 0; pull 1; members 0 3",
           // The holder learns of the removal late, or validates its blocks again afterwards.
           "abandon 0 +a; cut 0; members 1 0; heal 0",
           "abandon 0 +a; members 0 0; rebuild 0",
       }) {
    EXPECT_EQ(Play(MakeSimulatedPeers, sequence), "") << sequence;
  }
}

TEST(CustodyTest, RangesHaveNoPreviousValues) {
  for (const char* sequence : {
           "write 0 +a+b+c+x; invalid 0 +a+d; lose 0 +a-b!c+d+x; lose 0 +a+b+c; check; blocks 0 2",
           "write 0 +a+b; write 0 ~a-b; snapshot 0; join-snapshot 0; lose 0 +a+b",
           "write 0 +a; members 0; write 0 -a; write 0 +a",
       }) {
    EXPECT_EQ(Play(MakeSimulatedPeers, sequence), "") << sequence;
  }
}

// A range that does not compare its rows with the world state must not bring back what a lacking set has removed.
TEST(CustodyTest, RangesHaveNoRowThatALackingSetRemoves) {
  for (const char* sequence : {
           "write 0 +a+b; check; lose 0 -a",
           // The key is deleted while peer 1 is no member, which it then stays, or becomes again.
           "write 0 +a+b; check; members 0; write 0 -a",
           "write 0 +a+b; check; members 0; lose 0 -a; members 1 1",
       }) {
    EXPECT_EQ(Play(MakeSimulatedPeers, sequence), "") << sequence;
  }
}

TEST(CustodyTest, StrictRangesHideNoGap) {
  for (const char* sequence : {
           "write 0 +a; lose 0 +b; invalid 0 +b; write 0 +b; lose 0 +c; write 0 -c; lose 0 +d; lose 0 !d",
           // A new member has earlier verdicts, and the only holder is cut off.
           "members 0; write 0 +a; cut 0; members 1 1; heal 0",
           // A take-over accepts nothing, and a former member has only some of the rows.
           "lose 0 +a; take-over 0",
           "write 0 +a; members 0; write 0 +b",
           // A policy lets a key outlive its missing set.
           "lose 0 +x; blocks 0 1; write 0 ~x; blocks 0 2; blocks 0 2",
       }) {
    EXPECT_EQ(Play(MakeSimulatedPeers, sequence), "") << sequence;
  }
}

TEST(CustodyTest, RandomSequencesBreakNoPromise) {
  PlaySeeds(MakeSimulatedPeers, testing::Seeds(testing::Quick() ? 2 : 10));
}

}  // namespace
}  // namespace grapevine::custody
