#include "state/read_check.h"

#include <functional>
#include <optional>

#include "state/changed_scan.h"
#include "state/merkle_tree.h"

namespace grapevine::state {
namespace {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

// Each comparison gets the rows that a range query gives now, and compares them with those that the transaction saw.
// Add returns false as soon as they differ. Otherwise Finish says after the last row whether all were the same.

class RawComparison {
 public:
  explicit RawComparison(const std::vector<KeyRead>& seen) : seen_(seen) {}

  bool Add(ByteView key, const Version& version) {
    if (next_ == seen_.size() || seen_[next_].key != key) return false;
    return seen_[next_++].version.value_or(Version()) == version;
  }
  bool Finish() const { return next_ == seen_.size(); }

 private:
  const std::vector<KeyRead>& seen_;
  std::size_t next_ = 0;
};

// Ends at the first node that differs, so that a long range costs no more than what is still the same.
class SummaryComparison {
 public:
  explicit SummaryComparison(const MerkleSummary& seen) : seen_(seen), tree_(seen.max_degree) {}

  Result<bool> Add(ByteView key, const Version& version) {
    if (!tree_.Add(key, version) || tree_.level() < seen_.max_level || tree_.hashes().size() == same_) return true;
    if (tree_.hashes().size() > seen_.hashes.size()) return false;
    if (tree_.hashes().size() < same_) {
      return Fail(ErrorCode::kInvalid, "a range has outgrown the summary of a range query");
    }
    const std::size_t index = same_++;
    return tree_.hashes()[index] == seen_.hashes[index];
  }
  bool Finish() {
    tree_.Finish();
    const auto& hashes = tree_.hashes();
    return !hashes.empty() && tree_.level() == seen_.max_level &&
           std::equal(hashes.begin(), hashes.end(), seen_.hashes.begin(), seen_.hashes.end());
  }

 private:
  const MerkleSummary& seen_;
  MerkleTree tree_;
  std::size_t same_ = 0;  // hashes of the topmost level that were compared
};

// Fabric's LevelDB joins a namespace and a key with a NUL, and splits them at the first one. So the namespace "a\0b"
// also has the keys of "a" that begin with "b\0", and its ranges return them with that beginning.
class OverlappingState final : public StateReader {
 public:
  explicit OverlappingState(const StateReader& state) : state_(state) {}

  Result<std::optional<StoredValue>> Get(ByteView name_space, ByteView key) const override {
    const std::size_t nul = name_space.find('\0');
    if (nul == ByteView::npos) return state_.Get(name_space, key);
    auto own = state_.Get(name_space, key);
    auto shared = state_.Get(name_space.substr(0, nul), Joined(name_space.substr(nul + 1), key));
    if (!own || !shared) return own ? shared : own;
    return *own && (!*shared || (*own)->version > (*shared)->version) ? own : shared;
  }

  Result<void> Scan(ByteView name_space, ByteView start, ByteView end,
                    const std::function<bool(ByteView key, const StoredValue&)>& visit) const override {
    const std::size_t nul = name_space.find('\0');
    if (nul == ByteView::npos) return state_.Scan(name_space, start, end, visit);
    const ByteView tail = name_space.substr(nul + 1);
    const std::string last = end.empty() ? std::string(tail) + '\x01' : Joined(tail, end);
    bool goes_on = true;
    auto shared = state_.Scan(name_space.substr(0, nul), Joined(tail, start), last,
                              [&](ByteView key, const StoredValue& value) { return goes_on = visit(key, value); });
    if (!shared || !goes_on) return shared;
    return state_.Scan(name_space, start, end,
                       [&](ByteView key, const StoredValue& value) { return visit(Joined(tail, key), value); });
  }

  Result<std::vector<ExpiringKey>> ExpiringAt(std::uint64_t block) const override { return state_.ExpiringAt(block); }

 private:
  static std::string Joined(ByteView tail, ByteView key) { return std::string(tail).append(1, '\0').append(key); }

  const StateReader& state_;
};

class ReadChecker {
 public:
  ReadChecker(const StateReader& state, const UpdateBatch& batch) : state_(state), batch_(batch) {}

  // `collection` is absent for public keys. One without a name has hashes of its own, which nothing can write.
  Result<bool> SameReads(ByteView name_space, std::optional<ByteView> collection,
                         const std::vector<KeyRead>& reads) const {
    const std::string hashed = collection ? HashedNamespace(name_space, *collection) : std::string();
    const bool is_written = !collection || !collection->empty();
    for (const KeyRead& read : reads) {
      if (is_written && FindChange(batch_, name_space, collection.value_or(""), read.key)) return false;
      GRAPEVINE_ASSIGN(const auto& committed, state_.Get(collection ? ByteView(hashed) : name_space, read.key));
      const auto version = committed ? std::optional(committed->version) : std::nullopt;
      if (version != read.version) return false;
    }
    return true;
  }

  Result<bool> SameRanges(ByteView name_space, const std::vector<RangeQuery>& queries) const {
    for (const RangeQuery& query : queries) {
      if (query.summary && query.summary->max_degree < MerkleTree::kMinDegree) return false;
      const auto same = query.summary ? SameRows(name_space, query, SummaryComparison(*query.summary))
                                      : SameRows(name_space, query, RawComparison(query.rows));
      if (!same || !*same) return same;
    }
    return true;
  }

 private:
  template <typename Comparison>
  Result<bool> SameRows(ByteView name_space, const RangeQuery& query, Comparison comparison) const {
    const auto found = batch_.find(name_space);
    const KeyChanges* changes = found == batch_.end() ? nullptr : &found->second.keys;
    Result<bool> is_same = true;
    const auto add = [&](ByteView key, const StoredValue& value) {
      is_same = comparison.Add(key, value.version);
      return is_same.value_or(false);
    };
    GRAPEVINE_TRY(ScanChanged(state_, changes, name_space, query.start_key, query.end_key, add));
    if (is_same.value_or(false) && !query.exhausted) {
      GRAPEVINE_ASSIGN(const auto& last, Latest(changes, name_space, query.end_key));
      if (last) add(query.end_key, *last);
    }
    if (!is_same || !*is_same) return is_same;
    return comparison.Finish();
  }

  Result<std::optional<StoredValue>> Latest(const KeyChanges* changes, ByteView name_space, ByteView key) const {
    if (changes != nullptr) {
      if (const auto change = changes->Find(key)) {
        return change->is_deletion() ? std::nullopt : std::optional(change->Stored());
      }
    }
    return state_.Get(name_space, key);
  }

  const OverlappingState state_;
  const UpdateBatch& batch_;
};

}  // namespace

Result<std::uint8_t> CheckReads(const ReadWriteSet& set, const StateReader& state, const UpdateBatch& batch) {
  const ReadChecker checker(state, batch);
  for (const NamespaceSet& part : set.namespaces) {
    GRAPEVINE_ASSIGN(const auto& reads, checker.SameReads(part.name, std::nullopt, part.reads));
    if (!reads) return kMvccReadConflict;
    GRAPEVINE_ASSIGN(const auto& ranges, checker.SameRanges(part.name, part.range_queries));
    if (!ranges) return kPhantomReadConflict;
    for (const CollectionSet& collection : part.collections) {
      GRAPEVINE_ASSIGN(const auto& hashed, checker.SameReads(part.name, collection.name, collection.reads));
      if (!hashed) return kMvccReadConflict;
    }
  }
  return kValid;
}

}  // namespace grapevine::state
