// What a transaction read and wrote, as its endorsers report it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace grapevine::testnet {

// The transaction that wrote a value.
struct Version {
  std::uint64_t block = 0;
  std::uint64_t transaction = 0;
};

// Fabric's peers sort everything by name, as these maps do.
struct NamespaceResults {
  using Reads = std::map<std::string, std::optional<Version>>;  // by key; nothing: there was no such key
  Reads reads = {};
  std::map<std::string, std::string> writes = {};   // by key
  std::map<std::string, Reads> private_reads = {};  // by collection; only hashes of the keys are told
};
using Results = std::map<std::string, NamespaceResults>;  // by namespace: the name of a chaincode

// A serialised rwset.TxReadWriteSet.
std::string Encode(const Results& results);

}  // namespace grapevine::testnet
