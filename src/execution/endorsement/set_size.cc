#include "endorsement/set_size.h"

#include <utility>

#include "wire/field_writer.h"

namespace grapevine::endorsement {

using base::ByteView;
using base::Result;

namespace {

constexpr std::uint64_t kCountedHashBytes = 32;

// A key of a collection is written in the private set, and under its name and its hash in the public one.
std::uint64_t SizeOfWrittenKey(const SetSize::Key& key) {
  return key.collection.empty() ? key.name.size() : 2 * key.name.size() + kCountedHashBytes;
}

}  // namespace

Result<void> SetSize::Read(const Key& key) {
  return Replace(Use::kRead, key, kReadBytes + key.name.size() + (key.collection.empty() ? 0 : kCountedHashBytes));
}

Result<void> SetSize::Write(const Key& key, ByteView value) {
  const std::uint64_t value_hash = key.collection.empty() || value.empty() ? 0 : kCountedHashBytes;
  return Replace(Use::kWrite, key, kWriteBytes + SizeOfWrittenKey(key) + value.size() + value_hash);
}

Result<void> SetSize::WriteMetadata(const Key& key, ByteView name, ByteView value) {
  return Replace(Use::kMetadata, key, kWriteBytes + SizeOfWrittenKey(key) + OfMetadata(name, value));
}

Result<void> SetSize::Replace(Use use, const Key& key, std::uint64_t bytes) {
  if (!has_limit()) return {};
  GRAPEVINE_TRY(Check());
  wire::FieldWriter name;
  name.Integer(1, static_cast<std::uint64_t>(use)).Bytes(2, key.name_space).Bytes(3, key.collection).Bytes(4, key.name);
  bytes_ -= std::exchange(entries_[name.Take()], bytes);
  Add(bytes);
  return Check();
}

void SetSize::Add(std::uint64_t bytes, std::uint64_t released) {
  if (!has_limit() || bytes_ > limit_) return;
  bytes_ += bytes;
  if (bytes_ <= limit_) bytes_ -= released;
}

Result<void> SetSize::Check(std::uint64_t added, std::uint64_t released) const {
  if (!has_limit()) return {};
  const std::uint64_t size = bytes_ > limit_ ? bytes_ : bytes_ + added - released;
  if (size <= limit_) return {};
  return base::Fail(base::ErrorCode::kExhausted,
                    "transaction read-write set size {} exceeds the maximum allowed size {} of "
                    "ledger.state.maxRWSetSize: use fewer or smaller keys and values, or raise that limit on all "
                    "endorsers",
                    size, limit_);
}

}  // namespace grapevine::endorsement
