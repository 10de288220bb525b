#include "datafolder/takeover/fabric_values_import.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "crypto/hash.h"
#include "datafolder/takeover/import_step.h"
#include "ledger/block_files.h"
#include "ledger/transaction_codes.h"
#include "privatestore/reading/value_finder.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/sets/set_proof.h"
#include "privatestore/store/imported_sets.h"
#include "privatestore/store/value_entries.h"
#include "validation/validation_code.h"
#include "wire/field_writer.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::Result;
using privatestore::CollectionName;
using privatestore::SetPlace;

namespace {

// Values are written together until they have so many bytes.
constexpr std::size_t kRenewedGroupBytes = std::size_t{4} << 20;
constexpr std::size_t kComparedKeysAtOnce = 10'000;

SetPlace PlaceAtVersion(const CollectionName& collection, const state::Version& version) {
  return {version.block, version.transaction, collection.first, collection.second};
}

class RenewedValueImporter {
 public:
  RenewedValueImporter(const FabricFolder& from, const FabricLedger& ledger, const base::KeyValueIndex& state,
                       base::KeyValueIndex& store, const ImportControl& control)
      : from_(from), ledger_(ledger), state_(state), store_(store), control_(control) {}

  Result<std::uint64_t> Run(std::uint64_t first_block) {
    ImportStep step(control_, channel_, "comparing private value");
    std::uint64_t number = 0;
    auto done = ForEachFabricValue(state_, channel_, [&](const FabricPrivateValue& value) -> Result<void> {
      if (value.version.block < first_block || value.version.block >= ledger_.height) return {};
      auto goes_on = step.Reach(++number);
      return goes_on ? Compare(value) : goes_on;
    });
    if (done) done = SearchBlocks();
    if (done) done = Import();
    if (!done) return std::unexpected(done.error());
    return lacking_.size();
  }

 private:
  struct Lacking {
    std::string key;
    std::string value_hash;
    state::Version version;
    std::optional<state::Version> origin;  // This transaction wrote the value.
  };

  // The keys of one set often follow each other, so the hashes of the last set are kept.
  Result<bool> IsInFabricSet(const SetPlace& place, const std::string& hashes) {
    if (place != recent_place_) {
      GRAPEVINE_ASSIGN(const auto& rwset, from_.FindPrivateSet(channel_, place));
      recent_place_ = place;
      recent_hashes_.clear();
      for (const auto& write : privatestore::WrittenValuesOf(rwset ? ByteView(*rwset) : ByteView())) {
        recent_hashes_.insert(privatestore::HashKeyAndValue(write.key, write.value));
      }
    }
    return recent_hashes_.contains(hashes);
  }

  Result<void> Compare(const FabricPrivateValue& value) {
    const committer::HashedKey key{crypto::Sha256(value.key).ToString(), crypto::Sha256(value.value).ToString()};
    const SetPlace place = PlaceAtVersion(value.collection, value.version);
    auto is_settled = IsInFabricSet(place, key.key_hash + key.value_hash);
    if (is_settled && !*is_settled) is_settled = committed_.WasPurged(place, key.key_hash);
    if (!is_settled) return std::unexpected(is_settled.error());
    if (*is_settled) return {};
    GRAPEVINE_ASSIGN(const auto& held,
                     privatestore::ValueFinder(committed_, value.collection).Find(key, value.version));
    if (held) return {};
    GRAPEVINE_ASSIGN(const auto& origin, FindInKeyIndex(value, key));
    GRAPEVINE_ASSIGN(const auto& is_imported,
                     origin ? imported_.Has(PlaceAtVersion(value.collection, *origin)) : false);
    if (is_imported) return {};
    lacking_[{value.collection, key.key_hash}] = {std::string(value.key), key.value_hash, value.version, origin};
    return {};
  }

  // Returns the last set of the Fabric peer that has the value, unless that has expired.
  Result<std::optional<state::Version>> FindInKeyIndex(const FabricPrivateValue& value,
                                                       const committer::HashedKey& key) {
    const std::string prefix = FabricKeyIndexPrefix(channel_, value.collection) + key.key_hash;
    std::vector<state::Version> versions;
    const auto scanned = from_.private_store().Scan(prefix, [&](ByteView entry, ByteView) {
      entry.remove_prefix(prefix.size());
      if (const auto version = TakeFabricVersion(entry); version && *version < value.version) {
        versions.push_back(*version);
      }
      return true;
    });
    if (!scanned) return std::unexpected(scanned.error());
    for (; !versions.empty(); versions.pop_back()) {
      GRAPEVINE_ASSIGN(const auto& is_there,
                       IsInFabricSet(PlaceAtVersion(value.collection, versions.back()), key.key_hash + key.value_hash));
      if (is_there) return versions.back();
    }
    return std::nullopt;
  }

