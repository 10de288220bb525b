#include "project/application_evidence.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/ascii.h"
#include "datafolder/data_folder.h"
#include "project/names.h"
#include "project/source_tokens.h"
#include "validation/system_chaincodes.h"

namespace grapevine::tools::project {
namespace {

constexpr std::size_t kMaxExpressionTokens = 80;
// This stands for a value, or a part of one, that only the running application knows: `"users/" + name` is "users/*".
constexpr char kUnknownValue[] = "*";
// These options of Fabric's programs change the network, but are understood only in shell scripts.
constexpr const char* kUnreadOptions[] = {"--signature-policy", "--collections-config", "--init-required", "--id.attrs",
                                          "-ccep"};

bool IsSettingsFile(const std::string& path) {
  const std::string name = base::ToLower(LastPartOf(path));
  if (name.contains(".env") || name.starts_with("env.") || name.ends_with(".properties") || name.ends_with(".toml"))
    return true;
  return (IsYamlFile(name) || name.ends_with(".json")) &&
         ContainsAny(name, {"application", "config", "settings", "compose", "constants", "default"}) &&
         !ContainsAny(name, {"configtx", "tsconfig", "fabric-ca", "fablo", "update", "block", "modified", "mspconfig"});
}

// Tells whether any rule sees a file. Some rules are loose: in a file that has nothing to do with Fabric, they would
// take `registerUser("j.doe")` for an affiliation, and "dbConnection.json" for a connection profile. A new rule needs
// its word here. A word without its first letter matches both cases of that letter.
bool MentionsFabric(std::string_view text) {
  return ContainsAny(text, {"hannel", "CHANNEL", "haincode", "CHAINCODE", "hainCode", "CC_NAME", "ccName", "CONTRACT",
                            "Contract", "Network("}) ||
         ContainsAny(text, {"Organizations", "keystore", "signcerts", "connection", "ccp"}) ||
         ContainsAny(text, {"FabricCA", "caClient", "CaClient", "CAClient", "certificateAuthorities", "ffiliation",
                            "AFFILIATION"}) ||
         std::ranges::any_of(kUnreadOptions, [&](const char* option) { return text.contains(option); });
}

bool IsReplacedTemplate(const ProjectFiles& files, const std::string& path) {
  return std::ranges::any_of(kTemplateSuffixes, [&](std::string_view suffix) {
    return !suffix.empty() && path.ends_with(suffix) &&
           files.paths.contains(path.substr(0, path.size() - suffix.size()));
  });
}

// Adds what one file says to the evidence.
class ApplicationReader {
 public:
  ApplicationReader(ApplicationEvidence& evidence, Place place) : evidence_(evidence), place_(std::move(place)) {}

  // Reads a file with lines such as `CHANNEL_NAME=bread`, or JSON such as `{"channelName": "bread"}`.
  void ReadSettings(const std::string& text) {
    for (const std::string_view line : LinesOf(text)) {
      ++place_.line;
      if (!place_.file.ends_with(".json")) {
        ReadSetting(line.substr(0, line.find('#')), line.find_first_not_of(" \t-"));
        continue;
      }
      // JSON may have many settings on a line, and its braces give their depth.
      for (std::string_view rest = line; !rest.empty();) {
        std::size_t end = 0;
        for (bool is_quoted = false; end < rest.size() && (is_quoted || !std::string_view("{},").contains(rest[end]));
             ++end)
          is_quoted ^= rest[end] == '"';
        ReadSetting(rest.substr(0, end), braces_);
        if (rest.substr(end).starts_with('{')) ++braces_;
        if (rest.substr(end).starts_with('}')) --braces_;
        rest.remove_prefix(std::min(end + 1, rest.size()));
      }
    }
  }

  // Reads the strings, calls and assignments of a program, and CA keys as in `ccp.certificateAuthorities["ca.mill"]`.
  void ReadSource(const std::string& text) {
    evidence_.uses_ca |= place_.rank != Rank::kDistant && ContainsAny(text, {"FabricCAServices(", "HFCAClient"});
    tokens_ = SourceTokensOf(text, place_.file.ends_with(".py"));
    for (std::size_t at = 0; at + 2 < tokens_.size(); ++at) {
      const SourceToken& token = tokens_[at];
      if (token.kind == Kind::kSign) continue;
      place_.line = token.line;
      if (token.kind == Kind::kString) ReadString(std::string(token.text));
      if (token.text.ends_with("certificateAuthorities") && IsAt(at + 1, '[') &&
          evidence_.ca_keys.size() < kMaxCandidates) {
        evidence_.ca_keys.push_back({place_, ValueFrom(at + 2)});
      }
      if (tokens_[at + 1].Is('(')) ReadCall(at);
      if (tokens_[at + 1].Is('=') || tokens_[at + 1].Is(':')) ReadAssignment(at);
    }
  }

