// What becomes of the transactions of one block, case by case.
#include "state/block_step.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <deque>
#include <sstream>

#include "crypto/hash.h"
#include "state/memory_state.h"
#include "state/merkle_tree.h"

namespace grapevine::state {
namespace {

using base::ByteView;

constexpr std::uint64_t kBlock = 10;

// A committed state in which block 5 has written the keys a, c, k and m of namespace `n`, m with metadata, and the
// private key p of its collection `coll`.
MemoryState Committed() {
  BlockChanges block;
  block.number = 5;
  NamespaceChanges& changes = block.updates["n"];
  for (const char* key : {"a", "c", "k"}) changes.keys.Set(key, {{5, 0}, "old", ""});
  changes.keys.Set("m", {{5, 0}, "old", "P"});
  changes.collections["coll"].Set("p", {{5, 0}, "old", ""});
  MemoryState state;
  state.Apply(block);
  return state;
}

// Read-write sets written down as words:
//   read KEY BLOCK        the version (BLOCK,0); - for none
//   put KEY VALUE, delete KEY, policy KEY [NAME]
//   range START END       to its end, with the committed rows; a dot for the namespace's begin or end
//   part START END        the same up to and with the row END
//   blind START END       a range without rows and summary
//   in NAMESPACE, secret  where the following happens; secret: in the collection
class SetWriter {
 public:
  explicit SetWriter(const MemoryState& state) : state_(state) {}

  ReadWriteSet Write(const std::string& text) {
    ReadWriteSet set;
    set.namespaces.emplace_back().name = "n";
    in_collection_ = false;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line, ';');) {
      std::istringstream words(line);
      std::string verb;
      std::string first;
      std::string second;
      words >> verb >> first >> second;
      AddWords(set, verb, Keep(first), Keep(second));
    }
    return set;
  }

 private:
  // Sets borrow their bytes.
  ByteView Keep(const std::string& text) { return texts_.emplace_back(text); }

  void AddWords(ReadWriteSet& set, const std::string& verb, ByteView first, ByteView second) {
    if (verb == "in") {
      set.namespaces.emplace_back().name = first;
      in_collection_ = false;
    }
    NamespaceSet& part = set.namespaces.back();
    if (verb == "secret") {
      part.collections.emplace_back().name = "coll";
      in_collection_ = true;
    }
    if (verb == "range" || verb == "part" || verb == "blind") {
      AddRange(part, verb, first == "." ? "" : first, second == "." ? "" : second);
    }
    if (in_collection_) {
      AddKey(part.collections.back(), verb, first, second);
    } else {
      AddKey(part, verb, first, second);
    }
  }

  template <typename Part>
  void AddKey(Part& part, const std::string& verb, ByteView key, ByteView word) {
    if (verb == "read") {
      const auto version = word == "-" ? std::nullopt : std::optional(Version{std::stoull(std::string(word)), 0});
      part.reads.push_back({key, version});
    }
    if (verb == "put") part.writes.push_back({.key = key, .value = word});
    if (verb == "delete") part.writes.push_back({.key = key, .value = {}, .is_delete = true});
    if (verb == "policy") {
      MetadataWrite& write = part.metadata_writes.emplace_back();
      write.key = key;
      if (!word.empty()) write.entries.push_back({.name = word, .value = {}, .serialized = {}});
    }
  }

  void AddRange(NamespaceSet& part, const std::string& verb, ByteView start, ByteView end) {
    RangeQuery query{.start_key = start, .end_key = end, .exhausted = verb != "part", .rows = {}, .summary = {}};
    const auto add = [&](ByteView key, const StoredValue& value) {
      query.rows.push_back({Keep(std::string(key)), value.version});
      return true;
    };
    if (verb != "blind") {
      EXPECT_TRUE(state_.Scan(part.name, start, end, add));
    }
    if (verb == "part") add(end, **state_.Get(part.name, end));
    part.range_queries.push_back(std::move(query));
  }

