// What a channel has agreed upon about its chaincodes, as the world state has it
// (docs/protocol/validation.md#chaincode-definitions).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "state/block_step.h"
#include "state/state_reader.h"
#include "validation/collection_table.h"

namespace grapevine::validation {

inline constexpr base::ByteView kLifecycleNamespace = "_lifecycle";
inline constexpr base::ByteView kLegacyNamespace = "lscc";  // where definitions were before application capability V2_0
inline constexpr base::ByteView kImplicitCollectionPrefix = "_implicit_org_";
inline constexpr base::ByteView kBuiltInPlugin = "vscc";  // validates transactions by these rules

// ChaincodeData, an entry of `lscc`. Borrows from it.
struct LegacyChaincode {
  base::ByteView name;
  base::ByteView version;
  base::ByteView plugin;
  base::ByteView policy;                // common.SignaturePolicyEnvelope
  base::ByteView instantiation_policy;  // the clients that may deploy and upgrade it
};
// Nothing if it does not decode.
std::optional<LegacyChaincode> ParseLegacyChaincode(base::ByteView entry);

struct ChaincodeDefinition {
  // Whether the chaincode is defined only in `lscc`: then its collections have no policies, and there are no implicit
  // ones.
  bool is_legacy = false;
  std::string plugin;
  std::string policy;   // common.ApplicationPolicy; of a channel below V2_0 common.SignaturePolicyEnvelope
  std::string version;  // what peers advertise: a legacy chaincode's version, else the sequence
  CollectionTablePtr collections = ShareCollections({});  // It is never null.

  bool HasCollection(base::ByteView name) const {
    return (!is_legacy && name.starts_with(kImplicitCollectionPrefix)) || collections->contains(name);
  }
};

// Returns whether a block writes definitions or approvals.
bool ChangesDefinitions(const state::UpdateBatch& changes);

// The definitions after some block, read when they are asked for and remembered until they change. One thread.
class ChaincodeDefinitions {
 public:
  // `legacy_only`: below application capability V2_0. `state` must outlive this.
  ChaincodeDefinitions(const state::StateReader& state, state::StateDatabase database, bool legacy_only)
      : state_(state), database_(database), legacy_only_(legacy_only) {}

  // Null if there is none. kInvalid: the definition does not decode, or the protocol does not define what its name
  // means; other errors are those of reading. Valid until the next call.
  base::Result<const ChaincodeDefinition*> Find(base::ByteView chaincode);

  // How many blocks the data of a collection live, 0: for ever, as that of unknown ones. Errors are those of Find.
  base::Result<std::uint64_t> BlockToLive(base::ByteView chaincode, base::ByteView collection);

  // Call it once `changes` are in the state.
  void Forget(const state::UpdateBatch& changes);

 private:
  // Anybody may name chaincodes that do not exist: beyond this all are forgotten and read again.
  static constexpr std::size_t kMaxKnown = 10'000;

  base::Result<std::optional<ChaincodeDefinition>> Read(base::ByteView chaincode) const;
  base::Result<std::optional<ChaincodeDefinition>> ReadLifecycle(base::ByteView chaincode) const;
  base::Result<std::optional<ChaincodeDefinition>> ReadLegacy(base::ByteView chaincode) const;
  // Empty if the key does not exist.
  base::Result<std::string> Value(base::ByteView name_space, const std::string& key) const;
  base::Result<std::string> ReadField(base::ByteView chaincode, const char* name, std::uint32_t type) const;

  const state::StateReader& state_;
  state::StateDatabase database_;
  bool legacy_only_;
  std::map<std::string, std::optional<ChaincodeDefinition>, std::less<>> known_;
};

}  // namespace grapevine::validation
