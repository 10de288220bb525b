// Edits a channel's consenters, together with the endpoints at which peers and clients find them. Pure functions; their
// errors are kInvalid.
#pragma once

#include <string>

#include "reconfig/config_parts.h"

namespace grapevine::tools::reconfig {

// What is empty stays as it is, or has the default that its comment names.
struct OrdererEdit {
  std::string address;     // the consenter's HOST:PORT
  std::string endpoint{};  // where it serves peers; default: its address, else the only endpoint with its host
  std::string new_address{};
  std::string new_endpoint{};   // default: the new address, or its host with the endpoint's own port
  bool omits_endpoint = false;  // The consenter is added without one.
  // These three are texts with a certificate in PEM.
  std::string server_certificate{};
  std::string client_certificate{};  // default: the server's, unless the consenter has had two different ones
  std::string identity{};            // signs blocks; only BFT lists it
};

base::Result<void> AddOrderer(Draft& draft, const OrdererEdit& edit);
base::Result<void> RemoveOrderer(Draft& draft, const OrdererEdit& edit);
// Moves a consenter, replaces its certificates, or does both.
base::Result<void> AlterOrderer(Draft& draft, const OrdererEdit& edit);

// Removes /Channel/OrdererAddresses, and gives each orderer organisation that has no endpoints its addresses.
base::Result<void> MoveGlobalAddresses(Draft& draft);

}  // namespace grapevine::tools::reconfig
