// Checks three whole peers against the model of private data, with operators' real commands, databases and files.
#include <gtest/gtest.h>

#include <array>
#include <filesystem>

#include "database/leveldb_index.h"
#include "datafolder/backup/backup.h"
#include "datafolder/snapshot_maker.h"
#include "datafolder/takeover/shared_folder.h"
#include "ledger/block_files.h"
#include "ordering/signing.h"
#include "os/throwaway_data.h"
#include "privatedata/custody_peers.h"
#include "runtime/peer_world.h"
#include "support/seeds.h"

namespace grapevine::custody {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;  // NOLINT

template <typename T>
bool Succeeds(const base::Result<T>& result) {
  EXPECT_TRUE(result) << result.error().message;
  return result.has_value();
}

// Makes the signed blocks of one network. All networks have the same certificates.
class SignedChain {
 public:
  SignedChain(const testnet::Network& network, const std::string& channel, std::uint32_t block_size)
      : network_(network) {
    const testnet::ChannelOptions options{.name = channel,
                                          .orderers = {{"orderer.invalid", 7050}},
                                          .anchor_peers = {},
                                          .max_message_count = block_size,
                                          .application_capability = "V2_5"};
    blocks.emplace_back(std::string(testnet::BlockMaker(network, options).genesis()));
  }

  std::string IdOf(const Transaction& transaction) const {
    const auto header = MakeSignatureHeader(network_, client(), transaction.name);
    return testnet::MakeTransactionId(header.nonce(), header.creator());
  }
  void Append(const Block& block) {
    std::vector<std::string> envelopes;
    for (const Transaction& transaction : block.transactions) {
      const testnet::Invocation invocation{.chaincode = transaction.members == 0 ? testing::kChaincode : "_lifecycle",
                                           .arguments = {"run"},
                                           .results = ResultsOf(transaction)};
      envelopes.push_back(MakeTransaction(
          network_,
          {kChannel, {}, &client(), {&network_.peer(0, 0), &network_.peer(1, 0)}, transaction.name, invocation}));
    }
    const testnet::Member& orderer = network_.orderer_organization().nodes[0];
    const ordering::SigningIdentity signer{
        orderer.SerializedIdentity(), [&](base::ByteView message) { return base::Bytes(orderer.key.Sign(message)); }};
    const ordering::BlockPosition position{blocks.size(), msp::ParseBlock(blocks.back())->header.Hash().ToString()};
    const std::vector<base::ByteView> views(envelopes.begin(), envelopes.end());
    blocks.push_back(MakeBlock(position, views, signer, "nonce").value());
  }

  std::vector<base::Bytes> blocks;

 private:
  const testnet::Member& client() const { return network_.organizations()[0].users[1]; }

  const testnet::Network& network_;
};

// Dials only the endpoints that the test allows.
struct GuardedTransport final : base::Transport {
  base::Handle Dial(base::Endpoint endpoint, base::Duration timeout,
                    std::move_only_function<void(base::Result<std::unique_ptr<base::Connection>>)> done) override {
    if (allows(endpoint)) return real->Dial(std::move(endpoint), timeout, std::move(done));
    return executor->After(
        10ms, [done = std::move(done)]() mutable { done(base::Fail(base::ErrorCode::kUnavailable, "no route")); });
  }

  base::Transport* real = nullptr;
  base::Executor* executor = nullptr;
  std::function<bool(const base::Endpoint&)> allows;
};

// A kill comes after its step, and a power cut is only a kill. A peer restarts when it is cut off or connected again.
class WholePeers final : public Driver {
 public:
  WholePeers() {
    for (std::size_t i = 0; i < kPeers; ++i) EXPECT_TRUE(Join(i, {}));
    runtime::RealPeerOptions options = Options(network_.organizations()[0], 1);
    options.hooks.configuration = [](const std::string&, node::AppliedConfiguration& applied) {
      applied.orderers = {};
    };
    asker_ = world_.Start(std::move(options));
    Succeeds(world_.Join(*asker_, SignedChain(network_, "other", 10).blocks[0].ToString()));
  }
  ~WholePeers() override {
    asker_.reset();
    for (Slot& slot : slots_) Kill(slot);
  }

