#include "dev/plan_file.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string_view>
#include <utility>

#include "base/ascii.h"
#include "client/collections_file.h"
#include "client/printable.h"
#include "datafolder/data_folder.h"
#include "dev/chaincode_choice.h"
#include "dev/check/findings.h"
#include "dev/planned_identities.h"
#include "project/names.h"
#include "project/yaml_tree.h"
#include "validation/system_chaincodes.h"

namespace grapevine::tools {

namespace {

using project::YamlNode;

constexpr std::size_t kMaxPlannedUsers = 1000;  // of the whole network
constexpr std::size_t kMaxPlannedChaincodes = 1000;
constexpr std::size_t kMaxTlsNames = 1000;
constexpr std::size_t kMaxPlannedAttributes = 200;  // of one identity
constexpr std::size_t kMaxPlannedPath = 1000;

// All methods throw project::YamlError.
class PlanReader {
 public:
  explicit PlanReader(const std::string& file) : file_(file) {}

  DevPlan Read(const YamlNode& root) {
    RefuseAmbiguousKeys(root);
    Allow(root, {"configtx", "tls", "couchdb", "organizations", "channels", "chaincodes", "copies", "profiles",
                 "keys_folder", "after_start"});
    if (root["keys_folder"]) plan_.keys_folder = Path(root["keys_folder"]);
    plan_.after_start = root["after_start"].Text();
    if (root["configtx"]) plan_.configtx = Path(root["configtx"]);
    plan_.has_tls = FlagOr(root["tls"], true);
    plan_.has_couchdb_rules = FlagOr(root["couchdb"], false);
    for (const YamlNode* one : List(root["organizations"], kMaxDevOrganizations)) ReadOrganization(*one);
    if (plan_.peers.empty()) {
      throw project::YamlError(root.line,
                               "no organisation has a peer: write for example `organizations: [{msp_id: Org1MSP, "
                               "peers: [peer0.org1.example.com]}]`, or let `grapevine dev init` write this file");
    }
    if (plan_.orderers.empty()) AddOrderer(root["organizations"]);
    plan_.orderer_admin_port = Beside(plan_.orderer().port, 3);
    for (const YamlNode* one : List(root["channels"], kMaxDevChannels)) ReadChannel(*one);
    if (plan_.channels.empty()) plan_.channels.push_back({.name = "mychannel", .place = Place(root)});
    for (const YamlNode* one : List(root["chaincodes"], kMaxPlannedChaincodes)) ReadChaincode(*one);
    for (const YamlNode* one : root["copies"].Elements()) ReadCopy(*one);
    for (const YamlNode* one : root["profiles"].Elements())
      plan_.profiles.push_back({.to = InnerPath(*one), .place = Place(*one)});
    const auto listed = std::ranges::find(root.children, "chaincodes", &YamlNode::key);
    plan_.chaincodes_place = listed == root.children.end() ? file_ : fmt::format("{}:{}", file_, listed->key_line);
    return std::move(plan_);
  }

 private:
  std::string Place(const YamlNode& node) const { return fmt::format("{}:{}", file_, node.line); }

  // The last value would silently count, also for a policy or for memberOnlyRead.
  static void RefuseAmbiguousKeys(const YamlNode& node) {
    if (node.is_ambiguous) {
      throw project::YamlError(node.key_line, fmt::format("{} appears twice with different values; remove one of them",
                                                          Printable(node.key)));
    }
    std::ranges::for_each(node.children, RefuseAmbiguousKeys);
  }

  static void Allow(const YamlNode& map, std::initializer_list<std::string_view> keys) {
    for (const YamlNode& entry : map.Entries()) {
      if (std::ranges::count(keys, entry.key) > 0) continue;
      throw project::YamlError(
          entry.line, fmt::format("there is no key '{}' here, but {}; mind the indentation", Printable(entry.key),
                                  fmt::join(keys.begin(), keys.end(), ", ")));
    }
  }

  static const YamlNode& Required(const YamlNode& map, const char* key) {
    if (!map[key]) map.Fail(fmt::format("this entry needs `{}`", key));
    return map[key];
  }