  // Reads the block files from the newest one back, until each value has its origin.
  Result<void> SearchBlocks() {
    const auto has_all = [&] {
      return std::ranges::all_of(lacking_, [](const auto& entry) { return entry.second.origin.has_value(); });
    };
    if (has_all()) return {};
    const std::string folder = from_.BlocksOf(channel_);
    GRAPEVINE_ASSIGN(auto&& numbers, ledger::ListBlockFiles(from_.files(), folder));
    ImportStep step(control_, channel_, "searching for the origin of private values in block file");
    for (; !numbers.empty() && !has_all(); numbers.pop_back()) {
      auto done = step.Reach(numbers.back());
      if (!done) return done;
      done = VisitFabricBlocks(from_.files(), ledger::BlockFilePath(folder, numbers.back()), [&](const auto& block) {
        NoteOrigins(block);
        return true;
      });
      if (!done) return done;
    }
    return {};
  }

  void NoteOrigins(const ledger::BlockView& block) {
    const ByteView codes = ledger::TransactionCodes(block).value_or("");
    for (std::size_t i = 0; i < codes.size(); ++i) {
      if (static_cast<validation::Code>(codes[i]) != validation::Code::kValid) continue;
      const state::Version version{block.header.number, i};
      const validation::Transaction transaction = validation::ParseTransaction(block.transactions[i]);
      for (const privatestore::CommittedSet& set : privatestore::FindCommittedSets(transaction)) {
        const CollectionName collection(set.chaincode, set.collection);
        for (const state::KeyWrite* write : set.writes) {
          const auto found = lacking_.find({collection, std::string(write->key)});
          if (found == lacking_.end() || write->value != found->second.value_hash) continue;
          Lacking& value = found->second;
          if (version <= value.version && value.origin < version) value.origin = version;
        }
      }
    }
  }

  // A value without an origin precedes the Fabric peer's snapshot. The world state proves it at any place before that,
  // so each one gets a place of its own in the first block.
  Result<void> Import() {
    std::map<SetPlace, std::vector<ByteView>> keys;
    for (const auto& [name, value] : lacking_) {
      keys[PlaceAtVersion(name.first, value.origin.value_or(state::Version{1, keys.size()}))].push_back(value.key);
    }
    base::IndexBatch batch;
    std::size_t bytes = 0;
    for (auto& [place, names] : keys) {
      std::ranges::sort(names);
      GRAPEVINE_ASSIGN(const auto& rwset, MakeSet(place, names));
      imported_.Add(place, rwset, batch);
      bytes += rwset.size();
      if (bytes < kRenewedGroupBytes) continue;
      bytes = 0;
      GRAPEVINE_TRY(store_.Write(std::exchange(batch, {}), true));
    }
    return batch.changes.empty() ? Result<void>() : store_.Write(batch, true);
  }

  // Returns the set that is imported at this place, with the current values of these keys.
  Result<std::string> MakeSet(const SetPlace& place, const std::vector<ByteView>& keys) const {
    const std::string prefix = FabricValuesPrefix(channel_, privatestore::CollectionOf(place));
    wire::FieldWriter rwset;
    for (const ByteView key : keys) {
      const std::string path = prefix + std::string(key);
      GRAPEVINE_ASSIGN(const auto& record, state_.Get(path));
      GRAPEVINE_ASSIGN(const auto& value, ParseFabricValue(channel_, path, record ? ByteView(*record) : ByteView()));
      rwset.Element(privatestore::kWritesField, wire::FieldWriter().Bytes(1, key).Bytes(3, value.value).Take());
    }
    GRAPEVINE_ASSIGN(auto&& waiting, imported_.Read(place.block));
    return privatestore::MergeSets(waiting[place], rwset.Take());
  }

