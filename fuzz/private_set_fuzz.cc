// Reads a private write set of another peer. A purge removes exactly its keys, and no other value passes for a
// committed one.
#include "crypto/hash.h"
#include "ledger/varint.h"
#include "privatestore/sets/set_proof.h"
#include "privatestore/store/value_entries.h"
#include "target.h"
#include "wire/field_writer.h"

namespace grapevine::fuzz {

std::vector<std::string> Seeds() {
  using wire::FieldWriter;
  return {FieldWriter()
              .Bytes(3, FieldWriter().Bytes(1, "key").Bytes(3, "value").Take())
              .Bytes(3, FieldWriter().Bytes(1, "deleted").Integer(2, 1).Take())
              .Bytes(4, FieldWriter().Bytes(1, "policy").Take())
              .Take()};
}

bool Fuzz(std::string_view input) {
  const auto is_purged = [](base::ByteView hash) { return hash[0] % 2 == 0; };
  std::vector<std::string> written = privatestore::WrittenKeyHashes(input);
  std::vector<std::string> metadata = privatestore::KeysWithMetadata(input);
  const std::string named = privatestore::NamedKeyHashes(input);
  for (const std::string& hash : written) Require(named.contains(hash), "the lists of keys agree");
  if (written.empty()) return false;
  const std::string rest = privatestore::WithoutKeys(input, is_purged);
  std::erase_if(written, is_purged);
  std::erase_if(metadata, [&](const std::string& name) { return is_purged(crypto::Sha256(name).view()); });
  Require(privatestore::WrittenKeyHashes(rest) == written && privatestore::KeysWithMetadata(rest) == metadata,
          "a purge removes exactly its keys");

  const std::string key = crypto::Sha256("key").ToString();
  const std::string value = crypto::Sha256("value").ToString();
  const state::KeyWrite kept{.key = key, .value = value};
  const state::KeyWrite purged{.key = value, .value = value};
  privatestore::CommittedSet committed;
  committed.writes = {&kept, &purged};
  committed.key_hashes = key + std::string(purged.key);
  const auto is_other = [&](base::ByteView hash) { return hash != key; };
  const bool is_accepted = privatestore::IsCommittedSet(input, committed, is_other);
  Require(!is_accepted || ledger::BytesField(privatestore::WithoutKeys(input, is_other), 3).contains("value"),
          "the last write has the committed value");
  committed.writes = {&kept};
  committed.key_hashes = key;
  Require(!privatestore::IsCommittedSet(input, committed, is_other), "without a purge only the set's hash counts");
  const privatestore::ComparedSet compared = privatestore::CompareSet(input, committed);
  for (const privatestore::WrittenValue& write : privatestore::WrittenValuesOf(compared.proved)) {
    Require(write.key == "key" && write.value == "value", "only the committed value is proved");
  }
  Require(privatestore::SubtractSet(compared.proved, privatestore::MergeSets(compared.proved, compared.rest)).empty(),
          "the first set wins a merge");
  return is_accepted;
}

}  // namespace grapevine::fuzz
