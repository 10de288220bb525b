#include "project/configtx_network.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "project/compose.h"
#include "project/compose_nodes.h"
#include "project/crypto_config.h"

namespace grapevine::tools::project {
namespace {

void AddNode(std::vector<FoundNode>& nodes, const FoundNode& node) {
  const auto known = std::ranges::find(nodes, node.name, &FoundNode::name);
  if (known == nodes.end()) {
    if (!node.name.empty() && nodes.size() < kMaxFoundCount) nodes.push_back(node);
  } else if (known->port == 0) {
    known->port = node.port;
  }
}

bool EndorsesByRole(const ConfigtxOrganization& organization) {
  return std::ranges::any_of(organization.policies, [](const auto& policy) {
    return policy.second.rule.contains(".peer'") || policy.second.rule.contains(".client'");
  });
}

class NetworkFinder {
 public:
  NetworkFinder(const ProjectFiles& files, const Configtx& configtx) : files_(files), configtx_(configtx) {
    network_.source = network_.configtx = configtx.file;
  }

  FoundNetwork Find(const std::vector<Profile>& profiles, const std::vector<Configtx>& later,
                    const ComposeChoice& compose) {
    for (const Profile& profile : profiles) {
      for (const auto& one : profile.orderer.organizations) Add(one, configtx_.file).orders = true;
      ordering_nodes_.insert(ordering_nodes_.end(), profile.orderer.nodes.begin(), profile.orderer.nodes.end());
    }
    for (const Profile& profile : profiles) {
      for (const auto& one : profile.application.organizations) Add(one, configtx_.file).endorses = true;
    }
    for (const Configtx& other : later) AddLater(other);
    network_.root = compose.root;
    for (const std::string& note : compose.notes) AddOnce(network_.notes, note);
    TakeNodes(compose);
    ReadCryptogenFiles();
    for (FoundOrganization& organization : network_.organizations) Complete(organization);
    for (const ComposeService& service : compose.started) AddCa(service, true);
    for (const ComposeService& service : compose.spare) AddCa(service, false);
    return std::move(network_);
  }

 private:
  struct Written {
    const ConfigtxOrganization* definition = nullptr;
    bool orders = false;
    bool endorses = false;
  };

  // Returns the folder above the MSPDir, if it is one of the project that no other organisation has.
  std::optional<std::string> FolderOf(const ConfigtxOrganization& organization, const std::string& file) const {
    auto msp = files_.Resolve(ParentOf(file), organization.msp_dir);
    // Some files name the MSP of a node in place of its organisation's.
    if (msp &&
        (MatchesGlob("*Organizations/*/orderers/*/msp", *msp) || MatchesGlob("*Organizations/*/peers/*/msp", *msp)))
      msp = ParentOf(ParentOf(ParentOf(*msp))) + "/msp";
    if (!msp || LastPartOf(*msp) != "msp" || ParentOf(*msp).empty()) return std::nullopt;
    // The tail of another machine's path may add only TREE/peerOrganizations/DOMAIN/msp to the project.
    const std::string above_tree = ParentOf(ParentOf(ParentOf(ParentOf(*msp))));
    if (IsAbsolutePath(organization.msp_dir) && !above_tree.empty() && !files_.HasFolder(above_tree))
      return std::nullopt;
    if (std::ranges::count(network_.organizations, ParentOf(*msp), &FoundOrganization::folder) > 0) return std::nullopt;
    return ParentOf(*msp);
  }

  Written& Add(const ConfigtxOrganization& definition, const std::string& file) {
    const auto [place, is_new] = written_.try_emplace(definition.id, Written{&definition});
    if (!is_new) return place->second;
    if (definition.is_idemix) {
      network_.notes.push_back(fmt::format("GAP: {} uses Idemix, and is left out.", definition.id));
      return place->second;
    }
    FoundOrganization organization{.msp_id = definition.id, .folder = FolderOf(definition, file).value_or("")};
    if (organization.folder.empty()) {
      // The domain is still that of the MSPDir, by which cryptogen's files know the organisation.
      const std::string above = LastPartOf(ParentOf(base::Trim(ReplaceAll(definition.msp_dir, "\\", "/"), "/")));
      const std::string domain = above.contains('.') && !above.starts_with('.') ? above : "";
      const std::string prefix = "organizations/peerOrganizations/";
      const bool is_free = std::ranges::count(network_.organizations, prefix + domain, &FoundOrganization::folder) == 0;
      organization.folder = prefix + (!domain.empty() && is_free ? domain : base::ToLower(definition.id));
      organization.notes.push_back(
          fmt::format("GUESS: the folder. The MSPDir '{}' does not lie in a folder of its own in the project.",
                      definition.msp_dir));
    } else if (IsAbsolutePath(definition.msp_dir)) {
      organization.notes.push_back(
          fmt::format("GUESS: the folder is the tail of the MSPDir '{}'.", definition.msp_dir));
    }
    network_.organizations.push_back(std::move(organization));
    return place->second;
  }

