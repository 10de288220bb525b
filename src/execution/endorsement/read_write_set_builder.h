// The read-write sets of a simulated transaction, in the very bytes that all its endorsers sign
// (docs/protocol/endorsement.md#read-write-sets).
//
// One thread at a time.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "endorsement/key_log.h"
#include "endorsement/set_size.h"
#include "state/merkle_tree.h"
#include "state/state_reader.h"

namespace grapevine::endorsement {

// Rows of a range query, as far as it was read.
class RangeRecord {
 public:
  // `size` counts the rows. It is borrowed, and may be null.
  RangeRecord(base::ByteView name_space, base::ByteView start, SetSize* size = nullptr)
      : name_space_(name_space), start_(start), size_(size) {}

  void Add(base::ByteView key, const state::Version& version);
  // There is no further row before `end`, as the query has it.
  void Exhaust(base::ByteView end);

  const std::string& name_space() const { return name_space_; }
  // A serialised kvrwset.RangeQueryInfo without rows: queries that are equal in this are one.
  std::string Bounds() const;
  // The whole one.
  std::string Serialize() const;

  // Returns what SetSize counts for the rows that are not hashed into the summary yet.
  std::uint64_t unhashed_bytes() const { return unhashed_bytes_; }
  bool has_summary() const { return count_ > kMaxDegree; }
  // Returns a serialised kvrwset.QueryReadsMerkleSummary.
  std::string Summary() const;

 private:
  static constexpr std::uint32_t kMaxDegree = 50;  // more rows than that are summarised

  std::string name_space_;
  std::string start_;
  SetSize* size_;
  std::string end_;
  bool exhausted_ = false;
  std::uint64_t count_ = 0;
  std::uint64_t unhashed_bytes_ = 0;
  std::string rows_;  // serialised, until there are too many
  state::MerkleTree tree_{kMaxDegree};
};

// What the transaction writes in a collection.
struct PrivateSet {
  std::string chaincode;
  std::string collection;
  std::string rwset;  // serialised kvrwset.KVRWSet
};

// Each key has one read, one write and one write of metadata: the last ones.
class ReadWriteSetBuilder {
 public:
  // Nothing as version: the key does not exist.
  void Read(base::ByteView name_space, base::ByteView key, const std::optional<state::Version>& version);
  // An empty value deletes the key.
  void Write(base::ByteView name_space, base::ByteView key, base::ByteView value);
  void WriteMetadata(base::ByteView name_space, base::ByteView key, base::ByteView name, base::ByteView value);
  // Adds the record of a range query; records keep the order of the calls. The reference is valid as long as this
  // object.
  RangeRecord& OpenRange(base::ByteView name_space, base::ByteView start, SetSize* size = nullptr);

  // These record reads and writes in a collection. Keys are given unhashed.
  void ReadHashed(base::ByteView name_space, base::ByteView collection, base::ByteView key,
                  const std::optional<state::Version>& version);
  void WritePrivate(base::ByteView name_space, base::ByteView collection, base::ByteView key, base::ByteView value,
                    bool is_purge);
  void WritePrivateMetadata(base::ByteView name_space, base::ByteView collection, base::ByteView key,
                            base::ByteView name, base::ByteView value);

  struct Sets {
    std::string results;  // serialised rwset.TxReadWriteSet
    std::vector<std::string> namespaces;
    std::vector<PrivateSet> private_sets;
  };
  Sets Build() const;

  // Says what SetSize counts more, and what less, once the long ranges are summarised.
  struct Summaries {
    std::uint64_t bytes = 0;
    std::uint64_t replaced_bytes = 0;
  };
  Summaries MeasureSummaries() const;

 private:
  using Entries = KeyLog;  // by plain key, serialised

  struct Collection {
    Entries reads;
    Entries writes;
    Entries metadata_writes;
    Entries private_writes;
    Entries private_metadata_writes;
  };
  struct Namespace {
    Entries reads;
    KeyLog values;  // the writes, not yet serialised
    Entries metadata_writes;
    std::map<std::string, Collection, std::less<>> collections;
  };

  Namespace& At(base::ByteView name_space);
  Collection& At(base::ByteView name_space, base::ByteView collection);

  std::map<std::string, Namespace, std::less<>> namespaces_;
  std::list<RangeRecord> ranges_;
};

}  // namespace grapevine::endorsement
