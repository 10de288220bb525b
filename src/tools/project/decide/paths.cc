// Decides where keys and connection profiles have to be, from the paths that applications open and scripts copy to.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/ascii.h"
#include "project/decide/decisions.h"
#include "project/names.h"
#include "project/shell/utilities.h"

namespace grapevine::tools::project {
namespace {

constexpr std::size_t kMaxFoundCopies = 60;
constexpr char kPeersTree[] = "peerOrganizations";

// Says why a copy is listed. A copy that would overwrite files of the project is only proposed, whatever its reason.
enum class CopyReason {
  kOpened,           // The application opens the target.
  kScript,           // A script makes the copy.
  kUnreachedScript,  // A script that nothing was seen to call makes it, so it is only proposed.
};

// Returns "org1" for the folder crypto/peerOrganizations/org1.example.com.
std::string LabelOf(const FoundOrganization& organization) { return CutAt(LastPartOf(organization.folder), '.').first; }

// Returns the profile that the network writes, in the format of the file `like`.
std::string ProfileOf(const FoundOrganization& organization, const std::string& like) {
  const std::string& own = organization.connection_profile;
  return (own.empty() ? organization.folder + "/connection-" + LabelOf(organization) : own) +
         (like.ends_with(".json") ? ".json" : ".yaml");
}

// Returns the files and folders of an organisation that scripts usually copy.
Words WrittenPaths(const FoundOrganization& organization) {
  const std::string& folder = organization.folder;
  const std::string domain = LastPartOf(folder);
  Words paths = {folder, folder + "/users", folder + "/msp"};
  if (organization.root_name.empty())
    paths.insert(paths.end(),
                 {folder + "/tlsca/tlsca." + domain + "-cert.pem", folder + "/ca/ca." + domain + "-cert.pem"});
  if (!organization.peers.empty())
    paths.insert(paths.end(), {ProfileOf(organization, ".json"), ProfileOf(organization, ".yaml")});
  for (const FoundNode& peer : organization.peers) paths.push_back(folder + "/peers/" + peer.name + "/tls/ca.crt");
  for (const std::string& user : organization.users) {
    const std::string home = fmt::format("{}/users/{}@{}", folder, user, domain);
    paths.insert(paths.end(),
                 {home, home + "/msp", home + "/msp/keystore/" + organization.key_file,
                  home + "/msp/signcerts/cert.pem", home + "/msp/signcerts/" + LastPartOf(home) + "-cert.pem"});
  }
  return paths;
}

// Turns a key such as ca.org*.example.com into one for each organisation whose label fits.
std::vector<Candidate> WithLabels(const std::vector<Candidate>& keys, const FoundNetwork& network) {
  std::vector<Candidate> filled;
  std::set<std::string> seen;
  for (const Candidate& key : keys) {
    if (key.place.rank == Rank::kDistant || !seen.insert(key.value).second) continue;
    filled.push_back(key);
    const auto [label, domain] = CutAt(CutAt(key.value, '.').second, '.');
    if (!key.value.starts_with("ca.") || !label.contains('*') || domain.empty()) continue;
    for (const FoundOrganization& one : network.organizations) {
      if (!one.peers.empty() && MatchesGlob(label, LabelOf(one)) && filled.size() < kMaxCandidates)
        filled.push_back({key.place, "ca." + LabelOf(one) + "." + domain});
    }
  }
  return filled;
}

// Lists a CA under the key that the application looks for, if that key has the organisation's label. For
// example, certificateAuthorities['ca-org1'] makes ca-org1 the host of the CA of org1.example.com.
void DecideCaKeys(const std::vector<Candidate>& keys, FoundNetwork& network) {
  Words unmet;
  for (const Candidate& key : keys) {
    const auto has_key = [&](const FoundOrganization& one) {
      return key.value == "ca." + LastPartOf(one.folder) ||
             (one.ca && IsOneOf(key.value, {one.ca->name, one.ca->host}));
    };
    if (!IsPlainName(key.value) || std::ranges::any_of(network.organizations, has_key)) continue;
    const auto owner = std::ranges::find_if(network.organizations, [&](const FoundOrganization& one) {
      return one.ca && one.ca->host.empty() && !one.peers.empty() && Folded(key.value).contains(Folded(LabelOf(one))) &&
             std::ranges::count(keys, "ca." + LastPartOf(one.folder), &Candidate::value) == 0;
    });
    if (owner == network.organizations.end()) {
      unmet.push_back(key.value + " in " + key.place.Text());
      continue;
    }
    owner->ca->host = key.value;
    owner->ca->notes.push_back(fmt::format("GUESS: `host` is the key that {} looks for.", key.place.Text()));
  }
  if (!unmet.empty())
    network.notes.push_back(fmt::format("TODO: write each of these keys as the `host` of a `ca`: {}.", SomeOf(unmet)));
}

// The examples have the organisations org1 and org2 in crypto/peerOrganizations. A * is an unknown part of a path.
class PathDecision {
 public:
  PathDecision(const Evidence& evidence, FoundNetwork& network) : files_(evidence.files), network_(network) {
    for (const Candidate& path : evidence.application.paths) {
      if (path.place.rank != Rank::kDistant) opened_.push_back(path);
    }
    // Other tools have profiles of their own, such as explorer/connection.json, and the application opens none of them.
    for (const std::string& path : files_.paths) {
      if (IsProfileName(path) && !IsOwn(path) && !IsInSamples(files_, path) &&
          !ContainsAny(path, {"explorer", "caliper", kPeersTree}))
        profiles_.push_back(path);
    }
  }