  const MemoryState& state_;
  std::deque<std::string> texts_;
  bool in_collection_ = false;
};

// "k=new@1": the value of transaction 1; "k=new/P@1": with metadata; "k@1": deleted.
std::string Describe(const UpdateBatch& updates) {
  std::vector<std::string> words;
  const auto add = [&](const std::string& prefix, const KeyChanges& keys) {
    for (const ChangedKey& change : keys.All()) {
      std::string word = prefix + std::string(change.key);
      if (!change.is_deletion()) word += "=" + std::string(change.value);
      if (!change.metadata.empty()) word += {'/', change.metadata.back()};
      EXPECT_EQ(change.version.block, kBlock);
      words.push_back(fmt::format("{}@{}", word, change.version.transaction));
    }
  };
  for (const auto& [name_space, changes] : updates) {
    add(name_space == "n" ? "" : name_space + ":", changes.keys);
    for (const auto& [collection, keys] : changes.collections) add(collection + ":", keys);
  }
  return fmt::format("{}", fmt::join(words, " "));
}

BlockToLive ForEver() {
  return [](ByteView, ByteView) { return base::Result<std::uint64_t>(0); };
}

struct Case {
  const char* situation;
  std::vector<std::string> transactions;  // "!" in front: refused before the state is looked at
  std::string codes;
  std::string updates;
};

class BlockStepCases : public ::testing::TestWithParam<Case> {};

base::Result<BlockChanges> Validate(const MemoryState& state, const std::vector<std::string>& transactions) {
  SetWriter writer(state);
  std::vector<ReadWriteSet> sets;
  for (const std::string& text : transactions) sets.push_back(writer.Write(text.substr(text.starts_with('!') ? 1 : 0)));
  CheckedBlock block{.number = kBlock, .hash = "hash", .transactions = {}, .previous_commit_hash = "before"};
  for (std::size_t i = 0; i < sets.size(); ++i) {
    const std::uint8_t code = transactions[i].starts_with('!') ? 10 : kValid;
    block.transactions.push_back({.code = code, .results = &sets[i], .configuration = {}});
  }
  return ApplyBlock(block, state, StateDatabase::kLevelDb, ForEver());
}

TEST_P(BlockStepCases, ComeOut) {
  const auto changes = Validate(Committed(), GetParam().transactions);
  if (GetParam().codes == "undefined") {
    ASSERT_FALSE(changes);
    EXPECT_EQ(changes.error().code, base::ErrorCode::kInvalid);
    return;
  }
  ASSERT_TRUE(changes) << changes.error().message;
  std::vector<int> codes;
  for (const char code : changes->codes) codes.push_back(code);
  EXPECT_EQ(fmt::format("{}", fmt::join(codes, " ")), GetParam().codes);
  EXPECT_EQ(Describe(changes->updates), GetParam().updates);
}

const Case kReads[] = {
    {"current version", {"read k 5"}, "0", ""},
    {"other version", {"read k 4"}, "11", ""},
    {"read as absent, but there", {"read k -"}, "11", ""},
    {"absent", {"read x -"}, "0", ""},
    {"absent, but read", {"read x 5"}, "11", ""},
    {"written before", {"put k new", "read k 5"}, "0 11", "k=new@0"},
    {"absent and deleted before", {"delete x", "read x -"}, "0 11", "x@0"},
    {"written by an invalid one", {"!put k new", "read k 5"}, "10 0", ""},
    {"written twice without reading", {"put k one", "put k two"}, "0 0", "k=two@1"},
    {"own write", {"read k 5; put k new"}, "0", "k=new@0"},
    {"metadata written before", {"policy k P", "read k 5"}, "0 11", "k=old/P@0"},
    {"metadata of an absent key", {"policy x P", "read x -"}, "0 0", ""},
    {"private key written before", {"secret; put p new", "secret; read p 5"}, "0 11", "coll:p=new@0"},
    {"same key elsewhere", {"put p new", "secret; read p 5"}, "0 0", "p=new@0"},
    {"second namespace, stale read", {"range a d; in o; read k 5"}, "11", ""},
};

