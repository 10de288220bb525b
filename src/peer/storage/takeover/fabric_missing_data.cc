#include "storage/takeover/fabric_missing_data.h"

#include <cstdint>
#include <optional>

namespace grapevine::runtime {

using base::ByteView;

namespace {

// The reconciler moves a set from the first list to the second when no peer had it.
constexpr char kFabricMissingKinds[] = {'\x04', '\x08'};
constexpr std::size_t kFabricWordBytes = 8;
constexpr std::size_t kFabricByteBits = 8;

// A key has the block, the chaincode, a zero byte and the collection. The block is stored inverted and big-endian, with
// the number of its leading 0xff bytes in their place.
std::optional<privatedata::SetPlace> ParseMissingKey(ByteView key) {
  if (key.empty()) return std::nullopt;
  const std::size_t left_out = static_cast<std::uint8_t>(key.front());
  if (left_out > kFabricWordBytes || key.size() <= kFabricWordBytes - left_out) return std::nullopt;
  privatedata::SetPlace place;
  for (const char byte : key.substr(1, kFabricWordBytes - left_out)) {
    place.block = place.block << kFabricByteBits | static_cast<std::uint8_t>(~byte);
  }
  key.remove_prefix(1 + kFabricWordBytes - left_out);
  const std::size_t end = key.find('\0');
  if (end == ByteView::npos) return std::nullopt;
  place.chaincode = key.substr(0, end);
  place.collection = key.substr(end + 1);
  return place;
}

// A value has a bit for each transaction: the number of bits, then the bits in words, all big-endian.
void AddMissingTransactions(ByteView bitmap, privatedata::SetPlace place, std::vector<privatedata::SetPlace>& sets) {
  const std::size_t words = bitmap.size() / kFabricWordBytes;
  for (std::size_t i = 0; i / kFabricByteBits / kFabricWordBytes + 1 < words; ++i) {
    const std::size_t byte = i / kFabricByteBits;
    const std::size_t word_end = (byte / kFabricWordBytes + 2) * kFabricWordBytes;
    const auto bits = static_cast<std::uint8_t>(bitmap[word_end - 1 - byte % kFabricWordBytes]);
    if ((bits & (1U << (i % kFabricByteBits))) == 0) continue;
    place.transaction = i;
    sets.push_back(place);
  }
}

}  // namespace

base::Result<std::vector<privatedata::SetPlace>> ReadMissingSets(const base::KeyValueIndex& private_store,
                                                                 const std::string& channel) {
  std::vector<privatedata::SetPlace> sets;
  for (const char kind : kFabricMissingKinds) {
    const std::string prefix = channel + '\0' + kind;
    const std::size_t limit = sets.size() + kMaxFabricMissingSets;
    const auto scanned = private_store.Scan(prefix, [&](ByteView key, ByteView bitmap) {
      if (const auto place = ParseMissingKey(key.substr(prefix.size()))) AddMissingTransactions(bitmap, *place, sets);
      return sets.size() < limit;
    });
    if (!scanned) return std::unexpected(scanned.error());
  }
  return sets;
}

}  // namespace grapevine::runtime
