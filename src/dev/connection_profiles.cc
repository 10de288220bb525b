#include "dev/connection_profiles.h"

#include <algorithm>
#include <nlohmann/json.hpp>

namespace grapevine::app {

using nlohmann::ordered_json;

namespace {

// The test network's profiles have the organisation's peers, with their TLS root. Fablo's have all nodes, with the
// paths of their TLS roots, and the organisation's channels.
enum class ProfileKind : std::uint8_t { kTestNetwork, kFablo };

class ProfileMaker {
 public:
  ProfileMaker(const DevLayout& layout, const DevPlan& plan, const DevKeys& keys, ProfileKind kind)
      : layout_(layout), plan_(plan), keys_(keys), is_fablo_(kind == ProfileKind::kFablo) {}

  // JSON is YAML, too, so that one text serves as both.
  std::string Text(const DevOrganization& organization) const {
    ordered_json profile = {{"name", "test-network-" + organization.label()}, {"version", "1.0.0"}};
    profile["client"]["organization"] = organization.name;
    profile["client"]["connection"]["timeout"]["peer"]["endorser"] = "300";
    profile["organizations"][organization.name]["mspid"] = organization.msp_id;
    for (const DevNode& peer : plan_.peers) {
      if (!is_fablo_ && peer.msp_id != organization.msp_id) continue;
      profile["organizations"][organization.name]["peers"].push_back(peer.name);
      profile["peers"][peer.name] = Node(peer);
    }
    if (const auto& ca = organization.ca) {
      profile["organizations"][organization.name]["certificateAuthorities"].push_back(ca->host);
      // Applications look for either key.
      for (const std::string& key : {ca->host, ca->name}) {
        if (!key.empty()) profile["certificateAuthorities"][key] = Authority(organization);
      }
    }
    if (is_fablo_) profile["orderers"][plan_.orderer().name] = Node(plan_.orderer());
    for (const DevChannel& channel : plan_.channels) {
      if (!is_fablo_ || std::ranges::count(channel.members, organization.msp_id) == 0) continue;
      profile["channels"][channel.name]["peers"] = ordered_json::object();
    }
    return profile.dump(4, ' ', false, ordered_json::error_handler_t::replace) + "\n";
  }

 private:
  const std::string& Root(const std::string& msp_id) const { return keys_.organizations.at(msp_id).tls_ca.certificate; }

  ordered_json Node(const DevNode& node) const {
    ordered_json entry = {{"url", (plan_.has_tls ? "grpcs://" : "grpc://") + DevAddress(node.port)}};
    if (!plan_.has_tls) return entry;
    entry["tlsCACerts"][is_fablo_ ? "path" : "pem"] =
        is_fablo_ ? layout_.TlsRoot(plan_.organization(node.msp_id)) : Root(node.msp_id);
    entry["grpcOptions"] = {{"ssl-target-name-override", node.name}, {"hostnameOverride", node.name}};
    return entry;
  }

  // Applications read tlsCACerts of the test network's kind even if the CA has no TLS.
  ordered_json Authority(const DevOrganization& organization) const {
    const DevAuthority& ca = *organization.ca;
    ordered_json entry = {{"url", (ca.has_tls ? "https://" : "http://") + DevAddress(ca.port)}, {"caName", ca.name}};
    if (!is_fablo_) entry["tlsCACerts"]["pem"].push_back(Root(organization.msp_id));
    if (is_fablo_ && ca.has_tls) entry["tlsCACerts"]["path"] = layout_.TlsRoot(organization);
    entry["httpOptions"]["verify"] = false;
    return entry;
  }

  const DevLayout& layout_;
  const DevPlan& plan_;
  const DevKeys& keys_;
  const bool is_fablo_;
};

}  // namespace

DevFiles ConnectionProfiles(const DevLayout& layout, const DevPlan& plan, const DevKeys& keys) {
  DevFiles files;
  for (const DevOrganization& organization : plan.organizations) {
    const auto add = [&](const std::string& path, ProfileKind kind) {
      files[path + ".json"] = files[path + ".yaml"] = ProfileMaker(layout, plan, keys, kind).Text(organization);
    };
    if (std::ranges::count(plan.peers, organization.msp_id, &DevNode::msp_id) > 0) {
      add(layout.ConnectionProfile(organization), ProfileKind::kTestNetwork);
    }
    if (!organization.connection_profile.empty()) {
      add(layout.root + "/" + organization.connection_profile, ProfileKind::kFablo);
    }
  }
  return files;
}

}  // namespace grapevine::app
