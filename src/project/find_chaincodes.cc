#include "project/find_chaincodes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/ascii.h"
#include "client/collections_file.h"
#include "client/policy_text.h"
#include "validation/system_chaincodes.h"

namespace grapevine::app::project {
namespace {

constexpr std::size_t kMaxListedChaincodes = 20;

// Returns the folder of a Go module's program, if the module uses a library for chaincodes itself.
std::optional<std::string> GoChaincode(const ProjectFiles& files, const std::string& module_file) {
  const auto is_library = [](const std::string& line) {
    return (line.contains("/fabric-contract-api-go") || line.contains("/fabric-chaincode-go")) &&
           !line.contains("// indirect");
  };
  if (std::ranges::none_of(SplitAt(files.TextOf(module_file), "\n"), is_library)) return std::nullopt;
  std::optional<std::string> found;
  for (const std::string& path : files.Below(ParentOf(module_file))) {
    if (!path.ends_with(".go") || path.ends_with("_test.go") || (found && ParentOf(path).size() >= found->size()))
      continue;
    const std::string text = files.TextOf(path);
    if (text.contains("func main(") && text.contains(".Start(")) found = ParentOf(path);
  }
  return found;
}

std::optional<std::string> ChaincodeFolder(const ProjectFiles& files, const std::string& path) {
  const std::string name = LastPartOf(path);
  if (name == "go.mod") return GoChaincode(files, path);
  const bool is_java = name == "pom.xml" || name == "build.gradle" || name == "build.gradle.kts";
  if (!is_java && name != "package.json") return std::nullopt;
  const std::string text = files.TextOf(path);
  const bool is_chaincode = is_java ? text.contains("fabric-chaincode-shim")
                                    : text.contains("fabric-chaincode-node ") ||
                                          (text.contains("\"fabric-shim\"") && text.contains("\"start\""));
  return is_chaincode ? std::optional(ParentOf(path)) : std::nullopt;
}

// Names a chaincode after its folder; after the one above if that only tells the language.
std::string NameAfterFolder(std::string folder) {
  static const std::set<std::string> kLanguages = {"go",         "golang", "java", "javascript",
                                                   "typescript", "node",   "src",  "cmd"};
  while (kLanguages.contains(LastPartOf(folder))) folder = ParentOf(folder);
  const std::string name = fmt::format("{}", fmt::join(SplitAt(LastPartOf(folder), " ."), "-"));
  return validation::IsChaincodeName(name) ? name : "chaincode";
}

class ChaincodeFinder {
 public:
  ChaincodeFinder(const ProjectFiles& files, FoundNetwork& network) : files_(files), network_(network) {
    for (const std::string& path : files.paths) {
      if (const auto folder = ChaincodeFolder(files, path)) folders_.insert(*folder);
    }
  }

  void Find(const std::vector<ChaincodeHint>& hints) {
    for (const ChaincodeHint& hint : hints) {
      if (!hint.place.is_distant()) Take(hint, FolderOf(hint), hints);
    }
    // A name without a path is probably that of the chaincode which lies least deep.
    const auto depth = [](const std::string& folder) { return SplitAt(folder, "/").size(); };
    if (ranks_.empty() && !folders_.empty()) {
      const std::size_t least = depth(*std::ranges::min_element(folders_, {}, depth));
      const auto top = OnlyFolder([&](const std::string& folder) { return depth(folder) == least; });
      for (const ChaincodeHint& hint : hints) {
        if (!hint.place.is_distant() && hint.path.empty()) Take(hint, top, hints);
      }
    }
    for (ChaincodeHint hint : hints) {
      hint.channel.clear();  // a distant script's channel is one of another network
      if (ranks_.empty()) Take(hint, FolderOf(hint), hints);
    }
    const bool starts_all = ranks_.empty() && folders_.size() <= kMaxUnnamedChaincodes;
    std::size_t unnamed = 0;
    for (const std::string& folder : folders_) {
      if (!ranks_.contains(folder) && ++unnamed <= kMaxListedChaincodes) AddUnnamed(folder, starts_all);
    }
    if (unnamed > kMaxListedChaincodes) {
      network_.notes.push_back(
          fmt::format("{} more folders with chaincodes are not listed.", unnamed - kMaxListedChaincodes));
    }
    if (folders_.empty()) network_.notes.emplace_back("GAP: no chaincode was found; add yours below `chaincodes`.");
  }

