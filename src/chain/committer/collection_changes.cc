#include "committer/collection_changes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <set>
#include <utility>

#include "ledger/varint.h"
#include "peer/collection.pb.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::committer {

namespace {

void AddSignersOfRule(const common::SignaturePolicy& rule, std::set<int>& signers) {
  if (!rule.has_n_out_of()) signers.insert(rule.signed_by());
  for (const common::SignaturePolicy& part : rule.n_out_of().rules()) AddSignersOfRule(part, signers);
}

// Lists what each collection of a stored definition grants. A member policy admits any one of its principals.
std::set<std::pair<std::string, std::string>> GrantsOfCollections(base::ByteView state_data) {
  constexpr std::uint32_t kPackageField = 2;
  std::set<std::pair<std::string, std::string>> grants;
  protos::CollectionConfigPackage package;
  if (!package.ParseFromString(std::string(ledger::BytesField(state_data, kPackageField)))) return grants;
  for (const protos::CollectionConfig& config : package.config()) {
    const protos::StaticCollectionConfig& collection = config.static_collection_config();
    if (!collection.member_only_read()) grants.emplace(collection.name(), "all read");
    if (!collection.member_only_write()) grants.emplace(collection.name(), "all write");
    const auto& policy = collection.member_orgs_policy().signature_policy();
    std::set<int> signers;
    AddSignersOfRule(policy.rule(), signers);
    for (int index = 0; const auto& principal : policy.identities()) {
      if (signers.contains(index++)) grants.emplace(collection.name(), "signer " + principal.SerializeAsString());
      grants.emplace(collection.name(), "member " + principal.SerializeAsString());
    }
  }
  return grants;
}

}  // namespace

bool RevokesCollectionAccess(const state::UpdateBatch& updates, const state::StateReader& earlier) {
  const auto definitions = updates.find(validation::kLifecycleNamespace);
  if (definitions == updates.end()) return false;
  return std::ranges::any_of(definitions->second.keys.All(), [&](const state::ChangedKey& write) {
    if (!write.key.ends_with("/Collections")) return false;
    const auto old = earlier.Get(validation::kLifecycleNamespace, write.key);
    if (!old) return true;
    if (*old) return !std::ranges::includes(GrantsOfCollections(write.value), GrantsOfCollections((*old)->value));
    // A first definition may replace collections of the legacy lifecycle.
    const std::string path(write.key.substr(0, write.key.rfind('/')));
    const auto legacy = earlier.Get("lscc", path.substr(path.rfind('/') + 1) + "~collection");
    return !legacy || legacy->has_value();
  });
}

std::vector<std::string> FindCollectionChanges(base::ByteView block) {
  // The key is namespaces/fields/NAME/Collections. In a write, the tag of the field `value` follows it.
  constexpr base::ByteView kWrittenKeyEnd = "/Collections\x1a";
  constexpr std::size_t kMaxNames = 16;
  constexpr std::size_t kMaxNameBytes = 256;
  std::vector<std::string> names;
  while (const void* found = memmem(block.data(), block.size(), kWrittenKeyEnd.data(), kWrittenKeyEnd.size())) {
    const base::ByteView before = block.substr(0, static_cast<const char*>(found) - block.data());
    const base::ByteView name = before.substr(before.rfind('/') + 1);
    if (names.size() == kMaxNames || name.size() > kMaxNameBytes) return {std::string()};
    names.emplace_back(name);
    block.remove_prefix(before.size() + kWrittenKeyEnd.size());
  }
  return names;
}

}  // namespace grapevine::committer
