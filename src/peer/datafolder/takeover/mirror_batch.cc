#include "datafolder/takeover/mirror_batch.h"

#include "crypto/hash.h"
#include "os/read_file.h"
#include "privatestore/sets/committed_sets.h"
#include "privatestore/sets/private_set.h"
#include "privatestore/sets/set_proof.h"
#include "validation/parsed_block.h"

namespace grapevine::datafolder {

using base::ByteView;
using base::Result;
using privatestore::SetPlace;

namespace {

constexpr std::size_t kMirrorBatchBytes = std::size_t{16} << 20;
constexpr std::size_t kMirrorBatchChanges = 100'000;
// An entry's name has this much of the hash of its record's key, to tell the entries of one transaction apart.
constexpr std::size_t kMirrorNameBytes = 8;

}  // namespace

std::string MirrorKey(const std::string& channel, MirrorRecord kind, ByteView rest) {
  return channel + '\0' + 'G' + '\0' + std::string(kOwnTransientEntry) + static_cast<char>(kind) + std::string(rest);
}

std::string LastOpeningOf(const std::string& folder) {
  return runtime::ReadTextFile(folder + "/CURRENT", "the name of a manifest").value_or("");
}

Result<bool> HasOnlyMirrorEntries(const base::KeyValueIndex& store, const std::string& channel,
                                  const std::string& opening) {
  GRAPEVINE_ASSIGN(const auto& record, store.Get(MirrorKey(channel, MirrorRecord::kOnlyOwn)));
  return !opening.empty() && record == opening;
}

std::string TrimmedKey(const SetPlace& place) {
  return privatestore::CollectionKey({place.chaincode, place.collection}) +
         privatestore::VersionKey(place.block, place.transaction);
}

Result<void> MirrorBatch::LoadBlock(std::uint64_t number) {
  if (block_ == number) return {};
  GRAPEVINE_ASSIGN(auto&& bytes, read_block_(number));
  GRAPEVINE_ASSIGN(const auto& block, validation::ParsedBlock::Parse(std::move(bytes)));
  block_ = number;
  block_sets_.clear();
  for (std::size_t i = 0; i < block.transactions.size(); ++i) {
    const validation::Transaction& transaction = block.transactions[i];
    for (const privatestore::CommittedSet& set : privatestore::FindCommittedSets(transaction)) {
      block_sets_.try_emplace({number, i, std::string(set.chaincode), std::string(set.collection)},
                              BlockSet{.tx_id = std::string(transaction.id), .hash = std::string(set.hash)});
    }
  }
  return {};
}

Result<bool> MirrorBatch::AddCommitted(const SetPlace& place, ByteView rwset) {
  const std::string rest = privatestore::PlaceKey(place);
  const bool has_keys = privatestore::HasKeys(rwset);
  if (has_keys) {
    GRAPEVINE_TRY(LoadBlock(place.block));
    const auto found = block_sets_.find(place);
    if (found == block_sets_.end()) return true;  // The set is of another chain, and the peer is about to hide it.
    if (crypto::Sha256(rwset).view() == found->second.hash) {
      GRAPEVINE_ASSIGN(const auto& earlier, Find(MirrorRecord::kCommitted, rest));
      if (earlier && earlier->tx_id != found->second.tx_id) Remove(*earlier);  // It is of another chain.
      committed_ids_.insert(found->second.tx_id);
      Add(MirrorRecord::kCommitted, rest,
          {.name = {found->second.tx_id, place.chaincode, place.collection},
           .rwset = base::Bytes::Copy(rwset),
           .collection_configs = {},
           .height = place.block,
           .sender = {}});
      return true;
    }
  }
  return LeaveOut(place, has_keys);
}

Result<bool> MirrorBatch::KeepCommitted(const SetPlace& place, ByteView rwset) {
  GRAPEVINE_ASSIGN(const auto& copy, Read(MirrorRecord::kCommitted, privatestore::PlaceKey(place)));
  if (copy == rwset) return true;
  return LeaveOut(place, privatestore::HasKeys(rwset));
}

// Returns whether the Fabric peer can do without the set.
Result<bool> MirrorBatch::LeaveOut(const SetPlace& place, bool has_keys) {
  GRAPEVINE_TRY(EraseCommitted(place));
  if (has_keys) {
    PutRecord(MirrorRecord::kTrimmed, TrimmedKey(place), "");
    needs_sync_ = true;
  } else {
    DeleteRecord(MirrorRecord::kTrimmed, TrimmedKey(place));
  }
  return !has_keys;
}

void MirrorBatch::AddPending(const std::string& id, const privatestore::PushedSet& set) {
  Add(MirrorRecord::kPending, id, set);
}

void MirrorBatch::Add(MirrorRecord kind, ByteView rest, const privatestore::PushedSet& set) {
  // No valid transaction has such an id, and the key would not decode.
  if (set.name.tx_id.contains('\0')) return;
  const std::string key = MirrorKey(channel_, kind, rest);
  const TransientEntry entry{
      .tx_id = set.name.tx_id,
      .name = std::string(kMirrorEntry) + base::ToHex(crypto::Sha256(key).view().substr(0, kMirrorNameBytes)),
      .height = set.height};
  PutTransientEntry(changes_, channel_, entry, set);
  changes_.Put(key, entry.Encode());
  bytes_ += set.size();
  last_erased_.clear();
  needs_sync_ = true;
}

Result<std::optional<TransientEntry>> MirrorBatch::Find(MirrorRecord kind, ByteView rest) const {
  GRAPEVINE_ASSIGN(const auto& record, store_.Get(MirrorKey(channel_, kind, rest)));
  return record ? TransientEntry::Decode(*record) : std::nullopt;
}

Result<std::optional<std::string>> MirrorBatch::Read(MirrorRecord kind, ByteView rest) const {
  GRAPEVINE_ASSIGN(const auto& entry, Find(kind, rest));
  if (!entry) return std::nullopt;
  GRAPEVINE_ASSIGN(const auto& sets, ReadTransientEntry(store_, channel_, *entry));
  if (sets.empty()) return std::nullopt;
  return sets.front().rwset.ToString();
}

Result<void> MirrorBatch::EraseCommitted(const SetPlace& place) {
  const std::string rest = privatestore::PlaceKey(place);
  if (std::exchange(last_erased_, rest) == rest) return {};
  GRAPEVINE_ASSIGN(const auto& entry, Find(MirrorRecord::kCommitted, rest));
  if (!entry) return {};
  DeleteTransientEntry(changes_, channel_, *entry);
  DeleteRecord(MirrorRecord::kCommitted, rest);
  PutRecord(MirrorRecord::kErase, entry->tx_id.substr(0, erased_id_digits_), "");
  needs_sync_ = true;
  return {};
}

Result<void> MirrorBatch::Remove(MirrorRecord kind, ByteView rest) {
  GRAPEVINE_ASSIGN(const auto& entry, Find(kind, rest));
  if (!entry) return {};
  Remove(*entry);
  DeleteRecord(kind, rest);
  return {};
}

void MirrorBatch::Remove(const TransientEntry& entry) {
  DeleteTransientEntry(changes_, channel_, entry);
  if (committed_ids_.contains(entry.tx_id)) return;
  PutRecord(MirrorRecord::kErase, entry.tx_id.substr(0, kErasedIdDigits), "");
}

void MirrorBatch::PutRecord(MirrorRecord kind, ByteView rest, std::string value) {
  changes_.Put(MirrorKey(channel_, kind, rest), std::move(value));
}

void MirrorBatch::DeleteRecord(MirrorRecord kind, ByteView rest) { changes_.Delete(MirrorKey(channel_, kind, rest)); }

bool MirrorBatch::is_full() const {
  return bytes_ >= kMirrorBatchBytes || changes_.changes.size() >= kMirrorBatchChanges;
}

Result<void> MirrorBatch::Write() {
  if (changes_.changes.empty()) return {};
  bytes_ = 0;
  committed_ids_.clear();
  return store_.Write(std::exchange(changes_, {}), std::exchange(needs_sync_, false));
}

}  // namespace grapevine::datafolder
