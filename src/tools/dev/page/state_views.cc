// The views of chaincodes and their keys, and the search.
#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.h"
#include "base/characters.h"
#include "client/decoding/transaction_decoder.h"
#include "client/printable.h"
#include "client/remote_ledger.h"
#include "crypto/hash.h"
#include "dev/calls/shown_text.h"
#include "dev/page/ledger_views.h"
#include "dev/page/private_writes.h"
#include "dev/page/transaction_describer.h"
#include "privatestore/reading/committed_values.h"
#include "privatestore/sets/collection_policy.h"
#include "privatestore/store/query_guard.h"
#include "validation/chaincode_definitions.h"
#include "validation/key_change.h"

namespace grapevine::tools {

using base::ByteView;
using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr char kNotHeld[] = "(this peer holds only its hash)";
// The start of a page of a collection is this and a key, or else a hash.
constexpr ByteView kHeldKeyMark = "key:";

// Returns the collections that the chaincode defines, and the implicit ones that have keys.
std::vector<std::string> BrowsedCollections(const BrowsedLedger& ledger, const std::string& chaincode) {
  std::vector<std::string> names;
  if (ledger.local() == nullptr) return names;
  validation::ChaincodeDefinitions definitions(ledger.blocks, state::StateDatabase::kLevelDb, false);
  if (const auto* const definition = definitions.Find(chaincode).value_or(nullptr)) {
    for (const auto& [name, unused] : *definition->collections) names.push_back(name);
  }
  for (const std::string& organization : ledger.organizations) {
    const std::string name = std::string(validation::kImplicitCollectionPrefix) + organization;
    // A state that cannot be read is reported by the view that asks for the keys.
    static_cast<void>(
        ledger.blocks.Scan(state::HashedNamespace(chaincode, name), {}, {}, [&](ByteView, const state::StoredValue&) {
          names.push_back(name);
          return false;
        }));
  }
  return names;
}

json KeyRow(json key, const std::string& value, const state::Version& version) {
  key["value"] = value;
  key["version"] = PlaceText(version);
  return key;
}

// Returns a short text at which a list that has ended with `last` goes on with `next`.
std::string StartBetween(ByteView last, ByteView next, const LedgerViewBounds& bounds) {
  const auto common = static_cast<std::size_t>(std::ranges::mismatch(last, next).in2 - next.begin());
  ByteView rest = next;
  while (!rest.empty() && next.size() - rest.size() <= std::max(common, bounds.linked_key_bytes))
    base::TakeCharacter(rest);
  return TypedKey(next.substr(0, next.size() - rest.size()));
}

using VisitStoredKey = std::function<bool(ByteView key, const state::StoredValue& stored)>;
using ScanStoredKeys = std::function<Result<void>(ByteView start, ByteView end, const VisitStoredKey& visit)>;

// Lists keys in their order, from `start` on. `listed` gets the key of each row.
Result<json> ListKeysInOrder(const LedgerViewBounds& bounds, const LedgerQuestion& question, ByteView start,
                             const ScanStoredKeys& scan, std::vector<std::string>& listed) {
  json answer = {{"rows", json::array()}};
  json& rows = answer["rows"];
  std::size_t examined = 0;
  std::size_t read_bytes = 0;
  std::string last;
  const auto visit = [&](ByteView key, const state::StoredValue& stored) {
    const bool is_full =
        rows.size() >= bounds.rows || examined++ >= bounds.examined_keys || read_bytes >= bounds.read_bytes;
    if (is_full && !key.empty()) {  // An empty start would mean the beginning of the list.
      answer["next"] = StartBetween(last, key, bounds);
      return false;
    }
    last = key;
    read_bytes += key.size() + stored.value.size();
    if (!key.contains(question.text)) return true;
    rows.push_back(KeyRow(LinkToKey(key, bounds), ShownValue(stored.value, bounds.row_value_bytes), stored.version));
    listed.emplace_back(key);
    return true;
  };
  // Composite keys begin with a zero byte.
  const ByteView first_plain = question.has_plain_first ? "\x01" : "";
  const bool is_in_composite = !start.empty() && start < first_plain;
  Result<void> scanned;
  if (!is_in_composite) scanned = scan(std::max(start, first_plain), {}, visit);
  if (scanned && question.has_plain_first && !answer.contains("next"))
    scanned = scan(is_in_composite ? start : "", first_plain, visit);
  if (!scanned) return std::unexpected(scanned.error());
  return answer;
}

Result<json> ListPublicKeys(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  const auto scan = [&](ByteView start, ByteView end, const VisitStoredKey& visit) {
    return ledger.blocks.Scan(question.chaincode, start, end, visit);
  };
  std::vector<std::string> listed;
  return ListKeysInOrder(ledger.bounds, question, question.start, scan, listed);
}

// Lists a collection through the index of its keys. It fails unless the peer is a member that lacks no value.
Result<json> ListHeldKeys(const BrowsedLedger& ledger, const LedgerQuestion& question, ByteView first) {
  const auto not_held = Fail(ErrorCode::kNotFound, "this peer holds only the hashes: go back to the first page");
  if (ledger.local() == nullptr || !ledger.private_sets || ledger.private_sets->guard() == nullptr) return not_held;
  const auto held = privatestore::HeldState(*ledger.local(), ledger.private_sets).Freeze();
  const auto terms = held ? privatestore::FindCollection(**held, {question.chaincode, question.collection}, UINT64_MAX)
                          : std::unexpected(held.error());
  if (!terms) return std::unexpected(terms.error());
  if (!*terms || !(*terms)->IsMember(ledger.private_sets->guard()->organization)) return not_held;
  const auto scan = [&](ByteView start, ByteView end, const VisitStoredKey& visit) {
    return (*held)->ScanPrivate(question.chaincode, question.collection, start, end, [&](ByteView key, ByteView value) {
      return visit(key, {.version = {}, .value = std::string(value), .metadata = {}});
    });
  };
  std::vector<std::string> listed;
  auto answer = ListKeysInOrder(ledger.bounds, question, first, scan, listed);
  if (!answer) return answer;
  // The versions are read afterwards, because a scan must not use the state.
  for (std::size_t i = 0; i < listed.size(); ++i) {
    GRAPEVINE_ASSIGN(const auto& hashed,
                     (*held)->KeyOf(question.chaincode, question.collection, crypto::Sha256(listed[i]).view()));
    if (hashed) (*answer)["rows"][i]["version"] = PlaceText({hashed->block, hashed->transaction});
  }
  if (answer->contains("next")) (*answer)["next"] = std::string(kHeldKeyMark) + answer->value("next", "");
  return answer;
}

Result<json> ListHashedKeys(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  const LedgerViewBounds& bounds = ledger.bounds;
  const auto start = base::FromHex(question.start);
  if (!start)
    return Fail(ErrorCode::kInvalid, "in a collection 'start' must be 'key:' and a key, or a hash in hexadecimal");
  // The names of the keys are read afterwards, because a scan must not use the state.
  const std::size_t wanted = question.text.empty() ? bounds.rows : bounds.examined_keys / 10;
  std::vector<std::pair<std::string, state::StoredValue>> hashes;
  const auto scanned = ledger.blocks.Scan(state::HashedNamespace(question.chaincode, question.collection), *start, {},
                                          [&](ByteView key_hash, const state::StoredValue& hashed) {
                                            hashes.emplace_back(key_hash, hashed);
                                            return hashes.size() <= wanted;
                                          });
  if (!scanned) return std::unexpected(scanned.error());
  json answer = {{"rows", json::array()}};
  PrivateWrites writes(ledger);
  for (std::size_t i = 0; i < hashes.size(); ++i) {
    const auto& [key_hash, hashed] = hashes[i];
    const bool is_too_dear =
        writes.is_exhausted() && !writes.HasRead(question.chaincode, question.collection, hashed.version);
    if (i == wanted || answer["rows"].size() >= bounds.rows || is_too_dear) {
      answer["next"] = base::ToHex(key_hash);
      break;
    }
    const auto* const held = writes.Find(question.chaincode, question.collection, hashed.version, key_hash);
    if (!question.text.empty() && held == nullptr) answer["unnamed"] = answer.value("unnamed", 0) + 1;
    if (!question.text.empty() && (held == nullptr || !held->key.contains(question.text))) continue;
    const auto value = writes.FindCurrent(question.chaincode, question.collection, key_hash, hashed);
    answer["rows"].push_back(KeyRow(held != nullptr ? LinkToKey(held->key, bounds) : json{{"key", HashText(key_hash)}},
                                    value ? ShownValue(*value, bounds.row_value_bytes) : kNotHeld, hashed.version));
  }
  return answer;
}

Result<json> ListPrivateKeys(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  const ByteView start = question.start;
  if (start.starts_with(kHeldKeyMark)) return ListHeldKeys(ledger, question, start.substr(kHeldKeyMark.size()));
  if (start.empty()) {
    if (auto held = ListHeldKeys(ledger, question, {})) return held;
  }
  return ListHashedKeys(ledger, question);
}

// Returns the places of a key's changes, more than a page has rows. A public key has the newest first. The store of
// private data has the oldest first, and also knows the transactions that are invalid. `answer` gets a note
// if a remote peer has left changes out.
Result<std::vector<state::Version>> FindKeyChanges(const BrowsedLedger& ledger, const LedgerQuestion& question,
                                                   ByteView key_hash, json& answer) {
  std::vector<state::Version> places;
  const auto take = [&](const state::Version& place) {
    if (place.block < ledger.blocks.height()) places.push_back(place);
    return places.size() <= ledger.bounds.rows;
  };
  Result<void> scanned;
  const state::Version newest = question.from.value_or(state::Version{.block = ledger.blocks.height()});
  if (ledger.remote != nullptr) {
    GRAPEVINE_ASSIGN(const auto& history, ledger.blocks.ReadHistory(question.chaincode, question.key));
    if (!history.is_complete) {
      answer["historyError"] = fmt::format("The peer gives only the newest {} changes. Older ones were not searched.",
                                           history.changes.size());
    }
    for (const validation::KeyChange& change : history.changes) {
      if (change.version > newest) continue;
      if (!take(change.version)) break;
      ledger.remote->Expect(change.version.block);
    }
  } else if (question.collection.empty()) {
    scanned = ledger.local()->state()->HistoryFrom(question.chaincode, question.key, newest, take);
  } else if (ledger.private_sets) {
    scanned = ledger.private_sets->ScanTransactionsWith({question.chaincode, question.collection}, key_hash,
                                                        question.from.value_or(state::Version()), take);
  }
  if (!scanned) return std::unexpected(scanned.error());
  return places;
}

Result<json> ListKeyChanges(const BrowsedLedger& ledger, const LedgerQuestion& question, ByteView key_hash,
                            PrivateWrites& writes) {
  json answer = {{"rows", json::array()}};
  GRAPEVINE_ASSIGN(const auto& places, FindKeyChanges(ledger, question, key_hash, answer));
  TransactionDescriber describer(ledger);
  std::optional<BrowsedBlock> block;
  std::size_t read_bytes = 0;
  for (std::size_t i = 0; i < places.size(); ++i) {
    const state::Version& place = places[i];
    if (i == std::min(ledger.bounds.rows, ledger.bounds.read_blocks) || read_bytes >= ledger.bounds.read_bytes ||
        (i > 0 && (writes.is_exhausted() || ledger.PausesAt(place.block)))) {
      answer["next"] = PlaceText(place);
      break;
    }
    if (place.block < ledger.blocks.first_block()) continue;  // private data can be older than a snapshot
    if (!block || block->view.header.number != place.block) {
      GRAPEVINE_ASSIGN(block, BrowsedBlock::Read(ledger.blocks, place.block));
      read_bytes += block->bytes.size();
    }
    if (place.transaction >= block->codes.size() || block->code(place.transaction) != 0) continue;
    const ByteView envelope = block->view.transactions[place.transaction];
    std::optional<std::string> value;
    if (question.collection.empty()) {
      value = validation::FindKeyChange(envelope, question.chaincode, question.key, place).value.value_or("");
    } else if (const auto* const held = writes.Find(question.chaincode, question.collection, place, key_hash)) {
      value = held->value;
    }
    if (!value) continue;
    json& row = answer["rows"].emplace_back(describer.Summarize(validation::ParseTransaction(envelope), place, 0));
    if (!value->empty()) row["value"] = ShownValue(*value, ledger.bounds.detail_value_bytes);
  }
  return answer;
}

// Adds the keys of a chaincode that begin with the text, also composite ones, and private keys that equal it.
Result<void> SearchKeys(const BrowsedLedger& ledger, const std::string& chaincode, const std::string& text,
                        std::size_t& read_bytes, json& found) {
  const LedgerViewBounds& bounds = ledger.bounds;
  const auto add = [&](ByteView key, const std::string& value, const state::Version& version) -> json& {
    json& row = found.emplace_back(KeyRow(LinkToKey(key, bounds), value, version));
    row["chaincode"] = chaincode;
    return row;
  };
  const std::string key_hash = crypto::Sha256(text).ToString();
  for (const std::string& collection : BrowsedCollections(ledger, chaincode)) {
    GRAPEVINE_ASSIGN(const auto& hashed, ledger.blocks.Get(state::HashedNamespace(chaincode, collection), key_hash));
    if (!hashed) continue;
    const auto value = PrivateWrites(ledger, text).FindCurrent(chaincode, collection, key_hash, *hashed);
    add(text, value ? ShownValue(*value, bounds.row_value_bytes) : kNotHeld, hashed->version)["collection"] =
        collection;
  }
  for (const std::string& prefix : {text, '\0' + text}) {
    auto scanned = ledger.blocks.Scan(chaincode, prefix, prefix + '\xff', [&](ByteView key, const auto& stored) {
      add(key, ShownValue(stored.value, bounds.row_value_bytes), stored.version);
      read_bytes += stored.value.size();
      return found.size() < bounds.rows && read_bytes < bounds.read_bytes;
    });
    if (!scanned) return scanned;
  }
  return {};
}

// Goes through the chaincodes until the answer is full or overdue.
Result<void> SearchChaincodes(const BrowsedLedger& ledger, const LedgerQuestion& question, json& answer) {
  GRAPEVINE_ASSIGN(auto&& chaincodes, ledger.blocks.Chaincodes());
  std::ranges::sort(chaincodes);
  std::size_t read_bytes = 0;
  bool pauses = false;
  for (const std::string& chaincode : chaincodes) {
    if (chaincode < question.chaincode) continue;
    if (pauses) {
      answer["next"] = chaincode;
      answer["notSearched"].push_back("the keys of " + Printable(chaincode) + " and later chaincodes");
      break;
    }
    GRAPEVINE_TRY(SearchKeys(ledger, chaincode, question.text, read_bytes, answer["keys"]));
    if (answer["keys"].size() >= ledger.bounds.rows || read_bytes >= ledger.bounds.read_bytes) answer["more"] = true;
    pauses = answer.contains("more") || (ledger.remote != nullptr && ledger.remote->is_overdue());
  }
  return {};
}

}  // namespace

