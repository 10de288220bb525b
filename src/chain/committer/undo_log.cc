#include "committer/undo_log.h"

#include <algorithm>
#include <ranges>

#include "base/inspection.h"
#include "ledger/varint.h"
#include "state/state_keys.h"

namespace grapevine::committer {

using base::ByteView;
using base::Result;

namespace {

// A record's key is state::kUndoKind, the heights before and after its write, and a counter. Its value lists each
// written key, whether that existed, and the replaced value.
std::pair<std::uint64_t, std::uint64_t> HeightsOfUndoRecord(ByteView name) {
  name.remove_prefix(state::kUndoKind.size());
  const std::uint64_t before = state::TakeNumber(name).value_or(0);
  return {before, state::TakeNumber(name).value_or(0)};
}

void AppendUndoPart(std::string& out, ByteView part) {
  ledger::AppendVarint(out, part.size());
  out += part;
}

Result<base::IndexBatch> ReadUndoRecord(const base::KeyValueIndex& index, const std::string& name) {
  GRAPEVINE_ASSIGN(const auto& record, index.Get(name));
  base::IndexBatch batch;
  for (ledger::ByteReader reader(record ? ByteView(*record) : ByteView()); !reader.empty();) {
    const auto key = reader.LengthPrefixed();
    const auto existed = reader.Varint();
    const auto value = reader.LengthPrefixed();
    if (!key || !existed || !value) return base::Fail(base::ErrorCode::kCorrupt, "its undo log does not decode");
    batch.changes.emplace_back(*key, *existed != 0 ? std::optional<std::string>(*value) : std::nullopt);
  }
  return batch;
}

std::uint64_t HeightOfSavepoint(ByteView savepoint) { return state::TakeNumber(savepoint).value_or(0) + 1; }

}  // namespace

// Each write is undone atomically, newest first, so a crash leaves a whole state from which this can go on.
Result<void> UndoLog::Restore(std::uint64_t height) {
  GRAPEVINE_ASSIGN(const auto& savepoint, index_->Get(state::kSavepointKey));
  height_ = savepoint ? HeightOfSavepoint(*savepoint) : 0;
  std::vector<std::string> names;
  auto scanned = index_->Scan(state::kUndoKind, [&](ByteView name, ByteView) {
    names.emplace_back(name);
    return true;
  });
  if (!scanned) return scanned;
  std::uint64_t reached = height_;
  for (const std::string& name : names | std::views::reverse) {
    const auto [before, after] = HeightsOfUndoRecord(name);
    if (reached <= height || after != reached) break;
    reached = before;
  }
  for (const std::string& name : names | std::views::reverse) {
    const bool undoes = reached == height && height_ > height;
    GRAPEVINE_ASSIGN(auto&& batch, undoes ? ReadUndoRecord(*index_, name) : base::IndexBatch());
    batch.Delete(name);
    GRAPEVINE_TRY(index_->Write(batch, false));
    if (undoes) height_ = HeightsOfUndoRecord(name).first;
  }
  return {};
}

void UndoLog::Keep(std::uint64_t height, bool saves) {
  keep_from_ = height;
  saves_ = saves;
  Forget(height);
}

void UndoLog::Forget(std::uint64_t below) {
  while (!entries_.empty() && (entries_.front().height < below || bytes_ > kMaxBytes || entries_.size() > kMaxWrites)) {
    if (entries_.front().before == nullptr) obsolete_.push_back(std::move(entries_.front().name));
    bytes_ -= entries_.front().bytes;
    entries_.pop_front();
  }
  GRAPEVINE_INVARIANT(!entries_.empty() || bytes_ == 0);
}

// After an error it is unknown what was written, so nothing before it can be undone.
Result<void> UndoLog::Checked(Result<void> result) {
  if (!result) Forget(UINT64_MAX);
  return result;
}

Result<void> UndoLog::AddRecord(Entry& entry, base::IndexBatch& batch) {
  std::string record;
  ledger::ByteReader keys(entry.keys);
  while (const auto key = keys.LengthPrefixed()) {
    GRAPEVINE_ASSIGN(const auto& value, entry.before->Get(*key));
    AppendUndoPart(record, *key);
    ledger::AppendVarint(record, value ? 1 : 0);
    AppendUndoPart(record, value ? ByteView(*value) : ByteView());
  }
  bytes_ += record.size() - std::exchange(entry.bytes, record.size());
  std::string().swap(entry.keys);
  entry.before = nullptr;
  batch.Put(entry.name, std::move(record));
  return {};
}

Result<void> UndoLog::Save() {
  for (Entry& entry : entries_) {
    if (entry.before == nullptr) continue;
    base::IndexBatch batch;
    auto saved = AddRecord(entry, batch);
    if (saved) saved = index_->Write(batch, &entry == &entries_.back());
    if (!saved) return Checked(saved);
  }
  return {};
}

void UndoLog::Track(const base::IndexChanges& changes, std::unique_ptr<base::KeyValueIndex> before) {
  Entry entry{.name = std::string(state::kUndoKind), .height = height_, .keys = {}, .before = std::move(before)};
  changes([&](ByteView key, std::optional<ByteView> value) {
    if (key == state::kSavepointKey && value) height_ = HeightOfSavepoint(*value);
    if (entry.before != nullptr) AppendUndoPart(entry.keys, key);
  });
  // The writes of query indexes need no record while there is no block to undo.
  if (entry.before == nullptr || (entries_.empty() && entry.height == height_)) return Forget(UINT64_MAX);
  for (const std::uint64_t number : {entry.height, height_, writes_++}) state::AppendNumber(entry.name, number);
  entry.bytes = entry.keys.size();
  bytes_ += entry.bytes;
  entries_.push_back(std::move(entry));
  Forget(keep_from_);
}

Result<void> UndoLog::Write(const base::IndexBatch& batch, bool sync) {
  return WriteEach([&](const base::VisitChange& visit) { batch.ForEach(visit); }, sync);
}

Result<void> UndoLog::WriteEach(const base::IndexChanges& changes, bool sync) {
  auto before = height_ >= keep_from_ ? index_->TakeSnapshot().value_or(nullptr) : nullptr;
  const auto is_saved = [](const Entry& entry) { return entry.before == nullptr; };
  if (!saves_ && obsolete_.empty() && std::ranges::none_of(entries_, is_saved)) {
    // This write neither adds nor removes a record, so its keys are copied after the database has freed its own copy.
    auto written = index_->WriteEach(changes, sync);
    Track(changes, std::move(before));
    return Checked(written);
  }
  Track(changes, std::move(before));
  base::IndexBatch records;
  for (const std::string& name : obsolete_) records.Delete(name);
  const auto whole = [&](const base::VisitChange& visit) {
    changes(visit);
    records.ForEach(visit);
  };
  auto written = saves_ && !entries_.empty() ? AddRecord(entries_.back(), records) : Result<void>();
  if (written) written = index_->WriteEach(whole, sync);
  if (written) obsolete_.clear();
  return Checked(written);
}

}  // namespace grapevine::committer