  // The first copy to a target wins, so better evidence comes first.
  void Decide(const std::vector<ScriptCommand>& commands) {
    for (const Candidate& path : opened_) TakeUserAndKeyName(path);
    for (const ScriptCommand& command : commands) TakeCopy(command, Rank::kScript);
    TakeTrees();
    for (const Candidate& path : opened_) {
      if (IsProfileName(path.value)) TakeProfile(path);
    }
    for (const ScriptCommand& command : commands) TakeCopy(command, Rank::kUnreached);
    ProposeForCommittedFiles();
    for (const auto& [mark, paths] : unmet_)
      network_.notes.push_back(
          fmt::format("{}: the network writes nothing to these paths, unless --keys, --after or `copies` does: {}.",
                      mark, SomeOf(paths)));
  }

 private:
  bool IsOwn(const std::string& path) const {
    return std::ranges::any_of(network_.organizations,
                               [&](const FoundOrganization& one) { return IsWithin(path, one.folder); });
  }

  void NoteUnmet(const Candidate& path) {
    if (told_.insert(path.value).second)
      unmet_[path.place.rank == Rank::kApplication ? "TODO" : "GAP"].push_back(path.value + " in " + path.place.Text());
  }

  void Copy(const std::string& from, const std::string& to, CopyReason reason, const std::string& note) {
    if (to.empty() || IsWithin(to, from) || ContainsAny("/" + to, {"*", "/.git", "/grapevine-dev"}) ||
        std::ranges::count(network_.copies, to, &FoundCopy::to) > 0)
      return;
    if (network_.copies.size() >= kMaxFoundCopies)
      return AddOnce(network_.notes, fmt::format("GAP: only the first {} copies are listed.", kMaxFoundCopies));
    const bool is_free = !files_.HasFile(to) && !files_.HasFolder(to);
    const std::string proposal = reason == CopyReason::kOpened ? "TODO: the application opens" : "GAP: scripts copy to";
    network_.copies.push_back({from, to, is_free && reason != CopyReason::kUnreachedScript,
                               is_free ? note : proposal + " these; remove the # to have them overwritten."});
  }

