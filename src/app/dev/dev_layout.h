// Where the files of a development network are. What applications use lies where Fabric's test network has it; all
// else lies below grapevine-dev. Pure functions.
#pragma once

#include <fmt/core.h>

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "app/client/peer_client.h"
#include "app/dev/dev_plan.h"

namespace grapevine::app {

// Organisations are counted from 0 on.
struct DevLayout {
  static constexpr char kOrdererName[] = "orderer.example.com";
  static std::string Domain(std::size_t organization) { return fmt::format("org{}.example.com", organization + 1); }
  static std::string PeerName(std::size_t organization) { return "peer0." + Domain(organization); }

  std::string root;  // an absolute path

  std::string organizations() const { return root + "/organizations"; }
  std::string Organization(std::size_t index) const { return organizations() + "/peerOrganizations/" + Domain(index); }
  std::string TlsRoot(std::size_t index) const {
    return fmt::format("{}/tlsca/tlsca.{}-cert.pem", Organization(index), Domain(index));
  }
  std::string UserMsp(std::size_t index, const std::string& user) const {
    return fmt::format("{}/users/{}@{}/msp", Organization(index), user, Domain(index));
  }
  std::string orderer_tls_root() const {
    return organizations() + "/ordererOrganizations/example.com/tlsca/tlsca.example.com-cert.pem";
  }
  std::string FirstBlock(const std::string& channel) const { return root + "/channel-artifacts/" + channel + ".block"; }

  std::string own() const { return root + "/grapevine-dev"; }
  std::string plan_file() const { return own() + "/network.json"; }
  std::string nodes() const { return own() + "/nodes"; }
  std::string Node(const std::string& name) const { return nodes() + "/" + name; }
  std::string Log(const std::string& name) const { return own() + "/logs/" + name + ".log"; }
  std::string builder() const { return own() + "/builder"; }
  std::string Chaincode(const std::string& name) const { return own() + "/chaincodes/" + name; }
  std::string states() const { return own() + "/states"; }
};

// Describes `user` ("User1" or "Admin") of an organisation at that organisation's peer.
ClientProfile DevProfile(const DevLayout& layout, const DevPlan& plan, std::size_t organization,
                         const std::string& user);

// Finds an organisation by its MSP id or as "Org2", in any case. kNotFound lists those that there are.
base::Result<std::size_t> FindDevOrganization(const DevPlan& plan, const std::string& name);

// Returns the variables with which Fabric's command line, and the applications of Fabric's samples, act for an
// organisation (docs/development.md#variables).
using DevVariables = std::vector<std::pair<std::string, std::string>>;
DevVariables VariablesOf(const DevLayout& layout, const DevPlan& plan, std::size_t organization);

}  // namespace grapevine::app
