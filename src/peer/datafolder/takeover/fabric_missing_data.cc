#include "datafolder/takeover/fabric_missing_data.h"

#include <algorithm>
#include <cstdint>
#include <optional>

namespace grapevine::datafolder {

using base::ByteView;

namespace {

// The reconciler moves a set from the first list to the second when no peer had it.
constexpr char kFabricMissingKinds[] = {'\x04', '\x08'};
constexpr std::size_t kFabricWordBytes = 8;
constexpr std::size_t kFabricByteBits = 8;

// A key has the block, the chaincode, a zero byte and the collection. The block is stored inverted and big-endian, with
// the number of its leading 0xff bytes in their place.
std::optional<privatestore::SetPlace> ParseMissingKey(ByteView key) {
  if (key.empty()) return std::nullopt;
  const std::size_t left_out = static_cast<std::uint8_t>(key.front());
  if (left_out > kFabricWordBytes || key.size() <= kFabricWordBytes - left_out) return std::nullopt;
  privatestore::SetPlace place;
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

std::string EncodeFabricWord(std::uint64_t number) {
  std::string word;
  for (std::size_t i = kFabricWordBytes; i-- > 0;) word += static_cast<char>(number >> (i * kFabricByteBits));
  return word;
}

// A value has a bit for each transaction: the number of bits, then the bits in words, all big-endian.
std::size_t ByteOfTransaction(std::size_t transaction) {
  const std::size_t byte = transaction / kFabricByteBits;
  return (byte / kFabricWordBytes + 2) * kFabricWordBytes - 1 - byte % kFabricWordBytes;
}

void AddMissingTransactions(ByteView bitmap, privatestore::SetPlace place, std::vector<privatestore::SetPlace>& sets) {
  const std::size_t words = bitmap.size() / kFabricWordBytes;
  for (std::size_t i = 0; i / kFabricByteBits / kFabricWordBytes + 1 < words; ++i) {
    const auto bits = static_cast<std::uint8_t>(bitmap[ByteOfTransaction(i)]);
    if ((bits & (1U << (i % kFabricByteBits))) == 0) continue;
    place.transaction = i;
    sets.push_back(place);
  }
}

}  // namespace

base::Result<std::vector<privatestore::SetPlace>> ReadMissingSets(const base::KeyValueIndex& private_store,
                                                                  const std::string& channel) {
  std::vector<privatestore::SetPlace> sets;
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

std::string FabricMissingKey(const std::string& channel, const privatestore::SetPlace& place) {
  const std::string block = EncodeFabricWord(~place.block);
  const std::size_t left_out = std::min(block.find_first_not_of('\xff'), block.size());
  return channel + '\0' + kFabricMissingKinds[0] + static_cast<char>(left_out) + block.substr(left_out) +
         place.chaincode + '\0' + place.collection;
}

void AddMissingTransaction(std::uint64_t transaction, std::string& bitmap) {
  const std::size_t byte = ByteOfTransaction(transaction);
  bitmap.resize(std::max(bitmap.size(), (byte / kFabricWordBytes + 1) * kFabricWordBytes));
  bitmap.replace(0, kFabricWordBytes, std::max(bitmap.substr(0, kFabricWordBytes), EncodeFabricWord(transaction + 1)));
  bitmap[byte] = static_cast<char>(static_cast<std::uint8_t>(bitmap[byte]) | 1U << (transaction % kFabricByteBits));
}

}  // namespace grapevine::datafolder
