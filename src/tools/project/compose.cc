#include "project/compose.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <optional>
#include <set>
#include <string_view>

#include "base/ascii.h"
#include "project/yaml_tree.h"

namespace grapevine::tools::project {
namespace {

using Variables = std::map<std::string, std::string>;

constexpr int kMaxDefaultDepth = 8;  // ${A:-${B:-...}}

std::string_view WithoutQuotes(std::string_view text) {
  const bool is_quoted = text.size() > 1 && (text[0] == '"' || text[0] == '\'') && text.back() == text[0];
  return is_quoted ? text.substr(1, text.size() - 2) : text;
}

void Continue(ComposeService& service, const ComposeService& later) {
  for (const std::string& key : later.replaced) {
    if (key == "ports") service.ports.clear();
    if (key == "volumes") service.volumes.clear();
    if (key == "command") service.command.clear();
    if (key == "profiles") service.profiles.clear();
    if (key == "environment") service.environment.clear();
    service.environment.erase(CutAt(key, '.').second);
  }
  service.notes.insert(later.notes.begin(), later.notes.end());
  service.profiles.insert(service.profiles.end(), later.profiles.begin(), later.profiles.end());
  service.needs.insert(service.needs.end(), later.needs.begin(), later.needs.end());
  for (const auto& [name, value] : later.file_environment) service.file_environment[name] = value;
  if (!later.image.empty()) service.image = later.image;
  if (!later.container_name.empty()) service.container_name = later.container_name;
  if (!later.command.empty()) service.command = later.command;
  for (const auto& [name, value] : later.environment) service.environment[name] = value;
  service.ports.insert(service.ports.end(), later.ports.begin(), later.ports.end());
  service.volumes.insert(service.volumes.end(), later.volumes.begin(), later.volumes.end());
  service.uses_host_network |= later.uses_host_network;
}

// Files for several organisations may each call their service "peer".
bool AreDifferentNodes(const ComposeService& a, const ComposeService& b) {
  const auto differ = [](const std::string& x, const std::string& y) { return !x.empty() && !y.empty() && x != y; };
  const auto names = {"CORE_PEER_ID", "FABRIC_CA_SERVER_CA_NAME", "ORDERER_GENERAL_LOCALMSPID"};
  return differ(a.container_name, b.container_name) ||
         std::ranges::any_of(names, [&](const char* name) { return differ(a.Variable(name), b.Variable(name)); });
}

// Reads "7051" or "7051-7053" as the first port and the count.
std::pair<std::uint16_t, std::uint16_t> PortRange(std::string_view text) {
  const auto first = base::ParseNumber<std::uint16_t>(text.substr(0, text.find('-')));
  const auto last = base::ParseNumber<std::uint16_t>(text.substr(text.find('-') + 1));
  if (!first || !last || *first == 0 || *last < *first) return {0, 0};
  return {*first, static_cast<std::uint16_t>(*last - *first + 1)};
}

bool IsSettingOfNetwork(std::string_view name) {
  return name.starts_with("FABRIC_CA_") || ContainsAny(name, {"LOCALMSPID", "CORE_PEER_ID", "PEER_LISTENADDRESS",
                                                              "LISTENPORT", "TLS_ENABLED", "STATEDATABASE"});
}

void MarkStarted(const ComposeCall& call, const std::vector<std::string>& profiles,
                 std::vector<ComposeService>& services) {
  for (ComposeService& service : services) {
    service.is_started =
        call.services.empty() && (service.profiles.empty() || std::ranges::count(profiles, "*") > 0 ||
                                  std::ranges::find_first_of(service.profiles, profiles) != service.profiles.end());
  }
  std::vector<std::string> wanted = call.services;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    const auto service = std::ranges::find(services, wanted[i], &ComposeService::name);
    if (service == services.end() || std::exchange(service->is_started, true)) continue;
    wanted.insert(wanted.end(), service->needs.begin(), service->needs.end());
  }
}

class ComposeReader {
 public:
  explicit ComposeReader(const ProjectFiles& files) : files_(files) {}

  // Names the file that a YamlError is about.
  const std::string& file() const { return file_; }

