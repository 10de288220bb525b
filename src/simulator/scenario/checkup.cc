#include "scenario/checkup.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "delivery/orderer_endpoints.h"
#include "ledger/block.h"
#include "ledger/block_files.h"
#include "ledger/store_sharing.h"
#include "ledger/transaction_codes.h"
#include "scenario/event_kinds.h"
#include "scenario/leftovers.h"
#include "scenario/machines.h"
#include "scenario/settings.h"
#include "scenario/wrong_requests.h"

namespace grapevine::scenario {
namespace {

bool HaveFaultsEnded(const Stage& stage) {
  std::map<std::string, bool> runs = {{"", true}};  // The orderers have no organisation, and must run.
  for (const Stage::Machine& machine : stage.machines()) {
    if (runs.try_emplace(machine.organization, machine.running).first->second != machine.running) return false;
  }
  return std::ranges::none_of(stage.scenario().events, [](const Event& event) {
    using enum Action;
    return IsPermanent(event) && event.action != kStop && event.action != kCrash && event.action != kPowerLoss;
  });
}

// Changes one byte of a stored block. Returns false if the block is not in a plain file.
bool FlipStoredByte(simulation::NodePeer& peer, const std::string& channel, std::uint64_t number,
                    base::Random& random) {
  const auto entry = peer.ledger(channel).reader().index().FindEntry(number).value_or(std::nullopt);
  if (!entry) return false;
  const std::string path = ledger::BlockFilePath("chains/" + channel, entry->location.file);
  if (!peer.disk().OpenForRead(path)) return false;
  const auto file = peer.disk().OpenForAppend(path).value();
  const std::uint64_t offset = entry->location.offset + random.Below(entry->body_bytes);
  std::string rest = file->ReadAt(offset, SIZE_MAX).value();
  rest.at(0) = static_cast<char>(rest.at(0) ^ 1);
  return file->Truncate(offset) && file->Append(rest) && file->Sync();
}

// A block that came from another peer may have a commit hash. If the damage is in the metadata, an orderer's copy
// cannot restore that hash (docs/protocol/ledger.md#checks-and-repair).
bool IsRepairedCopy(const base::Result<base::Bytes>& stored, const base::Bytes& original) {
  ledger::BlockView block = ledger::ParseBlock(original).value();
  if (block.metadata.size() > ledger::kCommitHashSlot) block.metadata[ledger::kCommitHashSlot] = {};
  return stored && (*stored == original || stored->view() == ledger::SerializeBlock(block));
}

class Checkup {
 public:
  Checkup(Stage& stage, const WireCheck& wire, InspectionMeter& meter, const std::function<bool()>& advance)
      : stage_(stage), wire_(wire), meter_(meter), advance_(advance) {
    for (MachineIndex i = 0; i < stage.machines().size(); ++i) {
      if (!At(i).peer || !At(i).running || At(i).models_fabric) continue;
      peers_.push_back(i);
      if (At(i).peer->Find(channel_) != nullptr) members_.push_back(i);
    }
    random_.Shuffle(members_);
  }

  void Execute() {
    if (!members_.empty()) {
      SendWrongRequests();
      DamageBlocks();
      PushBlocks();
      if (!is_over_) DamageBlocks();  // The first repair must have left nothing behind.
    }
    AwaitRest();
  }

 private:
  // A complaint is reported if it lasts this long, which exceeds the swarm's longest expiration timeout.
  static constexpr base::Duration kPatience = 5min;
  static constexpr base::Duration kShortPause = 300ms;
  static constexpr base::Duration kRoundsPause = 5s;  // By default, each kind of gossip has a round in this time.
  static constexpr base::Duration kAccessPause = 30s;
  static constexpr std::size_t kWrongSenders = 6;
  static constexpr std::size_t kMaxDamagedPeers = 4;
  // Push may miss a block while views or leaders still change, but must then bring kPushesInARow without a gap.
  static constexpr std::size_t kPushesInARow = 3;
  static constexpr std::size_t kMaxPushedBlocks = 10;
  static constexpr std::size_t kPushedBlockBytes = 100;