  static std::vector<const YamlNode*> List(const YamlNode& node, std::size_t most) {
    std::vector<const YamlNode*> elements = node.Elements();
    if (elements.size() > most) node.Fail(fmt::format("a development network has at most {}", most));
    return elements;
  }

  static bool FlagOr(const YamlNode& node, bool absent) { return node ? node.Flag() : absent; }

  static std::string Name(const YamlNode& node, std::string text) {
    if (!IsDevName(text)) node.Fail(fmt::format("'{}' is not a name, which has {}", Printable(text), kDevNameRule));
    return text;
  }
  static std::string NameOr(const YamlNode& node, const std::string& absent) {
    return node ? Name(node, node.Text()) : absent;
  }

  static std::string Path(const YamlNode& node) {
    const std::string& text = node.Text();
    if (text.empty() || text.size() > kMaxPlannedPath || Printable(text) != text) {
      node.Fail(fmt::format("a path has 1 to {} characters, and no control characters", kMaxPlannedPath));
    }
    if (text.contains('\\')) node.Fail("write a path with / between its parts");
    return text;
  }

  static std::string InnerPath(const YamlNode& node) {
    const std::filesystem::path path = std::filesystem::path(Path(node)).lexically_normal();
    std::string text = path;
    if (text.ends_with('/')) text.pop_back();
    if (path.is_absolute() || text == "." || *path.begin() == ".." || *path.begin() == "~") {
      node.Fail(
          fmt::format("'{}' is not inside the project's folder: write a path below that of this file", node.text));
    }
    if (*path.begin() == "grapevine-dev" || ("/" + text + "/").contains("/.git/")) {
      node.Fail("the folders grapevine-dev and .git are not for this: name another one");
    }
    return text;
  }

  std::uint16_t Port(const YamlNode& node) {
    const auto port = static_cast<std::uint16_t>(node ? node.Number(std::numeric_limits<std::uint16_t>::max()) : 0);
    if (const auto [first, is_new] = port_lines_.emplace(port, node.line); !is_new && port != 0) {
      node.Fail(
          fmt::format("port {} is named in line {}, too: name another one, or 0 for a free one", port, first->second));
    }
    return port;
  }

  // Returns a preferred port next to a required one, or 0 for a free one.
  static std::uint16_t Beside(std::uint16_t port, int distance) {
    const bool fits = port != 0 && port + distance <= std::numeric_limits<std::uint16_t>::max();
    return static_cast<std::uint16_t>(fits ? port + distance : 0);
  }

  void ReadNodes(const YamlNode& list, const std::string& msp_id, std::vector<DevNode>& nodes) {
    const auto add = [&](const YamlNode& at, const std::string& name, std::uint16_t port) {
      if (!node_names_.insert(Name(at, name)).second) at.Fail(fmt::format("two nodes are called {}: rename one", name));
      if (nodes.size() == kMaxDevNodes) list.Fail(fmt::format("a development network has at most {}", kMaxDevNodes));
      nodes.push_back({.name = name, .msp_id = msp_id, .port = port});
    };
    for (const YamlNode* element : list.Elements()) {
      if (!element->is_map()) {
        add(*element, element->Text(), 0);
        continue;
      }
      for (const YamlNode& entry : element->Entries()) add(entry, entry.key, Port(entry));
    }
  }

  static std::vector<std::string> Affiliations(const YamlNode& list) {
    std::set<std::string> paths;  // a parent sorts before its children
    for (const YamlNode* element : list.Elements()) {
      const std::string& path = Name(*element, element->Text());
      if (path.ends_with('.') || path.contains("..")) element->Fail("write an affiliation as org1 or org1.department1");
      for (std::size_t dot = path.find('.'); dot != std::string::npos; dot = path.find('.', dot + 1)) {
        paths.insert(path.substr(0, dot));
      }
      paths.insert(path);
    }
    return {paths.begin(), paths.end()};
  }