  std::vector<ComposeService> Read(const ComposeCall& call) {
    variables_ = call.variables;
    ReadProject(call.files, call.env_files, call.folder.value_or(ParentOf(call.files.front())), 0);
    MarkStarted(call, call.profiles.empty() ? SplitAt(variables_["COMPOSE_PROFILES"], ", ") : call.profiles, services_);
    return std::move(services_);
  }

 private:
  void ReadProject(const std::vector<std::string>& paths, std::vector<std::string> env_files, const std::string& folder,
                   std::size_t depth) {
    file_ = paths.front();
    if (env_files.empty()) env_files = {JoinPath(folder, ".env")};
    Variables own;
    for (const std::string& path : env_files) {
      const std::string found = FileOrTemplate(path);
      ReadVariables(found, {}, own);
      for (const auto& entry : own) {
        if (found != path && !variables_.contains(entry.first)) templates_[entry.first] = found;
      }
    }
    variables_.merge(own);
    for (const std::string& path : paths) {
      file_ = path;
      for (const YamlNode* entry : Tree(path)["include"].Elements()) {
        Include(*entry, folder, depth);
        file_ = path;
      }
      for (const YamlNode& node : Tree(path)["services"].Entries()) {
        ComposeService service = ReadService(path, folder, node, 0);
        if (node.tag == YamlNode::Tag::kReset) service = {};
        const auto [place, is_new] = places_.emplace(node.key, services_.size());
        if (is_new) services_.emplace_back();
        ComposeService& known = services_[place->second];
        is_new || node.tag != YamlNode::Tag::kNone ? void(known = std::move(service)) : Continue(known, service);
      }
    }
  }

  void Include(const YamlNode& entry, const std::string& folder, std::size_t depth) {
    if (depth == kMaxExtendsDepth) entry.Fail("files include each other in a circle; remove one include");
    const auto paths_of = [&](const YamlNode& list) {
      std::vector<std::string> paths;
      for (const YamlNode* one : list.Elements()) paths.push_back(files_.Resolve(folder, Value(*one)).value_or(""));
      return paths;
    };
    const YamlNode none;
    const YamlNode& map = entry.is_map() ? entry : none;
    const std::vector<std::string> paths = paths_of(entry.is_map() ? entry["path"] : entry);
    if (paths.empty() || !std::ranges::all_of(paths, [&](const std::string& path) { return files_.HasFile(path); }))
      entry.Fail("the project has no such file; correct it");
    const std::vector<std::string> home = paths_of(map["project_directory"]);
    Variables outer = variables_;
    Spend(entry, outer.size() * sizeof entry);
    ReadProject(paths, paths_of(map["env_file"]), home.empty() ? ParentOf(paths[0]) : home[0], depth + 1);
    variables_ = std::move(outer);
  }

  std::string FileOrTemplate(const std::string& path) const {
    for (const char* suffix : kTemplateSuffixes) {
      if (files_.HasFile(path + suffix)) return path + suffix;
    }
    return path;
  }

  const YamlNode& Tree(const std::string& path) {
    if (const auto known = trees_.find(path); known != trees_.end()) return known->second;
    auto tree = files_.Parse(path, ReadYamlTree);
    if (!tree) throw YamlError(0, tree.error().message);
    Spend(*tree);
    return trees_[path] = std::move(*tree);
  }

  void Spend(const YamlNode& at, std::size_t bytes) {
    bytes_ += bytes;
    if (bytes_ <= kMaxComposeBytes) return;
    at.Fail(fmt::format("variables and extends expand to more than {} MB; remove some", kMaxComposeBytes >> 20));
  }

  void Spend(const YamlNode& node) {
    Spend(node, sizeof node);
    for (const YamlNode& child : node.children) Spend(child);
  }

