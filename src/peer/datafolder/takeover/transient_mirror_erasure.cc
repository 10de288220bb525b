// Makes removed data leave the files of a mirror. The Fabric peer's format orders entries by transaction id, so the
// sets that expire together lie all over the files
// (docs/internals/design.md#how-does-removed-private-data-leave-the-disk).
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "datafolder/takeover/transient_mirror.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::Result;

namespace {

// Transaction ids are hexadecimal, and their first kExpiredIdDigits digits divide the copy into so many parts.
constexpr std::uint64_t kIdParts = std::uint64_t{1} << (4 * kExpiredIdDigits);
// A kErase record has this value while its range is erased. A new request replaces it, and so outlives that erasure.
constexpr const char* kErasureBegun = "begun";

std::uint64_t PartOfId(std::string id_start) {
  id_start.resize(kExpiredIdDigits, '0');
  std::uint64_t part = 0;
  std::from_chars(id_start.data(), id_start.data() + id_start.size(), part, 16);
  return part;
}

// Returns the first of these sorted requests, and those that lie in the same slice of so many parts.
std::span<const std::string> FirstSliceOf(std::span<const std::string> requests, std::uint64_t parts) {
  const std::uint64_t end = PartOfId(requests.front()) + parts;
  return {requests.begin(), std::ranges::find_if(requests, [&](const auto& id) { return PartOfId(id) >= end; })};
}

}  // namespace

std::uint64_t TransientMirror::PartsPerSlice() const {
  const std::uint64_t bytes = std::max(measure_(TransientContentKeys(channel_, {})), kEraseSliceBytes);
  return std::max<std::uint64_t>(kIdParts * kEraseSliceBytes / bytes, 1);
}

// A round may begin in the middle, so that both its last slice and the one before the wrap are short.
std::uint64_t TransientMirror::CountSlices() const {
  const std::uint64_t parts = PartsPerSlice();
  return parts == kIdParts ? 1 : (kIdParts / parts) + 2;
}

Result<std::vector<std::string>> TransientMirror::ListErasures() const {
  std::vector<std::string> requests;
  const std::string prefix = MirrorKey(channel_, MirrorRecord::kErase);
  const auto scanned = store_.Scan(prefix, [&](ByteView key, ByteView) {
    requests.emplace_back(key.substr(prefix.size()));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return requests;
}

// Everything is urgent in a copy of one slice.
Result<void> TransientMirror::EraseUrgent(const std::function<bool()>& stop_asked) {
  const std::scoped_lock erasing(erasing_);
  GRAPEVINE_ASSIGN(auto&& requests, ListErasures());
  const std::uint64_t parts = PartsPerSlice();
  if (parts < kIdParts) std::erase_if(requests, [](const std::string& id) { return id.size() < kErasedIdDigits; });
  for (std::span<const std::string> left = requests; !left.empty();) {
    if (stop_asked && stop_asked()) return base::Fail(base::ErrorCode::kCancelled, "the peer is stopping");
    const auto slice = FirstSliceOf(left, parts);
    GRAPEVINE_TRY(EraseSlice(slice));
    left = left.subspan(slice.size());
  }
  return {};
}

// The slices take turns. The turn is stored, so that frequent restarts do not keep the last ones waiting.
Result<bool> TransientMirror::EraseNextSlice() {
  const std::scoped_lock erasing(erasing_);
  GRAPEVINE_TRY(SplitErasureOfAll());
  GRAPEVINE_ASSIGN(const auto& requests, ListErasures());
  if (requests.empty()) return false;
  const std::string turn_key = MirrorKey(channel_, MirrorRecord::kErasedTo);
  GRAPEVINE_ASSIGN(const auto& last, store_.Get(turn_key));
  const std::uint64_t parts = PartsPerSlice();
  auto next = std::ranges::upper_bound(requests, last.value_or(""));
  if (next == requests.end() || parts == kIdParts) next = requests.begin();
  const auto slice = FirstSliceOf({next, requests.end()}, parts);
  GRAPEVINE_TRY(EraseSlice(slice));
  base::IndexBatch turn;
  const std::uint64_t last_part = std::min(PartOfId(slice.front()) + parts, kIdParts) - 1;
  turn.Put(turn_key, std::max(slice.back(), fmt::format("{:0{}x}~", last_part, kExpiredIdDigits)));
  GRAPEVINE_TRY(store_.Write(turn, false));
  return slice.size() < requests.size();
}

// Replaces a request to erase everything by one for each part, so that the work can be stopped and resumed.
Result<void> TransientMirror::SplitErasureOfAll() {
  const std::string all = MirrorKey(channel_, MirrorRecord::kErase);
  GRAPEVINE_ASSIGN(const auto& request, store_.Get(all));
  if (!request) return {};
  base::IndexBatch batch;
  batch.Delete(all);
  for (std::uint64_t i = 0; i < kIdParts; ++i) batch.Put(all + fmt::format("{:0{}x}", i, kExpiredIdDigits), "");
  return store_.Write(batch, false);
}

// Erases the narrowest range that covers these requests, which are in ascending order.
Result<void> TransientMirror::EraseSlice(std::span<const std::string> id_starts) {
  privatestore::KeyRange keys = TransientContentKeys(channel_, id_starts.front());
  base::IndexBatch begun;
  for (const std::string& id_start : id_starts) {
    keys.second = std::max(keys.second, TransientContentKeys(channel_, id_start).second);
    begun.Put(MirrorKey(channel_, MirrorRecord::kErase, id_start), kErasureBegun);
  }
  GRAPEVINE_TRY(store_.Write(begun, false));
  GRAPEVINE_TRY(erase_(keys));
  const std::scoped_lock lock(mutex_);
  base::IndexBatch settled;
  for (const auto& [key, value] : begun.changes) {
    GRAPEVINE_ASSIGN(const auto& request, store_.Get(key));
    if (request == value) settled.Delete(key);
  }
  return store_.Write(settled, false);
}

}  // namespace grapevine::datafolder
