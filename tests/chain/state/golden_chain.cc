#include "state/golden_chain.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <map>

#include "crypto/hash.h"
#include "ledger/varint.h"
#include "support/paths.h"
#include "support/whole_file.h"
#include "wire/field_reader.h"

namespace grapevine::state::testing {
namespace {

using base::ByteView;
using grapevine::testing::WholeFile;
using ledger::BytesField;

constexpr std::int32_t kConfigurationType = 1;

// Envelope -> payload -> transaction -> action -> its payload -> endorsed action -> proposal response -> chaincode
// action -> results.
ByteView Results(ByteView envelope) {
  const ByteView transaction = BytesField(BytesField(envelope, 1), 2);
  const ByteView action = BytesField(BytesField(BytesField(transaction, 1), 2), 2);
  return BytesField(BytesField(BytesField(action, 1), 2), 1);
}

GoldenBlock ReadBlock(const std::filesystem::path& path, const nlohmann::json& entry) {
  GoldenBlock block;
  block.serialized = WholeFile(path);
  block.commit_hash = base::FromHex(entry["commit_hash"].get<std::string>()).value();
  for (const auto& transaction : entry["transactions"]) {
    block.codes.push_back(static_cast<char>(transaction["code"].get<int>()));
  }
  return block;
}

// After the block has its final place.
void TakeApart(GoldenBlock& block) {
  block.view = ledger::ParseBlock(block.serialized).value();
  block.hash = block.view.header.Hash().ToString();
  for (std::size_t i = 0; i < block.view.transactions.size(); ++i) {
    block.results.emplace_back();
    block.configuration.emplace_back();
    const ByteView envelope = block.view.transactions[i];
    const auto info = msp::InspectTransaction(envelope);
    if (!info) continue;
    if (info->type == kConfigurationType) {
      block.configuration.back() = msp::TransactionData(envelope).value();
    } else if (auto set = ParseReadWriteSet(Results(envelope))) {
      block.results.back() = std::move(*set);
    }
  }
}

std::string KeyOf(const nlohmann::json& entry) {
  if (entry.contains("key")) return entry["key"];
  return base::FromHex(entry["key_hex"].get<std::string>()).value();
}

// What the index says of a value, and the same of a stored one.
std::string Describe(const nlohmann::json& entry) {
  return fmt::format("{} {} ({},{})", entry.value("value_sha256", entry.value("value_hash", "")),
                     entry.value("metadata", ""), entry["version"][0].get<int>(), entry["version"][1].get<int>());
}

std::string Describe(const StoredValue& value, bool hashed) {
  return fmt::format("{} {} ({},{})", hashed ? base::ToHex(value.value) : crypto::Sha256(value.value).ToHex(),
                     base::ToHex(value.metadata), value.version.block, value.version.transaction);
}

std::string NamespaceOf(const std::string& name, bool hashed) {
  if (!hashed) return name;
  const std::size_t slash = name.find('/');
  return HashedNamespace(name.substr(0, slash), name.substr(slash + 1));
}

}  // namespace

CheckedBlock GoldenBlock::Checked(ByteView previous_commit_hash) const {
  CheckedBlock block{view.header.number, hash, {}, previous_commit_hash};
  for (std::size_t i = 0; i < codes.size(); ++i) {
    const auto code = static_cast<std::uint8_t>(codes[i]);
    const bool of_state = code == kMvccReadConflict || code == kPhantomReadConflict || code == kInvalidWriteSet;
    block.transactions.push_back({.code = of_state ? kValid : code,
                                  .results = configuration[i].empty() ? &results[i] : nullptr,
                                  .configuration = configuration[i]});
  }
  return block;
}

GoldenChain::GoldenChain(const std::string& name)
    : database_(name == "couch" ? StateDatabase::kCouchDb : StateDatabase::kLevelDb) {
  const auto folder = grapevine::testing::TestData() / "validation" / name;
  index_ = nlohmann::json::parse(WholeFile(folder / "index.json"));
  for (const auto& entry : index_["blocks"]) {
    const auto file = std::to_string(entry["number"].get<int>()) + ".block";
    blocks_.push_back(ReadBlock(folder / "blocks" / file, entry));
  }
  for (GoldenBlock& block : blocks_) TakeApart(block);
}

void GoldenChain::ExpectFinalState(const StateReader& state) const {
  for (const bool hashed : {false, true}) {
    for (const auto& [name, entries] : index_[hashed ? "hashed_state" : "public_state"].items()) {
      std::map<std::string, std::string> expected;
      for (const auto& entry : entries) expected[KeyOf(entry)] = Describe(entry);
      std::map<std::string, std::string> actual;
      const auto scanned = state.Scan(NamespaceOf(name, hashed), {}, {}, [&](ByteView key, const StoredValue& value) {
        actual.emplace(key, Describe(value, hashed));
        return true;
      });
      ASSERT_TRUE(scanned) << scanned.error().message;
      EXPECT_EQ(actual, expected) << "namespace '" << name << "'";
    }
  }
}

std::set<std::string> GoldenChain::FinalNamespaces() const {
  std::set<std::string> names;
  for (const auto& item : index_["public_state"].items()) names.insert(item.key());
  for (const auto& item : index_["hashed_state"].items()) names.insert(NamespaceOf(item.key(), true));
  return names;
}

BlockToLive BlockToLiveOf(const StateReader& state) {
  return [&state](ByteView chaincode, ByteView collection) -> base::Result<std::uint64_t> {
    const std::string name(chaincode);
    const auto defined = state.Get("_lifecycle", "namespaces/fields/" + name + "/Collections");
    const auto legacy = state.Get("lscc", name + "~collection");
    if (!defined || !legacy) return std::unexpected(defined ? legacy.error() : defined.error());
    // StateData.Bytes; CollectionConfigPackage.config -> static_collection_config: name 1, block_to_live 5.
    const std::string package = *defined  ? std::string(BytesField((*defined)->value, 2))
                                : *legacy ? (*legacy)->value
                                          : std::string();
    wire::FieldReader configs(package);
    while (configs.Next()) {
      const ByteView config = BytesField(configs.field().bytes, 1);
      if (BytesField(config, 1) == collection) return ledger::VarintField(config, 5);
    }
    return 0;
  };
}

}  // namespace grapevine::state::testing
