#include "dev/connection_profiles.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>

#include "base/ascii.h"
#include "encoding/decode.h"
#include "project/project_files.h"
#include "project/texts.h"
#include "project/yaml_tree.h"

namespace grapevine::tools {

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
    ordered_json entry = {{"url", (plan_.has_tls ? "grpcs://" : "grpc://") + plan_.Announced(node.port)}};
    if (!plan_.has_tls) return entry;
    entry["tlsCACerts"][is_fablo_ ? "path" : "pem"] =
        is_fablo_ ? layout_.TlsRoot(plan_.organization(node.msp_id)) : Root(node.msp_id);
    entry["grpcOptions"] = {{"ssl-target-name-override", node.name}, {"hostnameOverride", node.name}};
    return entry;
  }

  // Applications read tlsCACerts of the test network's kind even if the CA has no TLS.
  ordered_json Authority(const DevOrganization& organization) const {
    const DevAuthority& ca = *organization.ca;
    ordered_json entry = {{"url", (ca.has_tls ? "https://" : "http://") + plan_.Announced(ca.port)},
                          {"caName", ca.name}};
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

// Edits the text of a project's profile, so that all other entries, the comments and the layout stay.
struct ProfileRenewal {
  using Node = base::YamlNode;

  std::string Run(const Node& root) {
    const auto renew = [&](const char* list, const DevNode& node, const std::string& alias, const char* scheme,
                           bool has_tls) {
      for (const Node& entry : root[list].Entries()) {
        const std::string name =
            entry["caName"].TextOr(entry["grpcOptions"]["ssl-target-name-override"].TextOr(entry.key));
        if (entry.key != node.name && name != alias) continue;
        Replace(entry["url"], scheme + ((has_tls ? "s://" : "://") + plan.Announced(node.port)));
        RenewPath(entry["tlsCACerts"]["path"], layout.TlsRoot(plan.organization(node.msp_id)));
        for (const Node* pem : entry["tlsCACerts"]["pem"].Elements())
          RenewPem(*pem, keys.organizations.at(node.msp_id).tls_ca.certificate);
      }
    };
    for (const DevNode& one : plan.peers) renew("peers", one, one.name, "grpc", plan.has_tls);
    for (const DevNode& one : plan.orderers) renew("orderers", one, one.name, "grpc", plan.has_tls);
    for (const DevOrganization& one : plan.organizations) {
      if (const auto& ca = one.ca)
        renew("certificateAuthorities", {ca->host, one.msp_id, ca->port}, ca->name, "http", ca->has_tls);
    }
    RenewOtherPaths(root);
    for (const auto& [at, edit] : edits | std::views::reverse) text.replace(at, edit.first, edit.second);
    return text;
  }

  std::size_t Find(const Node& node, std::string_view part) const {
    std::size_t at = 0;
    for (int line = 1; line < node.line; ++line) at = text.find('\n', at) + 1;
    at = text.find(part, at + static_cast<std::size_t>(node.column - 1));
    if (at == std::string::npos) node.Fail("it cannot be renewed: write it without escaped characters");
    return at;
  }

  void Replace(const Node& node, const std::string& now) {
    if (node && node.Text() != now) edits.try_emplace(Find(node, node.text), node.text.size(), now);
  }

  // The new lines are separated as the old ones are: by \n in JSON, and by indentation in YAML.
  void RenewPem(const Node& node, const std::string& root) {
    const std::vector<std::string> lines = project::SplitAt(root, "\n");
    if (!node.Text().contains(lines.back()) || !base::Trim(node.text).contains('\n')) return FillPem(node, root);
    const std::size_t begin = Find(node, lines.front()) + lines.front().size();
    const std::string old = text.substr(begin, text.find(lines.back(), begin) - begin);
    const std::string separator = old.substr(0, old.find_first_not_of("\\nr\r\n\t "));
    std::string now;
    for (std::size_t i = 1; i + 1 < lines.size(); ++i) now += separator + lines[i];
    edits.try_emplace(begin, old.size(), now + separator);
  }

  // Replaces a placeholder in double quotes or in a block, as the test network's templates have it.
  void FillPem(const Node& node, const std::string& root) {
    const std::string old = node.text.substr(0, node.text.find_last_not_of('\n') + 1);
    const std::size_t start = Find(node, "");
    const bool is_block = text[start] == '|' && !old.empty();
    const std::size_t at = is_block ? text.find_first_not_of(" \r\n", text.find('\n', start)) : start + 1;
    if ((!is_block && text[start] != '"') || text.find(old, at) != at) return unfilled.push_back(node.line);
    const std::string separator = is_block ? "\n" + std::string(at - text.rfind('\n', at) - 1, ' ') : "\\n";
    edits.try_emplace(at, old.size(), project::ReplaceAll(root.substr(0, root.size() - 1), "\n", separator));
  }

  // A relative path begins at the application's working folder, which may be any folder above the profile.
  void RenewPath(const Node& node, const std::string& now) {
    const std::string content = ReadPlainFile(now, "a file").value_or("");
    const auto reaches = [&](const std::string& folder) {
      return ReadPlainFile(std::filesystem::path(layout.root) / folder / node.text, "a file") == content;
    };
    if (!content.empty() && std::ranges::none_of(project::FoldersAbove(file), reaches)) Replace(node, now);
  }

  void RenewOtherPaths(const Node& node) {
    for (const Node& child : node.children) RenewOtherPaths(child);
    for (const DevOrganization& one : plan.organizations) {
      const std::size_t at = node.text.find("/" + one.domain() + "/");
      if (node.key != "path" || at == std::string::npos) continue;
      std::filesystem::path now = layout.Organization(one) + node.text.substr(at + 1 + one.domain().size());
      RenewPath(node, now.parent_path().filename() == "keystore" ? now.replace_filename(one.key_file) : now);
    }
  }

  const DevLayout& layout;
  const DevPlan& plan;
  const DevKeys& keys;
  const std::string& file;
  std::string text;
  std::map<std::size_t, std::pair<std::size_t, std::string>> edits{};  // the old size and the new text, by position
  std::vector<int> unfilled{};                                         // the lines of placeholders that stay
};

}  // namespace

base::Result<void> RenewProfiles(const DevLayout& layout, const DevPlan& plan, const DevKeys& keys, std::ostream& out) {
  for (const DevCopy& profile : plan.profiles) {
    const std::string path = layout.root + "/" + profile.to;
    GRAPEVINE_TRY(CheckInside(layout, path));
    const auto old = ReadPlainFile(path, "a connection profile");
    if (!old) return base::Wrap(old.error(), "{}", profile.place);
    ProfileRenewal renewal{layout, plan, keys, profile.to, encoding::DecodeText(*old)};
    GRAPEVINE_ASSIGN(const auto& now, project::ReadYaml(*old, profile.to,
                                                        [&](const base::YamlNode& root) { return renewal.Run(root); }));
    for (const int line : renewal.unfilled)
      out << fmt::format("Warning: {}:{}: `pem` is no certificate, and stays; write \"PEM\" to get one\n", profile.to,
                         line);
    if (now == *old) continue;
    const std::string kept = layout.own() + "/profiles/" + profile.to;
    std::error_code ignored;
    auto put = std::filesystem::exists(kept, ignored) ? base::Result<void>() : PutFile(kept, *old, kSecretFile);
    if (put) put = PutFile(path, now, std::filesystem::status(path, ignored).permissions());
    if (!put) return std::unexpected(put.error());
    out << Printable(fmt::format("{}: '{}' is renewed; the original is '{}'", profile.place, profile.to, kept)) << '\n';
  }
  return {};
}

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

}  // namespace grapevine::tools
