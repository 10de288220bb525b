// Random blocks over few keys come out as a model says that does the obvious thing, slowly.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/random.h"
#include "simulation/simulated_disk.h"
#include "state/block_step.h"
#include "state/memory_state.h"
#include "state/merkle_tree.h"
#include "state/state_store.h"
#include "support/seeds.h"
#include "wire/field_writer.h"

namespace grapevine::state {
namespace {

using wire::FieldWriter;

constexpr std::uint64_t kKeys = 24;
constexpr std::uint64_t kBlocksToLive = 2;

// The public keys of a chaincode and those of its collection.
enum Space : std::uint8_t { kPublic, kPrivate };
using Place = std::pair<Space, std::string>;
using Rows = std::map<Place, StoredValue>;

struct Range {
  std::string start;
  std::string end;
  bool exhausted = false;
  std::vector<std::pair<std::string, Version>> rows;

  friend bool operator==(const Range&, const Range&) = default;
};

// The public rows start <= key < end, and that of `end` too unless the range was read to its end.
Range ReadRange(const Rows& state, const std::string& start, const std::string& end, bool exhausted) {
  Range range{start, end, exhausted, {}};
  for (const auto& [place, value] : state) {
    const std::string& key = place.second;
    if (place.first != kPublic || key < start || key > end || (exhausted && key == end)) continue;
    range.rows.emplace_back(key, value.version);
  }
  return range;
}

struct Writes {
  std::optional<std::string> value;     // empty: deleted
  std::optional<std::string> metadata;  // empty: removed
};

// A transaction as an endorser executes it on the state of some block.
struct Transaction {
  std::map<Place, std::optional<Version>> reads;
  std::vector<Range> ranges;
  std::uint32_t degree = 0;  // of summaries
  std::map<Place, Writes> writes;

  std::string Serialize() const;
  std::string SerializeRange(const Range& range) const;
};

std::string Encode(const Version& version) {
  return FieldWriter().Integer(1, version.block).Integer(2, version.transaction).Take();
}

std::string Entry(const std::string& metadata) { return FieldWriter().Bytes(1, "name").Bytes(2, metadata).Take(); }

std::string Transaction::SerializeRange(const Range& range) const {
  FieldWriter query;
  query.Bytes(1, range.start).Bytes(2, range.end).Integer(3, range.exhausted ? 1 : 0);
  MerkleTree tree(degree);
  std::string rows;
  for (const auto& [key, version] : range.rows) {
    tree.Add(key, version);
    rows += FieldWriter().Element(1, FieldWriter().Bytes(1, key).Element(2, Encode(version)).Take()).Take();
  }
  tree.Finish();
  if (tree.hashes().empty()) return query.Element(4, rows).Take();
  FieldWriter summary;
  summary.Integer(1, degree).Integer(2, tree.level());
  for (const std::string& hash : tree.hashes()) summary.Element(3, hash);
  return query.Element(5, summary.Take()).Take();
}

std::string Transaction::Serialize() const {
  FieldWriter parts[2];
  for (const auto& [place, version] : reads) {
    FieldWriter read;
    read.Bytes(1, place.second);
    if (version) read.Element(2, Encode(*version));
    parts[place.first].Element(1, read.Take());
  }
  for (const Range& range : ranges) parts[kPublic].Element(2, SerializeRange(range));
  for (const auto& [place, write] : writes) {
    const std::uint32_t first = place.first == kPublic ? 3 : 2;  // field numbers of writes and of metadata writes
    if (write.value) {
      parts[place.first].Element(
          first,
          FieldWriter().Bytes(1, place.second).Integer(2, write.value->empty() ? 1 : 0).Bytes(3, *write.value).Take());
    }
    if (write.metadata) {
      FieldWriter metadata;
      metadata.Bytes(1, place.second);
      if (!write.metadata->empty()) metadata.Element(2, Entry(*write.metadata));
      parts[place.first].Element(first + 1, metadata.Take());
    }
  }
  const std::string collection = FieldWriter().Bytes(1, "coll").Bytes(2, parts[kPrivate].Take()).Take();
  return FieldWriter()
      .Element(2, FieldWriter().Bytes(1, "n").Bytes(2, parts[kPublic].Take()).Element(3, collection).Take())
      .Take();
}

// A block under way: the state with all valid transactions so far applied at once.
class ModelBlock {
 public:
  ModelBlock(Rows state, std::uint64_t number) : state_(std::move(state)), number_(number) {}