 private:
  // Once a folder has its name, only equally likely hints add it to other channels.
  void Take(const ChaincodeHint& hint, const std::optional<std::string>& folder,
            const std::vector<ChaincodeHint>& all) {
    if (!folder) return;
    const auto [first, is_new] = ranks_.emplace(*folder, hint.place.rank);
    if (is_new || (first->second == hint.place.rank && !hint.channel.empty())) Add(hint, *folder, all);
    // The folder of a name that is taken stays unnamed.
    const std::string path = folder->empty() ? "." : *folder;
    if (std::ranges::count(network_.chaincodes, path, &FoundChaincode::path) == 0) ranks_.erase(*folder);
  }

  // A script's paths are relative to its working folder, which may be its own or one above.
  template <typename Exists>
  std::optional<std::string> Locate(const HintPlace& place, const std::string& written, Exists exists) const {
    for (std::string start = ParentOf(place.file);; start = ParentOf(start)) {
      for (const std::string& folder : {start, network_.root}) {
        if (auto path = files_.Resolve(folder, written); path && exists(*path)) return path;
      }
      if (start.empty()) return std::nullopt;
    }
  }

  // Returns the only folder that fits; nothing if none or several do.
  template <typename Fits>
  std::optional<std::string> OnlyFolder(Fits fits) const {
    if (std::ranges::count_if(folders_, fits) != 1) return std::nullopt;
    return *std::ranges::find_if(folders_, fits);
  }

  std::optional<std::string> FolderOf(const ChaincodeHint& hint) const {
    const auto within = [&](const std::string& path) {
      return folders_.contains(path) ? path : OnlyFolder([&](const std::string& one) { return IsWithin(one, path); });
    };
    if (!hint.path.empty()) {
      if (const auto path =
              Locate(hint.place, hint.path, [&](const std::string& one) { return within(one).has_value(); })) {
        return within(*path);
      }
      const std::string last = LastPartOf(base::Trim(hint.path, "/"));
      if (auto folder = OnlyFolder([&](const std::string& one) { return LastPartOf(one) == last; })) return folder;
    }
    if (folders_.size() == 1) return *folders_.begin();
    const auto same = OnlyFolder([&](const std::string& one) { return NameAfterFolder(one) == hint.name; });
    return same ? same
                : OnlyFolder([&](const std::string& one) { return NameAfterFolder(one).starts_with(hint.name); });
  }

  // A channel that only a chaincode's hint names is like the first one.
  const FoundChannel& ChannelOf(const ChaincodeHint& hint) {
    std::vector<FoundChannel>& channels = network_.channels;
    const auto known = std::ranges::find(channels, hint.channel, &FoundChannel::name);
    if (known != channels.end()) return *known;
    if (hint.channel.empty() || hint.channel == "mychannel" || channels.size() == kMaxFoundCount)
      return channels.front();
    FoundChannel channel = channels.front();
    channel.name = hint.channel;
    channel.notes = {fmt::format("GUESS: {} names this channel; its profile and members are those of the first one.",
                                 hint.place.Text())};
    return channels.emplace_back(std::move(channel));
  }

  // Tells whether all quoted principals of a policy, as 'Org1MSP.peer', are of the channel's members.
  static bool NamesOnlyMembers(const std::string& text, const FoundChannel& channel) {
    static const std::set<std::string> kRoles = {"member", "peer", "admin", "client"};
    return std::ranges::all_of(SplitAt(text, "'\""), [&](const std::string& part) {
      const std::size_t dot = part.rfind('.');
      return dot == std::string::npos || !kRoles.contains(part.substr(dot + 1)) ||
             std::ranges::count(channel.members, part.substr(0, dot)) > 0;
    });
  }