const Case kRanges[] = {
    {"unchanged", {"range a d"}, "0", ""},
    {"new row", {"put b new", "range a d"}, "0 12", "b=new@0"},
    {"new row at the end key", {"put d new", "range a d"}, "0 0", "d=new@0"},
    {"absent row deleted", {"delete b", "range a d"}, "0 0", "b@0"},
    {"row deleted", {"delete c", "range a d"}, "0 12", "c@0"},
    {"same value written again", {"put c old", "range a d"}, "0 12", "c=old@0"},
    {"last row read has changed", {"put c new", "part a c"}, "0 12", "c=new@0"},
    {"row behind the last one read", {"put c1 new", "part a c"}, "0 0", "c1=new@0"},
    {"end of the namespace", {"put z new", "range a ."}, "0 12", "z=new@0"},
    {"from the first key on", {"put 0 new", "range . c"}, "0 12", "0=new@0"},
    {"no rows, but there are", {"blind a d"}, "12", ""},
    {"no rows, and there are none", {"blind x z"}, "0", ""},
    {"end before start", {"blind d a"}, "0", ""},
    {"phantom before a stale read elsewhere", {"put b new", "range a d; in o; read k 5"}, "0 12", "b=new@0"},
    {"stale read before a phantom", {"put b new", "range a d; read k 4"}, "0 11", "b=new@0"},
    {"phantom before a private read", {"put b new", "range a d; secret; read p 4"}, "0 12", "b=new@0"},
};

const Case kWrites[] = {
    {"empty hash of a private value", {"secret; delete p"}, "0", "coll:p@0"},
    {"metadata stays with a new value", {"put m new"}, "0", "m=new/P@0"},
    {"value and metadata", {"put k new; policy k Q"}, "0", "k=new/Q@0"},
    {"value, and no metadata", {"put m new; policy m"}, "0", "m=new@0"},
    {"metadata alone", {"policy k Q"}, "0", "k=old/Q@0"},
    {"no metadata any more", {"policy m"}, "0", "m=old@0"},
    {"deleted, then written", {"delete m", "put m new"}, "0 0", "m=new@1"},
    {"metadata of a new key", {"put x new", "policy x P"}, "0 0", "x=new/P@1"},
    {"two values in one set", {"put m one; put m two"}, "0", "m=old@0"},
    {"two values of an absent key", {"put x one; put x two"}, "0", ""},
    {"three values in one set", {"put m one; put m two; put m three"}, "0", "m=three@0"},
    {"value and deletion", {"put k new; delete k"}, "0", "k@0"},
    {"two deletions", {"delete k; delete k"}, "0", "k=old@0"},
    {"several namespaces", {"put k new; in B; put k 1; in n1; put k 2"}, "0", "B:k=1@0 k=new@0 n1:k=2@0"},
};

const Case kUndefined[] = {
    {"metadata of a deleted key", {"delete k", "policy k P"}, "undefined", ""},
    {"metadata of a deleted private key", {"secret; delete p", "secret; policy p P"}, "undefined", ""},
};

INSTANTIATE_TEST_SUITE_P(Reads, BlockStepCases, ::testing::ValuesIn(kReads));
INSTANTIATE_TEST_SUITE_P(Ranges, BlockStepCases, ::testing::ValuesIn(kRanges));
INSTANTIATE_TEST_SUITE_P(Writes, BlockStepCases, ::testing::ValuesIn(kWrites));
INSTANTIATE_TEST_SUITE_P(Undefined, BlockStepCases, ::testing::ValuesIn(kUndefined));

// Names the case in what a failure prints.
[[maybe_unused]] void PrintTo(const Case& given, std::ostream* out) { *out << given.situation; }

