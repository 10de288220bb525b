#include "project/script_hints.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "base/ascii.h"
#include "runtime/storage/data_folder.h"
#include "validation/system_chaincodes.h"

namespace grapevine::app::project {
namespace {

using Words = std::vector<std::string>;

// A hint's rank is the sum of what speaks against it.
constexpr int kRankOfAssignment = 1;  // it may be a default that a caller replaces
constexpr int kRankOfDocument = 2;
constexpr int kRankOfSampleName = 4;  // the scripts of the test network have it as their default
constexpr int kRankOfDistantFile = 8;
constexpr std::size_t kMaxNearDepth = 3;  // scripts that lie deeper below the network's folder are distant
constexpr std::size_t kMaxHints = 2000;

// Splits a line at blanks and semicolons outside quotes, and drops the quotes and a comment.
Words WordsOf(std::string_view line) {
  Words words(1);
  char quote = 0;
  for (const char letter : line) {
    if (quote == 0 && letter == '#' && words.back().empty()) break;
    if (quote == 0 ? letter == '"' || letter == '\'' : letter == quote) {
      quote = quote == 0 ? letter : '\0';
    } else if (quote != 0 || !std::string_view(" \t\r;`").contains(letter)) {
      words.back() += letter;
    } else if (!words.back().empty()) {
      words.emplace_back();
    }
  }
  if (words.back().empty()) words.pop_back();
  return words;
}

bool HasAny(const Words& words, std::initializer_list<std::string_view> wanted) {
  return std::ranges::find_first_of(words, wanted) != words.end();
}

std::string WordAfter(const Words& words, std::initializer_list<std::string_view> options) {
  const auto option = std::ranges::find_first_of(words, options);
  return option == words.end() || option + 1 == words.end() ? "" : option[1];
}

std::string Literal(const std::string& word) { return word.contains('$') ? "" : word; }

// Reads {"function": "F", "Args": [...]}.
Words CallOf(const std::string& text) {
  const auto json = nlohmann::json::parse(Literal(text), nullptr, false);
  if (!json.is_object()) return {};
  Words call;
  for (const auto& [key, value] : json.items()) {
    if (base::ToLower(key) == "function" && value.is_string()) call.insert(call.begin(), value.get<std::string>());
    if (base::ToLower(key) != "args" || !value.is_array()) continue;
    for (const auto& argument : value) {
      if (!argument.is_string()) return {};
      call.push_back(argument.get<std::string>());
    }
  }
  return call;
}

class ScriptReader {
 public:
  ScriptReader(ScriptHints& hints, const std::string& file, int rank) : hints_(hints), place_{file, 0, rank} {}

  void Read(std::string_view text) {
    std::string command;
    for (int number = 1; !text.empty(); ++number) {
      const std::string_view line = base::Trim(text.substr(0, text.find('\n')));
      text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
      if (command.empty()) place_.line = number;
      command += line;
      if (!command.ends_with('\\')) {
        ReadCommand(WordsOf(std::exchange(command, "")));
      } else {
        command.back() = ' ';
      }
    }
    if (!assigned_.name.empty()) AddChaincode(std::move(assigned_));
  }

 private:
  HintPlace PlaceOf(int rank) const { return {place_.file, place_.line, place_.rank + rank}; }

  void AddChannel(const std::string& name, const std::string& profile, int rank) {
    if (!runtime::IsChannelName(name) || hints_.channels.size() == kMaxHints) return;
    hints_.channels.push_back({PlaceOf(rank + (name == "mychannel" ? kRankOfSampleName : 0)), name, profile});
  }

  void AddChaincode(ChaincodeHint hint) {
    if (!validation::IsChaincodeName(hint.name) || hints_.chaincodes.size() == kMaxHints) return;
    if (!runtime::IsChannelName(hint.channel)) hint.channel.clear();
    if (hint.name == "basic") hint.place.rank += kRankOfSampleName;
    hints_.chaincodes.push_back(std::move(hint));
  }

  // Takes NAME=VALUE and NAME=${1:-VALUE}.
  void ReadAssignment(const std::string& word) {
    std::string name = base::ToLower(word.substr(0, word.find('=')));
    std::erase(name, '_');
    std::string value = word.substr(word.find('=') + 1);
    if (value.starts_with("${") && value.ends_with('}') && value.contains(":-")) {
      value = base::Trim(std::string_view(value).substr(value.find(":-") + 2), "}");
    }
    if (name == "channelname" || name == "channelid") AddChannel(value, "", kRankOfAssignment);
    if ((name == "ccname" || name == "chaincodename") && assigned_.name.empty() && validation::IsChaincodeName(value)) {
      assigned_.name = value;
      assigned_.place = PlaceOf(kRankOfAssignment);
    }
    const bool is_path = name == "ccsrcpath" || name == "ccpath" || name == "chaincodepath";
    if (is_path && assigned_.path.empty() && value.contains('/')) assigned_.path = Literal(value);
  }