  std::optional<DevAuthority> ReadAuthority(const YamlNode& node, const DevOrganization& organization) {
    DevAuthority ca{
        .name = "ca-" + organization.label(), .host = "ca." + organization.domain(), .has_tls = plan_.has_tls};
    if (!node.is_map()) return FlagOr(node, true) ? std::optional(ca) : std::nullopt;
    Allow(node, {"name", "host", "port", "tls", "admin", "home", "affiliations", "allow_remove", "max_enrollments",
                 "subject", "identities"});
    ca.name = node["name"].TextOr(ca.name);
    if (Printable(ca.name) != ca.name) node["name"].Fail("a name has no control characters");
    ca.host = NameOr(node["host"], ca.host);
    ca.port = Port(node["port"]);
    ca.has_tls = FlagOr(node["tls"], ca.has_tls);
    ca.admin = node["admin"].TextOr(ca.admin);
    if (const std::size_t colon = ca.admin.find(':'); colon == 0 || colon >= ca.admin.size() - 1 || ca.admin.empty()) {
      node["admin"].Fail("write the id and the secret as \"admin:adminpw\"");
    }
    if (node["home"]) ca.home = InnerPath(node["home"]);
    if (node["affiliations"]) ca.affiliations = Affiliations(node["affiliations"]);
    ca.allows_removal = FlagOr(node["allow_remove"], false);
    if (node["max_enrollments"]) ca.max_enrollments = EnrollmentLimit(node["max_enrollments"]);
    ca.subject = Subject(node["subject"], {"C", "ST", "L", "O", "OU", "CN"});
    return ca;
  }

  std::string PlaceInCa(const YamlNode& organization, const char* key) const {
    const YamlNode& ca = organization["ca"];
    if (!ca) return Place(organization);
    return fmt::format("{}:{}", file_, (ca.is_map() && ca[key] ? ca[key] : ca).key_line);
  }

  static std::int64_t EnrollmentLimit(const YamlNode& node) {
    return node.Text() == "-1" ? -1 : static_cast<std::int64_t>(node.Number(std::numeric_limits<std::int32_t>::max()));
  }

  static std::string SubjectText(const YamlNode& node, const std::string& absent) {
    std::string text = node.TextOr(absent);
    if (node && !project::IsSubjectText(text)) {
      node.Fail(fmt::format("write 1 to {} characters, and no control characters", project::kMaxSubjectText));
    }
    return text;
  }

  static project::SubjectParts Subject(const YamlNode& node, std::initializer_list<std::string_view> keys) {
    Allow(node, keys);
    project::SubjectParts parts;
    for (const YamlNode& part : node.Entries()) {
      if (part) parts[part.key] = SubjectText(part, "");
    }
    return parts;
  }

  static void ReadIdentity(const YamlNode& node, const std::string& user, DevOrganization& organization) {
    Allow(node,
          {"name", "id", "secret", "type", "affiliation", "attributes", "max_enrollments", "subject", "hf_attributes"});
    const std::string usual_id = user == kDevAdmin ? organization.label() + "admin" : base::ToLower(user);
    project::Enrollment identity{.user = user,
                                 .id = SubjectText(user.empty() ? Required(node, "id") : node["id"], usual_id)};
    if (identity.id.contains(':')) node["id"].Fail("an id has no colon");
    for (const project::Enrollment& other : organization.identities) {
      if (other.id == identity.id || (!user.empty() && other.user == user))
        node.Fail("this user or id is listed twice: merge the two entries");
    }
    const DevAuthority ca = organization.ca.value_or(DevAuthority());
    // A CA whose first identity has no well-known secret gets no other such identity.
    identity.secret = node["secret"].TextOr(ca.admin == DevAuthority().admin ? identity.id + "pw" : "");
    identity.type = SubjectText(node["type"], user == kDevAdmin ? "admin" : "client");
    if (user == kDevAdmin && organization.has_node_ous && identity.type != "admin") {
      node["type"].Fail("with node OUs, Admin needs the type admin");
    }
    identity.affiliation = node["affiliation"].Text();
    if (!identity.affiliation.empty() && std::ranges::count(ca.affiliations, identity.affiliation) == 0) {
      node["affiliation"].Fail(
          fmt::format("add '{}' to the `affiliations` of the organisation's `ca`", identity.affiliation));
    }
    for (const YamlNode& one : node["attributes"].Entries()) {
      if (identity.attributes.size() == kMaxPlannedAttributes)
        one.Fail(fmt::format("an identity has at most {} attributes", kMaxPlannedAttributes));
      if (one.is_map()) Allow(one, {"value", "ecert"});
      identity.attributes.push_back(
          {one.key, (one.is_map() ? one["value"] : one).Text(), !one.is_map() || FlagOr(one["ecert"], true)});
    }
    identity.max_enrollments = EnrollmentLimit(node["max_enrollments"]);
    identity.subject = Subject(node["subject"], {"C", "ST", "L", "O"});
    identity.has_hf_attributes = FlagOr(node["hf_attributes"], true);
    organization.identities.push_back(std::move(identity));
  }

