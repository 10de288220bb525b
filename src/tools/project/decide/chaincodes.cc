// Decides which folders are started as chaincodes, under which names and on which channels.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "project/chaincode_folders.h"
#include "project/decide/decisions.h"
#include "validation/system_chaincodes.h"

namespace grapevine::tools::project {
namespace {

constexpr std::size_t kMaxListedChaincodes = 20;
// If nothing names a folder, all are started unless there are more than these.
constexpr std::size_t kMaxUnnamedChaincodes = 3;

// Returns the folder of the package or module that a source file belongs to.
std::string PackageOfFile(const ProjectFiles& files, const std::string& path) {
  for (const std::string& folder : FoldersAbove(path)) {
    for (const char* manifest : {"package.json", "go.mod", "pom.xml", "build.gradle", "requirements.txt"}) {
      if (files.paths.contains(JoinPath(folder, manifest))) return folder;
    }
  }
  return "";
}

class ChaincodeDecision {
 public:
  ChaincodeDecision(const Evidence& evidence, FoundNetwork& network)
      : evidence_(evidence), network_(network), deployments_(evidence.scripts.deployments) {
    for (const std::string& folder : evidence.chaincode_folders) {
      if (!IsInSamples(evidence.files, folder)) folders_.push_back(folder);
    }
    if (folders_.empty()) folders_.assign(evidence.chaincode_folders.begin(), evidence.chaincode_folders.end());
  }

  void Decide() {
    TakeScripted();
    TakeAsked();
    if (chosen_.size() == 1) PreferInvokedName(chosen_[0]);
    if (chosen_.empty() && folders_.size() == 1 && !IsAsked(NameAfterFolder(folders_[0]))) TakeHinted();
    const bool starts_all = chosen_.empty() && folders_.size() <= kMaxUnnamedChaincodes;
    for (const std::string& folder : folders_) {
      std::string name = NameAfterFolder(folder);
      if (HasFolder(folder) || (!starts_all && (!IsAsked(name) || HasName(name)))) continue;
      for (int number = 2; HasName(name); ++number) name = fmt::format("{}-{}", NameAfterFolder(folder), number);
      Add({name, folder, GeneralDeployment(folder)});
    }
    Write();
    NoteIdleChannels();
    ListTheRest();
  }

 private:
  struct Choice {
    std::string name;
    std::string folder;
    const Deployment* deployment = nullptr;
    std::string channel{};
    bool is_channel_guessed = false;
  };

  bool IsAsked(const std::string& name) const { return IsMentioned(evidence_.application.chaincodes, name); }
  bool HasName(const std::string& name) const { return std::ranges::count(chosen_, name, &Choice::name) > 0; }
  bool HasFolder(const std::string& folder) const { return std::ranges::count(chosen_, folder, &Choice::folder) > 0; }
  bool HasChannel(const std::string& name) const {
    return std::ranges::count(network_.channels, name, &FoundChannel::name) > 0;
  }

  // Returns the folder whose name resembles most; for the first chaincode any folder, the nearest first.
  std::optional<std::string> FolderFor(const Candidate& name, const std::string& path) const {
    if (const auto same = std::ranges::find(chosen_, name.value, &Choice::name); same != chosen_.end())
      return same->folder;
    const auto score = [&](const std::string& folder) {
      const bool has_tail = !path.empty() && LastPartOf(folder) == LastPartOf(base::Trim(path, "/"));
      return std::tuple(Resemblance(name.value, NameAfterFolder(folder)) + (has_tail ? 1 : 0),
                        SharedDepth(folder + "/", name.place.file), -DepthOf(folder));
    };
    const auto best = std::ranges::max_element(folders_, {}, score);
    if (best == folders_.end() || HasFolder(*best) || (std::get<0>(score(*best)) == 0 && !chosen_.empty()))
      return std::nullopt;
    return *best;
  }

  // Returns a deployment of this folder, or one that takes any chaincode as an argument.
  const Deployment* GeneralDeployment(const std::string& folder) const {
    auto found = std::ranges::find(deployments_, std::optional(folder), &Deployment::folder);
    if (found == deployments_.end())
      found = std::ranges::find_if(deployments_, [](const Deployment& one) {
        return !IsKnown(one.value) && !one.folder && one.place.rank != Rank::kDistant;
      });
    return found == deployments_.end() ? nullptr : &*found;
  }

  // Returns the channels that stand nearest to the chaincode's name in the application's files.
  Words ChannelsInApplication(const std::string& name) const {
    Words channels;
    for (const NameCandidate& use : evidence_.application.chaincodes) {
      if (use.value != name || use.place.rank == Rank::kDistant) continue;
      std::map<int, std::string> near;
      for (const NameCandidate& one : evidence_.application.channels) {
        if (one.place.file == use.place.file && HasChannel(one.value))
          near.emplace(std::abs(one.place.line - use.place.line), one.value);
      }
      if (!near.empty()) AddOnce(channels, near.begin()->second);
    }
    return channels;
  }

