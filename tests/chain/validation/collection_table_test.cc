// The one decoded table of a chaincode's collections.
#include "validation/collection_table.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "peer/collection.pb.h"
#include "validation/policy_resolver.h"

namespace grapevine::validation {
namespace {

::protos::CollectionConfig MakeTableEntry(const std::string& name, const std::vector<std::string>& members) {
  ::protos::CollectionConfig entry;
  auto& config = *entry.mutable_static_collection_config();
  config.set_name(name);
  config.mutable_member_orgs_policy()->mutable_signature_policy()->ParseFromString(MembersPolicy(1, members));
  return entry;
}

std::string PackTableEntries(const std::vector<::protos::CollectionConfig>& entries) {
  ::protos::CollectionConfigPackage package;
  for (const auto& entry : entries) *package.add_config() = entry;
  return package.SerializeAsString();
}

TEST(CollectionTableTest, HasEveryFieldOfTheFirstCollectionWithAName) {
  auto entry = MakeTableEntry("prices", {"A", "B"});
  auto& config = *entry.mutable_static_collection_config();
  config.set_required_peer_count(-1);
  config.set_maximum_peer_count(3);
  config.set_block_to_live(9);
  config.set_member_only_write(true);
  const CollectionTable table = ParseCollections(PackTableEntries({entry, MakeTableEntry("prices", {"C"})})).value();
  const CollectionDefinition& prices = table.at("prices");
  EXPECT_EQ(prices.organizations, (std::vector<std::string>{"A", "B"}));
  EXPECT_TRUE(prices.has_usable_policy && prices.member_only_write && !prices.member_only_read);
  EXPECT_EQ(prices.required_peers, 0U);
  EXPECT_EQ(prices.max_peers, 3U);
  EXPECT_EQ(prices.block_to_live, 9U);
  EXPECT_EQ(prices.config, entry.SerializeAsString());
}

TEST(CollectionTableTest, APackageIsDecodedOnceAndAChangedOneAgain) {
  const std::string package = PackTableEntries({MakeTableEntry("shared", {"A"})});
  const CollectionTablePtr table = ShareCollections(package);
  EXPECT_EQ(ShareCollections(std::string(package)), table);
  EXPECT_TRUE(ShareCollections(PackTableEntries({MakeTableEntry("shared", {"B"})}))->at("shared").IsMember("B"));
  EXPECT_FALSE(table->at("shared").IsMember("B"));
  EXPECT_EQ(ShareCollections(package + "\xff"), nullptr);
}

TEST(CollectionTableTest, OnlyTablesThatAreInUseOutliveManyOtherPackages) {
  const std::string package = PackTableEntries({MakeTableEntry("used", {"A"})});
  const CollectionTablePtr used = ShareCollections(package);
  const std::weak_ptr unused = ShareCollections(PackTableEntries({MakeTableEntry("unused", {"A"})}));
  for (const char letter : {'a', 'b', 'c', 'd', 'e', 'f'}) {
    ShareCollections(PackTableEntries({MakeTableEntry(std::string(1 << 20, letter), {"A"})}));
  }
  EXPECT_TRUE(unused.expired());
  EXPECT_EQ(ShareCollections(package), used);
}

}  // namespace
}  // namespace grapevine::validation
