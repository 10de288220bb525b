#include "state/state_keys.h"

#include "ledger/block_index.h"
#include "ledger/varint.h"

namespace grapevine::state {
namespace {

using base::ByteView;

// A zero byte within a name is followed by 0xff, the zero byte that ends it by 0x01.
constexpr ByteView kZeroInside("\0\xff", 2);
constexpr ByteView kEnd("\0\x01", 2);

void AppendName(std::string& out, ByteView name) {
  for (std::size_t zero = name.find('\0'); zero != ByteView::npos; zero = name.find('\0')) {
    out += name.substr(0, zero);
    out += kZeroInside;
    name.remove_prefix(zero + 1);
  }
  out += name;
  out += kEnd;
}

std::optional<std::string> TakeName(ByteView& in) {
  std::string name;
  for (std::size_t zero = in.find('\0'); zero != ByteView::npos; zero = in.find('\0')) {
    name += in.substr(0, zero);
    const ByteView mark = in.substr(zero, 2);
    in.remove_prefix(zero + mark.size());
    if (mark == kEnd) return name;
    if (mark != kZeroInside) break;
    name.push_back('\0');
  }
  return std::nullopt;
}

}  // namespace

void AppendNumber(std::string& out, std::uint64_t number) {
  for (int shift = 56; shift >= 0; shift -= 8) out.push_back(static_cast<char>(number >> shift));
}

std::optional<std::uint64_t> TakeNumber(ByteView& in) {
  if (in.size() < 8) return std::nullopt;
  std::uint64_t number = 0;
  for (std::size_t i = 0; i < 8; ++i) number = number << 8 | static_cast<unsigned char>(in[i]);
  in.remove_prefix(8);
  return number;
}

std::string DataPrefix(ByteView name_space) {
  std::string key(kDataKind);
  AppendName(key, name_space);
  return key;
}

std::optional<std::string> TakeNamespace(ByteView& full_key) {
  full_key.remove_prefix(kDataKind.size());
  return TakeName(full_key);
}

void EncodeValueInto(const ChangedKey& value, std::string& encoded) {
  encoded.clear();
  encoded.reserve(value.value.size() + value.metadata.size() + 16);
  ledger::AppendVarint(encoded, value.version.block);
  ledger::AppendVarint(encoded, value.version.transaction);
  ledger::AppendVarint(encoded, value.metadata.size());
  encoded += value.metadata;
  encoded += value.value;
}

std::optional<StoredValue> DecodeValue(ByteView encoded) {
  StoredValue value;
  if (!DecodeValueInto(encoded, value)) return std::nullopt;
  return value;
}

bool DecodeValueInto(ByteView encoded, StoredValue& value) {
  ledger::ByteReader reader(encoded);
  const auto block = reader.Varint();
  const auto transaction = reader.Varint();
  const auto metadata = reader.LengthPrefixed();
  if (!block || !transaction || !metadata || reader.empty()) return false;
  value.version = {*block, *transaction};
  value.value = reader.rest();
  value.metadata = *metadata;
  return true;
}

std::string BlockKey(std::uint64_t block) {
  std::string key = "b";
  AppendNumber(key, block);
  return key;
}

std::string HistoryPrefix(ByteView name_space, ByteView key) {
  std::string prefix = "h";
  AppendName(prefix, name_space);
  AppendName(prefix, key);
  return prefix;
}

void AppendHistoryVersion(std::string& prefix, const Version& version) {
  AppendNumber(prefix, ~version.block);
  AppendNumber(prefix, ~version.transaction);
}

std::optional<Version> DecodeHistoryVersion(ByteView rest) {
  const auto block = TakeNumber(rest);
  const auto transaction = TakeNumber(rest);
  if (!block || !transaction || !rest.empty()) return std::nullopt;
  return Version{~*block, ~*transaction};
}

std::string ExpiryPrefix(std::uint64_t last_block) {
  std::string prefix = "x";
  AppendNumber(prefix, last_block);
  return prefix;
}

std::string ExpiryKey(std::uint64_t last_block, const ExpiringKey& key) {
  std::string encoded = ExpiryPrefix(last_block);
  AppendName(encoded, key.chaincode);
  AppendName(encoded, key.collection);
  encoded += key.key_hash;
  return encoded;
}

std::optional<ExpiringKey> DecodeExpiry(ByteView rest, ByteView value) {
  auto chaincode = TakeName(rest);
  auto collection = TakeName(rest);
  const auto written_in = TakeNumber(value);
  if (!chaincode || !collection || !written_in) return std::nullopt;
  return ExpiringKey{std::move(*chaincode), std::move(*collection), std::string(rest), *written_in};
}

std::string SnapshotIdKey(ByteView transaction_id) {
  std::string key(kSnapshotIdKind);
  ledger::AppendOrderPreserving(key, transaction_id.size());
  key += transaction_id;
  return key;
}

std::string CollectionsPrefix(ByteView chaincode) {
  std::string prefix = "c";
  AppendName(prefix, chaincode);
  return prefix;
}

}  // namespace grapevine::state
