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
#include "state/merkle_tree.h"
#include "state/state_reader.h"

namespace grapevine::endorsement {

// Rows of a range query, as far as it was read.
class RangeRecord {
 public:
  RangeRecord(base::ByteView name_space, base::ByteView start) : name_space_(name_space), start_(start) {}

  void Add(base::ByteView key, const state::Version& version);
  // There is no further row before `end`, as the query has it.
  void Exhaust(base::ByteView end);

  const std::string& name_space() const { return name_space_; }
  // A serialised kvrwset.RangeQueryInfo without rows: queries that are equal in this are one.
  std::string Bounds() const;
  // The whole one.
  std::string Serialize() const;

 private:
  static constexpr std::uint32_t kMaxDegree = 50;  // more rows than that are summarised

  std::string name_space_;
  std::string start_;
  std::string end_;
  bool exhausted_ = false;
  std::uint64_t count_ = 0;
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
  RangeRecord& OpenRange(base::ByteView name_space, base::ByteView start);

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
