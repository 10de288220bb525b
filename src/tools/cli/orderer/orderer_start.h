// Runs an orderer for development from settings that have the meaning of Fabric's.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>

#include "base/result.h"
#include "standalone/orderer.h"

namespace grapevine::tools {

// The defaults are those of Fabric's sample orderer.yaml, except that there is no operations endpoint.
struct OrdererSettings {
  std::string msp_id = {};
  std::string msp_folder = {};
  std::string data_folder = "/var/hyperledger/production/orderer";
  std::string host = "127.0.0.1";
  std::uint16_t port = 7050;
  bool tls = false;
  std::string tls_certificate = {};
  std::string tls_key = {};
  std::string admin_address = "127.0.0.1:9443";
  bool admin_tls = false;
  std::string admin_client_authorities = {};  // paths, as "[a.pem, b.pem]" or "a.pem,b.pem"
  std::string operations_address = {};        // empty: none
  std::string block_time = {};                // a duration; empty: at once
};

// Reads the files that the settings name. Errors name the flag and the variable.
base::Result<standalone::OrdererOptions> ReadOrdererOptions(const OrdererSettings& settings);

// Serves until SIGTERM or SIGINT, and writes one line to `out` when it is ready.
base::Result<void> RunOrderer(const OrdererSettings& settings, const std::string& version, std::ostream& out);

}  // namespace grapevine::tools