  void ReadUsers(const YamlNode& node, DevOrganization& organization) {
    for (const YamlNode* user : node["users"].Elements()) {
      if (++users_ > kMaxPlannedUsers) user->Fail(fmt::format("this file can name {} in all", kMaxPlannedUsers));
      const std::string name = NameOr(user->is_map() ? Required(*user, "name") : *user, "");
      if (std::ranges::count(organization.users, name) == 0) organization.users.push_back(name);
      if (user->is_map()) ReadIdentity(*user, name, organization);
    }
    if (!node["ca"].is_map()) return;
    for (const YamlNode* one : List(node["ca"]["identities"], kMaxPlannedUsers)) {
      if ((*one)["name"]) one->Fail("write `id` here; an identity with a `name` belongs to `users`");
      ReadIdentity(*one, "", organization);
    }
  }

  void ReadOrganization(const YamlNode& node) {
    Allow(node, {"msp_id", "name", "folder", "node_ous", "key_file", "users", "peers", "orderers", "connection_profile",
                 "ca", "root_name", "tls_names"});
    DevOrganization organization{.msp_id = NameOr(Required(node, "msp_id"), "")};
    const std::string& id = organization.msp_id;
    if (HasOrganization(id)) node["msp_id"].Fail(fmt::format("{} is listed twice: merge the two entries", id));
    organization.name = NameOr(node["name"], id.size() > 3 && id.ends_with("MSP") ? id.substr(0, id.size() - 3) : id);
    std::string label = organization.name;
    for (char& letter : label) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    organization.folder = "organizations/peerOrganizations/" + label + ".example.com";
    if (node["folder"]) {
      organization.folder = InnerPath(node["folder"]);
      Name(node["folder"], organization.domain());
    }
    if (!folders_.insert(organization.folder).second) {
      node.Fail(fmt::format("two organisations have the folder {}: give {} another `folder`", organization.folder, id));
    }
    organization.has_node_ous = FlagOr(node["node_ous"], true);
    organization.key_file = NameOr(node["key_file"], organization.key_file);
    if (node["connection_profile"]) organization.connection_profile = InnerPath(node["connection_profile"]);
    const std::size_t first_peer = plan_.peers.size();
    ReadNodes(node["peers"], id, plan_.peers);
    for (std::size_t i = first_peer; i < plan_.peers.size(); ++i) {
      DevNode& peer = plan_.peers[i];
      peer.chaincode_port = Beside(peer.port, 1);
      peer.operations_port = static_cast<std::uint16_t>(peer.port == 0 ? 0 : 9444 + i);
    }
    ReadNodes(node["orderers"], id, plan_.orderers);
    if (!node["users"] && plan_.peers.size() > first_peer) organization.users.emplace_back("User1");
    organization.ca = ReadAuthority(node["ca"], organization);
    if (organization.ca) {
      organization.ca->name_place = PlaceInCa(node, "name");
      organization.ca->affiliations_place = PlaceInCa(node, "affiliations");
    }
    ReadUsers(node, organization);
    organization.root_name = NameOr(node["root_name"], "");
    for (const YamlNode* host : List(node["tls_names"], kMaxTlsNames)) {
      if (!project::IsTlsName(host->Text())) host->Fail("write a host name or an IP address");
      organization.tls_names.push_back(host->text);
    }
    organization.certificates_hash =
        HashChannelCertificates(organization, !plan_.orderers.empty() && plan_.orderer().msp_id == id);
    plan_.organizations.push_back(std::move(organization));
  }

