#include "committer/read_ahead.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/inspection.h"
#include "ledger/block.h"

namespace grapevine::committer {

using base::Result;
using validation::PreparedBlock;

ReadAhead::ReadAhead(base::Environment environment, ledger::BlockReader blocks, const CommitterConfig& config,
                     std::uint64_t next, msp::ChannelConfigPtr configuration, Observers observers,
                     std::uint64_t trusted_height)
    : environment_(std::move(environment)),
      blocks_(std::move(blocks)),
      config_(config),
      observers_(std::move(observers)),
      configuration_(std::move(configuration)),
      first_(next),
      trusted_height_(trusted_height) {}

void ReadAhead::SetEnd(std::uint64_t end) {
  end_ = end;
  Work();
}

// A trusted block is read for its stored validation codes, and a configuration block for the event that announces it.
void ReadAhead::Offer(std::uint64_t number, const base::Bytes& block) {
  if (number != first_ + items_.size() || number < trusted_height_ || !WantsMore()) return;
  const msp::Block parsed(block);
  if (!parsed.view() || parsed.is_config()) return;
  GRAPEVINE_INVARIANT(parsed.view()->header.number == number);
  bytes_ += parsed.size();
  items_.push_back({.block = parsed, .prepared = nullptr});
}

void ReadAhead::LeaveToValidation() {
  if (items_.size() != 1 || configuration_ == nullptr) return;
  Item& item = items_.front();
  if (item.begun || item.ready || item.block.view()->transactions.size() > config_.max_job_transactions) return;
  item.prepare = PreparationOf(first_, item.block);
  item.begun = item.ready = true;
}

void ReadAhead::SetConfiguration(msp::ChannelConfigPtr configuration) {
  // New checkers follow a configuration block: idle ones would keep the old configuration and its identities.
  if (configuration_ == nullptr) checkers_ = std::make_shared<validation::SignatureCheckers>();
  configuration_ = std::move(configuration);
  Work();
}

std::vector<NextBlock> ReadAhead::Take(std::uint64_t end) {
  std::vector<NextBlock> blocks;
  std::size_t bytes = 0;
  while (!items_.empty() && first_ < end && items_.front().ready && blocks.size() < config_.max_group_blocks) {
    Item& item = items_.front();
    bytes += item.block.size();
    if (!blocks.empty() && bytes > config_.max_group_bytes) break;
    bytes_ -= item.block.size();
    const bool is_config = item.block.is_config();
    blocks.push_back({first_++, item.block.bytes(), std::move(item.prepared), std::move(item.prepare)});
    items_.pop_front();
    if (!is_config) continue;
    configuration_ = nullptr;
    break;
  }
  Work();
  return blocks;
}

void ReadAhead::Work() {
  ReadMore();
  if (configuration_ == nullptr) return;
  for (std::size_t i = 0; i < items_.size() && !items_[i].block.is_config(); ++i) {
    Item& item = items_[i];
    if (!item.begun && jobs_.size() < config_.max_jobs) Parse(first_ + i, item);
    while (item.prepared != nullptr && item.next_part < item.prepared->signers.size() &&
           jobs_.size() < config_.max_jobs) {
      CheckPart(first_ + i, item);
    }
    if (jobs_.size() >= config_.max_jobs) return;
  }
}

bool ReadAhead::WantsMore() const {
  return !read_pending_ && !failed_ && items_.size() < config_.max_ahead_blocks && bytes_ < config_.max_ahead_bytes;
}

void ReadAhead::ReadMore() {
  const std::uint64_t next = first_ + items_.size();
  if (next >= end_ || !WantsMore()) return;
  read_pending_ = true;
  const std::uint64_t end = std::min(end_, first_ + config_.max_ahead_blocks);
  read_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [blocks = blocks_, next, end, max_bytes = config_.max_read_bytes] { return Read(blocks, next, end, max_bytes); },
      [this](Result<std::vector<Item>> items) { WasRead(std::move(items)); });
}

Result<std::vector<ReadAhead::Item>> ReadAhead::Read(const ledger::BlockReader& blocks, std::uint64_t first,
                                                     std::uint64_t end, std::size_t max_bytes) {
  std::vector<Item> items;
  std::size_t bytes = 0;
  for (std::uint64_t number = first; number < end && bytes < max_bytes; ++number) {
    auto read = blocks.Read(number);
    if (!read && !items.empty()) break;  // the next job says so
    if (!read) return std::unexpected(read.error());
    Item& item = items.emplace_back();
    item.block = msp::Block(std::move(*read));
    if (!item.block.view()) return std::unexpected(item.block.view().error());
    bytes += item.block.size();
    item.ready = item.block.is_config();
  }
  return items;
}

void ReadAhead::WasRead(Result<std::vector<Item>> items) {
  read_pending_ = false;
  if (!items) {
    failed_ = true;
    return observers_.failed(items.error());
  }
  for (Item& item : *items) {
    bytes_ += item.block.size();
    items_.push_back(std::move(item));
  }
  Work();
  if (items_.front().ready) observers_.ready();
}

base::WorkKind ReadAhead::kind() const {
  return end_ - first_ > config_.near_blocks ? base::WorkKind::kCatchUp : base::WorkKind::kValidate;
}

// The first part is all of most blocks.
PrepareBlock ReadAhead::PreparationOf(std::uint64_t number, const msp::Block& block) const {
  return [block, configuration = configuration_, checkers = checkers_, part = config_.max_job_transactions,
          is_trusted = number < trusted_height_] {
    auto prepared = is_trusted ? PreparedBlock::ParseValidated(block) : PreparedBlock::Parse(block, configuration);
    if (!prepared) return std::shared_ptr<PreparedBlock>();  // the validator reports the reason
    if (!is_trusted) checkers->Check(*prepared, 0, std::min(part, prepared->signers.size()));
    return std::make_shared<PreparedBlock>(std::move(*prepared));
  };
}

void ReadAhead::Parse(std::uint64_t number, Item& item) {
  item.begun = true;
  const std::uint64_t job = next_job_++;
  jobs_[job] = environment_.workers.Run(
      kind(), PreparationOf(number, item.block), [this, job, number](std::shared_ptr<PreparedBlock> prepared) {
        Item& parsed = At(number);
        parsed.prepared = std::move(prepared);
        const std::size_t transactions = parsed.prepared == nullptr ? 0 : parsed.prepared->signers.size();
        parsed.next_part = std::min(config_.max_job_transactions, transactions);
        Checked(job, number, parsed.next_part);
      });
}

void ReadAhead::CheckPart(std::uint64_t number, Item& item) {
  const std::size_t begin = item.next_part;
  const std::size_t end = std::min(begin + config_.max_job_transactions, item.prepared->signers.size());
  item.next_part = end;
  const std::uint64_t job = next_job_++;
  jobs_[job] = environment_.workers.Submit(
      kind(), [prepared = item.prepared, checkers = checkers_, begin, end] { checkers->Check(*prepared, begin, end); },
      [this, job, number, count = end - begin] { Checked(job, number, count); });
}

void ReadAhead::Checked(std::uint64_t job, std::uint64_t number, std::size_t transactions) {
  jobs_.erase(job);
  Item& item = At(number);
  item.checked += transactions;
  item.ready = item.prepared == nullptr || item.checked == item.prepared->signers.size();
  Work();
  if (items_.front().ready) observers_.ready();
}

}  // namespace grapevine::committer