  void Order(std::size_t network, const Block& block) override { chains_[network].Append(block); }
  void Run(std::chrono::seconds time) override {
    bool is_over = false;
    const base::Handle timer = world_.manual_time.After(time, [&] { is_over = true; });
    EXPECT_TRUE(world_.AdvanceUntil([&] { return is_over; }, time));
  }
  void SetCutOff(std::size_t peer, bool is_cut_off) override {
    if (std::exchange(slots_[peer].is_cut_off, is_cut_off) == is_cut_off || !slots_[peer].peer) return;
    Stop(peer);
    Start(peer);
  }

  bool Endorse(std::size_t peer, const Transaction& transaction, std::uint64_t members) override {
    const Slot& slot = slots_[peer];
    std::optional<bool> is_stored;
    const base::Handle call = slot.channel().private_data()->Distribute(
        chains_[slot.network].IdOf(transaction), slot.height(), EndorsedSetsOf(transaction, members),
        [&](const base::Result<void>& stored) { is_stored = stored.has_value(); });
    EXPECT_TRUE(world_.AdvanceUntil([&] { return is_stored.has_value(); }));
    return is_stored.value_or(false);
  }
  void CatchUp(std::size_t peer) override {
    const Slot& slot = slots_[peer];
    const auto& blocks = chains_[slot.network].blocks;
    for (std::uint64_t i = slot.height(); i < blocks.size(); ++i) world_.Offer(*slot.peer, i, blocks[i].ToString());
    AwaitValidation(slot, blocks.size());
  }
  void Snapshot(std::size_t peer) override {
    const Slot& slot = slots_[peer];
    const fs::path folder = SnapshotOf(slot.network, slot.height());
    if (fs::exists(folder)) return;
    Succeeds(datafolder::MakeSnapshot(slot.channel().committer()->blocks(),
                                      {.channel = kChannel, .folder = folder, .root = {}}, {}));
  }
  // The previous backup is updated, unless the peer has lost its ledger or blocks since then.
  void Backup(std::size_t peer) override {
    Slot& slot = slots_[peer];
    if (!std::exchange(slot.continues_backup, true)) fs::remove_all(BackupOf(peer));
    slot.backup_network = slot.network;
    Succeeds(
        datafolder::MakeBackup(world_.files, {.peer = "peer", .data_folder = OwnOf(peer), .target = BackupOf(peer)}));
    Succeeds(datafolder::VerifyBackup(world_.files, BackupOf(peer), [](const std::string&, std::uint64_t) {}));
  }
  Observation Observe(std::size_t peer, const std::vector<Place>& places) override {
    const Slot& slot = slots_[peer];
    Observation seen;
    ObserveWire(
        asker_->node()->gossip(), {.endpoint = slot.peer->endpoint(), .pki_id = slot.peer->pki_id()}, places,
        [this](const auto& done) { return world_.Await(done); }, seen);
    AwaitJobs();
    ObserveReads(*slot.channel().private_data(), slot.channel().committer()->blocks(), seen);
    seen.stored = AllValuesOf(*slot.store);
    seen.log = AllLinesOf(slot.log);
    for (const auto& file : fs::recursive_directory_iterator(VolumeOf(peer))) {
      if (!file.is_regular_file()) continue;
      // A database may remove a file at any time.
      if (const auto opened = world_.files.OpenForRead(file.path()))
        seen.disk += (*opened)->ReadAt(0, (*opened)->Size().value()).value();
    }
    return seen;
  }
  void Stop(std::size_t peer) override {
    Slot& slot = slots_[peer];
    if (!slot.peer->Channels().empty()) RememberSets(slot);
    bool is_stopped = false;
    slot.peer->Stop([&] { is_stopped = true; });
    EXPECT_TRUE(world_.AdvanceUntil([&] { return is_stopped; }));
    Kill(slot);
  }
  void PlanKill(std::size_t, std::uint64_t, bool) override {}
  void FinishKill(std::size_t peer) override {
    if (!slots_[peer].peer) return;
    Kill(slots_[peer]);
    Start(peer);
    Run(1s);
  }