  void AddOrderer(const YamlNode& organizations) {
    AddTestNetworkOrderer(plan_);
    if (port_lines_.contains(plan_.orderer().port)) plan_.orderers.front().port = 0;
    if (folders_.contains(plan_.organizations.back().folder) || node_names_.contains(plan_.orderer().name)) {
      organizations.Fail("none has an ordering node: add `orderers: [orderer.example.com]` to one of them");
    }
  }

  bool HasOrganization(const std::string& msp_id) const {
    return std::ranges::count(plan_.organizations, msp_id, &DevOrganization::msp_id) > 0;
  }

  template <typename Thing>
  static const std::string& Known(const YamlNode& node, const std::vector<Thing>& things, std::string Thing::* name) {
    if (std::ranges::count(things, node.Text(), name) > 0) return node.text;
    std::vector<std::string> names;
    for (const Thing& thing : things) names.push_back(thing.*name);
    node.Fail(fmt::format("this file has no '{}', but {}", Printable(node.text), fmt::join(names, ", ")));
  }

  template <typename Thing>
  static std::vector<std::string> KnownOnes(const YamlNode& list, const std::vector<Thing>& things,
                                            std::string Thing::* name) {
    std::vector<std::string> names;
    for (const YamlNode* element : list.Elements()) {
      if (std::ranges::count(names, Known(*element, things, name)) == 0) names.push_back(element->text);
    }
    if (list && names.empty()) list.Fail("the list is empty: name at least one, or leave the key out");
    return names;
  }

  void ReadChannel(const YamlNode& node) {
    DevChannel channel{.place = Place(node)};
    if (node.is_map()) {
      Allow(node, {"name", "profile", "members", "peers"});
      channel.profile = node["profile"].TextOr("");
      if (!channel.profile.empty() && plan_.configtx.empty())
        node["profile"].Fail("name its file: add `configtx: PATH`");
      channel.members = KnownOnes(node["members"], plan_.organizations, &DevOrganization::msp_id);
      channel.peers = KnownOnes(node["peers"], plan_.peers, &DevNode::name);
    }
    const YamlNode& name = node.is_map() ? Required(node, "name") : node;
    channel.name = name.Text();
    if (!datafolder::IsChannelName(channel.name))
      name.Fail(fmt::format("'{}': {}", Printable(channel.name), kChannelNameRule));
    if (std::ranges::count(plan_.channels, channel.name, &DevChannel::name) > 0) {
      name.Fail(fmt::format("two channels are called {}: rename one", channel.name));
    }
    plan_.channels.push_back(std::move(channel));
  }

  // The names of collections and their policies are texts, even if they look like numbers.
  static nlohmann::json CollectionJson(const YamlNode& node) {
    nlohmann::json value = node.is_list() ? nlohmann::json::array() : nlohmann::json();
    for (const YamlNode& child : node.children) {
      node.is_list() ? value.push_back(CollectionJson(child)) : void(value[child.key] = CollectionJson(child));
    }
    if (node.kind != YamlNode::Kind::kText) return value;
    if (node.key.starts_with("memberOnly")) return node.Flag();
    if (node.key.ends_with("Count") || node.key == "blockToLive")
      return node.Number(std::numeric_limits<std::int64_t>::max());
    return node.text;
  }

  static std::string InlineCollections(const YamlNode& list) {
    nlohmann::json collections = nlohmann::json::array();
    for (const YamlNode* one : list.Elements()) {
      Allow(*one, {"name", "policy", "requiredPeerCount", "maxPeerCount", "blockToLive", "memberOnlyRead",
                   "memberOnlyWrite", "endorsementPolicy"});
      Allow((*one)["endorsementPolicy"], {"signaturePolicy", "channelConfigPolicy"});
      collections.push_back(CollectionJson(*one));
    }
    auto parsed = ParseCollections(CompactJson(collections));
    if (!parsed) list.Fail(Printable(parsed.error().message));
    return std::move(*parsed);
  }

