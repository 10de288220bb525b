#include "dev/stored_plan.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

namespace grapevine::tools {

using nlohmann::json;

namespace {

constexpr int kPlanFormat = 2;
constexpr int kPlanFormatWithHosts = 3;  // Earlier releases must refuse a chain that names other hosts.

json StoredNodes(const std::vector<DevNode>& nodes) {
  json list = json::array();
  for (const DevNode& node : nodes) {
    list.push_back({{"name", node.name},
                    {"mspId", node.msp_id},
                    {"port", node.port},
                    {"chaincodePort", node.chaincode_port},
                    {"operationsPort", node.operations_port}});
  }
  return list;
}

std::vector<DevNode> ReadStoredNodes(const json& list) {
  std::vector<DevNode> nodes;
  for (const json& node : list) {
    nodes.push_back({.name = node.at("name"),
                     .msp_id = node.at("mspId"),
                     .port = node.at("port"),
                     .chaincode_port = node.at("chaincodePort"),
                     .operations_port = node.at("operationsPort")});
  }
  return nodes;
}

// Format 1 knew only the shape of the test network.
DevPlan ReadFirstPlanFormat(const json& read) {
  std::vector<std::string> msp_ids;
  for (const json& organization : read.at("organizations")) msp_ids.push_back(organization.at("mspId"));
  DevPlan plan = TestNetworkPlan(msp_ids, {read.at("channel").get<std::string>()});
  plan.orderers.front().port = read.at("ordererPort");
  for (std::size_t i = 0; i < msp_ids.size(); ++i) {
    const json& organization = read.at("organizations").at(i);
    plan.peers[i].port = organization.at("peerPort");
    plan.peers[i].chaincode_port = organization.at("chaincodePort");
    plan.peers[i].operations_port = organization.at("operationsPort");
  }
  for (DevOrganization& organization : plan.organizations) organization.ca.reset();
  return plan;
}

DevPlan ReadCurrentPlanFormat(const json& read) {
  DevPlan plan{.peers = ReadStoredNodes(read.at("peers")),
               .orderers = ReadStoredNodes(read.at("orderers")),
               .has_tls = read.at("tls"),
               .configtx_hash = read.at("configtx")};
  plan.listen_address = read.value("listen", plan.listen_address);
  plan.hosts = read.value("hosts", plan.hosts);
  if (const auto fork = read.find("fork"); fork != read.end()) {
    plan.fork = DevFork{.peer = fork->at("peer"),
                        .channel = fork->at("channel"),
                        .block = fork->at("block"),
                        .has_private_data = fork->at("private")};
  }
  for (const json& organization : read.at("organizations")) {
    plan.organizations.push_back({.msp_id = organization.at("mspId"),
                                  .name = organization.at("name"),
                                  .folder = organization.at("folder"),
                                  .has_node_ous = organization.at("nodeOus"),
                                  .key_file = organization.at("keyFile"),
                                  .users = organization.at("users"),
                                  .root_name = organization.value("rootName", ""),
                                  .certificates_hash = organization.value("certificates", "")});
    if (!organization.contains("ca")) continue;
    const json& ca = organization.at("ca");
    plan.organizations.back().ca = DevAuthority{.name = ca.at("name"),
                                                .host = ca.at("host"),
                                                .port = ca.at("port"),
                                                .has_tls = ca.at("tls"),
                                                .admin = ca.at("admin")};
  }
  for (const json& channel : read.at("channels")) {
    plan.channels.push_back({.name = channel.at("name"),
                             .profile = channel.at("profile"),
                             .members = channel.at("members"),
                             .peers = channel.at("peers")});
  }
  for (const json& chaincode : read.at("chaincodes")) {
    plan.chaincodes.push_back({.name = chaincode.at("name"), .channel = chaincode.at("channel")});
  }
  return plan;
}

bool IsCompletePlan(const DevPlan& plan) {
  const auto has_organization = [&](const DevNode& node) {
    return std::ranges::count(plan.organizations, node.msp_id, &DevOrganization::msp_id) > 0;
  };
  const auto has_peers = [&](const DevChannel& channel) {
    return !channel.peers.empty() && std::ranges::all_of(channel.peers, [&](const std::string& name) {
      return plan.PeerIndex(name) < plan.peers.size();
    });
  };
  return !plan.orderers.empty() && !plan.channels.empty() && std::ranges::all_of(plan.channels, has_peers) &&
         std::ranges::all_of(plan.peers, has_organization) && std::ranges::all_of(plan.orderers, has_organization) &&
         std::ranges::none_of(plan.organizations, [](const DevOrganization& one) { return one.users.empty(); });
}

// Returns all that ledgers and channel configurations fix, the most general first.
std::vector<std::string> FactsOfChain(const DevPlan& plan) {
  std::vector<std::string> facts = {plan.has_tls ? "TLS" : "plaintext connections",
                                    plan.has_couchdb_rules ? "CouchDB" : "LevelDB",
                                    plan.snapshot_hash.empty() ? "genesis block" : "snapshot " + plan.snapshot_hash};
  if (!plan.hosts.empty()) facts.push_back(fmt::format("host {}", fmt::join(plan.hosts, ", ")));
  const auto add_node = [&](const char* kind, const DevNode& node) {
    const DevOrganization& organization = plan.organization(node.msp_id);
    facts.push_back(fmt::format("organisation {} of {}{}", node.msp_id, organization.domain(),
                                organization.has_node_ous ? "" : " without node OUs"));
    facts.push_back(fmt::format("{} {} of {} at port {}", kind, node.name, node.msp_id, node.port));
  };
  add_node("orderer", plan.orderer());
  for (const DevNode& peer : plan.peers) add_node("peer", peer);
  for (const DevChannel& channel : plan.channels) {
    facts.push_back("channel " + channel.name + (channel.profile.empty() ? "" : " of profile " + channel.profile));
    for (const std::string& member : channel.members) {
      const auto organization = std::ranges::find(plan.organizations, member, &DevOrganization::msp_id);
      if (organization == plan.organizations.end()) continue;
      facts.push_back(fmt::format("member {} of {}{} in channel {}", member, organization->domain(),
                                  organization->has_node_ous ? "" : " without node OUs", channel.name));
    }
    for (const std::string& peer : channel.peers) facts.push_back("peer " + peer + " in channel " + channel.name);
  }
  for (const DevOrganization& one : plan.organizations) {
    if (one.certificates_hash.empty()) continue;
    facts.push_back(
        fmt::format("certificates {} of {}, which follow from its CA's `subject`, an orderer's `tls_names`, and Admin "
                    "without node OUs",
                    one.certificates_hash, one.msp_id));
  }
  return facts;
}

}  // namespace

std::string PlanText(const DevPlan& plan) {
  json text = {{"format", plan.hosts.empty() ? kPlanFormat : kPlanFormatWithHosts},
               {"tls", plan.has_tls},
               {"couchdb", plan.has_couchdb_rules},
               {"snapshot", plan.snapshot_hash},
               {"configtx", plan.configtx_hash},
               {"ordererAdminPort", plan.orderer_admin_port},
               {"peers", StoredNodes(plan.peers)},
               {"orderers", StoredNodes(plan.orderers)},
               {"chaincodes", json::array()}};
  if (plan.is_exposed()) text["listen"] = plan.listen_address;
  if (!plan.hosts.empty()) text["hosts"] = plan.hosts;
  if (const auto& fork = plan.fork) {
    text["fork"] = {
        {"peer", fork->peer}, {"channel", fork->channel}, {"block", fork->block}, {"private", fork->has_private_data}};
  }
  for (const DevOrganization& organization : plan.organizations) {
    text["organizations"].push_back({{"mspId", organization.msp_id},
                                     {"name", organization.name},
                                     {"folder", organization.folder},
                                     {"nodeOus", organization.has_node_ous},
                                     {"keyFile", organization.key_file},
                                     {"users", organization.users}});
    json& stored = text["organizations"].back();
    if (!organization.root_name.empty()) stored["rootName"] = organization.root_name;
    if (!organization.certificates_hash.empty()) stored["certificates"] = organization.certificates_hash;
    if (const auto& ca = organization.ca) {
      stored["ca"] = {
          {"name", ca->name}, {"host", ca->host}, {"port", ca->port}, {"tls", ca->has_tls}, {"admin", ca->admin}};
    }
  }
  for (const DevChannel& channel : plan.channels) {
    text["channels"].push_back(
        {{"name", channel.name}, {"profile", channel.profile}, {"members", channel.members}, {"peers", channel.peers}});
  }
  for (const DevDefinition& chaincode : plan.chaincodes) {
    text["chaincodes"].push_back({{"name", chaincode.name}, {"channel", chaincode.channel}});
  }
  return text.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

std::optional<DevPlan> ParsePlan(const std::string& text) {
  try {
    const auto read = json::parse(text);
    if (read.at("format") != 1 && read.at("format") != kPlanFormat &&
        !(read.at("format") == kPlanFormatWithHosts && read.contains("hosts")))
      return std::nullopt;
    DevPlan plan = read.at("format") == 1 ? ReadFirstPlanFormat(read) : ReadCurrentPlanFormat(read);
    plan.orderer_admin_port = read.at("ordererAdminPort");
    plan.has_couchdb_rules = read.at("couchdb");
    plan.snapshot_hash = read.at("snapshot");
    if (IsCompletePlan(plan)) return plan;
    return std::nullopt;
  } catch (const json::exception&) {
    return std::nullopt;
  }
}

std::string FindDifference(const DevPlan& chain, const DevPlan& wanted) {
  const std::vector<std::string> had = FactsOfChain(chain);
  const std::vector<std::string> needed = FactsOfChain(wanted);
  const std::set<std::string> all_had(had.begin(), had.end());
  const std::set<std::string> all_needed(needed.begin(), needed.end());
  for (const std::string& fact : had) {
    if (!all_needed.contains(fact)) return "it has " + fact;
  }
  for (const std::string& fact : needed) {
    if (!all_had.contains(fact)) return "it has no " + fact;
  }
  return {};
}

}  // namespace grapevine::tools