  void Start(std::size_t peer) override {
    if (Succeeds(Open(peer))) AwaitValidation(slots_[peer], slots_[peer].height());
  }
  bool Join(std::size_t peer, const Extent& ledger) override {
    Slot& slot = slots_[peer];
    RemoveFabricPeer(peer);
    if (const auto data = OpenFolder(peer); data->HasLedger(kChannel)) {
      Succeeds(data->MarkLeft(kChannel));
      fs::remove_all(data->LedgerFolder(kChannel));
    }
    slot.network = kNetworks;  // It meets no other peer before its next start.
    if (!Succeeds(Open(peer))) return false;
    std::optional<bool> is_joined;
    const auto done = [&](const base::Result<std::string>& joined) { is_joined = joined.has_value(); };
    ledger.first == 0 ? slot.peer->JoinChannel(chains_[ledger.network].blocks[0], done)
                      : slot.peer->JoinBySnapshot(SnapshotOf(ledger.network, ledger.first), done);
    EXPECT_TRUE(world_.Await([&] { return is_joined.has_value(); }));
    Stop(peer);
    slot.network = ledger.network;
    slot.has_strayed = slot.has_strayed || ledger.network != 0;
    slot.continues_backup = false;
    return is_joined.value_or(false);
  }
  void Unjoin(std::size_t peer) override { Succeeds(OpenFolder(peer)->Remove(kChannel)); }
  void RollBack(std::size_t peer, std::uint64_t height) override {
    RemoveFabricPeer(peer);
    Succeeds(height == 1 ? OpenFolder(peer)->Reset() : OpenFolder(peer)->RollBack(kChannel, height - 1));
    slots_[peer].continues_backup = false;
  }
  void Rebuild(std::size_t peer) override { Succeeds(OpenFolder(peer)->RemoveDatabases()); }
  // If the peer refuses a backup that was copied over its folder, the operator empties the folder first.
  void Restore(std::size_t peer, bool is_over_folder) override {
    Slot& slot = slots_[peer];
    RemoveFabricPeer(peer);
    slot.network = slot.backup_network;
    slot.continues_backup = true;
    if (is_over_folder) {
      fs::copy(BackupOf(peer), OwnOf(peer), fs::copy_options::recursive | fs::copy_options::overwrite_existing);
      if (Open(peer) && !slot.peer->Channels().empty()) return Stop(peer);
      Kill(slot);
    }
    fs::remove_all(OwnOf(peer));
    fs::copy(BackupOf(peer), OwnOf(peer), fs::copy_options::recursive);
  }
  // The peer gives its channel to a played Fabric peer, which commits the same blocks and sets. The peer then takes
  // over, and shares the folder. It begins with an empty part, unless that has sets of another chain or of later
  // blocks.
  void TakeOver(std::size_t peer) override {
    Slot& slot = slots_[peer];
    if (OpenFolder(peer)->FindSnapshot(kChannel)) return;
    slot.shares_folder = true;
    if (const auto shared = Share(peer); Succeeds(shared))
      static_cast<void>((*shared)->GiveBack());  // It may warn of cut sets.
    const std::string blocks = datafolder::ChainsFolder(VolumeOf(peer)) + "/" + kChannel;
    for (const std::string name : {"blockfile_000000", ledger::kUnvalidatedMark}) {
      fs::copy(fs::path(datafolder::ChainsFolder(OwnOf(peer))) / kChannel / name, blocks,
               fs::copy_options::overwrite_existing);
    }
    Succeeds(
        runtime::LevelDbIndex::Open(VolumeOf(peer) / "ledgersData/pvtdataStore").value()->Write(slot.as_fabric, true));
    if (slot.has_strayed || slot.is_cut_off) return;
    fs::remove_all(OwnOf(peer));
    slot.continues_backup = false;
  }

