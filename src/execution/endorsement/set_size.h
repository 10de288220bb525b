// Counts a read-write set against ledger.state.maxRWSetSize, in the way of Fabric's peers, so that all endorsers refuse
// the same transactions (docs/protocol/endorsement.md#the-size-of-a-set). Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

#include "base/bytes.h"
#include "base/result.h"

namespace grapevine::endorsement {

// Once the limit is exceeded, every further call fails too. So a chaincode that ignores the error gets no endorsement
// of a part of its set. Without a limit nothing is counted. One thread at a time.
class SetSize {
 public:
  // An empty collection means the public state.
  struct Key {
    base::ByteView name_space;
    base::ByteView collection;
    base::ByteView name;
  };

  // A `limit` that is not positive allows any size.
  explicit SetSize(std::int64_t limit) : limit_(limit > 0 ? static_cast<std::uint64_t>(limit) : 0) {}

  bool has_limit() const { return limit_ > 0; }

  // Only the last read, write and write of metadata of each key count.
  base::Result<void> Read(const Key& key);
  base::Result<void> Write(const Key& key, base::ByteView value);
  base::Result<void> WriteMetadata(const Key& key, base::ByteView name, base::ByteView value);
  // These leave the error to Check. Add counts `bytes`, and then takes `released` away.
  void OpenRange(base::ByteView start, base::ByteView end) { Add(kRangeBytes + start.size() + end.size()); }
  void Add(std::uint64_t bytes, std::uint64_t released = 0);
  // Fails if the limit has been exceeded, or would be with `added` more and `released` fewer bytes.
  base::Result<void> Check(std::uint64_t added = 0, std::uint64_t released = 0) const;

  // Returns what a row of a range counts until it is hashed into the range's summary.
  static std::uint64_t OfRow(base::ByteView key) { return kRowBytes + key.size(); }
  // Returns what one entry of a key's metadata counts.
  static std::uint64_t OfMetadata(base::ByteView name, base::ByteView value) {
    return kMetadataBytes + name.size() + value.size();
  }

 private:
  enum class Use : char { kRead, kWrite, kMetadata };

  // Each entry counts this much beside its content.
  static constexpr std::uint64_t kReadBytes = 384;
  static constexpr std::uint64_t kWriteBytes = 512;
  static constexpr std::uint64_t kRangeBytes = 512;
  static constexpr std::uint64_t kRowBytes = 128;
  static constexpr std::uint64_t kMetadataBytes = 128;

  base::Result<void> Replace(Use use, const Key& key, std::uint64_t bytes);

  std::uint64_t limit_;
  std::uint64_t bytes_ = 0;  // It no longer changes once it is above the limit.
  std::unordered_map<std::string, std::uint64_t> entries_;
};

}  // namespace grapevine::endorsement