  const Stage::Machine& At(MachineIndex index) const { return stage_.machines()[index]; }
  MachineIndex AnyOf(const std::vector<MachineIndex>& some) { return some[random_.Below(some.size())]; }

  void Wait(base::Duration time) {
    for (const base::SteadyTime end = stage_.Now() + time; !is_over_ && stage_.Now() < end;) is_over_ = !advance_();
  }

  // Waits until each complaint has been absent once. Periodic work never leaves all peers idle at the same moment.
  void AwaitEnd(const char* figure, base::Duration pause, const std::function<Complaints()>& find) {
    const base::SteadyTime end = stage_.Now() + kPatience;
    for (Complaints lasting = is_over_ ? Complaints() : find(); !lasting.empty() && !is_over_;) {
      if (stage_.Now() >= end) {
        for (const auto& [machine, text] : lasting) meter_.Report(figure, machine, text);
        is_over_ = true;
      }
      Wait(pause);
      std::erase_if(lasting, [now = find()](const auto& complaint) { return !now.contains(complaint); });
    }
  }

  void AwaitMembers(const std::string& complaint, const std::function<bool(simulation::NodePeer&)>& is_well) {
    AwaitEnd("leftovers", kShortPause, [&] {
      Complaints found;
      for (const MachineIndex member : members_) {
        if (!is_well(*At(member).peer)) found.emplace(At(member).name, complaint);
      }
      return found;
    });
  }

  void SendWrongRequests() {
    for (std::size_t i = 0; i < kWrongSenders; ++i) {
      const MachineIndex from = AnyOf(peers_);
      const MachineIndex to = AnyOf(members_);
      if (from != to && stage_.CanDial(from, to)) SendWrongGossip(stage_, channel_, from, to, AnyOf(members_));
    }
    if (!stage_.scenario().has_applications()) return;
    const MachineIndex peer = members_.front();
    CheckClientAccess(stage_, channel_, peer, stage_.CanDial(peer, members_.back()) ? members_.back() : peer,
                      [this](const auto& find) { AwaitEnd("wrongAccess", kAccessPause, find); });
  }

  // Damages the newest block, and perhaps another, at several peers, so that a source often has no sound copy.
  void DamageBlocks() {
    const std::uint64_t first = stage_.HeightOf(channel_) - 1;
    const std::uint64_t second = random_.Chance(1, 2) ? first : random_.Below(stage_.HeightOf(channel_));
    const std::size_t count = 1 + random_.Below(std::min(members_.size(), kMaxDamagedPeers));
    std::map<const simulation::NodePeer*, std::map<std::uint64_t, base::Bytes>> sound;
    for (const MachineIndex member : std::span(members_).first(count)) {
      simulation::NodePeer& peer = *At(member).peer;
      for (const std::uint64_t number : {first, second}) {
        const auto block = peer.ledger(channel_).reader().Read(number);
        if (block && FlipStoredByte(peer, channel_, number, random_)) sound[&peer][number] = *block;
      }
    }
    // The orderers must not hide that peers give no copies.
    const bool needs_no_orderer =
        count == 1 && members_.size() > 1 && std::ranges::none_of(stage_.machines(), &Stage::Machine::models_fabric);
    const std::vector<MachineIndex> orderers = stage_.Find({"orderers"}, random_);
    if (needs_no_orderer) stage_.Cut({members_.front()}, orderers, true);
    // The first read makes the peer notice the damage.
    AwaitMembers("does not repair a damaged block of " + channel_, [&](simulation::NodePeer& peer) {
      const ledger::BlockReader& reader = peer.ledger(channel_).reader();
      const auto is_sound = [&](const auto& block) { return IsRepairedCopy(reader.Read(block.first), block.second); };
      return std::ranges::all_of(sound[&peer], is_sound) && reader.sharing().damaged.count() == 0;
    });
    if (needs_no_orderer) stage_.Cut({members_.front()}, orderers, false);
  }