 private:
  struct Slot {
    node::Channel& channel() const { return *peer->FindChannel(kChannel); }
    std::uint64_t height() const { return peer->FindLedger(kChannel)->height(); }

    testing::KeptLog log;
    GuardedTransport transport;
    std::unique_ptr<datafolder::SharedFolder> shared;
    std::unique_ptr<runtime::RealPeer> peer;
    const base::KeyValueIndex* store = nullptr;
    base::IndexBatch as_fabric;  // It has the sets of the last stop in the form of Fabric's store.
    std::size_t network = 0;
    std::size_t backup_network = 0;
    bool is_cut_off = false;
    bool has_strayed = false;
    bool shares_folder = false;
    bool continues_backup = false;
  };

  fs::path VolumeOf(std::size_t peer) const { return world_.folder / fmt::format("peer{}", peer); }
  fs::path OwnOf(std::size_t peer) const { return datafolder::OwnPartOf(VolumeOf(peer)); }
  fs::path BackupOf(std::size_t peer) const { return world_.folder / fmt::format("backup{}", peer); }
  fs::path SnapshotOf(std::size_t network, std::uint64_t height) const {
    return world_.folder / fmt::format("snapshot{}-{}", network, height);
  }
  std::unique_ptr<datafolder::DataFolder> OpenFolder(std::size_t peer) {
    return datafolder::DataFolder::Open(world_.files, OwnOf(peer)).value();
  }
  base::Result<std::unique_ptr<datafolder::SharedFolder>> Share(std::size_t peer) {
    return datafolder::SharedFolder::TakeOver(world_.files, VolumeOf(peer), Organizations()[peer], {});
  }
  void RemoveFabricPeer(std::size_t peer) {
    slots_[peer].shares_folder = false;
    for (const char* name : {"ledgersData", "transientstore"}) fs::remove_all(VolumeOf(peer) / name);
  }
  static void RememberSets(Slot& slot) {
    const std::string prefix = std::string(kChannel) + '\0';
    slot.as_fabric = {};
    slot.as_fabric.Put(prefix + '\1', std::string(1, static_cast<char>(slot.height() - 1)));
    const auto add = [&](const privatestore::SetPlace& place, base::ByteView rwset) {
      std::string key = prefix + '\2';
      ledger::AppendOrderPreserving(key, place.block);
      ledger::AppendOrderPreserving(key, place.transaction);
      slot.as_fabric.Put(key + place.chaincode + '\0' + place.collection,
                         wire::FieldWriter().Bytes(1, place.collection).Bytes(2, rwset).Take());
      return true;
    };
    // A peer that has just joined may not answer yet. It runs again before any take-over.
    static_cast<void>(slot.channel().private_data()->reader().ForEachHeld(0, slot.height(), add));
  }

