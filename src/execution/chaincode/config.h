// The chaincodes' sections of a peer's configuration. docs/reference/configuration.md has the key of each member.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/transport.h"

namespace grapevine::chaincode {

// Programs of an administrator that build and start chaincodes: detect, build, release and run in `path`/bin.
struct ExternalBuilder {
  std::string name;
  std::string path;
  std::vector<std::string> variables;  // names of the peer's variables that they get

  friend bool operator==(const ExternalBuilder&, const ExternalBuilder&) = default;
};

// The value of chaincode.mode with which chaincodes are started by their developer.
inline constexpr char kDevelopmentMode[] = "dev";

// How chaincodes are built, started and used.
struct ChaincodeConfig {
  std::string mode = "net";                                   // or kDevelopmentMode
  base::Duration execute_timeout = std::chrono::seconds(30);  // per invocation, without the launch
  base::Duration startup_timeout = std::chrono::minutes(5);   // until a launched chaincode has registered
  // A proposal fails if its chaincode reads more rows of a query. All endorsers of a channel should use the same value.
  std::uint64_t total_query_limit = 100'000;
  // A simulation fails if its read-write set grows beyond this size, as Fabric counts it. Only a positive value limits.
  std::int64_t max_set_bytes = 0;
  bool accepts_short_histories = false;  // whether a chaincode's history may end at the peer's snapshot
  // Fabric's peers have a cache of this size for CouchDB's values.
  std::uint64_t cache_megabytes = 64;
  // These say whether a chaincode may put several writes or reads into one message, and how many.
  bool use_write_batch = false;
  std::uint64_t max_write_batch = 1000;
  bool use_read_batch = false;
  std::uint64_t max_read_batch = 1000;
  // The variable CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG: for places in connection.json, as {{.peername}}.
  std::string service_values{};
  std::vector<ExternalBuilder> builders{};  // asked in this order
  // The address at which the peer listens for chaincodes, and the one that chaincodes dial. Empty: derived from the
  // peer's own address.
  base::Endpoint listen_address{};
  base::Endpoint address{};

  friend bool operator==(const ChaincodeConfig&, const ChaincodeConfig&) = default;
};

// Says which system chaincodes are enabled: chaincode.system.*, and grapevine.stateQueries.enabled for `_state`.
// Calling a disabled one fails as if it could not be started.
struct SystemChaincodeKeys {
  bool lifecycle = true;
  bool cscc = true;
  bool lscc = true;
  bool qscc = true;
  bool state = true;

  friend bool operator==(const SystemChaincodeKeys&, const SystemChaincodeKeys&) = default;
};

}  // namespace grapevine::chaincode