  char Validate(const Transaction& transaction, std::uint64_t index) {
    const char code = Code(transaction);
    if (code != kValid) return code;
    for (const auto& [place, write] : transaction.writes) Write(place, write, {number_, index});
    return code;
  }

  Rows Finish() {
    std::erase_if(state_, [&](const auto& row) {
      return row.first.first == kPrivate && row.second.version.block + kBlocksToLive + 1 == number_;
    });
    return std::move(state_);
  }

 private:
  char Code(const Transaction& transaction) const {
    const auto stale = [&](Space space) {
      return std::ranges::any_of(transaction.reads, [&](const auto& read) {
        const auto row = state_.find(read.first);
        const auto version = row == state_.end() ? std::nullopt : std::optional(row->second.version);
        return read.first.first == space && (touched_.contains(read.first) || version != read.second);
      });
    };
    if (stale(kPublic)) return kMvccReadConflict;
    for (const Range& range : transaction.ranges) {
      if (ReadRange(state_, range.start, range.end, range.exhausted) != range) return kPhantomReadConflict;
    }
    return static_cast<char>(stale(kPrivate) ? kMvccReadConflict : kValid);
  }

  void Write(const Place& place, const Writes& write, const Version& version) {
    const bool exists = state_.contains(place);
    if (!write.value && !exists) return;  // metadata of nothing
    touched_.insert(place);
    if (write.value && write.value->empty()) {
      state_.erase(place);
      return;
    }
    StoredValue& row = state_[place];
    row.version = version;
    if (write.value) row.value = *write.value;
    if (!write.metadata) return;
    row.metadata = write.metadata->empty() ? "" : FieldWriter().Element(2, Entry(*write.metadata)).Take();
  }

  Rows state_;
  std::set<Place> touched_;
  std::uint64_t number_;
};

class Endorser {
 public:
  explicit Endorser(std::uint64_t seed) : random_(seed) {}

  // `deleted` are the keys that the block may have deleted already: metadata alone is not written to them.
  Transaction Execute(const Rows& state, std::set<Place>& deleted) {
    Transaction transaction;
    transaction.degree = static_cast<std::uint32_t>(2 + random_.Below(3));
    for (std::uint64_t i = random_.Below(3); i > 0; --i) {
      const Place place = AnyPlace();
      const auto row = state.find(place);
      transaction.reads[place] = row == state.end() ? std::nullopt : std::optional(row->second.version);
    }
    if (random_.Below(3) == 0) transaction.ranges.push_back(AnyRange(state));
    for (std::uint64_t i = random_.Below(4); i > 0; --i) {
      const Place place = AnyPlace();
      Writes& write = transaction.writes[place];
      if (deleted.contains(place) || random_.Below(4) != 0) write.value = random_.Below(3) == 0 ? "" : AnyValue();
      if (!write.value || random_.Below(4) == 0) write.metadata = random_.Below(3) == 0 ? "" : AnyValue();
      if (write.value == "") deleted.insert(place);
    }
    return transaction;
  }

  std::uint64_t Below(std::uint64_t bound) { return random_.Below(bound); }

 private:
  std::string AnyKey() { return fmt::format("{:02}", random_.Below(kKeys)); }
  Place AnyPlace() { return {random_.Below(3) == 0 ? kPrivate : kPublic, AnyKey()}; }
  std::string AnyValue() { return fmt::format("{:x}", random_.Below(1000)); }

  // An endorser that does not read to the end names the last row as the end.
  Range AnyRange(const Rows& state) {
    Range range = ReadRange(state, AnyKey(), AnyKey(), true);
    if (range.rows.empty() || random_.Below(2) == 0) return range;
    range.rows.resize(1 + random_.Below(range.rows.size()));
    range.end = range.rows.back().first;
    range.exhausted = false;
    return range;
  }

