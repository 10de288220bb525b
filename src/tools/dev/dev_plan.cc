#include "dev/dev_plan.h"

#include <fmt/ranges.h>
#include <strings.h>

#include <algorithm>
#include <utility>

#include "project/names.h"

namespace grapevine::tools {

namespace {

// Returns the port for the organisation with this index. The first ones get the test network's ports, and each further
// one adds 10 to the last of those.
std::uint16_t TestNetworkPort(std::initializer_list<std::size_t> first_ones, std::size_t index) {
  const std::size_t wide = std::min(index, first_ones.size() - 1);
  return static_cast<std::uint16_t>(first_ones.begin()[wide] + 10 * (index - wide));
}

}  // namespace

const DevOrganization& DevPlan::organization(const std::string& msp_id) const {
  return *std::ranges::find(organizations, msp_id, &DevOrganization::msp_id);
}

const DevChannel& DevPlan::channel(const std::string& name) const {
  return *std::ranges::find(channels, name, &DevChannel::name);
}

std::size_t DevPlan::PeerIndex(const std::string& name) const {
  return static_cast<std::size_t>(std::ranges::find(peers, name, &DevNode::name) - peers.begin());
}

const DevNode& DevPlan::PeerFor(const std::string& msp_id, const DevChannel& in) const {
  for (const std::string& name : in.peers) {
    if (const DevNode& peer = peers[PeerIndex(name)]; peer.msp_id == msp_id) return peer;
  }
  return peers[PeerIndex(in.peers.front())];
}

const DevChannel& DevPlan::ChannelFor(const std::string& msp_id) const {
  for (const DevChannel& one : channels) {
    if (PeerFor(msp_id, one).msp_id == msp_id) return one;
  }
  return channels.front();
}

DevPlan TestNetworkPlan(const std::vector<std::string>& msp_ids, const std::vector<std::string>& channels) {
  DevPlan plan{.orderer_admin_port = 7053};
  std::vector<std::string> peers;
  for (std::size_t i = 0; i < msp_ids.size(); ++i) {
    const std::string label = fmt::format("org{}", i + 1);
    const std::string domain = label + ".example.com";
    plan.organizations.push_back({.msp_id = msp_ids[i],
                                  .name = fmt::format("Org{}", i + 1),
                                  .folder = "organizations/peerOrganizations/" + domain,
                                  .users = {kDevAdmin, "User1"},
                                  .ca = DevAuthority{.name = "ca-" + label,
                                                     .host = "ca." + domain,
                                                     .port = TestNetworkPort({7054, 8054, 11054}, i),
                                                     .home = "organizations/fabric-ca/" + label}});
    peers.push_back("peer0." + domain);
    plan.peers.push_back({.name = peers.back(),
                          .msp_id = msp_ids[i],
                          .port = TestNetworkPort({7051, 9051, 11051}, i),
                          .chaincode_port = TestNetworkPort({7052, 9052, 11052}, i),
                          .operations_port = static_cast<std::uint16_t>(9444 + i)});
  }
  AddTestNetworkOrderer(plan);
  for (const std::string& name : channels) plan.channels.push_back({.name = name, .members = msp_ids, .peers = peers});
  return plan;
}

void AddTestNetworkOrderer(DevPlan& plan) {
  std::string msp_id = "OrdererMSP";
  while (std::ranges::count(plan.organizations, msp_id, &DevOrganization::msp_id) > 0) msp_id.insert(0, "Dev");
  plan.orderers.push_back({.name = "orderer.example.com", .msp_id = msp_id, .port = 7050});
  plan.organizations.push_back({.msp_id = std::move(msp_id),
                                .name = "Orderer",
                                .folder = "organizations/ordererOrganizations/example.com",
                                .ca = DevAuthority{.name = "ca-orderer",
                                                   .host = "ca.example.com",
                                                   .port = 9054,
                                                   .has_tls = plan.has_tls,
                                                   .home = "organizations/fabric-ca/ordererOrg"}});
}

base::Result<const DevOrganization*> FindDevOrganization(const DevPlan& plan, const std::string& name) {
  if (name.empty()) return &plan.organization(plan.peers[plan.PeerIndex(plan.channels.front().peers.front())].msp_id);
  if (std::ranges::count(plan.organizations, name, &DevOrganization::msp_id) > 0) return &plan.organization(name);
  const auto is_named = [&](const std::string& text) { return strcasecmp(text.c_str(), name.c_str()) == 0; };
  for (const auto member : {&DevOrganization::msp_id, &DevOrganization::name}) {
    const auto found = std::ranges::find_if(plan.organizations, is_named, member);
    if (found != plan.organizations.end()) return &*found;
  }
  std::vector<std::string> known;
  std::size_t with_peers = 0;
  for (const DevOrganization& organization : plan.organizations) {
    known.push_back(organization.msp_id);
    if (std::ranges::count(plan.peers, organization.msp_id, &DevNode::msp_id) == 0) continue;
    if (is_named(fmt::format("Org{}", ++with_peers))) return &organization;
  }
  return base::Fail(base::ErrorCode::kNotFound, "the network has no organisation '{}', but {}", name,
                    fmt::join(known, ", "));
}

bool IsDevName(const std::string& text) { return project::IsPlainName(text); }

std::string DevPlan::Page(const DevNode& peer) const {
  return fmt::format("http://{}:{}/", is_exposed() && !hosts.empty() ? hosts.front() : "127.0.0.1",
                     peer.operations_port);
}

}  // namespace grapevine::tools
