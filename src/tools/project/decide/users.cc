// Decides the users and the further identities of each organisation, from the commands of fabric-ca-client.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "project/decide/decisions.h"
#include "project/names.h"
#include "project/shell/script_sources.h"
#include "project/shell/utilities.h"

namespace grapevine::tools::project {
namespace {

// Splits at commas outside of double quotes, as the client splits the value of an option.
Words ItemsOfOption(const ScriptCommand& command, std::string_view option) {
  Words items;
  for (const std::string& value : command.Options({option})) {
    items.emplace_back();
    bool is_quoted = false;
    for (const char c : value) {
      is_quoted ^= c == '"';
      if (c != '"') c == ',' && !is_quoted ? void(items.emplace_back()) : items.back().push_back(c);
    }
  }
  std::erase(items, "");
  return items;
}

std::string EnrolledFolder(const ScriptCommand& command) {
  std::string home = command.Option({"-H", "--home"});
  if (home.empty()) home = command.Variable("FABRIC_CA_CLIENT_HOME");
  std::string msp = command.Option({"-M", "--mspdir"});
  if (msp.empty()) msp = command.Variable("FABRIC_CA_CLIENT_MSPDIR");
  return ShellPath(ShellPath(command.folder, home.empty() ? "~" : home), msp.empty() ? "msp" : msp);
}

FoundOrganization* OrganizationOfCommand(const ScriptCommand& command, FoundNetwork& network) {
  const std::string url = command.Option({"-u", "--url"});
  const auto score = [&](const FoundOrganization& one) {
    return (EnrolledFolder(command).contains("/" + LastPartOf(one.folder) + "/") ? 4 : 0) +
           (one.ca && !one.ca->name.empty() && one.ca->name == command.Option({"--caname"}) ? 2 : 0) +
           (one.ca && url.ends_with(fmt::format(":{}", one.ca->port)) ? 1 : 0);
  };
  const auto best = std::ranges::max_element(network.organizations, {}, score);
  return best == network.organizations.end() || score(*best) == 0 ? nullptr : &*best;
}

Words AffiliationsOf(const FoundCa& ca) {
  return ca.affiliations.value_or(Words{"org1", "org1.department1", "org1.department2", "org2", "org2.department1"});
}

void AddAffiliation(FoundOrganization& organization, const std::string& name) {
  if (name.empty()) return;
  if (!organization.ca) organization.ca = FoundCa{.name = ""};
  Words all = AffiliationsOf(*organization.ca);
  if (std::ranges::count(all, name) > 0) return;
  all.push_back(name);
  organization.ca->affiliations = std::move(all);
}

// The next two functions tell whether they have understood the whole command.
bool ReadRegistration(const ScriptCommand& command, FoundOrganization& organization) {
  Enrollment identity{.id = command.Option({"--id.name"})};
  bool is_whole = true;
  const auto take = [&](std::string_view option, std::string& field) {
    const std::string value = command.Option({option});
    is_whole &= IsKnown(value);
    if (IsKnown(value) && !value.empty() && value != ".") field = value;
  };
  take("--id.type", identity.type);
  if (IsOneOf(identity.type, {"peer", "orderer"})) return true;
  if (!IsKnown(identity.id) || organization.identities.size() >= kMaxFoundCount) return false;
  take("--id.secret", identity.secret);
  take("--id.affiliation", identity.affiliation);
  identity.max_enrollments = std::max(-1, base::ParseNumber<int>(command.Option({"--id.maxenrollments"})).value_or(0));
  for (const std::string& item : ItemsOfOption(command, "--id.attrs")) {
    const auto [name, value] = CutAt(item, '=');
    is_whole &= IsKnown(item) && item.contains('=');
    if (IsKnown(item) && item.contains('='))
      identity.attributes.push_back({name, CutAt(value, ':').first, base::ToLower(value).ends_with(":ecert")});
  }
  for (std::size_t i = 1; i < command.words.size(); ++i)
    is_whole &= IsKnown(command.words[i]) || command.words[i - 1].starts_with('-');
  const auto known = std::ranges::find(organization.identities, identity.id, &Enrollment::id);
  if (known != organization.identities.end()) {
    return std::ranges::all_of(identity.attributes, [&](const Enrollment::Attribute& one) {
      const auto same = std::ranges::find(known->attributes, one.name, &Enrollment::Attribute::name);
      return same != known->attributes.end() && same->value == one.value;
    });
  }
  organization.identities.push_back(std::move(identity));
  return is_whole;
}

bool ReadEnrollment(const ProjectFiles& files, const ScriptCommand& command, FoundOrganization& organization,
                    FoundNetwork& network) {
  const std::string folder = EnrolledFolder(command);
  const std::string id(base::Trim(CutAt(CutAt(command.Option({"-u", "--url"}), ':').second, ':').first, "/"));
  if (command.Option({"--enrollment.profile"}) == "tls" || ContainsAny(folder, {"/peers/", "/orderers/"})) return true;
  const bool is_of_user = LastPartOf(ParentOf(ParentOf(folder))) == "users";
  if (!is_of_user && organization.ca.value_or(FoundCa{}).admin.starts_with(id + ":")) return true;
  const auto identity = std::ranges::find(organization.identities, id, &Enrollment::id);
  const std::string user = CutAt(is_of_user ? LastPartOf(ParentOf(folder)) : id, '@').first;
  if (identity == organization.identities.end() || !IsPlainName(user)) return false;
  if (!identity->user.empty()) return identity->user == user;
  if (std::ranges::count(organization.identities, user, &Enrollment::user) > 0 ||
      (user == "Admin" && organization.has_node_ous && identity->type != "admin"))
    return false;
  identity->user = user;
  bool is_whole = true;
  for (const std::string& item : ItemsOfOption(command, "--csr.names")) {
    const auto [key, value] = CutAt(item, '=');
    is_whole &= IsKnown(item);
    if (IsOneOf(key, {"C", "ST", "L", "O"}) && IsSubjectText(value)) identity->subject[key] = value;
  }
  // A certificate for which attributes are requested has only those.
  if (const Words wanted = ItemsOfOption(command, "--enrollment.attrs"); !wanted.empty()) {
    identity->has_hf_attributes =
        std::ranges::any_of(wanted, [](const std::string& name) { return name.starts_with("hf."); });
    is_whole &= std::ranges::all_of(wanted, IsKnown);
    for (auto& one : identity->attributes)
      one.ecert = std::ranges::count(wanted, one.name) + std::ranges::count(wanted, one.name + ":opt") > 0;
  }
  const std::string tail = fmt::format("/users/{}@{}/msp", user, LastPartOf(organization.folder));
  if (folder.ends_with(tail)) return is_whole;
  const std::string target = InProject(folder).value_or("");
  if (!target.empty())
    network.copies.push_back({organization.folder + tail, target, !files.HasFolder(target),
                              "GUESS: " + command.place.file + " enrols users into these folders."});
  return is_whole && !target.empty();
}

// Leaves the users in the organisation, and gives the other identities to its CA.
void SettleIdentities(FoundOrganization& organization) {
  std::set<std::string> ids;
  for (Enrollment& one : std::exchange(organization.identities, {})) {
    if (!IsSubjectText(one.id) || one.id.contains(':') || !IsSubjectText(one.type) || !ids.insert(one.id).second ||
        (!one.affiliation.empty() && !IsPlainName(one.affiliation)) || (one.user.empty() && !organization.ca)) {
      organization.notes.push_back(fmt::format("GAP: the identity '{}' is left out.", one.id));
      continue;
    }
    AddAffiliation(organization, one.affiliation);
    if (!one.user.empty()) AddOnce(organization.users, one.user);
    (one.user.empty() ? organization.ca->identities : organization.identities).push_back(std::move(one));
  }
}

void NoteUnknownAffiliations(const ApplicationEvidence& application, FoundNetwork& network) {
  std::set<std::string> known;
  for (const FoundOrganization& one : network.organizations) {
    for (const std::string& name : one.ca ? AffiliationsOf(*one.ca) : Words()) known.insert(name);
  }
  Words unknown;
  for (const Candidate& one : application.affiliations) {
    if (one.place.rank != Rank::kDistant && known.insert(one.value).second)
      unknown.push_back(one.value + " in " + one.place.Text());
  }
  if (application.uses_ca && !unknown.empty())
    network.notes.push_back(fmt::format("TODO: add these to the `affiliations` of a `ca`: {}.", SomeOf(unknown)));
}

// Names a script that registers users at the organisation's CA, if none of them was taken.
void NoteUnusedRegistrations(const Evidence& evidence, FoundOrganization& organization) {
  if (!organization.ca || organization.ca->name.empty() || !organization.identities.empty()) return;
  const auto unused = std::ranges::find_if(evidence.commands, [&](const ScriptCommand& one) {
    return one.Has("register") && one.Option({"--caname"}) == organization.ca->name &&
           !IsOneOf(one.Option({"--id.type"}), {"peer", "orderer"}) && !IsInSamples(evidence.files, one.place.file);
  });
  if (unused != evidence.commands.end())
    organization.notes.push_back(fmt::format("GUESS: the users. {} registers others.", unused->place.Text()));
}

}  // namespace

void DecideUsers(const Evidence& evidence, FoundNetwork& network) {
  // A test registers its users itself, and a document shows examples if a script makes the keys.
  const bool has_script = std::ranges::any_of(evidence.commands, [](const ScriptCommand& one) {
    return IsOneOf(one.words[0], {"cryptogen", "fabric-ca-client"}) && !IsDocument(one.place.file);
  });
  const auto is_example = [&](const ScriptCommand& one) {
    return LastPartOf(one.place.file).starts_with("test") || (has_script && IsDocument(one.place.file));
  };
  const auto tier_of = [&](const char* program, const char* verb) {
    const auto first = std::ranges::find_if(evidence.commands, [&](const ScriptCommand& one) {
      return one.words[0] == program && one.Has(verb) && !is_example(one);
    });
    return first == evidence.commands.end() ? Rank::kDistant : first->place.tier();
  };
  const Rank tier = tier_of("fabric-ca-client", "register");
  const Rank cryptogen = tier_of("cryptogen", "generate");
  const bool uses_cas = tier <= cryptogen || evidence.application.uses_ca;
  for (FoundOrganization& one : network.organizations) {
    if (one.ca) one.identities = std::exchange(one.ca->identities, {});
  }
  Words unread;
  for (const bool enrolls : {false, true}) {
    for (const ScriptCommand& command : evidence.commands) {
      if (command.words[0] != "fabric-ca-client" || command.place.rank == Rank::kDistant ||
          command.Has("enroll") != enrolls)
        continue;
      FoundOrganization* const organization = OrganizationOfCommand(command, network);
      bool is_read = command.Has("list") || command.Has("getcainfo") || command.words.size() <= 2;
      if (is_example(command)) {
        is_read = !command.Has("register");
      } else if (!uses_cas || command.place.tier() > tier) {
        is_read = command.Options({"--id.attrs"}).empty();
      } else if (organization != nullptr && (enrolls || command.Has("register"))) {
        is_read = enrolls ? ReadEnrollment(evidence.files, command, *organization, network)
                          : ReadRegistration(command, *organization);
      } else if (organization != nullptr && command.Has("affiliation") && IsPlainName(command.Option({"add"}))) {
        AddAffiliation(*organization, command.Option({"add"}));
        is_read = true;
      }
      if (!is_read) AddOnce(unread, fmt::format("{}:{}", command.place.file, command.place.line));
    }
  }
  if (!unread.empty())
    network.notes.push_back(
        fmt::format("GAP: `users` lacks all or part of what fabric-ca-client does in {}.", SomeOf(unread)));
  for (FoundOrganization& one : network.organizations) {
    // Copies of the test network keep its script for the CAs even if they use cryptogen.
    if (cryptogen > Rank::kScript ||
        !IsOneOf(one.ca.value_or(FoundCa{}).name, {"ca-org1", "ca-org2", "ca-org3", "ca-orderer"}))
      NoteUnusedRegistrations(evidence, one);
    SettleIdentities(one);
    if (one.ca && one.identities.empty() && !evidence.application.uses_ca) one.ca->subject.clear();
    if (tier > Rank::kScript && !one.identities.empty())
      AddOnce(network.notes, "GUESS: the users are those of a script that nothing was seen to call.");
  }
  NoteUnknownAffiliations(evidence.application, network);
}

}  // namespace grapevine::tools::project