  // The path peerOrganizations/org1.example.com/users/User2@org1.example.com/msp/keystore/key.pem gives org1 the user
  // User2, and names all its key files key.pem. An organisation has only one such name, so another one gets a note.
  void TakeUserAndKeyName(const Candidate& path) {
    const Words parts = SplitAt(path.value, "/");
    const auto after = [&](const char* part) {
      const auto found = std::ranges::find(parts, part);
      return parts.end() - found > 1 ? found[1] : "*";
    };
    for (FoundOrganization& one : network_.organizations) {
      if (one.peers.empty() || !MatchesGlob(after(kPeersTree), LastPartOf(one.folder))) continue;
      if (const std::string key = after("keystore"); IsPlainName(key) && named_keys_.insert(one.msp_id).second) {
        one.key_file = key;
      } else if (IsPlainName(key) && key != one.key_file) {
        NoteUnmet(path);
      }
      const auto [user, domain] = CutAt(after("users"), '@');
      if (!IsPlainName(user) || !MatchesGlob(domain, LastPartOf(one.folder)) || std::ranges::count(one.users, user) > 0)
        continue;
      one.users.push_back(user);
      one.notes.push_back(fmt::format("GUESS: {} opens the keys of {}, a user that no script was seen to make.",
                                      path.place.Text(), user));
    }
  }

  void CopyAsScript(const Place& script, const std::string& from, const std::string& to) {
    if (script.tier() == Rank::kScript)
      return Copy(from, to, CopyReason::kScript, script.file + " makes these copies.");
    Copy(from, to, CopyReason::kUnreachedScript,
         "TODO: if you use " + script.file + ", remove the # to get its copies.");
  }

  void CopyToOpened(const Candidate& opened, const std::string& from, const std::string& to) {
    Copy(from, to, CopyReason::kOpened, fmt::format("GUESS: {} opens {}.", opened.place.Text(), opened.value));
  }

  // Lists what `cp` or `mv` takes from the files that the network writes, as in
  // `cp crypto/peerOrganizations/*/connection-*.json app/`. Copies for Explorer and backups are left out.
  void TakeCopy(const ScriptCommand& command, Rank tier) {
    if (!IsOneOf(command.words[0], {"cp", "mv"}) || command.place.tier() != tier) return;
    Words paths = WordsFrom(command.words, 1);
    std::erase_if(paths, [](const std::string& word) { return word.starts_with('-'); });
    if (paths.size() < 2) return;
    const auto target = InProject(ShellPath(command.folder, paths.back()));
    if ((target && IsOwn(*target)) || ContainsAny(target.value_or(paths.back()), {"explorer", "backup"})) return;
    const bool is_into = paths.back().ends_with('/') || (target && (target->empty() || files_.HasFolder(*target)));
    for (std::size_t i = 0; i + 1 < paths.size(); ++i) {
      const std::string source = InProject(ShellPath(command.folder, paths[i])).value_or("");
      bool is_taken = false;
      for (const FoundOrganization& organization : network_.organizations) {
        for (const std::string& written : WrittenPaths(organization)) {
          // A folder above an organisation's is copied as far as the network writes it: `cp -r crypto app/`
          // copies crypto/peerOrganizations/org1.example.com to app/crypto/peerOrganizations/org1.example.com.
          std::string match = written;
          while (written == organization.folder && DepthOf(match) > DepthOf(source)) match = ParentOf(match);
          if (!target || DepthOf(match) != DepthOf(source) || !MatchesGlob(source, match)) continue;
          // The target is a folder in `cp ca.crt app/` and `cp *.crt certs`. It is the new name in `cp * key.pem`, in
          // `cp -r msp/. app/` and in `cp -r msp app/msp`.
          const bool keeps_name =
              !paths[i].ends_with("/.") && LastPartOf(*target) != LastPartOf(match) &&
              (is_into || (source.contains('*') && !ContainsAny(LastPartOf(*target), {".", "_sk"})));
          const std::string copy = keeps_name ? JoinPath(*target, LastPartOf(match)) : *target;
          CopyAsScript(command.place, written, copy + written.substr(match.size()));
          is_taken = true;
        }
      }
      // An unknown source may be one of the network's files if the target looks so, as in `cp "$KEY" app/wallet`.
      const bool may_be_key = !IsKnown(paths[i]) &&
                              ContainsAny(paths.back(), {".pem", "key", "wallet", "connection"}) &&
                              !paths.back().contains("Organizations/");
      if (!is_taken && (IsOwn(source) || may_be_key)) NoteUnmet({command.place, paths.back()});
    }
  }