  const FabricFolder& from_;
  const FabricLedger& ledger_;
  const base::KeyValueIndex& state_;
  base::KeyValueIndex& store_;
  const ImportControl& control_;
  const std::string& channel_ = ledger_.channel;
  const privatestore::CommittedStore committed_{store_, channel_};
  const privatestore::ImportedSets imported_{store_, channel_};
  std::map<std::pair<CollectionName, std::string>, Lacking> lacking_;  // The second part of a key is its hash.
  SetPlace recent_place_;
  std::set<std::string> recent_hashes_;
};

// Returns the live keys that lack their values, by their hashes. It leaves out those whose sets are known to be
// missing, because the import has searched the Fabric peer's store for these.
Result<std::map<std::string, committer::HashedKey>> FindKeysWithoutSet(const privatestore::CommittedReader& sets,
                                                                       const committer::StateView& state,
                                                                       const CollectionName& collection) {
  std::map<std::string, committer::HashedKey> lacking;
  privatestore::ValueFinder values(sets, collection);
  for (std::string after;;) {
    GRAPEVINE_ASSIGN(const auto& keys, state.KeysOf(collection.first, collection.second, after, kComparedKeysAtOnce));
    if (keys.empty()) return lacking;
    after = keys.back().key_hash;
    for (const committer::HashedKey& key : keys) {
      GRAPEVINE_ASSIGN(const auto& held, values.Find(key, {key.block, key.transaction}));
      if (held) continue;
      GRAPEVINE_ASSIGN(const auto& missing, sets.FindMissing(PlaceAtVersion(collection, {key.block, key.transaction})));
      if (!missing) lacking.emplace(key.key_hash, key);
    }
  }
}

// Only a key with a limited lifetime and a policy can outlive its set.
Result<bool> MayOutliveSets(const committer::StateView& state, const CollectionName& collection) {
  GRAPEVINE_ASSIGN(const auto& terms, privatestore::FindCollection(state, collection, state.height()));
  if (!terms || terms->block_to_live == 0) return false;
  return state.MayHaveMetadata(state::HashedNamespace(collection.first, collection.second));
}

}  // namespace

Result<std::uint64_t> ImportRenewedValues(const FabricFolder& from, const FabricLedger& ledger,
                                          std::uint64_t first_block, base::KeyValueIndex& store,
                                          const ImportControl& control) {
  const auto state = from.OpenState();
  if (!state) {
    return base::Wrap(state.error(),
                      "the Fabric peer's world state cannot be compared (restore it, or let that peer rebuild it)");
  }
  return *state == nullptr ? 0 : RenewedValueImporter(from, ledger, **state, store, control).Run(first_block);
}

Result<std::map<CollectionName, std::uint64_t>> CountValuesLeftBehind(const FabricFolder& from,
                                                                      const std::string& channel,
                                                                      const privatestore::CommittedReader& sets,
                                                                      const committer::StateView& state,
                                                                      const std::set<CollectionName>& collections) {
  std::map<CollectionName, std::uint64_t> counts;
  std::map<CollectionName, std::map<std::string, committer::HashedKey>> lacking;
  for (const CollectionName& collection : collections) {
    GRAPEVINE_ASSIGN(const auto& may_outlive, MayOutliveSets(state, collection));
    if (!may_outlive) continue;
    GRAPEVINE_ASSIGN(auto&& keys, FindKeysWithoutSet(sets, state, collection));
    if (keys.empty()) continue;
    counts[collection] = keys.size();
    lacking[collection] = std::move(keys);
  }
  if (counts.empty() || UsesCouchDb(from.folder())) return counts;
  counts.clear();
  GRAPEVINE_ASSIGN(const auto& theirs, from.OpenState());
  if (theirs == nullptr) return counts;
  // A value with a later version than the node's state comes with the next import.
  const auto read = ForEachFabricValue(*theirs, channel, [&](const FabricPrivateValue& value) -> Result<void> {
    const auto keys = lacking.find(value.collection);
    if (keys == lacking.end() || value.version.block >= state.height()) return {};
    const auto key = keys->second.find(crypto::Sha256(value.key).ToString());
    if (key != keys->second.end() && key->second.value_hash == crypto::Sha256(value.value).view()) {
      ++counts[value.collection];
    }
    return {};
  });
  if (!read) return std::unexpected(read.error());
  return counts;
}

}  // namespace grapevine::datafolder