class LongRange : public ::testing::Test {
 protected:
  static constexpr std::uint32_t kDegree = 50;

  // Adds rows behind those that are there.
  void AddRows(std::size_t count) {
    BlockChanges block;
    block.number = 6;
    for (std::size_t i = 0; i < count; ++i)
      block.updates["n"].keys.Set(fmt::format("{:06}", rows_++), {{6, 0}, "v", ""});
    state_.Apply(block);
  }
  void Change(const std::string& key, const StoredValue& value) {
    BlockChanges block;
    block.number = 7;
    block.updates["n"].keys.Set(key, value);
    state_.Apply(block);
  }
  // What an endorser records of all rows.
  void See() {
    MerkleTree tree(kDegree);
    ASSERT_TRUE(state_.Scan("n", "", "", [&](ByteView key, const StoredValue& value) {
      tree.Add(key, value.version);
      return true;
    }));
    tree.Finish();
    hashes_ = tree.hashes();
    MerkleSummary summary{.max_degree = kDegree, .max_level = tree.level(), .hashes = {}};
    for (const std::string& hash : hashes_) summary.hashes.emplace_back(hash);
    set_.namespaces.assign(1, {});
    set_.namespaces[0].name = "n";
    set_.namespaces[0].range_queries.push_back(
        {.start_key = {}, .end_key = {}, .exhausted = true, .rows = {}, .summary = summary});
  }
  MerkleSummary& summary() { return *set_.namespaces[0].range_queries[0].summary; }
  base::Result<std::uint8_t> Check() const { return CheckReads(set_, state_, {}); }

 private:
  MemoryState state_;
  std::size_t rows_ = 0;
  std::vector<std::string> hashes_;
  ReadWriteSet set_;
};

TEST_F(LongRange, IsComparedByItsSummary) {
  for (const std::size_t rows : {51, 2548, 50}) {  // 51, 2600 and 2651 rows, one more after each
    AddRows(rows);
    See();
    EXPECT_EQ(Check(), kValid);
    const StoredValue changed{{7, rows}, "v", ""};
    Change("000040", changed);
    EXPECT_EQ(Check(), kPhantomReadConflict);
    See();
    Change("000040", {});
    EXPECT_EQ(Check(), kPhantomReadConflict);
    Change("000040", changed);
    EXPECT_EQ(Check(), kValid);
    AddRows(1);
    EXPECT_EQ(Check(), kPhantomReadConflict);
  }
}

TEST_F(LongRange, HasNoDefinedOutcomeWhereTheProtocolHasNone) {
  AddRows(2550);
  See();
  EXPECT_EQ(Check(), kValid);
  AddRows(50);
  EXPECT_EQ(Check(), kPhantomReadConflict);
  AddRows(1);
  ASSERT_FALSE(Check());
  EXPECT_EQ(Check().error().code, base::ErrorCode::kInvalid);
}

TEST_F(LongRange, IsAPhantomIfItsDegreeMakesNoTree) {
  AddRows(60);
  See();
  for (const std::uint32_t degree : {0U, 1U}) {
    summary().max_degree = degree;
    EXPECT_EQ(Check(), kPhantomReadConflict);
  }
}

TEST(RawRange, ARowWithoutVersionHasThatOfTheGenesisBlock) {
  MemoryState state = Committed();
  ReadWriteSet set;
  set.namespaces.emplace_back().name = "n";
  set.namespaces[0].range_queries.push_back(
      {.start_key = "a", .end_key = "b", .exhausted = true, .rows = {{"a", {}}}, .summary = {}});
  EXPECT_EQ(CheckReads(set, state, {}), kPhantomReadConflict);
  BlockChanges genesis;
  genesis.updates["n"].keys.Set("a", {{}, "value", {}});
  state.Apply(genesis);
  EXPECT_EQ(CheckReads(set, state, {}), kValid);
}

}  // namespace
}  // namespace grapevine::state
