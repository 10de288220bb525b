#include "privatestore/gathering/set_update.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "privatestore/reading/committed_values.h"
#include "wire/field_writer.h"

namespace grapevine::privatestore {

using base::ByteView;
using base::Result;

Result<std::string> SetUpdate::Load() {
  auto held = store_.Read(place_);
  GRAPEVINE_ASSIGN(auto&& missing, held ? store_.FindMissing(place_) : std::unexpected(held.error()));
  held_ = std::move(*held);
  missing_ = std::move(missing);
  if (!held_) return "";
  // A snapshot says nothing against the keys that it does not have.
  ComparedSet compared = CompareSet(*held_, committed_, [&](const SetEntry&) { return committed_.hash.empty(); });
  content_ = std::move(compared.proved);
  is_exact_ = compared.is_exact;
  return std::move(compared.rest);
}

// A transaction that sets only a key's policy changes its version, so the value is in an older set.
bool SetUpdate::IsInWorldState(const SetEntry& entry) {
  if (!committed_.hash.empty() || entry.value_hash.empty()) return false;
  const auto key = chain_.KeyOf(place_.chaincode, place_.collection, entry.key_hash);
  if (!key) error_ = std::unexpected(key.error());
  if (!key || !*key) return false;
  const std::pair version((*key)->block, (*key)->transaction);
  const std::pair own(place_.block, place_.transaction);
  return version >= own && (*key)->value_hash == entry.value_hash;
}

ComparedSet SetUpdate::Offer(ByteView rwset) {
  ComparedSet compared = CompareSet(rwset, committed_, std::bind_front(&SetUpdate::IsInWorldState, this));
  if (!is_exact_) content_ = compared.is_exact ? std::move(compared.proved) : MergeSets(content_, compared.proved);
  is_exact_ = is_exact_ || compared.is_exact;
  return compared;
}

void SetUpdate::AddProved(ByteView rwset) { content_ = MergeSets(rwset, content_); }

void SetUpdate::NotePolicies(ByteView rwset) {
  if (!committed_.hash.empty()) return;
  for (const std::string& key : KeysWithMetadata(rwset)) policy_keys_[crypto::Sha256(key).ToString()] = {key, true};
}

void SetUpdate::NoteClaimedPolicies(ByteView rwset) {
  for (const std::string& key : KeysWithMetadata(rwset))
    policy_keys_.emplace(crypto::Sha256(key).ToString(), PolicyKey{key});
}

// A key of a snapshot has the version of the transaction that set its policy last, whose set may have no value. That
// set is whole all the same if another one has the value, or if the value is no longer current.
bool SetUpdate::IsExcused(const state::KeyWrite& write) {
  const auto policy = policy_keys_.find(write.key);
  if (policy == policy_keys_.end()) return false;
  const auto current = chain_.KeyOf(place_.chaincode, place_.collection, write.key);
  if (current && (!*current || (*current)->value_hash != write.value)) return policy->second.is_trusted;
  const auto value = current
                         ? CommittedValues(store_, chain_).Find(place_.chaincode, place_.collection, policy->second.key)
                         : std::unexpected(current.error());
  if (!value) error_ = std::unexpected(value.error());
  return value && *value && crypto::Sha256((*value)->value).view() == write.value;
}

bool SetUpdate::IsWhole(const std::vector<const state::KeyWrite*>& needed, const KeyTest& is_purged) const {
  // Endorsers can sign the hash of a set that lacks a value of the transaction, so that hash alone is not enough.
  if (committed_.hash.empty() || is_exact_) return HasWrites(content_, needed, is_purged);
  return IsCommittedSet(content_, committed_, is_purged);
}

// Returns the writes that the set must have. The set keeps the policies that stand in for the others, because they tell
// which older sets another peer needs with this one.
std::vector<const state::KeyWrite*> SetUpdate::TakeExcusedPolicies() {
  if (!committed_.hash.empty()) return committed_.writes;
  NotePolicies(content_);
  for (const std::string& hash : WrittenKeyHashes(content_)) policy_keys_.erase(hash);
  std::vector<const state::KeyWrite*> needed;
  wire::FieldWriter policies;
  for (const state::KeyWrite* write : committed_.writes) {
    if (IsExcused(*write)) {
      const std::string& key = policy_keys_.find(write->key)->second.key;
      policies.Element(kMetadataWritesField, wire::FieldWriter().Bytes(1, key).Take());
    } else {
      needed.push_back(write);
    }
  }
  content_ = MergeSets(content_, policies.Take());
  return needed;
}

// Purges and expiry must find each key that the set has or lacks.
void SetUpdate::IndexKeys() {
  if (!committed_.hash.empty()) return store_.Describe(place_, record_.facts);
  const std::string named = record_.facts.key_hashes + NamedKeyHashes(content_);
  const std::vector<ByteView> hashes = SplitHashes(named);
  SetFacts facts{.key_hashes = {}, .expires_with = record_.facts.expires_with};
  for (const ByteView hash : std::set(hashes.begin(), hashes.end())) facts.key_hashes += hash;
  store_.Describe(place_, facts);
}

Result<SetUpdate::Outcome> SetUpdate::Finish(bool is_wanted) {
  const bool has_purges = store_.HasPurges(place_);
  const KeyTest is_purged = store_.PurgedKeysOf(origin_, error_);
  // The store knows only the purges after a set's place, so a duplicate's record must not name earlier purged keys.
  if (has_purges && origin_ != place_) {
    record_.facts.key_hashes.clear();
    for (const ByteView hash : SplitHashes(committed_.key_hashes))
      record_.facts.key_hashes += is_purged(hash) ? "" : hash;
  }
  // An invalid transaction can repeat the hash of another's set. Purges would not find the keys that it does not name.
  if (is_exact_ && NamedKeyHashes(content_) != committed_.key_hashes) {
    const std::vector<ByteView> hashes = SplitHashes(committed_.key_hashes);
    const std::set named(hashes.begin(), hashes.end());
    content_ = WithoutKeys(content_, [&](ByteView hash) { return !named.contains(hash); });
  }
  const std::vector<const state::KeyWrite*> needed = TakeExcusedPolicies();
  if (has_purges) content_ = WithoutKeys(content_, is_purged);
  const bool is_whole = IsWhole(needed, [&](ByteView hash) { return has_purges && is_purged(hash); });
  if (!error_) return std::unexpected(error_.error());
  for (auto& [copy, removal] : discarded_) {
    store_.Erase(std::move(removal), place_.block, copy.empty() || copy == content_ ? Removal::kNone : Removal::kOther);
  }
  // An empty set is held, as in Fabric, if all of its keys were purged.
  const bool is_held =
      !content_.empty() || (is_whole && (held_ || missing_ || (is_wanted && !committed_.key_hashes.empty())));
  const std::optional<ByteView> kept = is_held ? std::optional<ByteView>(content_) : std::nullopt;
  const bool has_changed = kept != held_;
  if (has_changed) store_.Replace(place_, held_, kept);

  const bool is_outdated = missing_ && (missing_->hash != record_.hash ||
                                        (record_.hash.empty() && missing_->value_hashes != record_.value_hashes));
  const bool is_noted = !is_whole && is_wanted && (!missing_ || is_outdated);
  if (missing_ && (is_whole || store_.IsOver(record_.facts) || (is_outdated && !is_wanted))) {
    store_.EndMissing(place_, /*has_arrived=*/is_whole && has_changed && !content_.empty());
  }
  if (is_noted && missing_) {
    store_.Note(place_, record_);
  } else if (is_noted) {
    GRAPEVINE_ASSIGN(const auto& is_missing, store_.Miss(place_, record_));
    if (!is_missing) return Outcome::kWhole;
  }
  if (is_held && (has_changed || is_noted)) IndexKeys();
  if (is_whole) return Outcome::kWhole;
  return is_noted ? Outcome::kNewlyMissing : Outcome::kIncomplete;
}

}  // namespace grapevine::privatestore
