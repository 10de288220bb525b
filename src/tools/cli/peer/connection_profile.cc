#include "cli/peer/connection_profile.h"

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "base/text.h"
#include "base/yaml.h"
#include "client/grpc_target.h"
#include "encoding/decode.h"

namespace grapevine::tools {
namespace {

YAML::Node ProfileMember(const YAML::Node& map, const std::string& name) {
  return map.IsMap() && map[name] ? map[name] : YAML::Node();
}

std::string ProfileText(const YAML::Node& map, const std::string& name) { return ProfileMember(map, name).Scalar(); }

// Profiles of applications have grpcs:// in front of an address.
std::string AddressOfPeer(const YAML::Node& peer) {
  constexpr std::string_view kAfterScheme = "://";
  std::string url = ProfileText(peer, "url");
  const bool is_grpc_target = EndpointOfTarget(url) != url;
  if (is_grpc_target || !url.contains(kAfterScheme)) return url;
  return url.substr(url.find(kAfterScheme) + kAfterScheme.size());
}

base::Result<std::vector<std::string>> EndorsingPeersOf(const YAML::Node& root, const std::string& channel) {
  const YAML::Node listed = ProfileMember(ProfileMember(ProfileMember(root, "channels"), channel), "peers");
  std::vector<std::string> names;
  if (listed.IsNull() || (!listed.IsScalar() && listed.size() == 0)) return names;
  for (const auto& member : listed.IsMap() ? listed : YAML::Node()) {
    if (ProfileMember(member.second, "endorsingPeer").as<bool>(false)) names.push_back(member.first.Scalar());
  }
  if (!names.empty()) return names;
  return base::Fail(base::ErrorCode::kInvalid,
                    "no endorser clients retrieved: the connection profile lists peers for channel {}, but none as "
                    "`NAME: {{endorsingPeer: true}}`",
                    channel);
}

}  // namespace

bool ProfilePeers::Names(std::string_view address) const {
  const auto plain = [](std::string_view target) { return base::ToLower(EndpointOfTarget(target).value_or("")); };
  const std::string wanted = plain(address);
  return !wanted.empty() &&
         std::ranges::any_of(addresses, [&](const std::string& one) { return plain(one) == wanted; });
}

base::Result<ProfilePeers> ReadConnectionProfile(std::string text, const std::string& channel,
                                                 const std::string& target) try {
  text = encoding::DecodeText(std::move(text));
  const YAML::Node root = base::LoadYaml(text).root;
  GRAPEVINE_ASSIGN(auto&& names, EndorsingPeersOf(root, channel));
  if (names.empty() && !target.empty()) names.push_back(target);
  const YAML::Node all = ProfileMember(root, "peers");
  ProfilePeers peers;
  for (const auto& member : all.IsMap() ? all : YAML::Node()) peers.addresses.push_back(AddressOfPeer(member.second));
  for (const std::string& name : names) {
    const YAML::Node peer = ProfileMember(all, name);
    std::string address = AddressOfPeer(peer);
    if (address.empty()) {
      return base::Fail(base::ErrorCode::kInvalid, "peer '{}' doesn't have associated peer config with a url", name);
    }
    const YAML::Node authorities = ProfileMember(peer, "tlsCACerts");
    peers.chosen.push_back({.address = std::move(address),
                            .root_file = ProfileText(authorities, "path"),
                            .root_pem = ProfileText(authorities, "pem")});
  }
  return peers;
} catch (const YAML::Exception& error) {
  return base::Fail(base::ErrorCode::kInvalid, "error unmarshalling YAML: {}{}", error.what(),
                    base::FindInvisibleCause(text, error.mark.line + 1));
}

}  // namespace grapevine::tools
