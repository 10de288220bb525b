#include "committer/collection_history.h"

#include <algorithm>
#include <set>

#include "ledger/varint.h"
#include "validation/chaincode_definitions.h"
#include "validation/transaction.h"

namespace grapevine::committer {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr ByteView kFieldsPrefix = "namespaces/fields/";
constexpr ByteView kFieldsEnd = "namespaces/fields0";  // behind all keys with the prefix
constexpr ByteView kSequenceSuffix = "/Sequence";      // written by each definition
constexpr ByteView kCollectionsSuffix = "/Collections";
constexpr ByteView kLegacySuffix = "~collection";
constexpr std::uint32_t kStateDataBytes = 2;

std::string FieldKey(ByteView chaincode, ByteView suffix) {
  return std::string(kFieldsPrefix) + std::string(chaincode) + std::string(suffix);
}

// What the transaction leaves under the key; nothing if it does not write it.
std::optional<std::string> WrittenValue(const state::ReadWriteSet& results, ByteView name_space, ByteView key) {
  std::optional<std::string> value;
  for (const state::NamespaceSet& part : results.namespaces) {
    if (part.name != name_space) continue;
    for (const state::KeyWrite& write : part.writes) {
      if (write.key == key) value = write.is_delete ? ByteView() : write.value;
    }
  }
  return value;
}

}  // namespace

Result<std::string> CollectionHistory::PackageBefore(ByteView chaincode, std::uint64_t block) {
  GRAPEVINE_ASSIGN(const auto& definitions, Find(chaincode));
  const auto newest = definitions->upper_bound(block);
  if (newest == definitions->end() || newest->second == nullptr) return std::string();
  Package& package = *newest->second;
  if (!package.content) {
    GRAPEVINE_ASSIGN(package.content, ReadPackage(package));
  }
  return *package.content;
}

Result<std::vector<std::string>> CollectionHistory::Chaincodes() const {
  std::set<std::string> names;
  auto scanned = blocks_.Scan(validation::kLifecycleNamespace, kFieldsPrefix, kFieldsEnd,
                              [&](ByteView key, const state::StoredValue&) {
                                key.remove_prefix(kFieldsPrefix.size());
                                if (key.ends_with(kSequenceSuffix))
                                  names.emplace(key.substr(0, key.size() - kSequenceSuffix.size()));
                                return true;
                              });
  if (!scanned) return std::unexpected(scanned.error());
  scanned = blocks_.Scan(validation::kLegacyNamespace, {}, {}, [&](ByteView key, const state::StoredValue&) {
    if (!key.ends_with(kLegacySuffix)) names.emplace(key);
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return std::vector<std::string>(names.begin(), names.end());
}

Result<std::vector<std::uint64_t>> CollectionHistory::DefinedIn(ByteView chaincode) {
  GRAPEVINE_ASSIGN(const auto& definitions, Find(chaincode));
  std::vector<std::uint64_t> numbers;
  for (const auto& [number, unused] : *definitions) numbers.push_back(number);
  return numbers;
}

Result<const CollectionHistory::Definitions*> CollectionHistory::Find(ByteView chaincode) {
  if (const auto known = known_.find(chaincode); known != known_.end()) return &known->second;
  if (blocks_.state() == nullptr) return Fail(ErrorCode::kUnavailable, "the world state cannot be read at the moment");
  const std::string name(chaincode);
  Definitions definitions;
  auto added = blocks_.state()->ScanSnapshotCollections(name, [&](const state::CollectionPackage& package) {
    definitions[package.block] = std::make_shared<Package>(Package{{}, {}, {package.block, 0}, package.content});
    return true;
  });
  if (!added) return std::unexpected(added.error());
  const auto earlier = definitions.empty() ? nullptr : definitions.begin()->second;
  added = AddDefinitions(validation::kLegacyNamespace, name, name + std::string(kLegacySuffix), earlier, definitions);
  if (!added) return std::unexpected(added.error());
  added = AddDefinitions(validation::kLifecycleNamespace, FieldKey(name, kSequenceSuffix),
                         FieldKey(name, kCollectionsSuffix), earlier, definitions);
  if (!added) return std::unexpected(added.error());
  return &known_.emplace(name, std::move(definitions)).first->second;
}

Result<void> CollectionHistory::AddDefinitions(ByteView name_space, const std::string& definition_key,
                                               const std::string& package_key, const PackagePtr& earlier,
                                               Definitions& definitions) const {
  GRAPEVINE_ASSIGN(const auto& defined, blocks_.VersionsOf(name_space, definition_key, SIZE_MAX));
  GRAPEVINE_ASSIGN(const auto& written, blocks_.VersionsOf(name_space, package_key, SIZE_MAX));
  std::vector<std::shared_ptr<Package>> packages;
  for (const state::Version& version : written) {
    packages.push_back(std::make_shared<Package>(Package{name_space, package_key, version, {}}));
  }
  // An update that changes no collections does not write them again. Before the first one stands what a snapshot had.
  const auto add = [&](std::uint64_t block) {
    if (blocks_.beginning() != nullptr && block <= blocks_.beginning()->last_block) return;  // The snapshot has it.
    const auto latest =
        std::ranges::find_if(packages, [&](const auto& package) { return package->version.block <= block; });
    definitions[block] = latest == packages.end() ? earlier : *latest;
  };
  for (const state::Version& version : defined) add(version.block);
  for (const state::Version& version : written) add(version.block);
  return {};
}

// Every block with private data needs the newest package, which the world state has.
Result<std::string> CollectionHistory::ReadPackage(const Package& package) const {
  const auto unwrap = [&](ByteView value) {
    const bool is_bare = package.name_space == validation::kLegacyNamespace;
    return std::string(is_bare ? value : ledger::BytesField(value, kStateDataBytes));
  };
  GRAPEVINE_ASSIGN(const auto& newest, blocks_.Get(package.name_space, package.key));
  if (newest && newest->version == package.version) return unwrap(newest->value);
  GRAPEVINE_ASSIGN(const auto& envelope, blocks_.ReadEnvelope({package.version.block, package.version.transaction, 0}));
  if (const auto transaction = validation::ParseTransaction(envelope); transaction.results) {
    if (const auto value = WrittenValue(*transaction.results, package.name_space, package.key)) return unwrap(*value);
  }
  return Fail(ErrorCode::kCorrupt, "block {}, transaction {} does not write {}, as the world state has it",
              package.version.block, package.version.transaction, package.key);
}

}  // namespace grapevine::committer
