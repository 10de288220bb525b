#include "node/blocks/block_repair.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/backoff.h"
#include "base/inspection.h"
#include "committer/trusted_blocks.h"
#include "ledger/store_sharing.h"

namespace grapevine::node {

namespace {

// An attempt asks so many random peers, and then the orderers.
constexpr std::size_t kRepairPeers = 3;
constexpr base::Duration kFirstRepairRetry = std::chrono::seconds(1);
constexpr base::Duration kLastRepairRetry = std::chrono::minutes(1);

std::string DescribeDamagedBlocks(const ledger::DamagedBlocks& blocks) {
  if (blocks.count() == 1) return fmt::format("block {} is damaged", blocks.lowest());
  return fmt::format("{} blocks from {} to {} are damaged", blocks.count(), blocks.lowest(), blocks.highest());
}

// The files take turns, so that one that cannot be repaired does not hold up the others.
base::Result<ledger::FileDamage> InspectNextFile(ledger::BlockStore& store, std::uint64_t from_block) {
  const auto numbers = store.reader().sharing().damaged.numbers();
  if (numbers.empty()) return ledger::FileDamage();
  const auto later = numbers.lower_bound(from_block);
  return ledger::BlockMaintenance(store).Inspect(later == numbers.end() ? *numbers.begin() : *later);
}

}  // namespace

BlockRepair::BlockRepair(Parts parts)
    : parts_(std::move(parts)),
      damaged_(environment_.metrics.GetGauge("grapevine_blocks_damaged", "Stored blocks that are known to be damaged",
                                             {{"channel", parts_.context.channel}})),
      repaired_(environment_.metrics.GetCounter("grapevine_blocks_repaired", "Damaged blocks that were replaced",
                                                {{"channel", parts_.context.channel}})) {
  parts_.ledger.reader().sharing().on_damage = lifetime_.Guard([this] {
    if (!is_busy_) Begin();
  });
  Begin();
}

BlockRepair::~BlockRepair() { damaged_.Set(0); }

std::string BlockRepair::trouble() const {
  const ledger::DamagedBlocks& blocks = parts_.ledger.reader().sharing().damaged;
  if (blocks.count() == 0) return {};
  return fmt::format("{}: {}", DescribeDamagedBlocks(blocks), failure_.empty() ? "the repair is running" : failure_);
}

void BlockRepair::Begin() {
  const std::size_t count = parts_.ledger.reader().sharing().damaged.count();
  damaged_.Set(static_cast<std::int64_t>(count));
  is_busy_ = count > 0;
  if (!is_busy_) {
    failures_ = 0;
    return failure_.clear();
  }
  step_ = parts_.ledger.Maintain<ledger::FileDamage>(
      [from = std::exchange(file_.end, 0)](ledger::BlockStore& store) { return InspectNextFile(store, from); },
      [this](base::Result<ledger::FileDamage> damage) { Inspected(std::move(damage)); });
}

void BlockRepair::Inspected(base::Result<ledger::FileDamage> damage) {
  if (!damage) return Failed(damage.error().message);
  file_ = std::move(*damage);
  if (file_.missing.empty() && file_.copies.empty()) return Begin();  // The error has passed.
  sources_.clear();
  read_error_.clear();
  next_ = 0;
  std::vector<channel::ChannelMember> members = parts_.gossip.PeersOfChannel(parts_.context.channel);
  environment_.random.Shuffle(members);
  for (const channel::ChannelMember& member : members) {
    if (file_.missing.empty() || sources_.size() == kRepairPeers) break;
    if (member.properties.ledger_height > *file_.missing.begin()) sources_.emplace_back(member.peer);
  }
  std::vector<delivery::OrdererAddress> orderers = parts_.find_orderers();
  environment_.random.Shuffle(orderers);
  sources_.insert(sources_.end(), orderers.begin(), orderers.end());
  FetchNext();
}

void BlockRepair::FetchNext() {
  if (file_.missing.empty()) return Replace();
  if (next_ > *file_.missing.rbegin()) {
    base::MarkRecovery("repair-next-source");
    sources_.pop_front();
    next_ = 0;
  }
  if (sources_.empty() && !read_error_.empty()) {
    return Failed(read_error_ +
                  "; it is tried again. If the error lasts, restore that file, or move it away to have it fetched");
  }
  if (sources_.empty()) {
    return Failed(
        fmt::format("no peer or orderer has sent a sound copy of block {}; connect one that has it, or restore "
                    "block file {} from a backup",
                    *file_.missing.begin(), file_.file));
  }
  GRAPEVINE_INVARIANT(is_busy_ && !fetch_ && fetched_.empty());
  const std::uint64_t first = *file_.missing.lower_bound(next_);
  std::uint64_t end = first;
  while (file_.missing.contains(end)) ++end;
  fetch_.emplace(parts_.context, parts_.gossip, sources_.front(), first, end, [this](ledger::BlockCopies blocks) {
    fetch_.reset();
    fetched_ = std::move(blocks);
    next_ = fetched_.empty() ? UINT64_MAX : fetched_.rbegin()->first + 1;
    CheckNext();
  });
}

void BlockRepair::CheckNext() {
  if (fetched_.empty()) return FetchNext();
  const auto next = fetched_.extract(fetched_.begin());
  const std::uint64_t number = next.key();
  step_ = parts_.ledger.Maintain<ledger::CheckedCopy>(
      [number, block = next.mapped()](ledger::BlockStore& store) {
        return ledger::BlockMaintenance(store).CheckCopy(number, block);
      },
      [this, number](const base::Result<ledger::CheckedCopy>& copy) { Checked(number, copy); });
}

// The chain does not cover signatures. An old one may not satisfy today's configuration, so an orderer's copy is taken
// without that check. Block 0 has no signature.
void BlockRepair::Checked(std::uint64_t number, const base::Result<ledger::CheckedCopy>& copy) {
  if (!copy && copy.error().code == base::ErrorCode::kIo) {
    read_error_ = copy.error().message;
    next_ = UINT64_MAX;  // Another source may have the same bytes as this peer.
    return CheckNext();
  }
  if (!copy) return Accept(number, std::unexpected(copy.error()));
  if (copy->is_original || number == 0 || std::holds_alternative<delivery::OrdererAddress>(sources_.front())) {
    return Accept(number, copy->block);
  }
  step_ = parts_.context.crypto.VerifyBlock(parts_.context.channel, number, msp::Block(copy->block),
                                            [this, number, block = copy->block](const base::Result<void>& verified) {
                                              if (!verified) return Accept(number, std::unexpected(verified.error()));
                                              Accept(number, block);
                                            });
}

void BlockRepair::Accept(std::uint64_t number, const base::Result<base::Bytes>& block) {
  if (block) {
    GRAPEVINE_INVARIANT(file_.missing.contains(number));
    if (std::holds_alternative<delivery::OrdererAddress>(sources_.front())) {
      base::MarkRecovery("block-copy-from-orderer");
    } else {
      base::MarkRecovery("block-copy-from-peer");
    }
    file_.missing.erase(number);
    file_.copies.emplace(number, *block);
  } else {
    environment_.log.Warn("channel {}: the copy of block {} from {} is refused: {}", parts_.context.channel, number,
                          std::visit([](const auto& source) { return source.endpoint; }, sources_.front()),
                          block.error().message);
  }
  CheckNext();
}

void BlockRepair::Replace() {
  GRAPEVINE_INVARIANT(file_.missing.empty() && !file_.copies.empty());
  const std::size_t count = file_.copies.size();
  const std::uint64_t first = file_.copies.begin()->first;
  step_ = parts_.ledger.Maintain<void>(
      [copies = std::exchange(file_.copies, {})](ledger::BlockStore& store) {
        const auto renewed = committer::RenewTrustedBlocks(store.reader(), copies);
        return renewed ? ledger::BlockMaintenance(store).Replace(copies) : renewed;
      },
      [this, count, first](const base::Result<void>& replaced) {
        if (!replaced) return Failed("the repaired file cannot be written: " + replaced.error().message);
        environment_.log.Warn(
            "channel {}: replaced {} damaged block(s) from block {} on, in block file {}; check the disk",
            parts_.context.channel, count, first, file_.file);
        base::MarkRecovery("block-repaired");
        repaired_.Add(count);
        parts_.repaired();
        Begin();
      });
}

void BlockRepair::Failed(std::string reason) {
  base::MarkRecovery("repair-retried");
  file_.copies.clear();
  const bool is_new = reason != failure_;
  failure_ = std::move(reason);
  if (is_new) environment_.log.Error("channel {}: {}", parts_.context.channel, trouble());
  step_ = environment_.executor.After(base::DoublingPause(failures_++, kFirstRepairRetry, kLastRepairRetry),
                                      [this] { Begin(); });
}

}  // namespace grapevine::node