 private:
  using Kind = SourceToken::Kind;

  static std::string LastName(std::string_view dotted) { return std::string(dotted.substr(dotted.rfind('.') + 1)); }
  bool IsAt(std::size_t at, char sign) const { return at < tokens_.size() && tokens_[at].Is(sign); }

  // Reads `CHANNEL_NAME=${CHANNEL:-bread}`, or `name: bread` below a line `channel:` of less depth.
  void ReadSetting(std::string_view line, std::size_t depth) {
    line = base::Trim(line, " \t\r-,{");
    const std::size_t sign = line.find_first_of("=:");
    if (sign == line.npos) return;
    const std::string key = Folded(std::string(line.substr(0, std::min(sign, kMaxPlainName))));
    std::string value(base::Trim(line.substr(sign + 1), " \t\"'"));
    if (value.starts_with("${") && value.ends_with('}')) value = base::Trim(CutAt(value, ':').second, "-}");
    sections_.erase(sections_.lower_bound(depth), sections_.end());
    const std::string section = sections_.empty() ? "" : sections_.rbegin()->second;
    if (value.empty()) sections_[depth] = key;
    AddNamed(key == "name" || section == "fabric" ? section + key : key, value);
    if (!place_.file.contains("compose")) AddPath(value);
  }

  void AddName(bool is_channel, const std::string& name, bool is_weak) {
    std::vector<NameCandidate>& list = is_channel ? evidence_.channels : evidence_.chaincodes;
    const bool is_name = is_channel ? datafolder::IsChannelName(name) : validation::IsChaincodeName(name);
    if (!is_name || list.size() == kMaxCandidates ||
        IsOneOf(name, {"qscc", "cscc", "lscc", "channelName", "chaincodeName", "string", "true", "false", "null"}) ||
        name.starts_with("your"))
      return;
    list.push_back({{place_, name},
                    is_weak || ContainsAny(place_.file, {".test.", "Test", "backup", ".spec.", "_test", "/test/",
                                                         "/tests/", "caliper", "frontend"})});
  }

  void AddNamed(const std::string& key, const std::string& value) {
    if (!ContainsAny(key, {"channel", "chaincode", "contract", "ccname"}) ||
        ContainsAny(key, {"sys", "version", "lang", "path", "label", "type", "dir", "core"}) || Folded(value) == key)
      return;
    const bool is_clear = ContainsAny(key, {"channelname", "chaincodename", "chaincodeid", "ccname"}) ||
                          key.ends_with("chaincode") ||
                          (key.ends_with("channel") && ContainsAny(key, {"fabric", "hlf", "blockchain", "ledger"}));
    // Settings that were copied from a sample often keep its names, unused.
    const bool is_left_over =
        place_.file.ends_with(".json") && IsOneOf(value, {"mychannel", "mycc", "basic", "fabcar"});
    AddName(key.contains("channel"), value, !is_clear || is_left_over);
  }

  void AddPath(const std::string& path) {
    if (path.contains(' ') || path.size() > kMaxProjectPath || evidence_.paths.size() == kMaxCandidates ||
        ContainsAny(place_.file, {"caliper", "explorer", "benchmark"}))
      return;
    if (ContainsAny(path, {"peerOrganizations", "keystore/", "signcerts"}) || IsProfileName(path))
      evidence_.paths.push_back({place_, path});
  }

  // Reads a literal such as "${fabric.channel:bread}", or one with an option, such as "approveformyorg
  // --init-required".
  void ReadString(const std::string& text) {
    // Spring writes a setting with its default as ${KEY:VALUE}.
    if (text.starts_with("${") && text.ends_with('}')) {
      const auto [key, value] = CutAt(base::Trim(text, "${}"), ':');
      AddNamed(Folded(key), value);
      AddPath(value);
    }
    if (!text.contains('-') || evidence_.unread_options.size() == kMaxCandidates) return;
    for (const char* option : kUnreadOptions) {
      if (text.contains(option)) evidence_.unread_options.push_back({place_, option});
    }
  }

  std::vector<std::string> ArgumentsFrom(std::size_t open) {
    next_ = open;
    end_ = std::min(tokens_.size(), open + kMaxExpressionTokens);
    return Arguments();
  }

  void AddAffiliation(const std::string& name) {
    if (IsPlainName(name) && evidence_.affiliations.size() < kMaxCandidates)
      evidence_.affiliations.push_back({place_, name});
  }

