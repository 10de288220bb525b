#include "privatedata/custody_model.h"

#include <algorithm>
#include <random>
#include <utility>

#include "base/bytes.h"
#include "wire/field_writer.h"

namespace grapevine::custody {
namespace {

std::string EncodedField(std::uint32_t number, const std::string& content) {
  return wire::FieldWriter().Bytes(number, content).Take();
}

std::string EncodeEntry(const Entry& entry) {
  const std::string key = EncodedField(1, {entry.key});
  if (entry.action == Action::kSetPolicy) return EncodedField(4, key);
  return EncodedField(3, key + (entry.action == Action::kPut ? EncodedField(3, entry.value) : "\x10\x01"));
}

// Random bytes do not compress, so a search finds them in the files of a database. Some values make their sets so
// large that the index copies the others.
std::string UniqueValue(std::size_t number) {
  std::mt19937_64 random(number);
  std::string value(number % 5 == 2 ? 4600 : 16, '\0');
  for (char& byte : value) byte = static_cast<char>(random());
  return value;
}

bool HasExpiredAt(const Set& set, std::uint64_t written, std::uint64_t height) {
  return set.collection == "brief" && written != kNever && written + kBlockToLive + 1 < height;
}

bool HasEntry(const std::map<Place, std::string>& sets, const Entry& entry, const Place& place) {
  const auto found = sets.find(place);
  return found != sets.end() && found->second.contains(entry.bytes);
}

bool HasEntry(const std::map<Place, std::string>& sets, const Entry& entry) {
  return HasEntry(sets, entry, entry.set->place());
}

bool HasValue(const std::map<char, std::string>& values, const Entry& entry) {
  return values.contains(entry.key) && values.at(entry.key) == entry.value;
}

std::string Broken(const std::string& promise, std::size_t peer, const std::string& details) {
  return "promise " + promise + ": peer " + std::to_string(peer) + ", " + details;
}

std::string NameOf(const Place& place) {
  const auto& [block, index, collection] = place;
  return collection + (block == kNever ? " uncommitted" : " " + std::to_string(block) + "." + std::to_string(index));
}

std::string NameOf(const Entry& entry) {
  return std::string{static_cast<char>(entry.action), entry.key} + " of " + NameOf(entry.set->place()) +
         " in network " + std::to_string(entry.set->network);
}

}  // namespace

// ---- The chain

Transaction Model::NewTransaction(std::size_t network, std::string_view actions) {
  Transaction transaction{.name = "tx" + std::to_string(++transactions_)};
  for (const std::string collection : {"brief", "plain"}) {
    Set* set = nullptr;
    std::string policies;
    for (std::size_t i = 0; i + 1 < actions.size(); i += 2) {
      if (CollectionOf(actions[i + 1]) != collection) continue;
      if (set == nullptr) set = transaction.sets.emplace_back(&sets_.emplace_back(Set{network, collection}));
      Entry& entry = entries_.emplace_back(Entry{set, static_cast<Action>(actions[i]), actions[i + 1]});
      if (entry.action == Action::kPut) entry.value = UniqueValue(entries_.size());
      entry.bytes = EncodeEntry(entry);
      (entry.action == Action::kSetPolicy ? policies : set->bytes) += entry.bytes;
      set->entries.push_back(&entry);
    }
    if (set == nullptr) continue;
    set->bytes += policies;
    set->transaction = transaction.name;
    set->members = chains_[network].back().members;
  }
  return transaction;
}

const Block& Model::Order(std::size_t network, std::vector<Transaction> transactions) {
  const std::uint64_t number = height(network);
  Block block{std::move(transactions), chains_[network].back().members, chains_[network].back().state};
  const auto apply = [&](Entry& entry) {
    if (entry.action == Action::kPut) {
      block.state[entry.key] = {&entry, entry.set};
    } else if (entry.action != Action::kSetPolicy) {
      block.state.erase(entry.key);
    } else if (const auto key = block.state.find(entry.key); key != block.state.end()) {
      key->second.version = entry.set;
      key->second.value->renewed = number;
    }
    if (entry.action != Action::kPurge) return;
    for (Entry& old : entries_) {
      if (old.key != entry.key || old.set->network != network || old.set->block == kNever) continue;
      old.purged = std::min(old.purged, number);
    }
  };
  for (std::size_t i = 0; i < block.transactions.size(); ++i) {
    const Transaction& transaction = block.transactions[i];
    if (transaction.members != 0) block.members = transaction.members;
    for (Set* set : transaction.sets) {
      if (transaction.is_duplicate) {
        set->duplicates.emplace(number, i, set->collection);
        continue;
      }
      set->block = number;
      set->index = i;
      if (!transaction.is_valid) continue;
      for (Entry* entry : set->entries) apply(*entry);
    }
  }
  std::erase_if(block.state, [&](const auto& key) {
    return HasExpiredAt(*key.second.version, key.second.version->block, number + 1);
  });
  return chains_[network].emplace_back(std::move(block));
}

std::vector<Place> Model::Places() const {
  std::set<Place> places;
  for (const Set& set : sets_) {
    if (set.block != kNever) places.insert(set.place());
    places.insert(set.duplicates.begin(), set.duplicates.end());
  }
  return {places.begin(), places.end()};
}

bool Model::IsCurrent(const Entry& entry, std::uint64_t at_height) const {
  const auto& state = chains_[entry.set->network][at_height - 1].state;
  return state.contains(entry.key) && state.at(entry.key).value == &entry;
}

bool Model::IsAlive(const Entry& entry) const {
  const std::uint64_t end = height(entry.set->network);
  return entry.purged == kNever && (!HasExpiredAt(*entry.set, entry.set->block, end) || IsCurrent(entry, end));
}

// The members at the time of the block and the present members have a right to a set.
bool Model::IsEntitled(std::size_t peer, const Set& set) const {
  if (set.block == kNever || set.network != peers[peer].folder.ledger.network) return false;
  const std::vector<Block>& chain = chains_[set.network];
  return ((chain[set.block - 1].members | chain.back().members) >> peer & 1) != 0;
}

// Returns the entries that make a set whole. Before the first block these are the keys that have the set's version in
// the snapshot. A Fabric peer with the same snapshot, or a later one, accepts a set only if it has all of its such
// keys.
std::vector<const Entry*> Model::Needed(std::size_t peer, const Set& set) const {
  std::vector<const Entry*> needed;
  if (HasExpiredAt(set, set.block, height(set.network))) return needed;
  const std::uint64_t first = peers[peer].folder.ledger.first;
  for (const Entry* entry : set.entries) {
    if (entry->purged != kNever) continue;
    if (set.block < first) {
      const auto& snapshot = chains_[set.network][first - 1].state;
      if (!snapshot.contains(entry->key) || snapshot.at(entry->key).version != &set) continue;
    }
    needed.push_back(entry);
  }
  return needed;
}

// ---- What the peers were given

bool Model::IsUpToDate(std::size_t peer) const {
  const Extent& ledger = peers[peer].folder.ledger;
  return peers[peer].is_running && ledger.height == height(ledger.network);
}

void Model::Endorse(std::size_t peer, const Transaction& transaction, bool is_acknowledged) {
  for (Set* set : transaction.sets) {
    set->endorsed_at = peers[peer].folder.ledger.height;
    peers[peer].folder.uncommitted.insert(set);
    if (is_acknowledged) peers[peer].folder.endorsed.insert(set->entries.begin(), set->entries.end());
  }
}

std::vector<const Set*> Model::Unordered(std::size_t peer) const {
  std::vector<const Set*> sets;
  for (const Set& set : sets_) {
    if (set.block == kNever && set.network == peers[peer].folder.ledger.network) sets.push_back(&set);
  }
  return sets;
}

std::string Model::CheckPulled(std::size_t asker, std::size_t giver, const std::string& answer) const {
  const Folder& folder = peers[giver].folder;
  for (const Set* set : Unordered(giver)) {
    const bool is_member = ((set->members & chains_[set->network].back().members) >> asker & 1) != 0;
    for (const Entry* entry : set->entries) {
      if (entry->action != Action::kPut || answer.contains(entry->value) == is_member) continue;
      if (!is_member) return Broken("9, a peer that is no member gets an uncommitted value", giver, NameOf(*entry));
      if (folder.endorsed.contains(entry) && !late_.contains(entry) &&
          !IsPurgedSinceEndorsement(*entry, folder.ledger)) {
        return Broken("9, a member does not get an uncommitted value", giver, NameOf(*entry));
      }
    }
  }
  return {};
}

void Model::CatchUp(std::size_t peer) {
  Folder& folder = peers[peer].folder;
  peers[peer].may_be_behind = false;
  folder.ledger.height = height(folder.ledger.network);
  Commit(peer);
}

void Model::Commit(std::size_t peer) {
  Folder& folder = peers[peer].folder;
  std::erase_if(folder.uncommitted, [&](const Set* set) {
    if (set->network != folder.ledger.network || set->block >= folder.ledger.height) return false;
    if ((chains_[set->network][set->block - 1].members >> peer & 1) == 0) {
      for (const Entry* entry : set->entries) folder.endorsed.erase(entry);
    }
    if (set->block >= folder.ledger.first) return true;
    // The peer never sees this block. Only a current value without a policy tells it where the set belongs.
    bool has_place = false;
    for (const Entry* entry : set->entries) {
      if (!IsCurrent(*entry, folder.ledger.first)) folder.endorsed.erase(entry);
      const auto is_policy = [&](const Entry& one) {
        return one.key == entry->key && one.action == Action::kSetPolicy;
      };
      has_place = has_place || (IsCurrent(*entry, folder.ledger.height) && std::ranges::none_of(entries_, is_policy));
    }
    return has_place;
  });
}

bool Model::IsPurgedSinceEndorsement(const Entry& entry, const Extent& ledger) const {
  return std::ranges::any_of(entries_, [&](const Entry& purge) {
    const Set& set = *purge.set;
    return purge.action == Action::kPurge && purge.key == entry.key && set.network == ledger.network &&
           set.block >= std::max(entry.set->endorsed_at, ledger.first) && set.block < ledger.height &&
           chains_[set.network][set.block].transactions[set.index].is_valid;
  });
}

// An uncommitted set does not name its network, so the purges of the peer's present one count.
void Model::PassHour() {
  for (const Entry& entry : entries_) {
    const std::size_t network = entry.set->network;
    if (entry.set->block == kNever && IsPurgedSinceEndorsement(entry, {network, 0, height(network)}))
      late_.insert(&entry);
    for (PeerModel& peer : peers) {
      Folder& folder = peer.folder;
      if (!peer.is_running || peer.is_cut_off || !folder.uncommitted.contains(entry.set)) continue;
      if (!IsPurgedSinceEndorsement(entry, folder.ledger)) continue;
      folder.endorsed.erase(&entry);
      folder.overdue.insert(&entry);
    }
  }
}

// Blocks that the peer never sees may have purged any value that the snapshot does not have.
void Model::Rejoin(std::size_t peer, const Extent& ledger) {
  Folder& folder = peers[peer].folder;
  if (ledger.network != folder.ledger.network || ledger.first > folder.ledger.height || peers[peer].may_be_behind) {
    const auto may_go = [&](const Entry* entry) {
      return entry->set->network == ledger.network && entry->set->block < ledger.first &&
             !IsCurrent(*entry, ledger.first);
    };
    std::erase_if(folder.endorsed, may_go);
    std::erase_if(folder.fetched, may_go);
  }
  folder.ledger = ledger;
}

// ---- The promises

std::string Model::CheckProved(std::size_t peer, const Place& place, std::string rest) const {
  const std::size_t network = peers[peer].folder.ledger.network;
  for (const Set& set : sets_) {
    if (set.network != network || (set.place() != place && !set.duplicates.contains(place))) continue;
    const bool is_reordered = rest.size() == set.bytes.size() && rest != set.bytes;
    for (const Entry* entry : set.entries) {
      if (const auto at = rest.find(entry->bytes); at != std::string::npos) rest.erase(at, entry->bytes.size());
    }
    if (rest.empty() && is_reordered && set.block >= peers[peer].folder.ledger.first) {
      return Broken("2, a whole set has another hash, so Fabric refuses it", peer, NameOf(place));
    }
  }
  return rest.empty() ? "" : Broken("1, a set is not this chain's", peer, NameOf(place));
}

std::string Model::CheckAlways(std::size_t peer, const Observation& seen) const {
  for (const auto* sets : {&seen.to_peers, &seen.to_listeners}) {
    for (const auto& [place, bytes] : *sets) {
      if (auto broken = CheckProved(peer, place, bytes); !broken.empty()) return broken;
    }
  }
  for (const Entry& entry : entries_) {
    const bool has_value = seen.log.contains(entry.value) || seen.log.contains(base::ToHex(entry.value));
    if ((entry.action == Action::kPut && has_value) || seen.log.contains(std::string("key=") + entry.key)) {
      return Broken("4, the log has a private value or key", peer, NameOf(entry));
    }
  }
  const Extent& ledger = peers[peer].folder.ledger;
  const auto& state = chains_[ledger.network][ledger.height - 1].state;
  for (const auto& [key, value] : seen.reads) {
    if (state.contains(key) && state.at(key).value->value == value) continue;
    return Broken("1, a chaincode reads a value that is not current", peer, {key});
  }
  for (const auto& [key, value] : seen.rows) {
    if (state.contains(key) && state.at(key).value->value == value) continue;
    return Broken("6, a range has a value that is not current", peer, {key});
  }
  return CheckStrict(peer, seen.strict);
}

std::string Model::CheckStrict(std::size_t peer, const StrictRanges& ranges) const {
  const Extent& ledger = peers[peer].folder.ledger;
  const Block& last = chains_[ledger.network][ledger.height - 1];
  for (const auto& [collection, range] : ranges) {
    for (const auto& [key, value] : range.rows) {
      if (last.state.contains(key) && last.state.at(key).value->value == value) continue;
      return Broken("6, a range has a value that is not current", peer, {key});
    }
    const bool is_member = (last.members >> peer & 1) != 0;
    const Entry* lacking = nullptr;
    for (const auto& [name, key] : last.state) {
      if (CollectionOf(name) == collection && !(is_member && HasValue(range.rows, *key.value))) lacking = key.value;
    }
    if (range.is_refused && lacking == nullptr) return Broken("7, a complete collection is refused", peer, collection);
    if (!range.is_refused && lacking != nullptr) return Broken("7, a range hides a gap", peer, NameOf(*lacking));
  }
  return {};
}

std::string Model::CheckListeners(std::size_t peer, const Observation& seen) const {
  for (const std::uint64_t block : seen.given_blocks) {
    for (const Transaction& transaction : chains_[peers[peer].folder.ledger.network][block].transactions) {
      for (const Set* set : transaction.sets) {
        if (!transaction.is_valid || transaction.is_duplicate || !IsEntitled(peer, *set)) continue;
        for (const Entry* entry : Needed(peer, *set)) {
          if (entry->action != Action::kPut || HasEntry(seen.to_listeners, *entry)) continue;
          return Broken("8, a listener passes a missing value", peer, NameOf(*entry));
        }
      }
    }
  }
  return {};
}

std::string Model::CheckRemoved(std::size_t peer, const Entry& entry, const Observation& seen) const {
  if (entry.action != Action::kPut) return {};
  const Set& set = *entry.set;
  const Folder& folder = peers[peer].folder;
  if (!seen.stored.contains(entry.value)) {
    return seen.disk.contains(entry.value) ? Broken("4, a deleted value is not erased", peer, NameOf(entry)) : "";
  }
  if (folder.overdue.contains(&entry) && folder.uncommitted.contains(&set)) {
    return Broken("4, an uncommitted set keeps a purged value", peer, NameOf(entry));
  }
  if (set.network != folder.ledger.network || set.block == kNever || folder.uncommitted.contains(&set)) return {};
  if (entry.purged != kNever) {
    const bool is_given = HasEntry(seen.to_peers, entry) || HasEntry(seen.to_listeners, entry);
    return Broken(is_given ? "1, a purged value is given out" : "4, a purged value is stored", peer, NameOf(entry));
  }
  if (HasExpiredAt(set, std::max(set.block, entry.renewed), folder.ledger.height)) {
    return Broken("4, an expired value is stored", peer, NameOf(entry));
  }
  std::uint64_t members = 0;
  for (std::uint64_t i = set.block - 1; i < folder.ledger.height; ++i) members |= chains_[set.network][i].members;
  return (members >> peer & 1) != 0 ? ""
                                    : Broken("4, a peer stores a value without being a member", peer, NameOf(entry));
}

std::string Model::CheckKept(std::size_t peer, const Entry& entry, const Observation& seen) const {
  const Set& set = *entry.set;
  const Folder& folder = peers[peer].folder;
  const auto is_kept = [&](const Entry* one) {
    return (folder.endorsed.contains(one) && !late_.contains(one)) || folder.fetched.contains(one) ||
           (set.network == folder.ledger.network && HasEntry(seen.to_peers, *one));
  };
  if (entry.action != Action::kPut || !IsAlive(entry) || !is_kept(&entry)) return {};
  const bool is_current = IsCurrent(entry, height(set.network));
  const auto broken = [&](const char* how) {
    return Broken(std::string(is_current ? "3, a current value " : "3, a value ") + how, peer, NameOf(entry));
  };
  if (!seen.stored.contains(entry.value)) return broken("is destroyed");
  if (!IsEntitled(peer, set) || folder.uncommitted.contains(&set)) return {};
  if (is_current && !HasValue(seen.reads, entry)) return broken("cannot be read");
  if (is_current && !HasValue(seen.rows, entry)) return broken("is not in a range");
  const auto needed = Needed(peer, set);
  if (std::ranges::count(needed, &entry) == 0) return {};
  const bool is_whole = std::ranges::all_of(needed, is_kept);
  if ((is_current || is_whole) && !HasEntry(seen.to_peers, entry)) return broken("is not given to peers");
  const bool has_block = set.block >= folder.ledger.first;
  return is_whole && has_block && !HasEntry(seen.to_listeners, entry) ? broken("is not given to listeners") : "";
}

std::string Model::CheckArrival(std::size_t peer, const Set& set, const Observations& seen) const {
  const auto takes_part = [&](std::size_t one) {
    return IsUpToDate(one) && !peers[one].is_cut_off && IsEntitled(one, set);
  };
  if (!takes_part(peer)) return {};
  const auto needed = Needed(peer, set);
  for (const Entry* entry : needed) {
    if (entry->action != Action::kPut || HasEntry(seen[peer].to_peers, *entry)) continue;
    for (std::size_t other = 0; other < kPeers; ++other) {
      const auto is_offered = [&](const Entry* one) { return HasEntry(seen[other].to_peers, *one); };
      if (!takes_part(other) || !is_offered(entry)) continue;
      if (IsCurrent(*entry, height(set.network)))
        return Broken("2, a current value does not arrive", peer, NameOf(*entry));
      if (std::ranges::all_of(needed, is_offered))
        return Broken("2, a set does not arrive whole", peer, NameOf(*entry));
    }
  }
  return {};
}

// A snapshot names only the set of a key's last policy, so the holders must send the value's set with it.
std::string Model::CheckArrivalWithPolicy(std::size_t peer, const Observations& seen) const {
  const Extent& ledger = peers[peer].folder.ledger;
  for (const auto& [name, key] : chains_[ledger.network].back().state) {
    if (key.version->block >= ledger.first || HasValue(seen[peer].reads, *key.value)) continue;
    const auto takes_part = [&](std::size_t one) {
      return IsUpToDate(one) && !peers[one].is_cut_off && IsEntitled(one, *key.version) &&
             IsEntitled(one, *key.value->set);
    };
    const Entry& last = **std::ranges::find(key.version->entries, name, &Entry::key);
    for (std::size_t other = 0; other < kPeers && takes_part(peer); ++other) {
      if (takes_part(other) && HasValue(seen[other].reads, *key.value) && HasEntry(seen[other].to_peers, last)) {
        return Broken("2, a value with a later policy does not arrive", peer, NameOf(*key.value));
      }
    }
  }
  return {};
}

// A set that lacks only entries without values may count as missing or as whole.
std::string Model::CheckMissing(std::size_t peer, const Observation& seen) const {
  std::set<Place> unexplained = seen.missing;
  for (const Set& set : sets_) {
    if (set.network != peers[peer].folder.ledger.network || set.block == kNever) continue;
    for (const Entry* entry : set.entries) {
      if (IsCurrent(*entry, height(set.network)) && !HasValue(seen.reads, *entry)) unexplained.erase(set.place());
    }
    for (const Entry* entry : Needed(peer, set)) {
      std::erase_if(unexplained, [&](const Place& place) {
        return set.duplicates.contains(place) && !HasEntry(seen.to_peers, *entry, place);
      });
      if (HasEntry(seen.to_peers, *entry)) continue;
      unexplained.erase(set.place());
      if (entry->action != Action::kPut || !IsEntitled(peer, set) || seen.missing.contains(set.place())) continue;
      return Broken("5, a missing value is not reported", peer, NameOf(*entry));
    }
  }
  // A snapshot names the set of a key's last policy instead of the set that has its value.
  const Extent& ledger = peers[peer].folder.ledger;
  for (const auto& [name, key] : chains_[ledger.network][std::max<std::uint64_t>(ledger.first, 1) - 1].state) {
    if (key.version == key.value->set || HasValue(seen.reads, *key.value)) continue;
    unexplained.erase(key.version->place());
    const bool is_due = IsCurrent(*key.value, ledger.height) && IsEntitled(peer, *key.version) &&
                        !HasExpiredAt(*key.version, key.version->block, ledger.height);
    if (is_due && !seen.missing.contains(key.version->place())) {
      return Broken("5, a value with a later policy is not reported", peer, NameOf(*key.value));
    }
  }
  if (!unexplained.empty()) return Broken("5, a reported set lacks nothing", peer, NameOf(*unexplained.begin()));
  if (seen.missing_count == seen.missing.size()) return {};
  return Broken("5, the count differs from the list", peer,
                std::to_string(seen.missing_count) + " instead of " + std::to_string(seen.missing.size()));
}

std::string Model::CheckSettled(const Observations& seen) {
  for (std::size_t peer = 0; peer < kPeers; ++peer) {
    if (!IsUpToDate(peer)) continue;
    if (!seen[peer].error.empty()) return Broken("3, reads fail", peer, seen[peer].error);
    for (const Entry& entry : entries_) {
      if (auto broken = CheckKept(peer, entry, seen[peer]); !broken.empty()) return broken;
      if (auto broken = CheckRemoved(peer, entry, seen[peer]); !broken.empty()) return broken;
    }
    for (const Set& set : sets_) {
      if (auto broken = CheckArrival(peer, set, seen); !broken.empty()) return broken;
    }
    if (auto broken = CheckArrivalWithPolicy(peer, seen); !broken.empty()) return broken;
    if (auto broken = CheckListeners(peer, seen[peer]); !broken.empty()) return broken;
    if (auto broken = CheckMissing(peer, seen[peer]); !broken.empty()) return broken;
  }
  for (std::size_t peer = 0; peer < kPeers; ++peer) {
    if (!IsUpToDate(peer)) continue;
    for (const Entry& entry : entries_) {
      if (IsEntitled(peer, *entry.set) && HasEntry(seen[peer].to_peers, entry))
        peers[peer].folder.fetched.insert(&entry);
    }
  }
  return {};
}

}  // namespace grapevine::custody