Result<json> ViewChaincodes(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  GRAPEVINE_ASSIGN(const auto& names, ledger.blocks.Chaincodes());
  const std::string chosen = question.chaincode.empty() && !names.empty() ? names.front() : question.chaincode;
  return json{{"chaincodes", names}, {"chaincode", chosen}, {"collections", BrowsedCollections(ledger, chosen)}};
}

Result<json> ViewKeys(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  if (question.chaincode.empty()) return Fail(ErrorCode::kInvalid, "name the chaincode with 'chaincode'");
  return question.collection.empty() ? ListPublicKeys(ledger, question) : ListPrivateKeys(ledger, question);
}

Result<json> ViewKey(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  if (question.chaincode.empty()) return Fail(ErrorCode::kInvalid, "name the chaincode with 'chaincode'");
  const bool is_private = !question.collection.empty();
  const std::string key_hash = crypto::Sha256(question.key).ToString();
  auto stored = is_private
                    ? ledger.blocks.Get(state::HashedNamespace(question.chaincode, question.collection), key_hash)
                    : ledger.blocks.Get(question.chaincode, question.key);
  if (!stored) return std::unexpected(stored.error());
  PrivateWrites writes(ledger, question.key);
  auto answer = ListKeyChanges(ledger, question, key_hash, writes);
  // A peer may offer keys without their history.
  if (!answer && ledger.local() == nullptr)
    answer = json{{"rows", json::array()}, {"historyError", answer.error().message}};
  if (!answer) return answer;
  (*answer)["key"] = ShownKey(question.key, ledger.bounds.linked_key_bytes);
  (*answer)["first"] = ledger.blocks.first_block();
  if (!*stored) return answer;
  (*answer)["version"] = PlaceText((*stored)->version);
  AddKeyPolicy((*stored)->metadata, *answer);
  const auto value = is_private ? writes.FindCurrent(question.chaincode, question.collection, key_hash, **stored)
                                : std::optional(std::move((*stored)->value));
  const std::size_t max_bytes = ledger.bounds.whole_value_bytes;
  // A text keeps its lines.
  if (value && value->size() <= max_bytes && IsText(*value)) {
    (*answer)["value"] = *value;
  } else {
    (*answer)["value"] = value ? ShownValue(*value, max_bytes) : kNotHeld;
  }
  return answer;
}