  // Reads `buildCAClient(FabricCAServices, ccp, "ca.mill")`. Many applications have copied this function of the
  // samples, which takes the CA's key in the profile.
  void ReadCaKeys(std::size_t open) {
    for (const std::string& argument : ArgumentsFrom(open)) {
      if (argument.starts_with("ca") && evidence_.ca_keys.size() < kMaxCandidates)
        evidence_.ca_keys.push_back({place_, argument});
    }
  }

  // Reads `gateway.getNetwork("bread")`, `fs.readFileSync(keyPath)` or `registerUser(ca, "bob", "mill.sales")`.
  void ReadCall(std::size_t at) {
    const std::string function = base::ToLower(LastName(tokens_[at].text));
    if (function.ends_with("caclient")) return ReadCaKeys(at + 1);
    if (function.starts_with("register") && function.ends_with("user")) {
      for (const std::string& argument : ArgumentsFrom(at + 1)) {
        if (argument.contains('.') && !argument.ends_with(".com")) AddAffiliation(argument);
      }
    }
    const bool is_channel = IsOneOf(function, {"getnetwork", "channelcontext", "newchannel", "getchannel"});
    if (!is_channel && !IsOneOf(function, {"getcontract", "getcontractwithname", "readfilesync", "readfile", "fromfile",
                                           "readdirsync"}))
      return;
    // A function of the application with such a name may take other arguments.
    const bool is_method = (tokens_[at].text.contains('.') &&
                            ContainsAny(base::ToLower(tokens_[at].text.substr(0, tokens_[at].text.rfind('.'))),
                                        {"net", "gateway", "gw", "channel", "sdk", "client"})) ||
                           (at > 0 && IsAt(at - 1, '.'));
    const std::string value = ValueFrom(at + 2);
    is_channel || function.starts_with("get") ? AddName(is_channel, value, !is_method) : AddPath(value);
  }

  // Reads `channelName = "bread"`, `channelName := "bread"` or `channelName: string = "bread"`, and keeps the constant.
  void ReadAssignment(std::size_t at) {
    const std::string name = LastName(
        tokens_[at > 1 && IsOneOf(tokens_[at].text, {"string", "String", "str"}) ? at - (IsAt(at - 1, ':') ? 2 : 1)
                                                                                 : at]
            .text);
    const std::string value = ValueFrom(at + (IsAt(at + 1, ':') && IsAt(at + 2, '=') ? 3 : 2));
    if (value == kUnknownValue) return;
    constants_[name] = value;
    if (Folded(name) == "affiliation") AddAffiliation(value);
    AddNamed(Folded(name), value);
    AddPath(value);
  }

  std::string Constant(std::string_view name) const {
    if (name == "__dirname") return ".";
    const auto found = constants_.find(LastName(name));
    return found == constants_.end() ? kUnknownValue : found->second;
  }

  std::string Interpolated(std::string_view text) const {
    std::string value;
    text = text.substr(0, kMaxProjectPath);
    for (std::size_t open = 0; (open = text.find("${")) != text.npos && text.find('}', open) != text.npos;) {
      const std::size_t close = text.find('}', open);
      value.append(text.substr(0, open)).append(Constant(text.substr(open + 2, close - open - 2)));
      text.remove_prefix(close + 1);
    }
    return ReplaceAll(ReplaceAll(value.append(text), "%s", kUnknownValue), "%d", kUnknownValue);
  }

  std::string ValueFrom(std::size_t at) {
    next_ = at;
    end_ = std::min(tokens_.size(), at + kMaxExpressionTokens);
    return Expression();
  }

  // Reads a concatenation. The value of `a || b` is the default b.
  std::string Expression() {
    std::string value = Term();
    while (next_ < end_) {
      if ((IsAt(next_, '|') && IsAt(next_ + 1, '|')) ||
          (IsAt(next_, '?') && (IsAt(next_ + 1, '?') || IsAt(next_ + 1, ':')))) {
        next_ += 2;
        value = Term();
      } else if (tokens_[next_].kind == Kind::kName && tokens_[next_].text == "or") {
        ++next_;
        value = Term();
      } else if (IsAt(next_, '+')) {
        ++next_;
        value += Term();
      } else {
        break;
      }
    }
    const bool is_condition = IsAt(next_, '?') || ((IsAt(next_, '=') || IsAt(next_, '!')) && IsAt(next_ + 1, '='));
    return is_condition || value.size() > kMaxProjectPath ? kUnknownValue : value;
  }