  // A relative path begins at its file or at the working folder, which may be any folder above. The most likely
  // meaning comes first: the one of which most exists. In app/src/main.js, config/a.json means app/config/a.json
  // if the project has app/config but not app/src/config. A path with an unknown beginning stays a pattern.
  Words Meanings(const Candidate& path) const {
    if (path.value.starts_with('*'))
      return {"*" + ReplaceAll(ReplaceAll(CutAt(path.value, '/').second, "../", ""), "//", "/")};
    Words meanings;
    for (const std::string& folder : FoldersAbove(path.place.file)) {
      if (const auto found = files_.Resolve(folder, path.value); found && !IsAbsolutePath(path.value))
        meanings.push_back(*found);
    }
    if (LastPartOf(path.place.file).starts_with(".env")) return meanings;  // It lies in the working folder.
    SortBy(meanings, [&](const std::string& one) {
      return std::ranges::count_if(FoldersAbove(one),
                                   [&](const std::string& folder) { return !files_.HasFolder(folder); });
    });
    return meanings;
  }

  bool Reaches(const Candidate& path, const std::string& target) const {
    return std::ranges::any_of(Meanings(path), [&](const std::string& one) { return MatchesGlob(one, target); });
  }

  // If the application opens keys/peerOrganizations/org1.example.com/msp, the folders of all organisations with peers
  // are copied to keys/peerOrganizations. That is done for one such tree, and only if the application is not known to
  // open one that the network writes. Other trees and unknown domains get a note.
  void TakeTrees() {
    std::vector<Candidate> missing;
    bool is_any_met = false;
    for (const Candidate& path : opened_) {
      const std::size_t at = path.value.find(kPeersTree);
      if (at == std::string::npos) continue;
      const Candidate tree{path.place, (at == 0 ? "*/" : path.value.substr(0, at)) + kPeersTree};
      const std::string domain = CutAt(CutAt(path.value.substr(at), '/').second, '/').first;
      const auto has_domain = [&](const FoundOrganization& one) {
        return domain.empty() || MatchesGlob(domain, LastPartOf(one.folder));
      };
      if (std::ranges::none_of(network_.organizations, has_domain)) {
        NoteUnmet({path.place, tree.value + "/" + domain});
      } else if (std::ranges::any_of(
                     network_.organizations,
                     [&](const FoundOrganization& one) { return Reaches(tree, ParentOf(one.folder)); }) ||
                 std::ranges::any_of(network_.copies,
                                     [&](const FoundCopy& one) { return Reaches(tree, ParentOf(one.to)); })) {
        is_any_met |= !tree.value.starts_with('*');
      } else {
        missing.push_back(tree);
      }
    }
    std::string chosen;
    for (const Candidate& tree : missing) {
      if (Reaches(tree, chosen)) continue;
      const Words meanings = Meanings(tree);
      if (is_any_met || !chosen.empty() || meanings.empty() || meanings[0].contains('*')) {
        NoteUnmet(tree);
        continue;
      }
      chosen = meanings[0];
      for (const FoundOrganization& one : network_.organizations) {
        if (!one.peers.empty()) CopyToOpened(tree, one.folder, chosen + "/" + LastPartOf(one.folder));
      }
    }
  }

  // Returns the organisation after which a profile is named, else the first one with peers. The longest label wins,
  // so connection-org12.json belongs to org12 and not to org1.
  const FoundOrganization& OwnerOfProfile(const std::string& path) const {
    return *std::ranges::max_element(network_.organizations, {}, [&](const FoundOrganization& one) {
      const std::string name = Folded(LastPartOf(path));
      return std::tuple(!one.peers.empty(), IsWithin(path, one.folder),
                        name.contains(Folded(LabelOf(one))) ? LabelOf(one).size() : 0,
                        name.contains(ReplaceAll(Folded(one.msp_id), "msp", "")));
    });
  }