  // Returns the followers of Grapevine leaders that push. Fabric's peers push at random, and promise nothing.
  std::vector<MachineIndex> FindPushTargets() const {
    std::vector<MachineIndex> targets;
    for (const Organization& organization : stage_.scenario().organizations) {
      std::vector<MachineIndex> followers;
      bool is_pushed = false;
      for (MachineIndex i = 0, place = 0; i < stage_.machines().size(); ++i) {
        if (At(i).organization != organization.name) continue;
        ++place;
        if (!At(i).elects || At(i).peer->Find(channel_) == nullptr) continue;
        const node::ChannelStatus status = At(i).peer->Find(channel_)->status();
        if (!status.leader && !status.deliver) followers.push_back(i);
        if (!status.leader || At(i).models_fabric || organization.peers == 1) continue;
        is_pushed = delivery::PassesBlocksOn(ConfigurationOf(organization, place - 1).deliver,
                                             stage_.chains().at(channel_).configuration.orderers);
      }
      if (is_pushed) targets.insert(targets.end(), followers.begin(), followers.end());
    }
    return targets;
  }

  // Orders a block, and returns the peers to which it should have been pushed and was not.
  std::vector<MachineIndex> PushBlock() {
    std::vector<MachineIndex> missed = FindPushTargets();
    const std::uint64_t number = stage_.HeightOf(channel_);
    stage_.Order(channel_, kPushedBlockBytes);
    AwaitMembers("gets no new block of " + channel_,
                 [&](simulation::NodePeer& peer) { return peer.height(channel_) > number; });
    const auto was_pushed = [&](MachineIndex peer) { return wire_.WasPushed(channel_, number, peer); };
    if (!std::ranges::all_of(missed, was_pushed)) Wait(2 * kRoundsPause);
    std::erase_if(missed, was_pushed);
    return missed;
  }

  void PushBlocks() {
    for (std::size_t blocks = 1, in_a_row = 0; in_a_row < kPushesInARow && !is_over_; ++blocks) {
      const std::vector<MachineIndex> missed = PushBlock();
      in_a_row = missed.empty() ? in_a_row + 1 : 0;
      if (missed.empty() || blocks < kMaxPushedBlocks) continue;
      for (const MachineIndex peer : missed)
        meter_.Report("missedPushes", At(peer).name, "misses pushes in " + channel_);
      return;
    }
  }

  void AwaitRest() {
    std::map<MachineIndex, std::map<std::string, std::uint64_t>> counts;
    AwaitEnd("leftovers", kRoundsPause + kShortPause, [&] {
      Complaints found = meter_.FindHeld();
      for (const MachineIndex member : members_) FindWrongViews(stage_, At(member), channel_, found);
      for (const MachineIndex peer : peers_) {
        FindUnfinishedWork(stage_, At(peer), found);
        for (const auto& [name, count] : ReadFaultCounters(At(peer))) {
          if (std::exchange(counts[peer][name], count) != count) found.emplace(At(peer).name, name + " keeps growing");
        }
      }
      return found;
    });
  }

  Stage& stage_;
  const WireCheck& wire_;
  InspectionMeter& meter_;
  const std::function<bool()>& advance_;
  base::Random& random_ = stage_.world().random();
  const std::string channel_ = stage_.scenario().channels[random_.Below(stage_.scenario().channels.size())].name;
  std::vector<MachineIndex> peers_;    // the running Grapevine peers
  std::vector<MachineIndex> members_;  // the channel's ones among them, in random order
  bool is_over_ = false;               // A wait has failed, or the run was interrupted.
};

}  // namespace

void RunCheckup(Stage& stage, const WireCheck& wire, InspectionMeter& meter, const std::function<bool()>& advance) {
  if (HaveFaultsEnded(stage)) Checkup(stage, wire, meter, advance).Execute();
}

}  // namespace grapevine::scenario
