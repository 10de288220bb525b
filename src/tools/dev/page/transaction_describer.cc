#include "dev/page/transaction_describer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "client/decoding/transaction_decoder.h"
#include "client/printable.h"
#include "dev/calls/shown_text.h"
#include "msp/serialized_identity.h"
#include "validation/chaincode_definitions.h"
#include "validation/key_change.h"

namespace grapevine::tools {

using base::ByteView;
using nlohmann::json;

namespace {

std::string VersionText(const std::optional<state::Version>& version) {
  return version ? fmt::format("block {}, transaction {}", version->block, version->transaction) : "not there";
}

std::string PolicyOfKey(const state::MetadataWrite& write) {
  const std::string policy = validation::KeyPolicyIn(write.Stored());
  return policy.empty() ? "no policy of its own" : "policy " + SignaturePolicyText(policy);
}

// Tells whether the page can get the value as a whole JSON object or array.
bool IsComparedByFields(ByteView value, const LedgerViewBounds& bounds) {
  return (value.starts_with('{') || value.starts_with('[')) && value.size() <= bounds.detail_value_bytes;
}

}  // namespace

json LinkToKey(ByteView key, const LedgerViewBounds& bounds) {
  json link = {{"key", ShownKey(key, bounds.linked_key_bytes)}};
  if (key.size() <= bounds.linked_key_bytes) link["link"] = TypedKey(key);
  return link;
}

json TransactionDescriber::Outline(const validation::Transaction& transaction, state::Version place,
                                   std::uint8_t code) {
  const std::size_t max_bytes = ledger_.bounds.row_value_bytes;
  const auto creator = msp::ParseSerializedIdentity(transaction.creator);
  json row = {
      {"block", place.block}, {"transaction", place.transaction}, {"time", TimeOf(transaction)}, {"valid", code == 0}};
  row["mspId"] = creator ? ShownValue(creator->msp_id, max_bytes) : "";
  if (transaction.chaincode) row["chaincode"] = ShownValue(transaction.chaincode->name, max_bytes);
  return row;
}

json TransactionDescriber::Summarize(const validation::Transaction& transaction, state::Version place,
                                     std::uint8_t code) {
  const std::size_t max_bytes = ledger_.bounds.row_value_bytes;
  json row = Outline(transaction, place, code);
  row["id"] = ShownValue(transaction.id, max_bytes);
  row["codeName"] = validation::CodeName(code);
  row["creator"] = NameOf(transaction.creator);
  if (!transaction.chaincode) return row;
  const std::vector<std::string> arguments = ArgumentsOf(transaction);
  if (!arguments.empty()) row["function"] = ShownValue(arguments.front(), max_bytes);
  std::string summary;
  for (std::size_t i = 1; i < arguments.size() && summary.size() < max_bytes; ++i) {
    if (i > 1) summary += ", ";
    summary += ShownValue(arguments[i], max_bytes);
  }
  const json definition = DecodeDefinition(transaction);
  row["summary"] = definition.is_null() ? summary : ShownValue(DefinitionTitle(definition), max_bytes);
  if (const auto event = validation::ParseEvent(transaction.event); event && !event->name.empty()) {
    row["eventName"] = ShownValue(event->name, max_bytes);
    row["eventPayload"] = ShownValue(event->payload, max_bytes);
  }
  return row;
}

json TransactionDescriber::Describe(const validation::Transaction& transaction, state::Version place,
                                    std::uint8_t code) {
  place_ = place;
  code_ = code;
  changers_.clear();
  described_ = Summarize(transaction, place, code);
  for (const char* list : {"reasons", "endorsers", "arguments", "reads", "writes"}) described_[list] = json::array();
  if (code != 0) described_["reasons"].push_back(validation::DescribeOutcome(code));
  if (IsPolicyFailure(code)) ExplainPolicyFailure();
  for (const validation::Endorsement& endorsement : transaction.endorsements) {
    if (Takes("endorsers")) described_["endorsers"].push_back(NameOf(endorsement.endorser));
  }
  const std::vector<std::string> arguments = ArgumentsOf(transaction);
  AddDecoded(ledger_.blocks, place.block, transaction, described_);
  for (std::size_t i = 1; i < arguments.size(); ++i) {
    if (Takes("arguments")) described_["arguments"].push_back(Shown(arguments[i], described_.contains("undecoded")));
  }
  if (const auto event = validation::ParseEvent(transaction.event); event && !event->name.empty()) {
    described_["event"] = Shown(event->name) + " " + Shown(event->payload);
  }
  const std::string response = ResponseOf(transaction);
  if (!response.empty()) described_["response"] = Shown(response);
  if (!transaction.results) return std::move(described_);
  if (IsConflict(code)) ExplainConflicts(*transaction.results);
  for (const state::NamespaceSet& set : transaction.results->namespaces) {
    // Every transaction reads the definition of its chaincode, which matters only if that has changed.
    const bool is_routine =
        set.name == validation::kLifecycleNamespace && transaction.chaincode && transaction.chaincode->name != set.name;
    AddReads(set, is_routine);
    AddWrites(set);
    for (const state::CollectionSet& collection : set.collections) AddCollection(set.name, collection, is_routine);
  }
  return std::move(described_);
}

// Adds the name of a private key if this peer holds it.
void TransactionDescriber::ExplainPolicyFailure() {
  if (!policies_) policies_.emplace(ledger_.blocks);
  json& failure = described_["policyFailure"] = policies_->Explain(place_);
  if (!failure.contains("keyHash")) return;
  const auto* const held = private_.Find(failure.value("chaincode", ""), failure.value("collection", ""), place_,
                                         base::FromHex(failure.value("keyHash", "")).value_or(""));
  if (held != nullptr) failure["key"] = ShownKey(held->key, ledger_.bounds.linked_key_bytes);
}

void TransactionDescriber::ExplainConflicts(const state::ReadWriteSet& results) {
  if (!conflicts_) conflicts_.emplace(ledger_.blocks, ledger_.conflict_sources());
  const ConflictExplanation found = conflicts_->Explain(results, place_, code_);
  found.AddTo(described_);
  for (std::size_t i = 0; i < found.conflicts.size(); ++i) {
    const ReadConflict& conflict = found.conflicts[i];
    described_["reasons"].push_back(conflict.Text());
    for (const auto& [text, link] : conflict.Parts())
      described_["conflicts"][i]["parts"].push_back(json::array({text, link}));
    if (conflict.key && conflict.key->size() <= ledger_.bounds.linked_key_bytes)
      described_["conflicts"][i]["link"] = TypedKey(*conflict.key);
    changers_[conflict.read != nullptr ? static_cast<const void*>(conflict.read) : conflict.range] =
        conflict.changed_by;
  }
}

void TransactionDescriber::MarkIfOutdated(const void* read, json& row) const {
  const auto changer = changers_.find(read);
  if (changer != changers_.end()) row.update({{"stale", true}, {"changedBy", PlaceText(changer->second)}});
}

void TransactionDescriber::AddReads(const state::NamespaceSet& set, bool is_routine) {
  const std::size_t max_bytes = ledger_.bounds.linked_key_bytes;
  for (const state::KeyRead& read : set.reads) {
    if ((is_routine && !changers_.contains(&read)) || !Takes("reads")) continue;
    json& row = AddRow("reads", set.name, {}, LinkToKey(read.key, ledger_.bounds), VersionText(read.version));
    if (read.version) row["version"] = PlaceText(*read.version);
    MarkIfOutdated(&read, row);
  }
  for (const state::RangeQuery& range : set.range_queries) {
    if (!Takes("reads")) continue;
    json& row = AddRow("reads", set.name, {},
                       {{"key", ShownKey(range.start_key, max_bytes) + " ... " + ShownKey(range.end_key, max_bytes)}},
                       range.summary ? "a long range" : fmt::format("a range of {} keys", range.rows.size()));
    MarkIfOutdated(&range, row);
  }
}

void TransactionDescriber::AddWrites(const state::NamespaceSet& set) {
  for (const state::KeyWrite& write : set.writes) {
    if (!Takes("writes")) continue;
    json& row = AddRow("writes", set.name, {}, LinkToKey(write.key, ledger_.bounds),
                       write.is_delete ? "deleted" : Shown(write.value, set.name == validation::kLifecycleNamespace));
    if (IsComparedByFields(write.value, ledger_.bounds)) AddEarlierValue(set, write.key, row);
  }
  for (const state::MetadataWrite& write : set.metadata_writes) {
    if (Takes("writes")) AddRow("writes", set.name, {}, LinkToKey(write.key, ledger_.bounds), PolicyOfKey(write));
  }
}

// Adds the value that the transaction has read, or else the one before it in the key's history.
void TransactionDescriber::AddEarlierValue(const state::NamespaceSet& set, ByteView key, json& row) {
  constexpr std::size_t kMaxComparedWrites = 20;
  if (++compared_writes_ > kMaxComparedWrites || compared_bytes_ >= ledger_.bounds.read_bytes) return;
  std::optional<state::Version> earlier;
  if (const auto read = std::ranges::find(set.reads, key, &state::KeyRead::key); read != set.reads.end()) {
    earlier = read->version;
  } else if (ledger_.local() != nullptr && ledger_.local()->state() != nullptr) {
    // If the history cannot be read, the write is shown without its changes.
    static_cast<void>(ledger_.local()->state()->HistoryFrom(set.name, key, place_, [&](const state::Version& version) {
      if (version < place_) earlier = version;
      return !earlier;
    }));
  }
  if (!earlier || ledger_.PausesAt(earlier->block)) return;
  const auto block = BrowsedBlock::Read(ledger_.blocks, earlier->block);
  if (!block || earlier->transaction >= block->view.transactions.size()) return;
  compared_bytes_ += block->bytes.size();
  const auto change =
      validation::FindKeyChange(block->view.transactions[earlier->transaction], set.name, key, *earlier);
  if (change.value) row["before"] = Shown(*change.value);
}

void TransactionDescriber::AddCollection(ByteView chaincode, const state::CollectionSet& collection, bool is_routine) {
  // The name of a key is in the private set that wrote it.
  const auto name_of = [&](ByteView key_hash, const PrivateWrites::Write* held) {
    return held != nullptr ? LinkToKey(held->key, ledger_.bounds) : json{{"key", HashText(key_hash)}};
  };
  for (const state::KeyRead& read : collection.reads) {
    if (is_routine || !Takes("reads")) continue;
    const auto changer = changers_.find(&read);
    const auto written = read.version || changer == changers_.end() ? read.version : changer->second;
    const auto* const held =
        written && !private_.is_exhausted() ? private_.Find(chaincode, collection.name, *written, read.key) : nullptr;
    json& row = AddRow("reads", chaincode, collection.name, name_of(read.key, held), VersionText(read.version));
    if (read.version) row["version"] = PlaceText(*read.version);
    MarkIfOutdated(&read, row);
  }
  for (const state::KeyWrite& write : collection.writes) {
    if (!Takes("writes")) continue;
    const auto* const held = private_.Find(chaincode, collection.name, place_, write.key);
    std::string text = held != nullptr && held->value
                           ? Shown(*held->value, chaincode == validation::kLifecycleNamespace)
                           : HashText(write.value);
    if (write.is_purge || write.is_delete) text = write.is_purge ? "purged" : "deleted";
    json& row = AddRow("writes", chaincode, collection.name, name_of(write.key, held), text);
    if (!IsComparedByFields(text, ledger_.bounds) || private_.is_exhausted()) continue;
    const auto read = std::ranges::find(collection.reads, write.key, &state::KeyRead::key);
    if (read == collection.reads.end() || !read->version) continue;
    const auto* const earlier = private_.Find(chaincode, collection.name, *read->version, write.key);
    if (earlier != nullptr && earlier->value) row["before"] = Shown(*earlier->value);
  }
  for (const state::MetadataWrite& write : collection.metadata_writes) {
    if (!Takes("writes")) continue;
    const auto* const held = private_.Find(chaincode, collection.name, place_, write.key);
    AddRow("writes", chaincode, collection.name, name_of(write.key, held), PolicyOfKey(write));
  }
}

// A few identities sign everything, and reading a certificate takes long.
const std::string& TransactionDescriber::NameOf(ByteView identity) {
  const auto [known, is_new] = names_.try_emplace(std::string(identity));
  if (!is_new) return known->second;
  const json described = DescribeIdentity(identity);
  const std::string name = ShortSubject(described);
  if (!name.empty()) known->second = Printable(fmt::format("{} ({})", name, described.value("mspId", "")));
  return known->second;
}

std::string TransactionDescriber::Shown(ByteView value, bool is_protobuf) const {
  if (is_protobuf) return UndecodedText(value);
  return ShownValue(value, ledger_.bounds.detail_value_bytes);
}

bool TransactionDescriber::Takes(const char* list) {
  if (described_[list].size() < ledger_.bounds.detail_rows) return true;
  described_["leftOut"] = described_.value("leftOut", 0) + 1;
  return false;
}

json& TransactionDescriber::AddRow(const char* list, ByteView chaincode, ByteView collection, json key,
                                   const std::string& text) {
  json& row = described_[list].emplace_back(std::move(key));
  row["place"] = collection.empty() ? Shown(chaincode) : Shown(chaincode) + ", collection " + Shown(collection);
  row["chaincode"] = Shown(chaincode);
  if (!collection.empty()) row["collection"] = Shown(collection);
  row["text"] = text;
  row["stale"] = false;
  return row;
}

}  // namespace grapevine::tools