  void AddLater(const Configtx& other) {
    for (const ConfigtxOrganization& definition : other.organizations) {
      const auto folder = FolderOf(definition, other.file);
      const auto is_beside = [&](const FoundOrganization& one) { return ParentOf(one.folder) == ParentOf(*folder); };
      if (!folder || definition.is_idemix || written_.contains(definition.id) ||
          std::ranges::none_of(network_.organizations, is_beside)) {
        continue;
      }
      Add(definition, other.file).endorses = true;
      network_.organizations.back().later_file = other.file;
    }
  }

  // Returns the YAML files that have one of the words, but not those of a second network for BFT.
  std::vector<std::string> FilesWith(const std::string& folder, const char* word, const char* other_word) const {
    std::vector<std::string> paths = files_.Below(folder);
    std::erase_if(paths, [&](const std::string& path) {
      if (!IsYamlFile(path) || (path.contains("bft") && !configtx_.file.contains("bft"))) return true;
      const std::string text = files_.TextOf(path);
      return !text.contains(word) && !text.contains(other_word);
    });
    return paths;
  }

  void TakeNodes(const ComposeChoice& compose) {
    std::map<bool, bool> tls;  // that of the first peer (false) and of the first orderer (true) that says it
    std::set<std::pair<std::string, bool>> started;
    for (const bool is_started : {true, false}) {
      for (const ComposeService& service : is_started ? compose.started : compose.spare) {
        const auto node = NodeOf(service, files_);
        if (!node || (!is_started && started.contains({node->msp_id, node->is_orderer}))) continue;
        const auto owner = std::ranges::find(network_.organizations, node->msp_id, &FoundOrganization::msp_id);
        if (!is_started && owner == network_.organizations.end()) continue;
        for (const std::string& note : service.notes) AddOnce(network_.notes, note);
        if (owner == network_.organizations.end()) {
          if (!service.ports.empty())
            AddOnce(network_.notes,
                    fmt::format("GAP: {} has a node of '{}', which is in no channel's profile and is left out.",
                                service.file, node->msp_id));
          continue;
        }
        if (is_started) started.emplace(node->msp_id, node->is_orderer);
        AddNode(node->is_orderer ? owner->orderers : owner->peers, node->node);
        if (node->node.port == 0)
          owner->notes.push_back(
              fmt::format("GUESS: {} publishes no port for {}, so it gets a free one.", service.file, node->node.name));
        if (node->has_tls) tls.emplace(node->is_orderer, *node->has_tls);
        network_.has_couchdb |= is_started && node->has_couchdb;
      }
    }
    network_.has_tls = tls.empty() ? !compose.has_peer : tls.begin()->second;
    if (tls.size() > 1 && tls.at(false) != tls.at(true))
      network_.notes.emplace_back(
          "GAP: peers and orderers differ in TLS. Here all nodes have the setting of the peers.");
    if (!compose.has_peer)
      network_.notes.emplace_back("GUESS: tls and couchdb. No Compose file has a peer of this network.");
  }

  void ReadCryptogenFiles() {
    std::vector<std::string> paths = FilesWith(network_.root, "PeerOrgs", "OrdererOrgs");
    SortBy(paths, [&](const std::string& path) { return ParentOf(path) != ParentOf(configtx_.file); });
    for (const std::string& path : paths) {
      auto organizations = files_.Parse(path, ReadCryptoConfig);
      if (!organizations) {
        network_.notes.push_back("GAP: a file is ignored. " + organizations.error().message);
        continue;
      }
      for (const CryptogenOrganization& one : *organizations) cryptogen_.emplace(one.domain, one);
    }
  }

  // Returns the nodes that configtx.yaml names for an organisation's part in the ordering service.
  std::vector<FoundNode> NamedOrderers(const FoundOrganization& organization) const {
    std::vector<FoundNode> nodes;
    const Written& written = written_.at(organization.msp_id);
    if (!written.orders) return nodes;
    const bool is_only_one = std::ranges::count_if(written_, [](const auto& one) { return one.second.orders; }) == 1;
    const std::string domain = LastPartOf(organization.folder);
    for (const NodeAddress& node : written.definition->orderer_endpoints) AddNode(nodes, {node.host, node.port});
    for (const NodeAddress& node : ordering_nodes_) {
      if (is_only_one || node.msp_id == organization.msp_id || node.tls_file.contains("/" + domain + "/") ||
          node.host.substr(node.host.find('.') + 1) == domain) {
        AddNode(nodes, {node.host, node.port});
      }
    }
    return nodes;
  }

