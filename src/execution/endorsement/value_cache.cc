#include "endorsement/value_cache.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "crypto/hash.h"
#include "query/value.h"
#include "wire/decode.h"

namespace grapevine::endorsement {

using base::ByteView;
using base::Result;
using state::Version;

namespace {

// Fabric's cache takes no entry of 64 KiB, of which some 50 bytes are its own.
constexpr std::size_t kMaxCachedBytes = (std::size_t{64} << 10) - 50;
// What is counted for each key besides its name and value, so that the capacity bounds the memory here, too.
constexpr std::size_t kBytesOfCachedKey = 160;
// Deletions are looked for among so many writes of a key, since each takes reading a block.
constexpr std::size_t kMaxWritesLookedAt = 8;

// Returns the last write of each block but the newest. What a block changes again within itself never shows.
std::vector<Version> EarlierOutcomes(const std::vector<Version>& writes) {
  std::vector<Version> outcomes;
  for (std::size_t i = 1; i < writes.size(); ++i) {
    if (writes[i].block != writes[i - 1].block) outcomes.push_back(writes[i]);
  }
  return outcomes;
}

}  // namespace

// ---- One request

std::string CachedForms::NameOf(ByteView collection, ByteView key) const {
  return prefix_ + std::string(collection) + '\0' + std::string(key);
}

Result<std::string> CachedForms::Read(const committer::StateView& state, ByteView collection, ByteView key,
                                      std::optional<state::StoredValue> stored) {
  auto& [name, cached] = *keys_.try_emplace(NameOf(collection, key)).first;
  std::string rebuilt = stored ? query::Rewrite(stored->value) : std::string();
  if (!is_enabled_ || !stored || name.size() + stored->value.size() + stored->metadata.size() >= kMaxCachedBytes) {
    cached.reset();
    return rebuilt;
  }
  if (!stored->metadata.empty()) {
    policies_.since = std::min(policies_.since.value_or(stored->version.block), stored->version.block);
  }
  if (!cached || cached->version < stored->version) {
    Result<bool> is_as_written = cached.has_value();
    if (collection.empty() && rebuilt != stored->value) is_as_written = IsAsWritten(state, key, *stored, cached);
    if (!is_as_written) return std::unexpected(is_as_written.error());
    cached = CachedKey{.version = stored->version, .is_as_written = *is_as_written, .bytes = stored->value.size()};
  }
  return cached->is_as_written ? std::move(stored->value) : std::move(rebuilt);
}

// The public key has not been read since it got its version. Its history tells what has happened meanwhile.
Result<bool> CachedForms::IsAsWritten(const committer::StateView& state, ByteView key, const state::StoredValue& stored,
                                      const std::optional<CachedKey>& cached) {
  GRAPEVINE_TRY(LookForPolicy(state));
  if (!cached && !policies_.since) return false;
  GRAPEVINE_ASSIGN(const auto& writes, state.VersionsOf(chaincode_, key, kMaxWritesLookedAt));
  const auto is_known = [&](const Version& write) { return cached && write <= cached->version; };
  if (writes.empty() || is_known(writes.front())) return cached && cached->is_as_written;  // only its policy is new
  std::vector<Version> earlier = EarlierOutcomes(writes);
  const bool was_read_for_policy = (!stored.metadata.empty() && writes.front() == stored.version) ||
                                   (policies_.since && writes.front().block > *policies_.since);
  if (was_read_for_policy && !earlier.empty()) {
    earlier.resize(1);  // it is enough that the key existed then
  } else if (!cached) {
    return false;
  }
  std::erase_if(earlier, is_known);
  GRAPEVINE_ASSIGN(const auto& changes, state.ReadChanges(chaincode_, key, earlier));
  return std::ranges::all_of(changes, [](const validation::KeyChange& change) { return change.value.has_value(); });
}

Result<void> CachedForms::LookForPolicy(const committer::StateView& state) {
  if (policies_.key.empty() || (policies_.since && *policies_.since <= policies_.height)) return {};
  GRAPEVINE_ASSIGN(const auto& stored, state.Get(policies_.name_space, policies_.key));
  if (stored && !stored->metadata.empty()) policies_.since = policies_.height;
  return {};
}

void CachedForms::NoteDeletion(ByteView collection, ByteView key) {
  if (is_enabled_) keys_[NameOf(collection, key)].reset();
}

void CachedForms::NotePolicy(const committer::StateView& state, ByteView collection, ByteView key) {
  if (!is_enabled_ || !LookForPolicy(state) || policies_.since) return;
  policies_.name_space = collection.empty() ? chaincode_ : state::HashedNamespace(chaincode_, collection);
  policies_.key = collection.empty() ? std::string(key) : crypto::Sha256(key).ToString();
  policies_.height = state.height();
}

// ---- The whole

CachedForms ValueCache::Find(const std::string& channel, const std::string& chaincode,
                             const chaincode::Request& request) const {
  CachedForms forms;
  if (capacity_ == 0) return forms;
  forms.is_enabled_ = true;
  forms.chaincode_ = chaincode;
  forms.prefix_ = channel + '\0' + chaincode + '\0';
  if (const auto found = policies_.find(forms.prefix_); found != policies_.end()) forms.policies_ = found->second;
  using Kind = protos::ChaincodeMessage;
  const auto type = request.type;
  if (type != Kind::GET_STATE && type != Kind::GET_STATE_MULTIPLE && type != Kind::GET_STATE_METADATA) return forms;
  // The requests for one key are the same on the wire as a list of one.
  const auto asked = wire::Decode<protos::GetStateMultiple>(request.payload);
  if (!asked) return forms;
  for (const std::string& key : asked->keys()) {
    std::string name = forms.NameOf(asked->collection(), key);
    if (const auto found = places_.find(name); found != places_.end())
      forms.keys_[std::move(name)] = found->second->key;
  }
  return forms;
}

void ValueCache::Update(CachedForms forms) {
  if (!forms.is_enabled_) return;
  if (const KeyPolicies& learnt = forms.policies_; learnt.since || !learnt.key.empty()) {
    KeyPolicies& known = policies_[forms.prefix_];
    if (!known.since || (learnt.since && *learnt.since < *known.since)) known = learnt;
  }
  for (auto& [name, key] : forms.keys_) {
    if (const auto found = places_.find(name); found != places_.end()) {
      if (key && key->version <= found->second->key.version) continue;
      Remove(found->second);
    }
    if (!key) continue;
    const auto entry = entries_.insert(entries_.end(), {.name = name, .key = *key});
    places_[entry->name] = entry;
    bytes_ += kBytesOfCachedKey + name.size() + key->bytes;
  }
  while (bytes_ > capacity_) Remove(entries_.begin());
}

void ValueCache::Forget(const std::string& channel) {
  const std::string prefix = channel + '\0';
  std::erase_if(policies_, [&](const auto& known) { return known.first.starts_with(prefix); });
  for (auto place = places_.lower_bound(prefix); place != places_.end() && place->first.starts_with(prefix);) {
    Remove((place++)->second);
  }
}

void ValueCache::Remove(Entries::iterator entry) {
  bytes_ -= kBytesOfCachedKey + entry->name.size() + entry->key.bytes;
  places_.erase(entry->name);
  entries_.erase(entry);
}

}  // namespace grapevine::endorsement