  // Reads from the opening bracket of a call up to its closing one.
  std::vector<std::string> Arguments() {
    std::vector<std::string> arguments;
    do {
      if (!IsAt(++next_, ')')) arguments.push_back(Expression());
    } while (next_ < end_ && IsAt(next_, ','));
    return arguments;
  }

  std::string Term() {
    if (next_ >= end_ || tokens_[next_].kind == Kind::kSign) return kUnknownValue;
    const SourceToken& token = tokens_[next_++];
    if (token.kind == Kind::kString) return Interpolated(token.text);
    if (IsAt(next_, '<') && IsAt(next_ + 2, '>')) next_ += 3;
    if (!IsAt(next_, '(')) return Constant(token.text);
    const std::vector<std::string> arguments = Arguments();
    if (!IsAt(next_, ')')) return kUnknownValue;
    ++next_;
    return ValueOfCall(token.text, arguments);
  }

  std::string ValueOfCall(std::string_view dotted, const std::vector<std::string>& arguments) const {
    const std::string whole = base::ToLower(dotted);
    const std::string function = LastName(whole);
    if (function == "cwd") return ".";
    if (arguments.empty()) return kUnknownValue;
    if (IsOneOf(function, {"sprintf", "format", "clean", "abs", "require"})) return arguments[0];
    if (!IsOneOf(function, {"join", "resolve"}) && !IsOneOf(whole, {"paths.get", "path.of"})) {
      return arguments.size() == 2 && ContainsAny(whole, {"env", "default", "config", "property", "optional"})
                 ? arguments[1]
                 : kUnknownValue;
    }
    const bool is_of_module = IsOneOf(CutAt(whole, '.').first, {"path", "paths", "filepath", "os", function});
    std::string path = is_of_module ? "" : Constant(dotted.substr(0, dotted.rfind('.')));
    for (const std::string& part : arguments) path = JoinPath(path, part);
    return path;
  }

  ApplicationEvidence& evidence_;
  Place place_;
  std::vector<SourceToken> tokens_;
  std::map<std::size_t, std::string> sections_;  // the keys above the current setting, by depth
  std::size_t braces_ = 0;
  std::size_t next_ = 0;
  std::size_t end_ = 0;
  std::map<std::string, std::string> constants_;
};

}  // namespace

bool IsSourceFile(const std::string& path) {
  return IsOneOf(std::string_view(path).substr(path.rfind('.') + 1),
                 {"js", "ts", "mjs", "cjs", "mts", "cts", "go", "java", "kt", "py"});
}

bool IsProfileName(const std::string& path) {
  if (!IsYamlFile(path) && !path.ends_with(".json")) return false;
  return ContainsAny(base::ToLower(LastPartOf(path)), {"connection", "ccp"}) && !path.contains("template");
}

ApplicationEvidence ReadApplications(const ProjectFiles& files, const std::set<std::string>& chaincode_folders,
                                     Notes& notes) {
  std::vector<std::string> paths;
  for (const std::string& path : files.paths) {
    if ((!IsSourceFile(path) && !IsSettingsFile(path)) || IsReplacedTemplate(files, path) ||
        ContainsAny("/" + path, {"/dist/", "/build/", "/target/", "/static/", "/public/", ".min.", ".d.ts", ".pb."}))
      continue;
    if (std::ranges::none_of(FoldersAbove(path),
                             [&](const std::string& one) { return !one.empty() && chaincode_folders.contains(one); }))
      paths.push_back(path);
  }
  // Settings come first, because they replace the defaults in the source.
  SortBy(paths, [](const std::string& path) {
    return std::tuple(IsSourceFile(path),
                      !ContainsAny(base::ToLower(path), {"fabric", "gateway", "ledger", "chain", "config", "connect"}),
                      DepthOf(path));
  });
  ApplicationEvidence evidence;
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < std::min(paths.size(), kMaxSourceFiles) && bytes < kMaxSourceBytes; ++count) {
    const std::string& path = paths[count];
    const std::string text = files.TextOf(path);
    bytes += text.size();
    if (!MentionsFabric(text)) continue;
    ApplicationReader reader(evidence,
                             {.file = path, .rank = IsInSamples(files, path) ? Rank::kDistant : Rank::kApplication});
    IsSourceFile(path) ? reader.ReadSource(text) : reader.ReadSettings(text);
  }
  if (count < paths.size())
    notes.push_back(fmt::format("GAP: the source exceeds a limit, and these files are not read: {}.",
                                SomeOf(WordsFrom(paths, count))));
  return evidence;
}

}  // namespace grapevine::tools::project
