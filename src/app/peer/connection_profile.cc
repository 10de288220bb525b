#include "app/peer/connection_profile.h"

#include <utility>

#include "base/text.h"
#include "base/yaml.h"

namespace grapevine::app {
namespace {

YAML::Node ProfileMember(const YAML::Node& map, const std::string& name) {
  return map.IsMap() && map[name] ? map[name] : YAML::Node();
}

std::string ProfileText(const YAML::Node& map, const std::string& name) { return ProfileMember(map, name).Scalar(); }

}  // namespace

base::Result<std::vector<PeerTarget>> ReadConnectionProfile(std::string text, const std::string& channel,
                                                            const std::string& target) try {
  text = base::DecodeText(std::move(text));
  const YAML::Node root = base::LoadYaml(text).root;
  std::vector<std::string> names;
  for (const auto& member : ProfileMember(ProfileMember(ProfileMember(root, "channels"), channel), "peers")) {
    if (ProfileMember(member.second, "endorsingPeer").as<bool>(false)) names.push_back(member.first.Scalar());
  }
  if (names.empty() && !target.empty()) names.push_back(target);
  std::vector<PeerTarget> peers;
  for (const std::string& name : names) {
    const YAML::Node peer = ProfileMember(ProfileMember(root, "peers"), name);
    const std::string url = ProfileText(peer, "url");
    if (url.empty())
      return base::Fail(base::ErrorCode::kInvalid, "peer '{}' doesn't have associated peer config", name);
    constexpr std::string_view kAfterScheme = "://";
    const YAML::Node authorities = ProfileMember(peer, "tlsCACerts");
    peers.push_back(
        {.address = url.contains(kAfterScheme) ? url.substr(url.find(kAfterScheme) + kAfterScheme.size()) : url,
         .root_file = ProfileText(authorities, "path"),
         .root_pem = ProfileText(authorities, "pem")});
  }
  return peers;
} catch (const YAML::Exception& error) {
  return base::Fail(base::ErrorCode::kInvalid, "error unmarshalling YAML: {}{}", error.what(),
                    base::FindInvisibleCause(text, error.mark.line + 1));
}

}  // namespace grapevine::app