  base::Random random_;
};

Rows AllRows(const StateReader& state) {
  Rows rows;
  for (const Space space : {kPublic, kPrivate}) {
    const std::string name_space = space == kPublic ? "n" : HashedNamespace("n", "coll");
    EXPECT_TRUE(state.Scan(name_space, {}, {}, [&](base::ByteView key, const StoredValue& value) {
      rows.emplace(Place{space, key}, value);
      return true;
    }));
  }
  return rows;
}

class Chain {
 public:
  explicit Chain(std::uint64_t seed) : endorser_(seed) { EXPECT_TRUE(store_.Open()); }

  // One more block; false if its outcome is not defined, and there is none.
  bool Grow() {
    const std::uint64_t number = past_.size() - 1;
    ModelBlock model(past_.back(), number);
    std::set<Place> deleted;
    std::vector<std::string> serialized;
    std::string codes;
    for (std::uint64_t i = 0, count = 1 + endorser_.Below(8); i < count; ++i) {
      // Most endorsers are up to date.
      const std::size_t behind =
          std::min<std::size_t>(past_.size() - 1, endorser_.Below(4) == 0 ? endorser_.Below(3) : 0);
      const Transaction transaction = endorser_.Execute(past_[past_.size() - 1 - behind], deleted);
      serialized.push_back(transaction.Serialize());
      codes.push_back(model.Validate(transaction, i));
    }
    const auto changes = Validate(number, serialized);
    if (!changes) {
      EXPECT_EQ(changes.error().code, base::ErrorCode::kInvalid) << changes.error().message;
      return false;
    }
    EXPECT_EQ(base::ToHex(changes->codes), base::ToHex(codes)) << "block " << number;
    EXPECT_TRUE(store_.Write({&*changes, 1}, false));
    memory_.Apply(*changes);
    past_.push_back(model.Finish());
    EXPECT_EQ(AllRows(store_), past_.back()) << "block " << number;
    EXPECT_EQ(AllRows(memory_), past_.back()) << "block " << number;
    codes_ += codes;
    return true;
  }
  std::ptrdiff_t count(std::uint8_t code) const { return std::ranges::count(codes_, static_cast<char>(code)); }

 private:
  base::Result<BlockChanges> Validate(std::uint64_t number, const std::vector<std::string>& serialized) const {
    std::vector<ReadWriteSet> sets;
    for (const std::string& set : serialized) sets.push_back(ParseReadWriteSet(set).value());
    CheckedBlock block{number, "hash", {}, "before"};
    for (const ReadWriteSet& set : sets) {
      block.transactions.push_back({.code = kValid, .results = &set, .configuration = {}});
    }
    return ApplyBlock(block, store_, StateDatabase::kLevelDb,
                      [](base::ByteView, base::ByteView) { return base::Result<std::uint64_t>(kBlocksToLive); });
  }

  Endorser endorser_;
  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = std::move(*disk_.OpenIndex("/state"));
  StateStore store_{*index_};
  MemoryState memory_;
  std::vector<Rows> past_ = std::vector<Rows>(1);  // before block 0, after block 0 ...
  std::string codes_;
};

// How soon a chain has had each outcome often enough depends on the seed, so it grows until then.
TEST(StateModel, RandomBlocksComeOutAsItSays) {
  constexpr int kMinBlocks = 60;
  constexpr int kMaxBlocks = 600;
  for (const std::uint64_t seed : grapevine::testing::Seeds(20)) {
    SCOPED_TRACE("GRAPEVINE_SEED=" + std::to_string(seed));
    Chain chain(seed);
    int blocks = 0;
    int undefined = 0;
    const auto has_shown_enough = [&] {
      return blocks >= kMinBlocks && undefined < blocks / 10 && chain.count(kValid) > 5 &&
             chain.count(kMvccReadConflict) > 5 && chain.count(kPhantomReadConflict) > 5;
    };
    for (; !has_shown_enough(); ++blocks) {
      ASSERT_LT(blocks, kMaxBlocks) << "an outcome is too rare, or too many blocks have none";
      undefined += chain.Grow() ? 0 : 1;
      if (HasFailure()) return;
    }
  }
}

}  // namespace
}  // namespace grapevine::state