  void ReadVariables(const std::string& path, const YamlNode& at, Variables& variables) {
    const std::string text = files_.TextOf(path);
    Spend(at, text.size());
    for (const std::string& whole : SplitAt(text, "\n")) {
      std::string_view line = base::Trim(whole);
      if (line.starts_with("export ")) line.remove_prefix(line.find(' ') + 1);
      const std::size_t sign = line.find_first_of("=:");
      if (line.starts_with('#') || sign == std::string_view::npos) continue;
      const std::string name(base::Trim(line.substr(0, sign)));
      std::string_view value = base::Trim(line.substr(sign + 1));
      const std::size_t quote = value.starts_with('"') || value.starts_with('\'') ? value.find(value[0], 1) : 0;
      value = base::Trim(value.substr(0, value.find(" #", quote)));
      is_noting_ = IsSettingOfNetwork(name);
      earlier_lines_ = &variables;
      std::string expanded =
          value.starts_with('\'') ? std::string(WithoutQuotes(value)) : Expand(WithoutQuotes(value), at);
      earlier_lines_ = nullptr;
      variables[name] = std::move(expanded);
    }
  }

  // Returns the value of "V", "V:-default", "V-default", "V:+other" or "V:?error".
  std::string Lookup(std::string_view form, const YamlNode& at, int depth) {
    const std::size_t end = std::min(form.find_first_of(":-+?"), form.size());
    const std::string name(form.substr(0, end));
    const Variables& source = earlier_lines_ == nullptr || variables_.contains(name) ? variables_ : *earlier_lines_;
    std::string value = source.contains(name) ? source.at(name) : "";
    std::string_view rest = form.substr(end);
    const bool is_set = rest.starts_with(':') ? !value.empty() : source.contains(name);
    if (rest.starts_with(':')) rest.remove_prefix(1);
    if (is_noting_ && !is_set && (rest.empty() || rest.starts_with('?'))) {
      notes_.insert(fmt::format("GAP: nothing sets the variable {} of {}; check what follows from it.", name, file_));
    } else if (is_noting_ && templates_.contains(name)) {
      notes_.insert(fmt::format("GUESS: the variables of Compose are those of the template {}.", templates_.at(name)));
    }
    if (!rest.starts_with(is_set ? '+' : '-')) return value;
    if (depth == kMaxDefaultDepth) at.Fail(fmt::format("defaults are nested more than {} deep; remove some", depth));
    return Expand(rest.substr(1), at, depth + 1);
  }

  std::string Expand(std::string_view text, const YamlNode& at, int depth = 0) {
    Spend(at, text.size() + sizeof at);
    std::string expanded;
    for (std::size_t dollar = 0; (dollar = text.find('$')) != std::string_view::npos;) {
      expanded += text.substr(0, dollar);
      text.remove_prefix(dollar + 1);
      std::size_t end = 0;
      std::string value = "$";
      if (text.starts_with('{')) {
        for (int open = 0; end < text.size() && (end == 0 || open > 0); ++end) {
          open += (text[end] == '{') - (text[end] == '}');
        }
        if (text[end - 1] != '}') at.Fail("has a ${ without its }; add it");
        value = Lookup(text.substr(1, end - 2), at, depth);
      } else if (text.starts_with('$')) {
        end = 1;
      } else {
        while (end < text.size() && (std::isalnum(static_cast<unsigned char>(text[end])) || text[end] == '_')) ++end;
        if (end != 0) value = Lookup(text.substr(0, end), at, depth);
      }
      Spend(at, value.size());
      expanded += value;
      text.remove_prefix(end);
    }
    return expanded.append(text);
  }

  std::string Value(const YamlNode& node) { return Expand(node.Text(), node); }

  void ReadEnvironment(const std::string& folder, const YamlNode& node, ComposeService& service) {
    Variables& environment = service.environment;
    for (const YamlNode* entry : node["env_file"].Elements()) {
      const std::string written = Value(entry->is_map() ? (*entry)["path"] : *entry);
      const std::string path = files_.Resolve(folder, written).value_or("");
      const std::string found = FileOrTemplate(path);
      if (!files_.HasFile(path)) {
        if (entry->is_map() && (*entry)["required"] && !(*entry)["required"].Flag()) continue;
        notes_.insert(fmt::format("GAP: the project lacks the env_file {} of {}{}.", written, file_,
                                  found == path ? "" : ", so its template is used"));
      }
      ReadVariables(found, *entry, service.file_environment);
    }
    const YamlNode& given = node["environment"];
    for (const YamlNode& entry : given.is_list() ? given.children : given.Entries()) {
      if (given.is_list() && entry.is_map()) entry.Fail("needs NAME=VALUE in a list; replace the colon by =");
      if (entry.tag == YamlNode::Tag::kReset) {
        service.replaced.insert("environment." + entry.key);
        continue;
      }
      is_noting_ = IsSettingOfNetwork(given.is_list() ? CutAt(entry.text, '=').first : entry.key);
      const std::string text = given.is_list() ? Value(entry) : entry ? entry.key + "=" + Value(entry) : entry.key;
      const std::string name = text.substr(0, text.find('='));
      if (name.size() < text.size()) {
        environment[name] = text.substr(name.size() + 1);
      } else {
        environment[name] = Expand("${" + name + "}", entry);
      }
    }
  }

