#include "project/plan_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/ascii.h"
#include "client/printable.h"
#include "project/project_files.h"
#include "project/shell/utilities.h"

namespace grapevine::tools::project {
namespace {

constexpr std::size_t kCommentWidth = 116;
constexpr std::size_t kMaxNoteBytes = 2000;

std::string Scalar(const std::string& text) {
  const auto is_plain = [](unsigned char letter) {
    return letter < 0x80 && (std::isalnum(letter) != 0 || std::string_view("._-/").contains(static_cast<char>(letter)));
  };
  const bool needs_no_quotes = !text.empty() && std::isalpha(static_cast<unsigned char>(text[0])) != 0 &&
                               std::ranges::all_of(text, is_plain) && base::ToLower(text) != "null";
  return needs_no_quotes ? text : CompactJson(text);
}

std::string List(const std::vector<std::string>& texts) {
  std::vector<std::string> scalars;
  for (const std::string& text : texts) scalars.push_back(Scalar(text));
  return fmt::format("[{}]", fmt::join(scalars, ", "));
}

std::string SubjectMap(const SubjectParts& parts) {
  std::vector<std::string> entries;
  for (const auto& [key, value] : parts) entries.push_back(key + ": " + Scalar(value));
  return fmt::format("{{{}}}", fmt::join(entries, ", "));
}

std::string IdentityMap(const Enrollment& identity) {
  std::string text =
      (identity.user.empty() ? "{" : "{name: " + Scalar(identity.user) + ", ") + "id: " + Scalar(identity.id);
  if (!identity.secret.empty()) text += ", secret: " + Scalar(identity.secret);
  text += ", type: " + Scalar(identity.type);
  if (!identity.affiliation.empty()) text += ", affiliation: " + Scalar(identity.affiliation);
  if (identity.max_enrollments != 0) text += fmt::format(", max_enrollments: {}", identity.max_enrollments);
  if (!identity.subject.empty()) text += ", subject: " + SubjectMap(identity.subject);
  if (!identity.has_hf_attributes) text += ", hf_attributes: false";
  std::vector<std::string> attributes;
  for (const Enrollment::Attribute& one : identity.attributes) {
    attributes.push_back(Scalar(one.name) + ": " +
                         (one.ecert ? Scalar(one.value) : "{value: " + Scalar(one.value) + ", ecert: false}"));
  }
  if (!attributes.empty()) text += fmt::format(", attributes: {{{}}}", fmt::join(attributes, ", "));
  return text + "}";
}

class PlanWriter {
 public:
  std::string Write(const FoundNetwork& network, const std::string& keys, const std::string& after) {
    Comment("The network that `grapevine dev` starts in this folder. `grapevine dev init` wrote this file" +
            (network.source.empty() ? "" : " from " + network.source) +
            "; it is yours to edit. It may lack things that no TODO names. A port of 0 is any free one.");
    for (const std::string& note : network.notes) Comment(note);
    Optional("configtx", network.configtx);
    Line(fmt::format("tls: {}", network.has_tls));
    Line(fmt::format("couchdb: {}", network.has_couchdb));
    Optional("keys_folder", keys);
    Optional("after_start", after);
    Section("organizations");
    for (const FoundOrganization& organization : network.organizations) Organization(organization);
    Section("channels");
    for (const FoundChannel& channel : network.channels) Channel(channel);
    Section("chaincodes");
    bool is_explained = false;
    for (const FoundChaincode& chaincode : network.chaincodes) {
      if (!chaincode.is_started && chaincode.notes.empty() && !std::exchange(is_explained, true)) {
        indent_ = "  ";
        Comment("GAP: no script names these chaincodes. Remove the # to start one, and write the name that it needs.");
      }
      Chaincode(chaincode);
    }
    if (network.chaincodes.empty()) text_ += "  # - {name: basic, path: chaincode}\n";
    if (!network.copies.empty()) Section("copies");
    indent_ = "  ";
    std::string last_note;
    for (const FoundCopy& copy : network.copies) {
      if (std::exchange(last_note, copy.note) != copy.note) Comment(copy.note);
      Line(fmt::format("{}- {{from: {}, to: {}}}", copy.is_made ? "" : "# ", Scalar(copy.from), Scalar(copy.to)));
    }
    if (!network.profiles.empty()) Section("profiles");
    for (const FoundCopy& profile : network.profiles) {
      if (std::exchange(last_note, profile.note) != profile.note) Comment(profile.note);
      Line((profile.is_made ? "- " : "# - ") + Scalar(profile.to));
    }
    return std::move(text_);
  }

 private:
  void Line(const std::string& line) { text_ += indent_ + line + '\n'; }

  void Optional(const char* key, const std::string& value) {
    if (!value.empty()) Line(fmt::format("{}: {}", key, Scalar(value)));
  }

  void Comment(const std::string& note) {
    std::string line = "#";
    for (const std::string& word :
         SplitAt(Printable(ShownWord(ReplaceAll(note.substr(0, kMaxNoteBytes), kShellRoot, "."))), " ")) {
      if (line.size() > 3 && line.size() + word.size() >= kCommentWidth) Line(std::exchange(line, "#  "));
      line += " " + word;
    }
    Line(line);
  }

