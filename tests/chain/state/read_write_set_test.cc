// Read-write sets are taken apart as Go's protobuf library does it.
#include "state/read_write_set.h"

#include <gtest/gtest.h>

#include "crypto/hash.h"
#include "wire/field_writer.h"

namespace grapevine::state {
namespace {

using wire::FieldWriter;

std::string SetOf(const std::string& public_set) {
  return FieldWriter().Element(2, FieldWriter().Bytes(1, "cc").Bytes(2, public_set).Take()).Take();
}

std::string HashedSetOf(const std::string& hashed_set) {
  const std::string collection = FieldWriter().Bytes(1, "coll").Bytes(2, hashed_set).Bytes(3, "hash").Take();
  return FieldWriter().Element(2, FieldWriter().Bytes(1, "cc").Element(3, collection).Take()).Take();
}

TEST(ReadWriteSet, NamesEveryPart) {
  const std::string version = FieldWriter().Integer(1, 5).Integer(2, 3).Take();
  const std::string read = FieldWriter().Bytes(1, "k").Bytes(2, version).Take();
  const std::string entry = FieldWriter().Bytes(1, "n").Bytes(2, "v").Take();
  const std::string serialized = SetOf(FieldWriter()
                                           .Element(1, read)
                                           .Element(2, FieldWriter()
                                                           .Bytes(1, "a")
                                                           .Bytes(2, "d")
                                                           .Integer(3, 1)
                                                           .Element(4, FieldWriter().Element(1, read).Take())
                                                           .Take())
                                           .Element(3, FieldWriter().Bytes(1, "w").Bytes(3, "value").Take())
                                           .Element(4, FieldWriter().Bytes(1, "m").Element(2, entry).Take())
                                           .Take());
  const auto set = ParseReadWriteSet(serialized);
  ASSERT_TRUE(set);
  ASSERT_EQ(set->namespaces.size(), 1U);
  const NamespaceSet& cc = set->namespaces[0];
  EXPECT_EQ(cc.name, "cc");
  ASSERT_EQ(cc.reads.size(), 1U);
  EXPECT_EQ(cc.reads[0].version, (Version{5, 3}));
  ASSERT_EQ(cc.range_queries.size(), 1U);
  EXPECT_TRUE(cc.range_queries[0].exhausted);
  EXPECT_EQ(cc.range_queries[0].rows.at(0).key, "k");
  ASSERT_EQ(cc.writes.size(), 1U);
  EXPECT_FALSE(cc.writes[0].is_delete);
  ASSERT_EQ(cc.metadata_writes.size(), 1U);
  EXPECT_EQ(cc.metadata_writes[0].Stored(), FieldWriter().Element(2, entry).Take());
}

TEST(ReadWriteSet, EmptyValuesDelete) {
  const auto set = ParseReadWriteSet(SetOf(FieldWriter().Element(3, FieldWriter().Bytes(1, "k").Take()).Take()));
  ASSERT_TRUE(set);
  EXPECT_TRUE(set->namespaces[0].writes[0].is_delete);

  const std::string nothing = crypto::Sha256("").ToString();
  const std::string hashed = FieldWriter().Element(2, FieldWriter().Bytes(1, "h").Bytes(3, nothing).Take()).Take();
  const std::string serialized = HashedSetOf(hashed);
  const auto hashed_set = ParseReadWriteSet(serialized);
  ASSERT_TRUE(hashed_set);
  EXPECT_TRUE(hashed_set->namespaces[0].collections[0].writes[0].is_delete);
  EXPECT_EQ(hashed_set->namespaces[0].collections[0].private_set_hash, "hash");
}

TEST(ReadWriteSet, RepeatedSingularMessagesMerge) {
  const std::string read = FieldWriter()
                               .Bytes(1, "k")
                               .Element(2, FieldWriter().Integer(1, 5).Take())
                               .Element(2, FieldWriter().Integer(2, 3).Take())
                               .Take();
  const std::string serialized = SetOf(FieldWriter().Element(1, read).Take());
  const auto set = ParseReadWriteSet(serialized);
  ASSERT_TRUE(set);
  EXPECT_EQ(set->namespaces[0].reads[0].version, (Version{5, 3}));
}

TEST(ReadWriteSet, OfRowsAndSummaryTheLaterCounts) {
  const std::string rows = FieldWriter().Element(1, FieldWriter().Bytes(1, "k").Take()).Take();
  const std::string summary = FieldWriter().Integer(1, 50).Integer(2, 1).Element(3, "h").Take();
  const std::string serialized = SetOf(FieldWriter()
                                           .Element(2, FieldWriter().Element(4, rows).Element(5, summary).Take())
                                           .Element(2, FieldWriter().Element(5, summary).Element(4, rows).Take())
                                           .Take());
  const auto set = ParseReadWriteSet(serialized);
  ASSERT_TRUE(set);
  const auto& queries = set->namespaces[0].range_queries;
  ASSERT_TRUE(queries[0].summary);
  EXPECT_EQ(queries[0].summary->hashes.size(), 1U);
  EXPECT_TRUE(queries[0].rows.empty());
  EXPECT_FALSE(queries[1].summary);
  EXPECT_EQ(queries[1].rows.size(), 1U);
}

TEST(ReadWriteSet, RefusesWhatGoRefuses) {
  const auto read_of = [](std::string_view key) {
    return SetOf(FieldWriter().Element(1, FieldWriter().Bytes(1, key).Take()).Take());
  };
  EXPECT_TRUE(ParseReadWriteSet(read_of("\xc3\xa4")));
  EXPECT_FALSE(ParseReadWriteSet(read_of("\xff")));                  // not UTF-8
  EXPECT_FALSE(ParseReadWriteSet(SetOf("\x0a\x05")));                // cut, inside a field of type bytes
  EXPECT_FALSE(ParseReadWriteSet(HashedSetOf("\x0a\x05")));          //
  EXPECT_FALSE(ParseReadWriteSet(std::string_view("\x00\x00", 2)));  // field number 0
  // Unknown fields are skipped, known ones of another type too.
  EXPECT_TRUE(ParseReadWriteSet(SetOf(FieldWriter().Integer(1, 7).Bytes(99, "\xff").Take())));
  EXPECT_TRUE(ParseReadWriteSet(""));
}

TEST(ReadWriteSet, GroupsNestAsDeeplyAsGoAllows) {
  const auto nested = [](std::size_t depth) { return std::string(depth, '\x7b') + std::string(depth, '\x7c'); };
  EXPECT_TRUE(ParseReadWriteSet(nested(10'001)));
  EXPECT_FALSE(ParseReadWriteSet(nested(10'002)));
}

TEST(ReadWriteSet, MetadataKeepsWhatItDoesNotKnow) {
  const std::string unknown = FieldWriter().Bytes(9, "later").Take();
  const std::string known = FieldWriter().Bytes(1, "n").Bytes(2, "v").Take();
  const std::string serialized =
      SetOf(FieldWriter().Element(4, FieldWriter().Bytes(1, "m").Element(2, unknown + known).Take()).Take());
  const auto set = ParseReadWriteSet(serialized);
  ASSERT_TRUE(set);
  EXPECT_EQ(set->namespaces[0].metadata_writes[0].Stored(), FieldWriter().Element(2, known + unknown).Take());
}

}  // namespace
}  // namespace grapevine::state