  void ReadPorts(const YamlNode& list, ComposeService& service) {
    for (const YamlNode* entry : list.Elements()) {
      const std::string text =
          entry->is_map() ? Value((*entry)["published"]) + ":" + Value((*entry)["target"]) : Value(*entry);
      const std::size_t colon = text.rfind(':');
      if (colon == std::string::npos || text.ends_with("/udp")) continue;
      const std::string_view outer = std::string_view(text).substr(0, colon);
      const auto [host, host_count] = PortRange(outer.substr(outer.rfind(':') + 1));
      const auto [inner, count] = PortRange(std::string_view(text).substr(colon + 1, text.find('/') - colon - 1));
      service.ports.push_back({host, inner, std::min(count, host_count)});
    }
  }

  void ReadVolumes(const std::string& folder, const YamlNode& list, ComposeService& service) {
    for (const YamlNode* entry : list.Elements()) {
      const std::vector<std::string> parts = entry->is_map()
                                                 ? std::vector{Value((*entry)["source"]), Value((*entry)["target"])}
                                                 : SplitAt(Value(*entry), ":");
      if (parts.size() < 2 || !(parts[0].starts_with('.') || parts[0].contains('/'))) continue;
      if (auto source = files_.Resolve(folder, parts[0])) service.volumes.push_back({std::move(*source), parts[1]});
    }
  }

  ComposeService ReadBase(const std::string& path, const std::string& folder, const YamlNode& extends,
                          std::size_t depth) {
    if (depth == kMaxExtendsDepth) extends.Fail("services extend each other in a circle; remove one extends");
    const std::string name = Value(extends.is_map() ? extends["service"] : extends);
    const std::string written = extends.is_map() ? Value(extends["file"]) : "";
    const std::string other = written.empty() ? path : files_.Resolve(ParentOf(path), written).value_or("");
    if (!files_.HasFile(other)) extends.Fail(fmt::format("the project has no file '{}'; correct it", written));
    const YamlNode& root = Tree(other);
    if (!root.is_map() || !root["services"].is_map() || !root["services"][name]) {
      extends.Fail(fmt::format("{} has no service '{}'; correct the name", other, name));
    }
    ComposeService service =
        ReadService(other, other == path ? folder : ParentOf(other), root["services"][name], depth + 1);
    service.bases.push_back(name);
    file_ = path;
    return service;
  }

  ComposeService ReadService(const std::string& path, const std::string& folder, const YamlNode& written,
                             std::size_t depth) {
    file_ = path;
    Spend(written);
    YamlNode node = written.tag == YamlNode::Tag::kReset ? YamlNode() : written;
    ComposeService own;
    for (const YamlNode& entry : node.Entries()) {
      if (entry.tag != YamlNode::Tag::kNone) own.replaced.insert(entry.key);
    }
    std::erase_if(node.children, [](const YamlNode& entry) { return entry.tag == YamlNode::Tag::kReset; });
    ComposeService service = node["extends"] ? ReadBase(path, folder, node["extends"], depth) : ComposeService{};
    service.name = node.key;
    service.file = path;
    service.replaced = own.replaced;
    std::erase(service.bases, service.name);
    own.image = Value(node["image"]);
    ReadVolumes(folder, node["volumes"], own);
    notes_.clear();
    is_noting_ = true;
    own.container_name = Value(node["container_name"]);
    own.uses_host_network = Value(node["network_mode"]) == "host";
    for (const char* key : {"entrypoint", "command"}) {
      for (const YamlNode* part : node[key].Elements()) {
        for (std::string& word : SplitAt(Value(*part), " \t\r\n'\";\\")) own.command.push_back(std::move(word));
      }
    }
    for (const YamlNode* profile : node["profiles"].Elements()) own.profiles.push_back(Value(*profile));
    const YamlNode& needs = node["depends_on"];
    for (const YamlNode& need : needs.children) own.needs.push_back(needs.is_map() ? need.key : need.text);
    ReadPorts(node["ports"], own);
    ReadEnvironment(folder, node, own);
    own.notes = notes_;
    Continue(service, own);
    return service;
  }