  void TakeCollections(FoundChaincode& chaincode, const FoundChannel& channel, const std::string& file) const {
    const std::string text = files_.TextOf(file);
    const auto collections = ParseCollections(text);
    if (collections && NamesOnlyMembers(text, channel)) {
      chaincode.collections_file = file;
      return;
    }
    chaincode.notes.push_back(fmt::format(
        "GAP: the collections of {} are left out: {}.", file,
        collections ? "they name organisations that are not members of the channel" : collections.error().message));
  }

  void FindCollections(FoundChaincode& chaincode, const FoundChannel& channel, const std::string& folder) const {
    std::vector<std::string> candidates = files_.Below(folder);
    std::erase_if(candidates, [&](const std::string& path) {
      return ParentOf(path) != folder || !path.ends_with(".json") || !LastPartOf(path).starts_with("collection");
    });
    if (candidates.empty()) return;
    SortBy(candidates, [](const std::string& path) { return path.size(); });
    TakeCollections(chaincode, channel, candidates.front());
    if (!chaincode.collections_file.empty()) chaincode.notes.emplace_back("GUESS: the collections lie in its folder.");
  }

  bool IsTaken(const FoundChaincode& chaincode) const {
    return std::ranges::any_of(network_.chaincodes, [&](const FoundChaincode& other) {
      return (other.name == chaincode.name && other.path != chaincode.path) ||
             (other.path == chaincode.path && other.channel == chaincode.channel);
    });
  }

  void Add(ChaincodeHint hint, const std::string& folder, const std::vector<ChaincodeHint>& hints) {
    const FoundChannel& channel = ChannelOf(hint);
    FoundChaincode chaincode{.name = hint.name, .channel = channel.name, .path = folder.empty() ? "." : folder};
    if (IsTaken(chaincode)) return;
    chaincode.notes.push_back(fmt::format("GUESS: its name and options are those of {}.", hint.place.Text()));
    for (const ChaincodeHint& other : hints) {
      if (other.name != hint.name || other.place.file != hint.place.file) continue;
      if (hint.init_call.empty()) hint.init_call = other.init_call;
    }
    chaincode.init_call = hint.init_call;
    chaincode.is_init_required = !hint.init_call.empty();
    if (ParsePolicyText(hint.policy) && NamesOnlyMembers(hint.policy, channel)) {
      chaincode.policy = hint.policy;
    } else if (!hint.policy.empty()) {
      chaincode.notes.push_back(
          fmt::format("GAP: the policy {} does not fit the channel, and is left out.", hint.policy));
    }
    const auto file =
        Locate(hint.place, hint.collections, [&](const std::string& one) { return files_.paths.contains(one); });
    file ? TakeCollections(chaincode, channel, *file) : FindCollections(chaincode, channel, folder);
    network_.chaincodes.push_back(std::move(chaincode));
  }

  void AddUnnamed(const std::string& folder, bool is_started) {
    const FoundChannel& channel = network_.channels.front();
    const std::string name = NameAfterFolder(folder);
    FoundChaincode chaincode{
        .name = name, .channel = channel.name, .path = folder.empty() ? "." : folder, .is_started = is_started};
    for (int number = 2; IsTaken(chaincode); ++number) chaincode.name = fmt::format("{}-{}", name, number);
    if (is_started) {
      chaincode.notes.emplace_back("GUESS: it is named after its folder. Write the name that the application uses.");
      FindCollections(chaincode, channel, folder);
    }
    network_.chaincodes.push_back(std::move(chaincode));
  }

  const ProjectFiles& files_;
  FoundNetwork& network_;
  std::set<std::string> folders_;
  std::map<std::string, int> ranks_;  // the rank of the first hint for each folder that has one
};

}  // namespace

void FindChaincodes(const ProjectFiles& files, const ScriptHints& hints, FoundNetwork& network) {
  ChaincodeFinder(files, network).Find(hints.chaincodes);
}

}  // namespace grapevine::app::project
