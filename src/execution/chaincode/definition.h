// What organisations agree upon about chaincodes, as the namespace `_lifecycle` holds it: definitions in the public
// state, and in the collection of each organisation what it has approved (docs/protocol/chaincode.md#definitions).
//
// Functions of what they read; texts of errors reach clients.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "peer/collection.pb.h"
#include "peer/lifecycle/lifecycle.pb.h"
#include "validation/collection_table.h"

namespace grapevine::chaincode {

// The value of a key; nothing if it does not exist.
using ReadKey = std::function<base::Result<std::optional<std::string>>(const std::string& key)>;
using WriteKey = std::function<base::Result<void>(const std::string& key, const std::string& value)>;

// What counts for each organisation alike.
struct Parameters {
  ::lifecycle::ChaincodeEndorsementInfo endorsement;
  ::lifecycle::ChaincodeValidationInfo validation;
  protos::CollectionConfigPackage collections;
};

struct Definition {
  std::int64_t sequence = 0;
  Parameters parameters;
};

// The keys with this prefix name all chaincodes that are defined.
inline constexpr base::ByteView kDefinitionPrefix = "namespaces/metadata/";

// These read the public state. Sequence 0 means that the chaincode is not defined.
base::Result<std::int64_t> ReadSequence(const ReadKey& get, const std::string& name);
base::Result<std::optional<Definition>> ReadDefinition(const ReadKey& get, const std::string& name);
// Returns the collections, of which a chaincode without a definition has none. It reads the same keys as
// ReadDefinition, because a transaction's read set must name them.
base::Result<validation::CollectionTablePtr> ReadCollections(const ReadKey& get, const std::string& name);
// Only what changes is written.
base::Result<void> WriteDefinition(const ReadKey& get, const WriteKey& put, const std::string& name,
                                   const Definition& definition);

// An organisation's approval of a definition, as stored in its implicit collection.
struct Approval {
  Parameters parameters;
  std::optional<std::string> package_id;  // empty: the chaincode shall not run here
};
base::Result<bool> IsApproved(const ReadKey& get, const std::string& name, std::int64_t sequence);
// Nothing if nothing is approved. The package is looked up only if `wants_package` says so of the parameters.
base::Result<std::optional<Approval>> ReadApproval(const ReadKey& get, const std::string& name, std::int64_t sequence,
                                                   const std::function<bool(const Parameters&)>& wants_package);
base::Result<void> WriteApproval(const ReadKey& get, const WriteKey& put, const std::string& name,
                                 std::int64_t sequence, const Parameters& parameters, const std::string& package_id);

// What an organisation has approved by the hashes of its collection, which everybody has: in which parts it differs
// from `parameters`; empty if it has approved just this. `get` gives hashes of values.
base::Result<std::vector<std::string>> FindMismatches(const ReadKey& get, const std::string& name,
                                                      std::int64_t sequence, const Parameters& parameters);
// Returns the hash of the value that names the package of an approval, or nothing if there is none. `get` gives hashes
// of values.
base::Result<std::optional<std::string>> ReadPackageHash(const ReadKey& get, const std::string& name,
                                                         std::int64_t sequence);
std::string HashOfPackageValue(const std::string& package_id);

// The first difference, in the words of Fabric's peers; empty if there is none.
std::string Compare(const Parameters& expected, const Parameters& passed);

}  // namespace grapevine::chaincode