  DevCall ReadCall(const YamlNode& node) const {
    DevCall call;
    if (node.is_map()) {
      Allow(node, {"args", "org", "user"});
      if (node["org"]) call.msp_id = Known(node["org"], plan_.organizations, &DevOrganization::msp_id);
      call.user = NameOr(node["user"], "");
    }
    const YamlNode& arguments = node.is_map() ? Required(node, "args") : node;
    if (!arguments.is_list()) call.arguments.push_back(arguments.Text());
    for (const YamlNode& argument : arguments.children) {
      if (argument.kind != YamlNode::Kind::kText) argument.Fail("each argument is a text: put this one in quotes");
      call.arguments.push_back(argument.text);
    }
    if (call.arguments.empty()) arguments.Fail("a call needs a function: write, for example, [InitLedger]");
    return call;
  }

  void ReadChaincode(const YamlNode& node) {
    Allow(node, {"name", "channel", "path", "version", "policy", "collections", "init_required", "calls", "service",
                 "accept"});
    DevDefinition chaincode{.name = Required(node, "name").Text(),
                            .channel = plan_.channels.front().name,
                            .version = node["version"].TextOr(""),
                            .is_init_required = FlagOr(node["init_required"], false),
                            .place = Place(node)};
    if (!validation::IsChaincodeName(chaincode.name)) {
      node["name"].Fail(fmt::format("'{}' {}", Printable(chaincode.name), kChaincodeNameRule));
    }
    if (node["channel"]) chaincode.channel = Known(node["channel"], plan_.channels, &DevChannel::name);
    if (node["path"]) chaincode.source = Path(node["path"]);
    chaincode.is_service = FlagOr(node["service"], false);
    for (const YamlNode* entry : node["accept"].Elements()) {
      if (entry->is_map()) entry->Fail("write KIND or KIND:FUNCTION, without a blank after the colon");
      if (const auto checked = check::CheckAcceptance(entry->Text()); !checked) entry->Fail(checked.error().message);
      chaincode.accepted.push_back(entry->text);
    }
    for (const DevDefinition& other : plan_.chaincodes) {
      if (other.name != chaincode.name || (other.channel != chaincode.channel && other.source == chaincode.source))
        continue;
      node.Fail(fmt::format("{} is in {}, too: entries with one name need different channels and the same path",
                            other.name, other.place));
    }
    if (node["policy"]) {
      auto policy = ParseApplicationPolicy(node["policy"].Text());
      if (!policy) node["policy"].Fail(Printable(policy.error().message));
      chaincode.policy = std::move(*policy);
    }
    if (const YamlNode& collections = node["collections"]; collections.kind == YamlNode::Kind::kText) {
      chaincode.collections_file = Path(collections);
    } else if (collections) {
      chaincode.collections = InlineCollections(collections);
    }
    const std::vector<const YamlNode*> calls = node["calls"].Elements();
    if (calls.size() > 1 && std::ranges::all_of(calls, [](const YamlNode* call) { return call->children.empty(); })) {
      node["calls"].Fail("give each call its own brackets: [[Create, a], [Create, b]]");
    }
    for (const YamlNode* call : calls) chaincode.calls.push_back(ReadCall(*call));
    plan_.chaincodes.push_back(std::move(chaincode));
  }

  void ReadCopy(const YamlNode& node) {
    Allow(node, {"from", "to"});
    DevCopy copy{
        .from = InnerPath(Required(node, "from")), .to = InnerPath(Required(node, "to")), .place = Place(node)};
    if ((copy.to + "/").starts_with(copy.from + "/")) node["to"].Fail("it lies inside `from`: name another place");
    plan_.copies.push_back(std::move(copy));
  }

  const std::string& file_;
  DevPlan plan_;
  std::map<std::uint16_t, int> port_lines_;
  std::set<std::string> node_names_;
  std::set<std::string> folders_;
  std::size_t users_ = 0;
};

}  // namespace

base::Result<DevPlan> ParsePlanFile(const std::string& text, const std::string& file_name) {
  return project::ReadYaml(text, file_name, [&](const YamlNode& root) { return PlanReader(file_name).Read(root); });
}

}  // namespace grapevine::tools