  void Add(Choice choice) {
    const bool is_scripted = choice.deployment != nullptr && HasChannel(choice.deployment->channel);
    if (!is_scripted && HasName(choice.name)) return;
    Words channels =
        is_scripted && choice.deployment->value == choice.name ? Words() : ChannelsInApplication(choice.name);
    choice.is_channel_guessed = !is_scripted && network_.channels.size() > 1;
    if (channels.empty()) channels = {is_scripted ? choice.deployment->channel : network_.channels.front().name};
    for (const std::string& channel : channels) {
      choice.channel = channel;
      const auto collides = [&](const Choice& other) {
        return other.name == choice.name && (other.channel == channel || other.folder != choice.folder);
      };
      if (chosen_.size() < kMaxFoundCount && std::ranges::none_of(chosen_, collides)) chosen_.push_back(choice);
    }
  }

  // Names that the application confirms come first, then better tiers. A folder gets a second name only from the same
  // run.
  void TakeScripted() {
    std::vector<const Deployment*> ordered;
    for (const Deployment& one : deployments_) {
      if (validation::IsChaincodeName(one.value)) ordered.push_back(&one);
    }
    SortBy(ordered, [&](const Deployment* one) {
      return std::tuple(one->place.rank == Rank::kDistant, !IsAsked(one->value), one->place.tier(), !one->folder,
                        !one->channel.empty() && !HasChannel(one->channel));
    });
    for (const Deployment* one : ordered) {
      const auto folder = one->folder ? one->folder : FolderFor(*one, one->path);
      if (!folder || (one->place.rank == Rank::kDistant && (!chosen_.empty() || !one->folder || !IsAsked(one->value))))
        continue;
      const auto excludes = [&](const Choice& other) {
        const Place& place = other.deployment->place;
        if (one->place.is_in_side_document() && place.entry != one->place.entry && IsAsked(other.name) &&
            !IsAsked(one->value))
          return true;
        if (other.name == one->value) return place.tier() < one->place.tier();
        return !IsAsked(one->value) && ((!one->folder && place.tier() < one->place.tier()) ||
                                        (other.folder == *folder && place.entry != one->place.entry));
      };
      if (std::ranges::none_of(chosen_, excludes)) Add({one->value, *folder, one});
    }
  }

  void TakeAsked() {
    const bool is_met = std::ranges::any_of(chosen_, [&](const Choice& one) { return IsAsked(one.name); });
    for (const Candidate& asked : AskedNames(evidence_.application.chaincodes)) {
      if (HasName(asked.value)) continue;
      if (const auto folder = FolderFor(asked, "")) {
        Add({asked.value, *folder, GeneralDeployment(*folder)});
        continue;
      }
      // Two applications may call the project's only chaincode by different names. Within one, a second name is stale.
      const auto serves_same_package = [&](const NameCandidate& one) {
        return !one.is_weak && HasName(one.value) &&
               PackageOfFile(evidence_.files, one.place.file) == PackageOfFile(evidence_.files, asked.place.file);
      };
      if (is_met && folders_.size() == 1 && !HasChannel(asked.value) &&
          std::ranges::none_of(evidence_.application.chaincodes, serves_same_package) &&
          !IsOneOf(asked.value, {"basic", "fabcar", "mycc"}) && !ChannelsInApplication(asked.value).empty() &&
          std::ranges::count(deployments_, asked.value, &Deployment::value) == 0) {
        Add({asked.value, folders_[0], GeneralDeployment(folders_[0])});
      }
      if (is_met || chosen_.empty()) continue;
      // The application calls the chaincode by another name than the scripts do.
      const std::string old = std::ranges::max_element(chosen_, {}, [&](const Choice& one) {
                                return Resemblance(asked.value, one.name);
                              })->name;
      for (Choice& one : chosen_) {
        if (one.name == old && !IsAsked(old)) one.name = asked.value;
      }
    }
  }

  // A deployment whose path does not exist is a sample's default, so a name that a script invokes counts more.
  void PreferInvokedName(Choice& choice) const {
    if (IsAsked(choice.name) || choice.deployment == nullptr || choice.deployment->folder) return;
    const auto invoked = std::ranges::find_if(evidence_.scripts.invocations, [&](const Invocation& one) {
      return one.place.tier() == Rank::kScript && one.channel == choice.channel &&
             validation::IsChaincodeName(one.value);
    });
    if (invoked != evidence_.scripts.invocations.end() && choice.deployment->place.tier() != Rank::kScript)
      choice.name = invoked->value;
  }