  void ReadDeployment(const Words& words) {
    const bool is_of_test_network = HasAny(words, {"-ccn"});
    ChaincodeHint hint{
        .place = place_,
        .name = WordAfter(words, {"-ccn", "--name", "-n"}),
        .path = Literal(WordAfter(words, {"-ccp"})),
        .channel = is_of_test_network ? WordAfter(words, {"-c"}) : WordAfter(words, {"--channelID", "-C"}),
        .policy = Literal(WordAfter(words, {"-ccep", "--signature-policy"})),
        .collections = Literal(WordAfter(words, {"-cccg", "--collections-config"}))};
    if (const std::string function = Literal(WordAfter(words, {"-cci"})); !function.empty())
      hint.init_call = {function};
    if (HasAny(words, {"--isInit"})) hint.init_call = CallOf(WordAfter(words, {"-c", "--ctor"}));
    AddChannel(hint.channel, "", 0);
    if (!hint.name.contains('$')) return AddChaincode(std::move(hint));
    // The options belong to the chaincode whose name this file assigns.
    if (assigned_.policy.empty()) assigned_.policy = hint.policy;
    if (assigned_.collections.empty()) assigned_.collections = hint.collections;
    if (assigned_.init_call.empty()) assigned_.init_call = hint.init_call;
  }

  void ReadCommand(const Words& words) {
    if (words.empty()) return;
    const std::string& first = words[words.size() > 1 && HasAny({words[0]}, {"export", "local", "readonly"}) ? 1 : 0];
    if (first.contains('=')) ReadAssignment(first);
    if (first == "echo" || first == "printf") return;
    if (HasAny(words, {"deployCC", "approveformyorg", "--isInit"})) return ReadDeployment(words);
    const std::string profile = Literal(WordAfter(words, {"-profile", "--profile"}));
    if (!profile.empty() && place_.rank < kRankOfDistantFile) hints_.profiles.insert(profile);
    AddChannel(WordAfter(words, {"-channelID", "--channelID"}), profile, 0);
    if (HasAny(words, {"createChannel"}) || WordAfter(words, {"channel"}) == "create") {
      AddChannel(WordAfter(words, {"-c"}), "", 0);
    }
    hints_.has_couchdb |= WordAfter(words, {"-s"}) == "couchdb";
    ReadAddition(words);
  }

  void ReadAddition(const Words& words) {
    const auto up = std::ranges::find(words, "up");
    // The script's own help text has such calls, too.
    if (up == words.begin() || up == words.end() || LastPartOf(up[-1]) == LastPartOf(place_.file)) return;
    const std::string script = LastPartOf(up[-1]);
    if (!script.starts_with("add") || !script.ends_with(".sh") || hints_.additions.size() == kMaxHints) return;
    hints_.additions.push_back({place_, script.substr(0, script.rfind('.')), Literal(WordAfter(words, {"-c"}))});
  }

  ScriptHints& hints_;
  HintPlace place_;
  ChaincodeHint assigned_{};
};

// Sorts by rank, and within a rank by how often a name stands there.
template <typename Hint>
void SortHints(std::vector<Hint>& hints) {
  std::map<std::pair<int, std::string>, int> counts;
  for (const Hint& hint : hints) ++counts[{hint.place.rank, hint.name}];
  SortBy(hints, [&](const Hint& hint) { return std::pair(hint.place.rank, -counts.at({hint.place.rank, hint.name})); });
}

}  // namespace

bool HintPlace::is_distant() const { return rank >= kRankOfDistantFile; }

ScriptHints ReadScriptHints(const ProjectFiles& files, const std::string& root) {
  ScriptHints hints;
  for (const std::string& path : files.paths) {
    const std::string name = LastPartOf(path);
    const std::string folder = ParentOf(path);
    const bool is_document = folder.empty() && name.ends_with(".md");
    if (!is_document && !name.ends_with(".sh") && name != "Makefile" && name != "network.config") continue;
    const bool is_shallow = SplitAt(folder, "/").size() <= SplitAt(root, "/").size() + kMaxNearDepth;
    const bool is_near = (IsWithin(folder, root) && is_shallow) || IsWithin(root, folder) ||
                         (LastPartOf(folder) == "scripts" && IsWithin(root, ParentOf(folder)));
    ScriptReader(hints, path,
                 is_document ? kRankOfDocument
                 : is_near   ? 0
                             : kRankOfDistantFile)
        .Read(files.TextOf(path));
  }
  SortHints(hints.channels);
  SortHints(hints.chaincodes);
  return hints;
}

}  // namespace grapevine::app::project
