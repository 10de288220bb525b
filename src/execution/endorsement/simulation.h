// A transaction under simulation: reads one state, keeps what it writes to itself, and records both
// (docs/protocol/endorsement.md#simulation).
//
// Committed data only: what the transaction writes is not read back.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "committer/state_view.h"
#include "endorsement/read_write_set_builder.h"
#include "endorsement/set_size.h"
#include "peer/interest.pb.h"
#include "state/state_reader.h"

namespace grapevine::endorsement {

struct SimulationResults {
  std::string results;                 // serialised rwset.TxReadWriteSet
  protos::ChaincodeInterest interest;  // the endorsements that the transaction needs
  std::vector<PrivateSet> private_sets;
};

// All that chaincodes of one channel do in one transaction. One thread at a time; calls may block on the disk. Texts of
// errors reach chaincodes and are those of Fabric's peers.
class Simulation {
 public:
  // A positive `max_set_bytes` limits the read-write set. Beyond it nothing more is recorded, and Finish fails.
  Simulation(std::shared_ptr<const committer::StateView> state, std::string transaction_id,
             std::int64_t max_set_bytes = 0)
      : state_(std::move(state)), transaction_id_(std::move(transaction_id)), size_(max_set_bytes) {}
  Simulation(const Simulation&) = delete;
  Simulation& operator=(const Simulation&) = delete;

  // Stops recording public reads, for a transaction that is only evaluated. The result must not be signed then.
  void IgnoreReads() { records_reads_ = false; }
  bool records_reads() const { return records_reads_; }
  bool has_writes() const { return !written_.empty(); }
  base::Result<void> CheckSize() const { return size_.Check(); }

  // Gives access to the state without recording the reads.
  const committer::StateView& state() const { return *state_; }

  // Nothing if the key does not exist.
  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key);
  // An empty value deletes the key.
  base::Result<void> Put(base::ByteView name_space, base::ByteView key, base::ByteView value);
  // Replaces all metadata of the key.
  base::Result<void> PutMetadata(base::ByteView name_space, base::ByteView key, base::ByteView name,
                                 base::ByteView value);

  // Whether the collection exists is the caller's affair.
  base::Result<std::optional<std::string>> GetPrivate(base::ByteView name_space, base::ByteView collection,
                                                      base::ByteView key);
  // Value hash and metadata.
  base::Result<std::optional<state::StoredValue>> GetPrivateHash(base::ByteView name_space, base::ByteView collection,
                                                                 base::ByteView key);
  base::Result<void> PutPrivate(base::ByteView name_space, base::ByteView collection, base::ByteView key,
                                base::ByteView value);
  base::Result<void> PurgePrivate(base::ByteView name_space, base::ByteView collection, base::ByteView key);
  base::Result<void> PutPrivateMetadata(base::ByteView name_space, base::ByteView collection, base::ByteView key,
                                        base::ByteView name, base::ByteView value);

  // Queries that no validator can repeat make a transaction that only reads, and forbid it to write.
  base::Result<void> BeginPage();
  base::Result<void> BeginPrivateQuery();
  // A row of a query whose rows are recorded as if they had been read one by one.
  base::Result<void> AddRead(base::ByteView name_space, base::ByteView key,
                             const std::optional<state::Version>& version);
  // Opens the record of a range query, which the reader of its rows fills. CheckSize tells whether they fit.
  RangeRecord& OpenRange(base::ByteView name_space, base::ByteView start, base::ByteView end = {}) {
    size_.OpenRange(start, end);
    return sets_.OpenRange(name_space, start, &size_);
  }

  // What came of it. kInvalid if nobody may endorse that.
  base::Result<SimulationResults> Finish() const;

 private:
  // Namespace, collection or nothing, plain key.
  using Key = std::tuple<std::string, std::string, std::string>;

  std::unexpected<base::Error> Unsupported(const char* reason) const;
  base::Result<void> BeginWrite(base::ByteView name_space, base::ByteView collection, base::ByteView key);
  // Adds to `metadata_bytes` what SetSize counts for the committed metadata of the written keys.
  base::Result<protos::ChaincodeInterest> Interest(const std::vector<std::string>& namespaces,
                                                   std::uint64_t& metadata_bytes) const;

  std::shared_ptr<const committer::StateView> state_;
  const std::string transaction_id_;
  SetSize size_;
  ReadWriteSetBuilder sets_;
  std::map<std::tuple<std::string, std::string>, KeyLog, std::less<>> written_;  // by namespace and collection
  std::map<Key, std::string> new_policies_;                                      // by key
  std::set<std::pair<std::string, std::string>> read_collections_;               // by value
  bool records_reads_ = true;
  bool has_page_ = false;
  bool has_private_query_ = false;
};

}  // namespace grapevine::endorsement
