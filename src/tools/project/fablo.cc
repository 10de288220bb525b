#include "project/fablo.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "base/ascii.h"
#include "project/project_files.h"
#include "project/yaml_tree.h"

namespace grapevine::tools::project {
namespace {

// Each organisation has 20 ports: its CA's, its peers' from the next one on, and its orderers' from the tenth on.
constexpr std::size_t kFirstFabloPort = 7020;
constexpr std::size_t kFabloPortsPerOrganization = 20;
constexpr std::size_t kFabloOrdererOffset = 10;
constexpr std::size_t kFirstFabloRestPort = 8800;
constexpr std::size_t kMaxFabloName = 253;

std::string NameAt(const YamlNode& map, const char* key, const std::string& absent = "") {
  std::string name = map[key].TextOr(absent);
  if (name.empty() || name.size() > kMaxFabloName) {
    (map[key] ? map[key] : map).Fail(fmt::format("needs '{}' with up to {} characters", key, kMaxFabloName));
  }
  return name;
}

std::vector<const YamlNode*> BoundedElements(const YamlNode& list) {
  std::vector<const YamlNode*> elements = list.Elements();
  if (elements.size() > kMaxFoundCount) list.Fail(fmt::format("has more than {} entries; remove some", kMaxFoundCount));
  return elements;
}

class FabloReader {
 public:
  explicit FabloReader(const std::string& file) {
    network_.source = file;
    network_.root = ParentOf(file);
  }

  FoundNetwork Read(const YamlNode& root) {
    network_.has_tls = root["global"]["tls"].Flag();
    const std::string& version = root["global"]["fabricVersion"].Text();
    is_fabric_3_ = base::ParseNumber<int>(version.substr(0, version.find('.'))).value_or(0) >= 3;
    for (const YamlNode* node : BoundedElements(root["orgs"])) ReadOrganization(*node);
    // Before release 1.1, Fablo gave its CAs no configuration file.
    if (ContainsAny(root["$schema"].Text(), {"/download/0.", "/download/1.0."})) {
      for (FoundOrganization& organization : network_.organizations) organization.ca->affiliations.reset();
    }
    if (network_.organizations.empty()) root.Fail("has no orgs; is it a file of Fablo?");
    for (const YamlNode* node : BoundedElements(root["channels"])) ReadChannel(*node);
    for (const YamlNode* node : BoundedElements(root["chaincodes"])) ReadChaincode(*node);
    if (std::ranges::any_of(root["hooks"].Entries(), [](const YamlNode& hook) { return !hook.text.empty(); })) {
      network_.notes.emplace_back("GAP: Fablo's hooks are not run, and what they change is missing here.");
    }
    NoteTools(root["global"]["tools"], nullptr);
    return std::move(network_);
  }

 private:
  void ReadOrganization(const YamlNode& node) {
    const std::string name = NameAt(node["organization"] ? node["organization"] : node, "name");
    const std::string domain = NameAt(node["organization"], "domain");
    const std::string target = JoinPath(network_.root, "fablo-target/fabric-config/");
    const std::size_t first_port = kFirstFabloPort + kFabloPortsPerOrganization * network_.organizations.size();
    const auto port = [&](std::size_t offset) { return static_cast<std::uint16_t>(first_port + offset); };
    FoundOrganization organization{
        .msp_id = NameAt(node["organization"], "mspName", name + "MSP"),
        .folder = target + "crypto-config/peerOrganizations/" + domain,
        .name = name,
        .has_node_ous = false,
        .key_file = "priv-key.pem",
        .users = {"Admin", "User1"},
        .ca = FoundCa{.name = NameAt(node["ca"], "prefix", "ca") + "." + domain,
                      .port = port(0),
                      .has_tls = network_.has_tls,
                      .affiliations = std::vector<std::string>{}},
        .connection_profile = target + "connection-profiles/connection-profile-" + base::ToLower(name)};
    const YamlNode& peer = node["peer"];
    const std::size_t peers = peer["instances"].Number(kMaxFoundCount);
    peer_count_ += peers;
    if (peer_count_ > kMaxFoundCount) {
      peer["instances"].Fail(fmt::format("the network has more than {} peers; remove some", kMaxFoundCount));
    }
    for (std::size_t k = 0; k < peers; ++k) {
      organization.peers.push_back({fmt::format("{}{}.{}", NameAt(peer, "prefix", "peer"), k, domain), port(1 + k)});
    }
    network_.has_couchdb |= base::ToLower(peer["db"].Text()) == "couchdb";
    for (const YamlNode* group : node["orderers"].Elements()) {
      std::vector<FoundNode>& orderers = organization.orderers;
      const std::size_t count = (*group)["instances"].Number(kMaxFoundCount - orderers.size());
      for (std::size_t k = 0; k < count; ++k) {
        orderers.push_back(
            {fmt::format("{}{}.{}.{}", NameAt(*group, "prefix", "orderer"), k, NameAt(*group, "groupName"), domain),
             port(kFabloOrdererOffset + orderers.size())});
      }
    }
    const YamlNode& anchors = peer["anchorPeerInstances"];
    anchors_[organization.msp_id] = anchors ? std::min<std::size_t>(anchors.Number(kMaxFoundCount), peers) : peers;
    NoteTools(node["tools"], &organization);
    network_.organizations.push_back(std::move(organization));
  }