  // Copies a profile to where the application opens one that nothing provides: config/connection-org2.json gets that of
  // org2, and config/connection-*.json one for each organisation. A path whose folder is unknown gets a note.
  void TakeProfile(const Candidate& path) {
    const auto reaches = [&](const std::string& target) {
      return path.value.contains('/') ? Reaches(path, target) : MatchesGlob(path.value, LastPartOf(target));
    };
    std::ranges::copy_if(profiles_, std::inserter(opened_profiles_, opened_profiles_.end()), reaches);
    if (std::ranges::any_of(profiles_, reaches) || std::ranges::any_of(network_.copies, reaches, &FoundCopy::to))
      return;
    for (const FoundOrganization& one : network_.organizations) {
      const std::string own = ProfileOf(one, path.value);
      if (reaches(own) || (path.value.contains(kPeersTree) && MatchesGlob(LastPartOf(path.value), LastPartOf(own))))
        return;
    }
    const Words meanings = Meanings(path);
    if (meanings.empty() || !path.value.contains('/') || ParentOf(meanings[0]).contains('*') ||
        path.value.starts_with('*') || (path.value.contains(kPeersTree) && !IsOwn(meanings[0])))
      return NoteUnmet(path);
    const std::string name = LastPartOf(path.value);
    for (const FoundOrganization& one : network_.organizations) {
      if (one.peers.empty() || (!name.contains('*') && &one != &OwnerOfProfile(meanings[0]))) continue;
      const std::string own = ProfileOf(one, name);
      const std::string copy =
          MatchesGlob(name, LastPartOf(own)) ? LastPartOf(own) : ReplaceAll(name, "*", LabelOf(one));
      CopyToOpened(path, own, JoinPath(ParentOf(meanings[0]), copy));
    }
  }

  // A committed profile works if it names this machine and refers to the network's certificates by their paths. So
  // `url: grpcs://localhost:7051` with `path: ../ca.crt` works, but an embedded certificate, `path: /home/ca.crt` and
  // `path: ${HOME}/ca.crt` do not.
  bool IsUsableProfile(const std::string& path) const {
    const std::string text = files_.TextOf(path);
    if (text.contains("dial_timeout")) return true;  // This is the connection.json of a chaincode.
    return ContainsAny(text, {"://localhost", "://127.0.0.1", "entityMatchers"}) &&
           !ContainsAny(text, {"BEGIN CERTIFICATE", ": /", ": \"/", ":\"/", "${"});
  }

  // Lists the committed profiles that do not work, and names the folders with identities of another network, such as
  // wallet/admin.id or keys/priv_sk.
  void ProposeForCommittedFiles() {
    for (const std::string& path : profiles_) {
      if (IsUsableProfile(path) || network_.profiles.size() == kMaxFoundCopies) continue;
      const bool is_opened = opened_profiles_.contains(path);
      network_.profiles.push_back(
          {"", path, is_opened,
           is_opened ? "The application opens these, so each start renews their certificates, paths and addresses."
                     : "GAP: if the application reads one of these, remove the # to have it renewed at each start."});
    }
    std::set<std::string> wallets;
    for (const std::string& path : files_.paths) {
      if ((path.ends_with(".id") && files_.TextOf(path).contains("CERTIFICATE")) ||
          (path.ends_with("_sk") && !IsOwn(path) && !ContainsAny(path, {"fabric-ca", "explorer", "ordererOrg"}))) {
        if (!IsInSamples(files_, path)) wallets.insert(ParentOf(path.substr(0, path.find(kPeersTree))));
      }
    }
    if (!wallets.empty())
      network_.notes.push_back(
          fmt::format("TODO: the peers refuse identities of another network. If the application has such in these "
                      "folders, remove them and enrol again: {}.",
                      SomeOf({wallets.begin(), wallets.end()})));
  }

  const ProjectFiles& files_;
  FoundNetwork& network_;
  std::vector<Candidate> opened_;
  Words profiles_;  // those that the project has
  std::set<std::string> opened_profiles_;
  std::map<std::string, Words> unmet_;  // by mark
  std::set<std::string> told_;
  std::set<std::string> named_keys_;  // the MSP ids for which the application names the key's file
};

}  // namespace

void DecidePaths(const Evidence& evidence, FoundNetwork& network) {
  PathDecision(evidence, network).Decide(evidence.commands);
  DecideCaKeys(WithLabels(evidence.application.ca_keys, network), network);
}

}  // namespace grapevine::tools::project