  void Section(const char* name) { text_ += fmt::format("\n{}:\n", name); }

  void Begin(const Notes& notes, const char* key, const std::string& value, const std::string& prefix = "") {
    indent_ = "  ";
    for (const std::string& note : notes) Comment(note);
    Line(fmt::format("{}- {}: {}", prefix, key, Scalar(value)));
    indent_ += prefix + "  ";
  }

  void Nodes(const char* key, const std::vector<FoundNode>& nodes) {
    if (!nodes.empty()) Line(fmt::format("{}:", key));
    for (const FoundNode& node : nodes) Line(fmt::format("  {}: {}", Scalar(node.name), node.port));
  }

  void Users(const FoundOrganization& organization) {
    if (organization.identities.empty()) return Line("users: " + List(organization.users));
    Line("users:");
    for (const std::string& user : organization.users) {
      const auto identity = std::ranges::find(organization.identities, user, &Enrollment::user);
      Line("  - " + (identity == organization.identities.end() ? Scalar(user) : IdentityMap(*identity)));
    }
  }

  void Organization(const FoundOrganization& organization) {
    Begin(organization.notes, "msp_id", organization.msp_id);
    if (organization.name + "MSP" != organization.msp_id) Optional("name", organization.name);
    Optional("folder", organization.folder);
    if (!organization.has_node_ous) Line("node_ous: false");
    if (organization.key_file != FoundOrganization{}.key_file) Optional("key_file", organization.key_file);
    Optional("root_name", organization.root_name);
    if (!organization.tls_names.empty()) Line("tls_names: " + List(organization.tls_names));
    Users(organization);
    Nodes("orderers", organization.orderers);
    Nodes("peers", organization.peers);
    Optional("connection_profile", organization.connection_profile);
    if (!organization.ca) return Comment("The project has no CA for it, so it gets one at a free port.");
    const FoundCa& ca = *organization.ca;
    for (const std::string& note : ca.notes) Comment(note);
    Line("ca:");
    indent_ += "  ";
    Line("name: " + Scalar(ca.name));
    Line(fmt::format("port: {}", ca.port));
    Line(fmt::format("tls: {}", ca.has_tls));
    Optional("host", ca.host);
    Optional("admin", ca.admin);
    Optional("home", ca.home);
    if (ca.affiliations) Line("affiliations: " + List(*ca.affiliations));
    if (ca.allows_removal) Line("allow_remove: true");
    if (ca.max_enrollments >= 0) Line(fmt::format("max_enrollments: {}", ca.max_enrollments));
    if (!ca.subject.empty()) Line("subject: " + SubjectMap(ca.subject));
    if (!ca.identities.empty()) Line("identities:");
    for (const Enrollment& identity : ca.identities) Line("  - " + IdentityMap(identity));
  }

  void Channel(const FoundChannel& channel) {
    Begin(channel.notes, "name", channel.name);
    Optional("profile", channel.profile);
    Line("members: " + List(channel.members));
    if (!channel.peers.empty()) Line("peers: " + List(channel.peers));
  }

  void Chaincode(const FoundChaincode& chaincode) {
    if (!chaincode.is_started && chaincode.notes.empty()) {
      indent_ = "  ";
      return Line(fmt::format("# - {{name: {}, channel: {}, path: {}}}", Scalar(chaincode.name),
                              Scalar(chaincode.channel), Scalar(chaincode.path)));
    }
    Begin(chaincode.notes, "name", chaincode.name, chaincode.is_started ? "" : "# ");
    Optional("channel", chaincode.channel);
    Optional("path", chaincode.path);
    Optional("version", chaincode.version);
    Optional("policy", chaincode.policy);
    Optional("collections", chaincode.collections_file);
    if (chaincode.ignores_collections) Line("collections: []");
    if (!chaincode.collections.empty()) Line("collections:");
    for (const FoundCollection& collection : chaincode.collections) {
      Line(fmt::format("  - {{name: {}, policy: {},", Scalar(collection.name), Scalar(collection.policy)));
      Line(
          fmt::format("     requiredPeerCount: {}, maxPeerCount: {}, blockToLive: 0, memberOnlyRead: true, "
                      "memberOnlyWrite: true}}",
                      collection.required_peers, collection.max_peers));
    }
    if (chaincode.is_service) Line("service: true");
    if (chaincode.is_init_required) Line("init_required: true");
    if (!chaincode.calls.empty()) Line("calls:");
    for (const FoundCall& call : chaincode.calls) {
      Line(fmt::format("  - {{args: {}{}{}}}", List(call.arguments),
                       call.msp_id.empty() ? "" : ", org: " + Scalar(call.msp_id),
                       call.user.empty() ? "" : ", user: " + Scalar(call.user)));
    }
  }

  std::string text_;
  std::string indent_;
};

}  // namespace

std::string PlanText(const FoundNetwork& network, const std::string& keys, const std::string& after) {
  return PlanWriter().Write(network, keys, after);
}

}  // namespace grapevine::tools::project
