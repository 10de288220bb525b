// Reads private values in the order of an index.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "committer/private_cursor.h"
#include "committer/state_view.h"
#include "privatestore/store/committed_store.h"
#include "privatestore/store/exact_index.h"
#include "privatestore/store/removed_sets.h"
#include "privatestore/store/value_entries.h"
#include "query/find.h"

namespace grapevine::privatestore {

// An entry only names a candidate: unless the index is exact, the world state decides whether its key exists, and with
// which value. So the rows are those of CommittedValues::Scan. One thread at a time; calls block on the disk.
class ValueCursor final : public committer::PrivateCursor {
 public:
  // `sets` and `state` must outlive it. A range without columns is one of keys, and may have an empty end.
  ValueCursor(const CommittedReader& sets, const committer::StateView& state, CollectionName collection,
              const query::IndexRange& range);
  ValueCursor(const ValueCursor&) = delete;
  ValueCursor& operator=(const ValueCursor&) = delete;

  // Call this first. Returns false if the index cannot answer for this state.
  base::Result<bool> Open();

  base::Result<std::optional<Row>> Next(query::Effort& part) override;
  bool is_over() const override { return candidates_.empty() && first_ >= end_; }
  base::Result<std::size_t> Skip(std::size_t max) override;
  base::Result<std::vector<std::vector<std::string>>> ListIndexes() const override;

 private:
  static constexpr std::size_t kFirstEntries = 16;
  static constexpr std::size_t kMaxEntriesAtOnce = 128;

  struct Candidate {
    std::string sort_key;
    std::string key;
    bool has_copy = false;    // One of the key's values may have a copy.
    std::string value{};      // An entry below the state's height carries this value, unless it is empty.
    std::size_t entries = 0;  // The key has so many entries below that height.
    // The key has only one such entry, with the mark kTrusted. Release 0.6 can leave that mark on an outdated entry.
    bool is_trusted = false;

    friend bool operator==(const Candidate& a, const Candidate& b) {
      return a.sort_key == b.sort_key && a.key == b.key;
    }
  };

  base::Result<bool> ReadEntries();
  base::Result<void> AddRemoved(const std::string& first, const std::string& end);
  base::Result<bool> IsIndexUsable() const;
  base::Result<bool> IsCurrent(const Candidate& candidate);
  base::Result<std::optional<std::string>> ValueOf(const Candidate& candidate, query::Effort& part);
  base::Result<std::optional<std::string>> FindInSet(const state::Version& version, const Candidate& candidate,
                                                     base::ByteView value_hash, query::Effort& part);
  base::Result<std::optional<std::string>> ReadCopy(const SetPlace& place, const std::string& key);

  const CommittedReader& sets_;
  const committer::StateView& state_;
  const IndexedCollection index_;
  const std::string hashed_namespace_;
  const std::string prefix_;
  const bool is_descending_;
  const std::optional<std::vector<query::FieldPath>> fields_;
  std::optional<query::Collator> collator_;  // It is set if there are fields.
  std::string first_;                        // The entries from here up to end_ are not read yet.
  std::string end_;
  std::size_t entries_at_once_ = kFirstEntries;
  std::deque<Candidate> candidates_;
  std::shared_ptr<const ExactIndex::View> exact_;  // It is null if every row is compared with the world state.
  bool has_every_change_ = false;                  // HasEveryChange is asked once, at the first trusted entry.
  RemovedValues removed_;
  std::size_t removed_seen_ = 0;
  std::map<std::string, Candidate> removed_entries_;  // These stand in for the entries that the store has deleted.
  // Neighbouring keys often come from one transaction, so the last set is kept.
  std::optional<state::Version> set_version_;
  std::string set_;
  std::vector<WrittenValue> set_writes_;
  // The last `copies_in_row_` copies came from this set. The keys and values of the next ones are read ahead.
  SetPlace copies_place_{};
  std::size_t copies_in_row_ = 0;
  std::deque<std::pair<std::string, std::string>> copies_;
};

}  // namespace grapevine::privatestore
