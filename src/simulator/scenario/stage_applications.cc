// What a stage needs for applications: real identities, transactions from clients, and the faults that concern them.
#include <algorithm>
#include <utility>

#include "committer/commit_hash_log.h"
#include "msp/msp_folder.h"
#include "msp/pem.h"
#include "scenario/bank_launcher.h"
#include "scenario/machines.h"
#include "scenario/stage.h"
#include "state/state_keys.h"

namespace grapevine::scenario {
namespace {

// Offers a peer the private data of an approval until it has stored it, as if it had endorsed that transaction.
struct ApprovalOffer {
  void operator()() const {
    constexpr base::Duration kBetweenOffers = 500ms;
    if (*is_stored) return;
    world.After(kBetweenOffers, *this);
    node::Channel* const joined = peer.Find(channel);
    if (joined == nullptr) return;
    const auto done = [stored = is_stored](const base::Result<void>& result) {
      *stored = *stored || result.has_value();
    };
    joined->private_data()->Distribute(approval.transaction, peer.height(channel), {approval.set}, done).Detach();
  }

  simulation::World& world;
  simulation::NodePeer& peer;
  std::string channel;
  TransactionMaker::Approval approval;
  std::shared_ptr<bool> is_stored = std::make_shared<bool>(false);
};

}  // namespace

std::unique_ptr<const testnet::Network> Stage::IssueCredentials(const Scenario& scenario) {
  if (!scenario.has_applications()) return nullptr;
  testnet::NetworkConfig config{.organizations = scenario.organizations.size(), .peers = 1};
  for (const Organization& organization : scenario.organizations) {
    config.msp_ids.push_back(organization.name);
    config.peers = std::max(config.peers, organization.peers);
  }
  return std::make_unique<testnet::Network>(std::move(config));
}

const testnet::Organization& Stage::CredentialsOf(const std::string& organization) const {
  if (credentials_ == nullptr) return TransactionMaker::Signers().organizations().front();
  return *std::ranges::find(credentials_->organizations(), organization, &testnet::Organization::msp_id);
}

void Stage::AddServices(const config::Configuration& core, std::size_t index, const Machine& machine,
                        simulation::NodePeerOptions& options) const {
  const testnet::Organization& organization = CredentialsOf(options.organization);
  const testnet::Member& member = organization.nodes[credentials_ ? index : 0];
  const auto local =
      msp::LoadMsp(testnet::LocalMspFolder(organization, member), organization.msp_id, msp::MspVersion::kV1_4_3);
  simulation::ApplicationOptions& applications = options.applications.emplace();
  applications.configuration = core;
  applications.msp = local.value().msp;
  applications.identity = member.SerializedIdentity();
  // These signatures are deterministic, so that every run has the same bytes.
  applications.sign = [key = member.key](base::ByteView message) { return base::Bytes(key.Sign(message)); };
  applications.make_launcher = [service = machine.chaincode](simulation::Host& host) {
    return MakeBankLauncher(host, service);
  };
  applications.packages = {{kBankPackage, kBank}, {kOtherBankPackage, kBank}};
  if (options.fabric_version > 0) applications.configuration.always_listed = true;  // Fabric's peer never withdraws.
  if (credentials_ == nullptr) {
    applications.configuration.always_listed = true;  // No application could be misled.
    return;
  }
  if (scenario_.is_strict) {
    static constexpr std::size_t kUnsentEventBytes = 1000;  // A short run reaches this bound.
    applications.adjust = [](node::ServiceSettings& more) { more.gateway.max_unsent_bytes = kUnsentEventBytes; };
    applications.configuration.tls.enabled = applications.configuration.tls.client_auth_required = true;
  }
  applications.gossips_with_identity = true;
  const auto certificate = msp::DecodePem(member.tls_certificate);
  if (certificate) options.host.tls.server_certificate = certificate->content;
}

void Stage::Broadcast(const std::string& channel, std::string envelope) {
  constexpr base::Duration kBatchTimeout = 200ms;
  ChainState& state = chains_.at(channel);
  state.batch.push_back(std::move(envelope));
  if (state.batch.size() > 1) return;
  world_.After(kBatchTimeout, [this, &state] {
    // Late copies get a block of their own, because Fabric has no result for some blocks that mix them with others.
    std::vector<std::string> copies;
    std::vector<std::string> fresh;
    for (std::string& one : std::exchange(state.batch, {})) {
      (state.ordered.contains(one) ? copies : fresh).push_back(std::move(one));
    }
    state.ordered.insert(fresh.begin(), fresh.end());
    for (const std::vector<std::string>* block : {&copies, &fresh}) {
      if (block->empty()) continue;
      state.chain->Order(*block);
      Announce(state.description->name);
    }
  });
}

void Stage::LosePrivateValue(const std::string& channel) {
  Broadcast(channel, chains_.at(channel).transactions->WithLostValue());
}

void Stage::Upgrade(const std::string& channel, const std::vector<std::string>& admit) {
  ChainState& state = chains_.at(channel);
  for (const std::string& name : admit) {
    if (HasMember(state, name) && !Has(state.private_members, name)) state.private_members.push_back(name);
  }
  state.transactions->Upgrade(state.private_members, scenario_.applications);
  state.chain->Order(state.transactions->Definition());
  GiveApprovals(state);
  Announce(channel);
}

void Stage::GiveApprovals(const ChainState& state) {
  if (!state.transactions) return;
  const auto& approvals = state.transactions->approvals();
  for (const Machine& machine : machines_) {
    const auto own = approvals.find(machine.organization);
    if (own != approvals.end()) ApprovalOffer{world_, *machine.peer, state.description->name, own->second}();
  }
}

void Stage::Drain(MachineIndex index) {
  Machine& machine = machines_[index];
  if (!machine.running) return;
  machine.is_draining = true;
  SetRunning(index, false);
  machine.peer->Drain([&machine] { machine.is_draining = false; });
}

void Stage::SetJoined(MachineIndex index, const std::string& channel, bool joined) {
  Machine& machine = machines_[index];
  const ChainState& state = chains_.at(channel);
  if (!HasMember(state, machine.organization) || machine.left.contains(channel) != joined) return;
  EndDrain(machine);
  if (joined) {
    machine.left.erase(channel);
    if (machine.was_started) JoinChannel(machine, state);
  } else {
    machine.left.insert(channel);
    machine.peer->Leave(channel);
  }
  for (StageObserver* observer : observers_) observer->ChangedChannels(index, channel);
}

void Stage::EndDrain(Machine& machine) {
  if (std::exchange(machine.is_draining, false)) machine.peer->Crash(simulation::CrashKind::kProcess);
}

// Each peer gets another error, because independent faults do not agree with each other.
void Stage::SetDamaged(MachineIndex index, bool damaged) {
  constexpr std::size_t kErrors = 255;
  Machine& machine = machines_[index];
  if (machine.is_damaged == damaged || (damaged && !machine.running)) return;
  machine.is_damaged = damaged;
  const bool was_running = machine.running;
  EndDrain(machine);
  Stop(index);
  for (const auto& [channel, unused] : chains_) {
    const std::string path = "state/" + channel;
    if (!damaged) {
      // The operator runs `node rebuild-dbs --accept-changes`.
      machine.peer->disk().RemoveIndex(path);
      machine.peer->disk().RemoveByOperator("chains/" + channel + "/" + committer::kCommitHashesFile);
    } else if (const auto store = machine.peer->disk().OpenIndex(path)) {
      std::string savepoint = (*store)->Get(state::kSavepointKey).value_or(std::nullopt).value_or("");
      if (savepoint.empty()) continue;
      savepoint.back() = static_cast<char>(savepoint.back() ^ static_cast<char>(1 + index % kErrors));
      base::IndexBatch batch;
      batch.Put(std::string(state::kSavepointKey), std::move(savepoint));
      (void)(*store)->Write(batch, /*sync=*/true);  // The disk of a peer that has just run accepts it.
    }
  }
  if (was_running) Start(index);
}

}  // namespace grapevine::scenario