  runtime::RealPeerOptions Options(const testnet::Organization& organization, std::size_t index) {
    runtime::RealPeerOptions options = world_.Options(0, 0, "asker");
    options.configuration.organization = organization.msp_id;
    options.configuration.state.enabled = false;
    options.configuration.private_data.erase_expired_within = 1min;
    options.configuration.tls.enabled = options.configuration.tls.client_auth_required = false;
    options.files = {};
    options.files.msp = LocalMspFolder(organization, organization.nodes[index]);
    options.seed = ++starts_;
    return options;
  }
  std::vector<membership::AnchorPeer> NeighboursOf(const Slot& slot) const {
    std::vector<membership::AnchorPeer> peers;
    for (const Slot& other : slots_) {
      if (&other == &slot || !other.peer || other.is_cut_off || slot.is_cut_off || other.network != slot.network)
        continue;
      peers.push_back({.endpoint = other.peer->endpoint(), .organization = other.peer->configuration().organization});
    }
    return peers;
  }
  base::Result<void> Open(std::size_t peer) {
    Slot& slot = slots_[peer];
    runtime::RealPeerOptions options = Options(network_.organizations()[peer], 0);
    options.configuration.data_folder = OwnOf(peer);
    options.hooks.node_config = [&slot](node::NodeConfig& config) {
      config.channel.private_data.pull_retry_threshold = 2s;
      if (!slot.is_cut_off) config.channel.supply.cut_off_after = 1000h;  // The test stands in for its orderer.
    };
    if (slot.shares_folder) {
      auto shared = Share(peer);
      if (!shared) return std::unexpected(shared.error());
      slot.shared = std::move(*shared);
      slot.shared->Attach(options.hooks);
    }
    options.hooks.private_data = [&slot, mirror = options.hooks.private_data](const runtime::ChannelStorage& storage) {
      slot.store = &storage.private_data;
      return mirror ? mirror(storage) : &storage.private_data;
    };
    options.hooks.configuration = [this, &slot](const std::string&, node::AppliedConfiguration& applied) {
      applied.join.anchor_peers = NeighboursOf(slot);
      applied.orderers = {};
    };
    slot.transport.executor = &world_.manual_time;
    slot.transport.allows = [this, &slot](const base::Endpoint& endpoint) {
      return std::ranges::count(NeighboursOf(slot), endpoint, &membership::AnchorPeer::endpoint) > 0;
    };
    options.hooks.network = [&slot](node::NodeParts parts) {
      slot.transport.real = &parts.transport;
      return node::NodeParts{slot.transport, parts.server, parts.crypto, parts.orderers};
    };
    auto opened = runtime::RealPeer::Open(
        {.loop = world_.manual_time, .workers = world_.workers, .files = world_.files, .log = slot.log},
        std::move(options));
    if (!opened) return std::unexpected(opened.error());
    slot.peer = std::move(*opened);
    return slot.peer->Start();
  }
  void Kill(Slot& slot) {
    slot.peer.reset();
    AwaitJobs();
    slot.shared.reset();
  }
  void AwaitJobs() {
    EXPECT_TRUE(world_.loop.RunUntil([&] { return world_.workers.in_flight() == 0; }, test::kDeadline));
  }
  void AwaitValidation(const Slot& slot, std::uint64_t height) {
    EXPECT_TRUE(world_.AdvanceUntil([&] { return slot.channel().committer()->height() == height; }))
        << slot.channel().committer()->status().reason;
  }

  const runtime::ThrowawayData no_syncs_;
  test::PeerWorld world_;
  const testnet::Network network_{{.organizations = kPeers}};
  std::array<SignedChain, kNetworks> chains_{
      {{network_, kChannel, 10}, {network_, kChannel, 10}, {network_, kChannel, 11}}};
  std::array<Slot, kPeers> slots_;
  std::unique_ptr<runtime::RealPeer> asker_;  // It knows the organisations from another channel.
  std::uint64_t starts_ = 0;
};

std::unique_ptr<Driver> MakeWholePeers() { return std::make_unique<WholePeers>(); }

TEST(CustodyCommandsTest, ABackupThatIsCopiedOverTheFolderLosesNothing) {
  EXPECT_EQ(Play(MakeWholePeers, "write 0 +a+b; backup 0; write 0 +c; stop 0; start 0; write 0 +d; restore-over 0"),
            "");
}

TEST(CustodyCommandsTest, OnlyCopiesSurviveEveryCommand) {
  EXPECT_EQ(Play(MakeWholePeers,
                 "members 0; write 0 +a+b+x; write 2 +d; endorse 0 +c; take-over 0; write 0 !a; check; backup 0; "
                 "rebuild 0; rollback 0 1; reset 0; restore 0; join 0 2; join 0; snapshot 0; join-snapshot 0; "
                 "unjoin 1 1; members 0 3"),
            "");
}

TEST(CustodyCommandsTest, APurgeReachesUncommittedSetsInASharedFolder) {
  EXPECT_EQ(
      Play(MakeWholePeers, "stop 1; stop 2; take-over 0; abandon 0 +a+b; kill 0; write 0 !a; abandon 0 +a; hour 0"),
      "");
}

TEST(CustodyCommandsTest, RandomSequencesBreakNoPromise) {
  PlaySeeds(MakeWholePeers, testing::Seeds(testing::Quick() ? 1 : 2));
}

}  // namespace
}  // namespace grapevine::custody
