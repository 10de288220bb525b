#include "database/on_demand_index.h"

#include <filesystem>
#include <system_error>

#include "database/leveldb_migration.h"
#include "database/rocksdb_recovery.h"

namespace grapevine::runtime {

using base::Result;

namespace {

// All calls wait during a repair, so a failed one is followed by a pause that is much longer than the attempt.
constexpr std::chrono::seconds kMinRepairPause(10);
constexpr int kRepairPausesPerAttempt = 10;

}  // namespace

Result<RocksDbIndex*> OnDemandIndex::Open(bool create) const {
  auto index = OpenUnrepaired(create);
  const bool needs_repair = index && *index != nullptr && (*index)->is_damaged() && !is_repairing();
  if (needs_repair && std::chrono::steady_clock::now() >= next_repair_.load()) (void)Repair(**index);
  return index;
}

Result<RocksDbIndex*> OnDemandIndex::OpenAndRepair() {
  auto index = OpenUnrepaired(false);
  if (!index || *index == nullptr || !(*index)->is_damaged()) return index;
  GRAPEVINE_TRY(Repair(**index));
  return index;
}

Result<void> OnDemandIndex::Repair(RocksDbIndex& index) const {
  std::unique_lock lock(mutex_);
  const std::stop_token stop = stop_;
  lock.unlock();
  ++running_repairs_;
  const auto begin = std::chrono::steady_clock::now();
  auto repaired = index.Repair(stop);
  const auto end = std::chrono::steady_clock::now();
  next_repair_ = repaired ? end : end + kMinRepairPause + kRepairPausesPerAttempt * (end - begin);
  --running_repairs_;
  if (!repaired && report_) report_(repaired.error());
  return repaired;
}

Result<RocksDbIndex*> OnDemandIndex::OpenUnrepaired(bool create) const {
  const std::scoped_lock lock(mutex_);
  if (index_ != nullptr) return index_.get();
  if (move_failure_) return std::unexpected(*move_failure_);
  if (auto moved = MoveToRocksDb(folder_, stop_); !moved) {
    move_failure_ = moved.error();
    return std::unexpected(moved.error());
  }
  std::error_code error;
  if (!create && !std::filesystem::exists(folder_, error) && !error) return nullptr;
  auto opened = RocksDbIndex::OpenUnrepaired(folder_);
  if (!opened && report_) report_(opened.error());
  if (!opened) return std::unexpected(opened.error());
  index_ = std::move(*opened);
  index_->ReportErrorsTo(report_);
  return index_.get();
}

Result<std::string> OnDemandIndex::OpenExisting(std::stop_token stop) {
  {
    const std::scoped_lock lock(mutex_);
    stop_ = std::move(stop);
  }
  const auto index = OpenAndRepair();
  is_open_ = true;
  if (!index) return std::unexpected(index.error());
  return *index == nullptr ? std::string() : (*index)->repaired();
}

Result<std::string> OnDemandIndex::FindDamage(const std::stop_token& stop) {
  GRAPEVINE_ASSIGN(const auto& index, Open(false));
  const auto verified = index == nullptr ? Result<void>() : index->Verify(stop);
  if (verified) return std::string();
  if (verified.error().code != base::ErrorCode::kCorrupt) return std::unexpected(verified.error());
  GRAPEVINE_TRY(OpenAndRepair());
  return verified.error().message;
}

std::string OnDemandIndex::set_aside_folder() const { return folder_ + "/" + kSetAsideFolder; }

Result<void> OnDemandIndex::RemoveSetAside(const std::string& mark) {
  GRAPEVINE_ASSIGN(const auto& index, Open(false));
  return index == nullptr ? Result<void>() : index->RemoveSetAside(mark);
}

Result<std::optional<std::string>> OnDemandIndex::Get(base::ByteView key) const {
  GRAPEVINE_ASSIGN(const auto& index, Open(false));
  if (index == nullptr) return std::nullopt;
  return index->Get(key);
}

Result<void> OnDemandIndex::ScanFrom(base::ByteView prefix, base::ByteView start,
                                     const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const {
  GRAPEVINE_ASSIGN(const auto& index, Open(false));
  if (index == nullptr) return {};
  return index->ScanFrom(prefix, start, visit);
}

Result<void> OnDemandIndex::ScanBackward(
    base::ByteView first, base::ByteView end,
    const std::function<bool(base::ByteView key, base::ByteView value)>& visit) const {
  GRAPEVINE_ASSIGN(const auto& index, Open(false));
  if (index == nullptr) return {};
  return index->ScanBackward(first, end, visit);
}

Result<void> OnDemandIndex::Compact(base::ByteView first, base::ByteView end) {
  GRAPEVINE_ASSIGN(const auto& index, Open(false));
  if (index == nullptr) return {};
  return index->Compact(first, end);
}

std::uint64_t OnDemandIndex::EstimateBytes(base::ByteView first, base::ByteView end) const {
  const auto index = Open(false);
  return index && *index != nullptr ? (*index)->EstimateBytes(first, end) : 0;
}

Result<void> OnDemandIndex::Write(const base::IndexBatch& batch, bool sync) {
  GRAPEVINE_ASSIGN(const auto& index, Open(true));
  return index->Write(batch, sync);
}

}  // namespace grapevine::runtime
