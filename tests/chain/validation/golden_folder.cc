#include "validation/golden_folder.h"

#include <fmt/format.h>

#include "crypto/hash.h"
#include "ledger/block.h"
#include "ledger/transaction_id.h"
#include "ledger/varint.h"
#include "state/memory_state.h"
#include "support/whole_file.h"

namespace grapevine::validation::testing {
namespace {

using base::ByteView;
using grapevine::testing::WholeFile;

constexpr std::size_t kCodesSlot = 2;
constexpr std::size_t kCommitHashSlot = 4;

std::string Describe(int code) { return fmt::format("{} {}", code, CodeName(static_cast<std::uint8_t>(code))); }

std::string RecordedKey(const nlohmann::json& entry) {
  return entry.contains("key") ? entry["key"].get<std::string>()
                               : base::FromHex(entry["key_hex"].get<std::string>()).value();
}

std::string RecordedValue(const nlohmann::json& entry) {
  return fmt::format("value {}, metadata '{}', version ({},{})",
                     entry.value("value_sha256", entry.value("value_hash", "")), entry.value("metadata", ""),
                     entry["version"][0].get<int>(), entry["version"][1].get<int>());
}

std::string StoredText(const state::StoredValue& value, bool hashed) {
  return fmt::format("value {}, metadata '{}', version ({},{})",
                     hashed ? base::ToHex(value.value) : crypto::Sha256(value.value).ToHex(),
                     base::ToHex(value.metadata), value.version.block, value.version.transaction);
}

std::string CompareNamespace(const state::StateReader& state, const std::string& name, bool hashed,
                             const nlohmann::json& entries) {
  std::map<std::string, std::string> recorded;
  for (const auto& entry : entries) recorded[RecordedKey(entry)] = RecordedValue(entry);
  const std::size_t slash = name.find('/');
  const std::string stored = hashed ? state::HashedNamespace(name.substr(0, slash), name.substr(slash + 1)) : name;
  std::string difference;
  const auto scanned = state.Scan(stored, {}, {}, [&](ByteView key, const state::StoredValue& value) {
    const std::string text = StoredText(value, hashed);
    const auto expected = recorded.find(std::string(key));
    if (expected == recorded.end()) {
      difference = fmt::format("has {}, which was not recorded", text);
    } else if (expected->second != text) {
      difference = fmt::format("is {}, recorded was {}", text, expected->second);
    } else {
      recorded.erase(expected);
      return true;
    }
    difference =
        fmt::format("state of '{}', key '{}' {}", name, hashed ? base::ToHex(key) : std::string(key), difference);
    return false;
  });
  if (!scanned) return scanned.error().message;
  if (difference.empty() && !recorded.empty()) {
    return fmt::format("state of '{}' lacks key '{}'", name, recorded.begin()->first);
  }
  return difference;
}

}  // namespace

void TransactionIds::Add(const base::Bytes& block) {
  const auto view = msp::ParseBlock(block).value();
  for (const ByteView transaction : view.transactions) {
    first_block_.try_emplace(ledger::TransactionId(transaction), view.header.number);
  }
}

FindTransactionId TransactionIds::Finder() const {
  return [this](ByteView id, std::uint64_t height) -> base::Result<bool> {
    const auto found = first_block_.find(id);
    return found != first_block_.end() && found->second < height;
  };
}

std::set<std::string> TransactionIds::All() const {
  std::set<std::string> ids;
  for (const auto& [id, unused] : first_block_) ids.insert(id);
  return ids;
}

base::Bytes WithSlots(const base::Bytes& block, ByteView codes, ByteView commit_hash) {
  msp::BlockView view = msp::ParseBlock(block).value();
  view.metadata.resize(kCommitHashSlot + 1);
  view.metadata[kCodesSlot] = codes;
  view.metadata[kCommitHashSlot] = commit_hash;
  return base::Bytes(ledger::SerializeBlock(view));
}

GoldenFolder::GoldenFolder(const std::filesystem::path& folder)
    : folder_(folder), index_(nlohmann::json::parse(WholeFile(folder / "index.json"))) {
  const auto snapshot = folder / "snapshot" / "_snapshot_signable_metadata.json";
  if (std::filesystem::exists(snapshot) && nlohmann::json::parse(WholeFile(snapshot))["state_db_type"] == "CouchDB") {
    database_ = state::StateDatabase::kCouchDb;
  }
  for (const auto& entry : index_["blocks"]) {
    const auto file = std::to_string(entry["number"].get<std::uint64_t>()) + ".block";
    blocks_.push_back(WithSlots(base::Bytes(WholeFile(folder / "blocks" / file)), {}, {}));
  }
}

std::string GoldenFolder::Compare(const state::BlockChanges& changes) const {
  const auto& recorded = index_["blocks"].at(changes.number);
  const auto& transactions = recorded["transactions"];
  if (transactions.size() != changes.codes.size()) {
    return fmt::format("block {}: {} codes, recorded were {}", changes.number, changes.codes.size(),
                       transactions.size());
  }
  for (std::size_t i = 0; i < changes.codes.size(); ++i) {
    const int code = static_cast<std::uint8_t>(changes.codes[i]);
    if (transactions[i]["code"] == code) continue;
    return fmt::format("block {}, transaction {} ({}): code {}, recorded was {}", changes.number, i,
                       transactions[i].value("shows", ""), Describe(code), Describe(transactions[i]["code"]));
  }
  const std::string commit_hash = base::ToHex(changes.commit_hash);
  if (commit_hash == recorded.value("commit_hash", commit_hash)) return {};
  return fmt::format("block {}: commit hash {}, recorded was {}", changes.number, commit_hash,
                     recorded["commit_hash"].get<std::string>());
}

std::string GoldenFolder::CompareFinalState(const state::StateReader& state) const {
  for (const bool hashed : {false, true}) {
    const auto found = index_.find(hashed ? "hashed_state" : "public_state");
    if (found == index_.end()) continue;
    for (const auto& [name, entries] : found->items()) {
      std::string difference = CompareNamespace(state, name, hashed, entries);
      if (!difference.empty()) return difference;
    }
  }
  return {};
}

std::set<std::string> GoldenFolder::RecordedIds() const {
  const std::string content = WholeFile(folder_ / "snapshot" / "txids.data");
  ledger::ByteReader reader(ByteView(content).substr(1));  // behind the number of the format
  std::set<std::string> ids;
  while (!reader.empty()) ids.emplace(reader.LengthPrefixed().value());
  return ids;
}

std::string GoldenFolder::ValidateAll() const {
  state::MemoryState state;
  TransactionIds ids;
  ChainValidator validator(state, database_, ids.Finder(), {});
  for (const base::Bytes& block : blocks_) {
    const auto changes = validator.Validate(block);
    if (!changes) return changes.error().message;
    std::string difference = Compare(*changes);
    if (!difference.empty()) return difference;
    state.Apply(*changes);
    ids.Add(block);
  }
  return CompareFinalState(state);
}

}  // namespace grapevine::validation::testing