Result<json> ViewSearch(const BrowsedLedger& ledger, const LedgerQuestion& question) {
  constexpr std::size_t kMinIdCharacters = 6;
  constexpr std::size_t kWholeIdCharacters = 64;
  const committer::StateView& blocks = ledger.blocks;
  if (question.text.empty()) return Fail(ErrorCode::kInvalid, "name what to search for with 'text'");
  json answer = {{"ids", json::array()}, {"keys", json::array()}, {"notSearched", json::array()}};
  const auto succeeds = [&](const char* what, const auto& result) {
    if (!result && result.error().code != ErrorCode::kNotFound)
      answer["notSearched"].push_back(what + Printable(": " + result.error().message));
    return result.has_value();
  };
  const auto number = base::ParseNumber<std::uint64_t>(question.text);
  if (number && *number >= blocks.first_block() && *number < blocks.height()) answer["block"] = *number;
  const std::string digits = base::ToLower(question.text);
  const auto hash = base::FromHex(digits);
  const bool is_hash = hash && digits.size() == kWholeIdCharacters;
  if (ledger.local() == nullptr) {
    if (is_hash && succeeds("transactions", blocks.FindValidated(digits))) answer["ids"].push_back(digits);
    if (!is_hash) answer["notSearched"].push_back("beginnings of transaction ids");
    answer["notSearched"].push_back("private keys");
  } else if (question.text.size() >= kMinIdCharacters) {
    const auto scanned = ledger.local()->FindTransactionIds(digits, [&](ByteView id) {
      answer["ids"].push_back(Printable(id));
      return answer["ids"].size() < ledger.bounds.rows;
    });
    if (!scanned) return std::unexpected(scanned.error());
  }
  if (is_hash && answer["ids"].empty()) {
    const auto block = blocks.ReadByHash(*hash);
    const auto view = block ? ledger::ParseBlock(*block) : std::unexpected(block.error());
    if (succeeds("hashes of blocks", view)) answer["block"] = view->header.number;
  }
  if (question.only_chain) answer["notSearched"].push_back("keys");
  answer["keysSearched"] =
      !question.only_chain && succeeds("keys", SearchChaincodes(ledger, question, answer)) && !answer.contains("next");
  return answer;
}

}  // namespace grapevine::tools