  // Takes a name that scripts only invoke or keep in a variable, which is still more likely than the folder's.
  void TakeHinted() {
    for (const Invocation& one : evidence_.scripts.invocations) hints_.push_back({one.place, one.value});
    for (Candidate& one : ValuesOfVariables(evidence_.files, {"ccname", "chaincodename"}))
      hints_.push_back(std::move(one));
    for (const Candidate& one : hints_) {
      if (one.place.rank != Rank::kDistant && validation::IsChaincodeName(one.value))
        return Add({one.value, folders_[0], GeneralDeployment(folders_[0])});
    }
  }

  void Write() {
    std::set<std::string> taken;
    for (const Choice& one : chosen_) taken.insert(one.name);
    std::vector<Candidate> scripted = hints_;
    for (const Deployment& one : deployments_) scripted.push_back({one.place, one.value});
    for (const Invocation& one : evidence_.scripts.invocations) scripted.push_back({one.place, one.value});
    for (const Choice& one : chosen_) {
      FoundChaincode chaincode{.name = one.name, .channel = one.channel, .path = one.folder.empty() ? "." : one.folder};
      chaincode.notes.push_back(ExplainName(one.name, evidence_.application.chaincodes, scripted, taken));
      if (one.is_channel_guessed)
        chaincode.notes.emplace_back(
            "GUESS: the channel, which no script names. Repeat the entry for each further one.");
      const auto is_namesake = [&](const std::string& folder) { return NameAfterFolder(folder) == one.name; };
      if ((one.deployment == nullptr || !one.deployment->folder) && folders_.size() > 1 &&
          std::ranges::count_if(folders_, is_namesake) != 1) {
        chaincode.notes.push_back(fmt::format("GUESS: the path. The candidates are {}.", SomeOf(folders_)));
      }
      DecideDefinition(evidence_, one.deployment, network_, chaincode);
      network_.chaincodes.push_back(std::move(chaincode));
    }
  }

  void NoteIdleChannels() {
    for (FoundChannel& channel : network_.channels) {
      if (!chosen_.empty() && std::ranges::count(chosen_, channel.name, &Choice::channel) == 0)
        channel.notes.emplace_back("GAP: nothing was seen to deploy a chaincode on this channel.");
    }
  }

  void ListTheRest() {
    Words dropped;
    std::set<std::pair<std::string, std::string>> seen;
    for (const Deployment& one : deployments_) {
      const auto covers = [&](const Choice& choice) {
        return choice.deployment != nullptr && choice.deployment->value == one.value &&
               choice.deployment->channel == one.channel && one.folder.value_or(choice.folder) == choice.folder;
      };
      if (one.place.tier() != Rank::kScript || std::ranges::any_of(chosen_, covers) ||
          !seen.emplace(one.value, one.channel).second)
        continue;
      dropped.push_back(
          fmt::format("{}{}{} in {}", one.value, one.channel.empty() ? "" : " on ", one.channel, one.place.Text()));
    }
    if (!dropped.empty())
      network_.notes.push_back(fmt::format("GAP: these deployments of the scripts are left out: {}.", SomeOf(dropped)));
    std::size_t unnamed = 0;
    for (const std::string& folder : folders_) {
      if (HasFolder(folder) || ++unnamed > kMaxListedChaincodes) continue;
      network_.chaincodes.push_back({.name = NameAfterFolder(folder),
                                     .channel = network_.channels.front().name,
                                     .path = folder.empty() ? "." : folder,
                                     .is_started = false});
    }
    if (unnamed > kMaxListedChaincodes)
      network_.notes.push_back(
          fmt::format("{} more folders with chaincodes are not listed.", unnamed - kMaxListedChaincodes));
    if (network_.chaincodes.empty())
      network_.notes.emplace_back("TODO: no chaincode was found; add yours below `chaincodes`.");
  }

  const Evidence& evidence_;
  FoundNetwork& network_;
  const std::vector<Deployment>& deployments_;
  Words folders_;
  std::vector<Choice> chosen_;
  std::vector<Candidate> hints_;
};

}  // namespace

void DecideChaincodes(const Evidence& evidence, FoundNetwork& network) {
  ChaincodeDecision(evidence, network).Decide();
  for (const FoundChaincode& one : network.chaincodes) {
    if (network.has_couchdb || !one.is_started) continue;
    if (!evidence.files.HasFolder(JoinPath(one.path == "." ? "" : one.path, "META-INF/statedb")) &&
        !SourceMentions(evidence.files, one.path, {"getqueryresult", "getprivatedataqueryresult"}))
      continue;
    network.has_couchdb = true;
    network.notes.push_back(fmt::format(
        "GUESS: couchdb. Nothing was seen to start CouchDB, but {} has rich queries or indexes.", one.name));
  }
}

}  // namespace grapevine::tools::project