  // Finds the nodes that no Compose file has: those of cryptogen, else those of configtx.yaml, with the latter's ports.
  void AddMissingNodes(FoundOrganization& organization, const CryptogenOrganization* made, bool are_orderers) const {
    const std::vector<FoundNode> orderers = NamedOrderers(organization);
    std::vector<FoundNode> named;
    const Written& written = written_.at(organization.msp_id);
    for (const NodeAddress& peer : written.definition->anchor_peers) AddNode(named, {peer.host, peer.port});
    if (are_orderers) named = orderers;
    std::vector<FoundNode>& nodes = are_orderers ? organization.orderers : organization.peers;
    for (const std::string& name : made ? made->nodes : std::vector<std::string>{}) {
      const bool is_orderer = made->is_of_orderers || !written.endorses || name.starts_with("orderer") ||
                              std::ranges::count(orderers, name, &FoundNode::name) > 0;
      const auto known = std::ranges::find(named, name, &FoundNode::name);
      if (is_orderer == are_orderers) AddNode(nodes, {name, known == named.end() ? std::uint16_t{0} : known->port});
    }
    if (nodes.empty()) nodes = named;
    if (nodes.empty()) nodes = {{(are_orderers ? "orderer." : "peer0.") + LastPartOf(organization.folder)}};
    organization.notes.push_back(
        fmt::format("GUESS: the {} and their ports. No Compose file has them.", are_orderers ? "orderers" : "peers"));
  }

  void Complete(FoundOrganization& organization) {
    const Written& written = written_.at(organization.msp_id);
    const auto entry = cryptogen_.find(LastPartOf(organization.folder));
    const CryptogenOrganization* const made = entry == cryptogen_.end() ? nullptr : &entry->second;
    if (!written.orders) organization.orderers.clear();
    if (written.orders && organization.orderers.empty()) AddMissingNodes(organization, made, true);
    if (written.endorses && organization.peers.empty()) AddMissingNodes(organization, made, false);
    // Only the first orderer runs, so it should be the one that the project names first.
    if (const std::vector<FoundNode> named = NamedOrderers(organization); !named.empty()) {
      SortBy(organization.orderers, [&](const FoundNode& one) { return one.name != named[0].name; });
    }
    organization.users = made ? made->users : std::vector<std::string>{"Admin"};
    if (!made && !organization.peers.empty()) organization.users.emplace_back("User1");
    if (!made) return;
    organization.tls_names = made->tls_names;
    organization.root_name = made->root_name;
    if (made->has_own_subject)
      organization.notes.emplace_back(
          "GAP: the country, province, locality and unit of cryptogen's `CA` are not in the certificates.");
    if (made->has_node_ous) return;
    organization.has_node_ous = EndorsesByRole(*written.definition);
    if (organization.has_node_ous) {
      organization.notes.emplace_back(
          "GUESS: node OUs are on, though not in cryptogen's file: the policies need them.");
    }
  }

  void AddCa(const ComposeService& service, bool is_started) {
    if (!IsCaService(service)) return;
    auto ca = CaOf(service, files_);
    if (!ca) {
      return AddOnce(network_.notes, fmt::format("GAP: the CA {} is left out. {}", service.name, ca.error().message));
    }
    FoundOrganization* const owner = OwnerOfCa(service, *ca, network_.organizations);
    if (!is_started && owner != nullptr && owner->ca) return;
    for (const std::string& note : service.notes) AddOnce(network_.notes, note);
    if (owner == nullptr) {
      return AddOnce(
          network_.notes,
          fmt::format("GAP: the CA {} (port {}) fits no organisation. If it is needed, add `ca:` to its organisation.",
                      service.name, ca->port));
    }
    // The network's keys lie in the organisation's folder, and a CA's home must not mix with them.
    if (IsWithin(ca->home, owner->folder)) ca->home.clear();
    if (owner->ca && owner->ca->name == ca->name) return;
    if (owner->ca) {
      if (base::ToLower(owner->ca->name).contains("tls")) std::swap(*owner->ca, *ca);
      return owner->notes.push_back(
          fmt::format("GAP: its second CA '{}' (port {}) is left out; an organisation has one.", ca->name, ca->port));
    }
    owner->ca = std::move(*ca);
  }

  const ProjectFiles& files_;
  const Configtx& configtx_;
  FoundNetwork network_;
  std::map<std::string, Written> written_;  // by MSP id
  std::vector<NodeAddress> ordering_nodes_;
  std::map<std::string, CryptogenOrganization> cryptogen_;  // by domain
};

}  // namespace

FoundNetwork NetworkOfConfigtx(const ProjectFiles& files, const Configtx& configtx,
                               const std::vector<Profile>& profiles, const std::vector<Configtx>& later,
                               const ComposeChoice& compose) {
  return NetworkFinder(files, configtx).Find(profiles, later, compose);
}

}  // namespace grapevine::tools::project