  // `owner` is the organisation that is being read, or null for the tools of the whole network.
  void NoteTools(const YamlNode& tools, const FoundOrganization* owner) {
    if (tools["explorer"].Flag()) {
      network_.notes.push_back(
          fmt::format("GAP: Fablo's Explorer for {} is not started; `grapevine dev` has its own web UI.",
                      owner == nullptr ? "the network" : owner->name));
    }
    if (owner == nullptr || !tools["fabloRest"].Flag()) return;
    const char* const secure = network_.has_tls ? "s" : "";
    std::string note = fmt::format(
        "TODO: Fablo REST for {} is not started. If the application calls it, run it yourself with PORT={} MSP_ID={} "
        "FABRIC_CA_URL=http{}://localhost:{} FABRIC_CA_NAME={} AS_LOCALHOST=true",
        owner->name, kFirstFabloRestPort + network_.organizations.size(), owner->msp_id, secure, owner->ca->port,
        owner->ca->name);
    if (!owner->peers.empty()) {
      const FoundNode& peer = owner->peers.front();
      note += fmt::format(" DISCOVERY_URLS=grpc{}://localhost:{}", secure, peer.port);
      if (network_.has_tls)
        note += fmt::format(" DISCOVERY_TLS_CA_CERT_FILES={}/peers/{}/tls/ca.crt", owner->folder, peer.name);
    }
    network_.notes.push_back(std::move(note));
  }

  const FoundOrganization& Named(const YamlNode& name) const {
    const auto found = std::ranges::find(network_.organizations, name.Text(), &FoundOrganization::name);
    if (found == network_.organizations.end()) name.Fail(fmt::format("'{}' is not in orgs; correct it", name.text));
    return *found;
  }

  void ReadChannel(const YamlNode& node) {
    FoundChannel channel{.name = NameAt(node, "name")};
    // A peer's name that is listed for one member counts for all of them.
    std::set<std::string> labels;
    for (const YamlNode* member : BoundedElements(node["orgs"])) {
      for (const std::string& label : (*member)["peers"].Texts()) labels.insert(label);
    }
    bool has_all_peers = true;
    for (const YamlNode* member : node["orgs"].Elements()) {
      NameAt(*member, "name");
      const FoundOrganization& organization = Named((*member)["name"]);
      if (std::ranges::count(channel.members, organization.msp_id) > 0) continue;
      channel.members.push_back(organization.msp_id);
      for (const FoundNode& peer : organization.peers) {
        const bool joins = labels.contains(peer.name.substr(0, peer.name.find('.')));
        if (joins) channel.peers.push_back(peer.name);
        has_all_peers &= joins;
      }
    }
    if (channel.peers.empty()) node.Fail(fmt::format("no peer joins '{}'; list some in its orgs", channel.name));
    if (has_all_peers) channel.peers.clear();
    network_.channels.push_back(std::move(channel));
  }

  static std::string Principals(const std::vector<std::string>& ids) {
    return fmt::format("'{}.member'", fmt::join(ids, ".member', '"));
  }

  void ReadChaincode(const YamlNode& node) {
    FoundChaincode chaincode{.name = NameAt(node, "name"),
                             .channel = NameAt(node, "channel"),
                             .version = node["version"].Text(),
                             .policy = node["endorsement"].Text(),
                             .is_init_required = node["initRequired"].Flag() && !is_fabric_3_,
                             .is_service = node["lang"].Text() == "ccaas"};
    const auto channel = std::ranges::find(network_.channels, chaincode.channel, &FoundChannel::name);
    if (channel == network_.channels.end()) {
      node["channel"].Fail(fmt::format("'{}' is not in channels; correct it", chaincode.channel));
    }
    if (const std::string& folder = node["directory"].Text(); !folder.empty()) {
      chaincode.path = (std::filesystem::path(network_.root) / folder / "").lexically_normal().parent_path().string();
      if (chaincode.path.empty()) chaincode.path = ".";
    } else if (const std::string& mounted = node["chaincodeMountPath"].Text(); !mounted.empty()) {
      chaincode.notes.push_back(
          fmt::format("TODO: Fablo mounts {} into this chaincode's image. Add that folder as its path.", mounted));
    } else {
      chaincode.notes.emplace_back(
          "TODO: Fablo starts this chaincode from an image. Add its path, or start it yourself.");
    }
    if (chaincode.is_init_required) {
      chaincode.notes.emplace_back("TODO: Init must be called first: add `calls: [[FUNCTION, ARGUMENT]]`.");
    }
    if (chaincode.policy.empty() && is_fabric_3_) chaincode.policy = "AND (" + Principals(channel->members) + ")";
    std::size_t least = kMaxFoundCount;
    std::size_t sum = 0;
    for (const std::string& id : channel->members) {
      least = std::min(least, anchors_.at(id));
      sum += anchors_.at(id);
    }
    for (const YamlNode* collection : node["privateData"].Elements()) {
      std::vector<std::string> ids;
      for (const YamlNode* name : (*collection)["orgNames"].Elements()) ids.push_back(Named(*name).msp_id);
      if (ids.empty()) collection->Fail("a collection needs orgNames; add them");
      chaincode.collections.push_back({NameAt(*collection, "name"), "OR(" + Principals(ids) + ")", least, sum});
    }
    network_.chaincodes.push_back(std::move(chaincode));
  }

  FoundNetwork network_;
  bool is_fabric_3_ = false;
  std::size_t peer_count_ = 0;
  std::map<std::string, std::size_t> anchors_;  // the number of anchor peers by MSP id
};

}  // namespace

base::Result<FoundNetwork> ReadFablo(const std::string& text, const std::string& file) {
  int number = 0;
  for (const std::string_view line : LinesOf(text)) {
    ++number;
    if (file.ends_with(".json") && base::Trim(line).starts_with("//"))
      return base::Fail(base::ErrorCode::kInvalid, "{}:{}: JSON has no comments; remove this line", file, number);
  }
  return ReadYaml(text, file, [&](const YamlNode& root) { return FabloReader(file).Read(root); });
}

}  // namespace grapevine::tools::project
