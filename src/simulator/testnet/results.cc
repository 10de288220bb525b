#include "testnet/results.h"

#include "crypto/hash.h"
#include "wire/field_writer.h"

namespace grapevine::testnet {
namespace {

using wire::FieldWriter;

// kvrwset.KVRead, or KVReadHash, which has the same fields.
std::string EncodeRead(const std::string& key, const std::optional<Version>& version) {
  FieldWriter read;
  read.Bytes(1, key);
  if (version) read.Element(2, FieldWriter().Integer(1, version->block).Integer(2, version->transaction).Take());
  return read.Take();
}

// kvrwset.KVRWSet
std::string EncodePublic(const NamespaceResults& results) {
  FieldWriter set;
  for (const auto& [key, version] : results.reads) set.Element(1, EncodeRead(key, version));
  for (const auto& [key, value] : results.writes) set.Element(3, FieldWriter().Bytes(1, key).Bytes(3, value).Take());
  return set.Take();
}

// kvrwset.HashedRWSet
std::string EncodeHashed(const NamespaceResults::Reads& reads) {
  FieldWriter set;
  for (const auto& [key, version] : reads) set.Element(1, EncodeRead(crypto::Sha256(key).ToString(), version));
  return set.Take();
}

}  // namespace

std::string Encode(const Results& results) {
  FieldWriter all;
  for (const auto& [name, of_chaincode] : results) {
    FieldWriter set;
    set.Bytes(1, name).Bytes(2, EncodePublic(of_chaincode));
    for (const auto& [collection, reads] : of_chaincode.private_reads) {
      set.Element(3, FieldWriter().Bytes(1, collection).Bytes(2, EncodeHashed(reads)).Take());
    }
    all.Element(2, set.Take());
  }
  return all.Take();
}

}  // namespace grapevine::testnet
