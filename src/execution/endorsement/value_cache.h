// Decides in which form GetState gives a JSON value where Fabric's peers have CouchDB
// (docs/reference/queries.md#the-form-of-values). They rebuild it from CouchDB's document, unless its key was in
// their cache when it was committed: then they give the bytes that were written. A node remembers which keys such a
// cache would hold, without their values. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "chaincode/chaincode_stream.h"
#include "committer/state_view.h"

namespace grapevine::endorsement {

// A key as it was read last.
struct CachedKey {
  state::Version version;
  bool is_as_written = false;
  std::size_t bytes = 0;  // its value's
};

// Once a key of a chaincode has had a policy of its own, Fabric's peers read each key that is written, which brings it
// into their cache. A node learns of such policies from the keys that it reads and the transactions that it endorses.
struct KeyPolicies {
  std::optional<std::uint64_t> since;  // a block by which there was one
  // The last key for which a transaction has set one, which may not have been committed; empty if there is none.
  std::string name_space;
  std::string key;
  std::uint64_t height = 0;  // when it was set
};

// The part of the cache that one request of a chaincode concerns. It goes along with the job that answers the request.
// One thread at a time; calls may block on the disk.
class CachedForms {
 public:
  // Returns a value that was just read in the form that a Fabric peer would give; an empty one if the key does not
  // exist. `collection` is empty for the public state.
  base::Result<std::string> Read(const committer::StateView& state, base::ByteView collection, base::ByteView key,
                                 std::optional<state::StoredValue> stored);
  // A transaction deletes the key of a collection. Collections have no history that could tell of it later.
  void NoteDeletion(base::ByteView collection, base::ByteView key);
  // A transaction sets the key's policy.
  void NotePolicy(const committer::StateView& state, base::ByteView collection, base::ByteView key);

 private:
  friend class ValueCache;

  std::string NameOf(base::ByteView collection, base::ByteView key) const;
  base::Result<bool> IsAsWritten(const committer::StateView& state, base::ByteView key,
                                 const state::StoredValue& stored, const std::optional<CachedKey>& cached);
  base::Result<void> LookForPolicy(const committer::StateView& state);

  bool is_enabled_ = false;
  std::string chaincode_;
  std::string prefix_;                                    // begins the names of the chaincode's keys
  std::map<std::string, std::optional<CachedKey>> keys_;  // by name; nothing: it is not in the cache
  KeyPolicies policies_;
};

// One executor.
class ValueCache {
 public:
  // `capacity` counts keys and values, as Fabric's cache does; the oldest keys make room. With 0 all values are
  // rebuilt.
  explicit ValueCache(std::size_t capacity) : capacity_(capacity) {}

  CachedForms Find(const std::string& channel, const std::string& chaincode, const chaincode::Request& request) const;
  // Takes in what the answer to the request has changed.
  void Update(CachedForms forms);
  void Forget(const std::string& channel);

 private:
  struct Entry {
    std::string name;
    CachedKey key;
  };
  using Entries = std::list<Entry>;

  void Remove(Entries::iterator entry);

  const std::size_t capacity_;
  std::size_t bytes_ = 0;
  Entries entries_;                                     // the oldest first
  std::map<base::ByteView, Entries::iterator> places_;  // by name
  std::map<std::string, KeyPolicies> policies_;         // by prefix
};

}  // namespace grapevine::endorsement
