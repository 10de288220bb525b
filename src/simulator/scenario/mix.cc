#include "scenario/mix.h"

#include <fmt/format.h>

#include <numeric>

#include "scenario/machines.h"

namespace grapevine::scenario {
namespace {

std::vector<std::size_t> ReadFabricPeers(const YamlValue& value, const Organization& organization) {
  std::vector<std::size_t> peers;
  if (value.is_scalar() && !value.Text().starts_with("peer")) {
    peers.resize(value.Count(0, organization.peers));
    std::iota(peers.begin(), peers.end(), std::size_t{0});
    return peers;
  }
  for (const std::string& name : value.Words()) {
    std::size_t peer = 0;
    while (peer < organization.peers && name != fmt::format("peer{}", peer) && name != PeerName(organization, peer))
      ++peer;
    if (peer == organization.peers) {
      value.Fail(fmt::format("'{}' is not a peer of {}; there are peer0 to peer{}", name, organization.name, peer - 1));
    }
    if (Has(peers, peer)) value.Fail(fmt::format("{} appears twice; remove one of them", name));
    peers.push_back(peer);
  }
  return peers;
}

}  // namespace

Program ProgramOf(const Organization& organization, std::size_t peer) {
  return Has(organization.fabric_peers, peer) ? Program::kFabric : Program::kGrapevine;
}

void ReadMix(const std::optional<YamlValue>& fabric, const std::optional<YamlValue>& leader,
             Organization& organization) {
  if (fabric) organization.fabric_peers = ReadFabricPeers(*fabric, organization);
  for (const std::size_t peer : organization.fabric_peers) {
    if (organization.supply == Supply::kRelays && peer < organization.relays) {
      fabric->Fail(fmt::format("peer{} is a relay, which a Fabric peer cannot be; name other peers", peer));
    }
  }
  if (!leader) return;
  const std::string text = leader->Text();
  if (text != "grapevine" && text != "fabric") leader->Fail(fmt::format("'{}' must be grapevine or fabric", text));
  if (organization.supply != Supply::kLeader)
    leader->Fail("only supply: leader has an election; remove one of the two");
  if (organization.fabric_peers.size() == (text == "fabric" ? 0 : organization.peers)) {
    leader->Fail(fmt::format("no peer of {} runs {}; change the field fabric", organization.name, text));
  }
  organization.first_leader = text == "fabric" ? Program::kFabric : Program::kGrapevine;
}

// `supply: orderers` has the settings of Fabric 3's sample file.
std::string DrawMix(base::Random& random, std::size_t peers, const std::string& supply,
                    std::vector<std::string>& settings) {
  const bool rescues = random.Chance(1, supply == "orderers" ? 2 : 8);
  if (rescues) settings.emplace_back("grapevine.gossip.rescue: true");
  if (peers < 2 || supply == "relays" || random.Chance(1, 2)) return {};
  std::string fields = fmt::format("fabric: {}, ", 1 + random.Below(peers - 1));
  if (supply == "leader") fields += random.Chance(1, 2) ? "leader: fabric, " : "leader: grapevine, ";
  // A rescue strands a static leader of Fabric 3, which the operator is told.
  if (rescues && supply == "orderers") fields += "fabricVersion: 2, ";
  return fields;
}

}  // namespace grapevine::scenario