  const ProjectFiles& files_;
  std::string file_;
  std::vector<ComposeService> services_;
  std::map<std::string, std::size_t> places_;  // in services_, by name
  Variables templates_;                        // the template of .env that a variable comes from
  const Variables* earlier_lines_ = nullptr;   // those of the file of variables that is being read
  bool is_noting_ = false;
  std::set<std::string> notes_;
  Variables variables_;
  std::map<std::string, YamlNode> trees_;
  std::size_t bytes_ = 0;
};

}  // namespace

std::string ComposeService::Variable(const std::string& variable) const {
  const Variables& source = environment.contains(variable) ? environment : file_environment;
  const auto found = source.find(variable);
  return found == source.end() ? "" : std::string(WithoutQuotes(base::Trim(found->second)));
}

std::uint16_t ComposeService::HostPort(std::uint16_t inner) const {
  for (const Ports& range : ports) {
    if (inner >= range.inner && inner - range.inner < range.count) {
      return static_cast<std::uint16_t>(range.host + inner - range.inner);
    }
  }
  return uses_host_network ? inner : 0;
}

std::vector<std::string> DefaultComposeFiles(const ProjectFiles& files, const std::string& folder) {
  std::vector<std::string> paths;
  const std::string settings = files.TextOf(JoinPath(folder, ".env"));
  for (const std::string_view line : LinesOf(settings)) {
    if (!line.starts_with("COMPOSE_FILE=")) continue;
    for (const std::string& written : SplitAt(CutAt(line, '=').second, ":;\"' \r")) {
      if (const auto path = files.Resolve(folder, written); path && files.HasFile(*path)) paths.push_back(*path);
    }
  }
  if (!paths.empty()) return paths;
  for (const std::string kind : {"", ".override"}) {
    for (const std::string& name : {"compose" + kind + ".yaml", "compose" + kind + ".yml",
                                    "docker-compose" + kind + ".yml", "docker-compose" + kind + ".yaml"}) {
      if (!files.HasFile(JoinPath(folder, name))) continue;
      paths.push_back(JoinPath(folder, name));
      break;
    }
    if (paths.empty()) break;
  }
  return paths;
}

base::Result<std::vector<ComposeService>> ReadCompose(const ProjectFiles& files, const ComposeCall& call) {
  ComposeReader reader(files);
  try {
    return reader.Read(call);
  } catch (const YamlError& error) {
    const std::string place = error.line == 0 ? "" : fmt::format("{}:{}: ", reader.file(), error.line);
    return base::Fail(base::ErrorCode::kInvalid, "{}{}", place, Printable(error.problem));
  }
}

std::vector<ComposeService> MergeServices(const std::vector<ComposeService>& services) {
  std::set<std::string> bases;
  for (const ComposeService& service : services) bases.insert(service.bases.begin(), service.bases.end());
  std::vector<ComposeService> merged;
  std::multimap<std::string, std::size_t> places;
  for (const ComposeService& service : services) {
    if (bases.contains(service.name) && service.container_name.empty() && service.ports.empty()) continue;
    const auto [first, last] = places.equal_range(service.name);
    const auto same =
        std::find_if(first, last, [&](const auto& place) { return !AreDifferentNodes(merged[place.second], service); });
    if (same != last) {
      Continue(merged[same->second], service);
      continue;
    }
    places.emplace(service.name, merged.size());
    merged.push_back(service);
  }
  return merged;
}

}  // namespace grapevine::tools::project
