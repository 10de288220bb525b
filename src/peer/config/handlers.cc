#include "config/handlers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "config/key_group.h"
#include "config/value.h"

namespace grapevine::config {
namespace {

struct HandlerKind {
  std::string_view key;
  std::vector<std::string_view> built_in;
  std::string_view usual_entry;    // the plugin name that chaincode definitions may use; empty if the kind is a list
  std::string_view without_it;     // what the peer does if the handler is ignored
  std::string_view without_other;  // what it does for a chaincode whose definition names another entry
};

const std::array<HandlerKind, 4>& HandlerKinds() {
  static const std::array<HandlerKind, 4> kKinds = {{
      {"peer.handlers.authFilters",
       {"DefaultAuth", "ExpirationCheck", "TimeWindowCheck"},
       "",
       "proposals that this filter would refuse are endorsed",
       ""},
      {"peer.handlers.decorators", {"DefaultDecorator"}, "", "chaincodes do not get its decorations", ""},
      {"peer.handlers.endorsers",
       {"DefaultEndorsement"},
       "escc",
       "transactions are endorsed by the built-in rules",
       "chaincodes whose definitions name this plugin are not endorsed"},
      {"peer.handlers.validators",
       {"DefaultValidation"},
       "vscc",
       "transactions are validated by the built-in rules, so the state can differ from that of other peers",
       "validation of a channel stops at the first transaction that needs this plugin"},
  }};
  return kKinds;
}

struct HandlerEntry {
  const HandlerKind* kind = nullptr;
  std::string name;
  std::string library;
};
using HandlerEntries = std::map<std::string, HandlerEntry, KeyLess>;  // by key, as peer.handlers.validators.vscc

// Puts the value of KIND.ENTRY.name or KIND.ENTRY.library into its entry. Returns false for any other key.
bool TakeHandlerField(std::string_view key, std::string_view text, HandlerEntries& entries) {
  const auto* const kind =
      std::ranges::find_if(HandlerKinds(), [&](const HandlerKind& known) { return IsInGroup(key, known.key); });
  if (kind == HandlerKinds().end() || key.size() == kind->key.size()) return false;
  const std::string rest = base::ToLower(key.substr(kind->key.size() + 1));
  const std::size_t dot = rest.rfind('.');
  const std::string field = dot == std::string::npos ? "" : rest.substr(dot + 1);
  if (field != "name" && field != "library") return false;
  HandlerEntry& entry = entries[fmt::format("{}.{}", kind->key, rest.substr(0, dot))];
  entry.kind = kind;
  (field == "name" ? entry.name : entry.library) = text;
  return true;
}

// Returns whether a value in an unexpected form, such as "[{name: DefaultAuth}]" in a variable, names no plugin.
bool NamesOnlyBuiltInHandlers(std::string text) {
  std::ranges::replace_if(text, [](char c) { return std::string_view("[]{}:-\"'").contains(c); }, ' ');
  return std::ranges::all_of(SplitList(text), [](const std::string& word) {
    return word == "name" || std::ranges::any_of(HandlerKinds(), [&](const HandlerKind& kind) {
             return word == kind.usual_entry || std::ranges::count(kind.built_in, word) > 0;
           });
  });
}

// A library counts before the name, as in Fabric.
void CheckHandler(const std::string& key, const HandlerEntry& entry, ConfigReading& reading) {
  const HandlerKind& kind = *entry.kind;
  const bool is_usual = kind.usual_entry.empty() || key == fmt::format("{}.{}", kind.key, kind.usual_entry);
  const std::string_view consequence = is_usual ? kind.without_it : kind.without_other;
  const bool is_plugin = !entry.library.empty();
  if (!is_plugin && std::ranges::find(kind.built_in, entry.name) != kind.built_in.end()) {
    if (is_usual) return;
    reading.findings.push_back({Severity::kWarning, key + ".name", entry.name,
                                fmt::format("is offered only as {}, so {}", kind.usual_entry, consequence),
                                "remove the entry if no definition names it"});
    return;
  }
  const std::string fault = is_plugin ? "is a Go plugin, which Grapevine cannot load"
                                      : fmt::format("is not a built-in handler ({})", fmt::join(kind.built_in, ", "));
  ConfigFinding finding{.severity = Severity::kError,
                        .key = key + (is_plugin ? ".library" : ".name"),
                        .value = is_plugin ? entry.library : entry.name,
                        .rule = fmt::format("{}, and without it {}", fault, consequence),
                        .remedy = fmt::format("{} it, or set grapevine.ignorePlugins to true to run without it",
                                              is_plugin ? "remove" : "correct")};
  if (reading.configuration.ignores_plugins) {
    finding.severity = Severity::kWarning;
    finding.remedy = "grapevine.ignorePlugins accepts that";
  }
  reading.findings.push_back(std::move(finding));
}

}  // namespace

bool IsHandlerKey(std::string_view key) {
  return std::ranges::any_of(HandlerKinds(), [&](const HandlerKind& kind) { return IsInGroup(key, kind.key); });
}

void ReadHandlers(const ConfigValues& values, ConfigReading& reading) {
  HandlerEntries entries;
  for (const auto& [key, text] : values) {
    if (!IsHandlerKey(key) || Trim(text).empty() || TakeHandlerField(key, Trim(text), entries)) continue;
    if (NamesOnlyBuiltInHandlers(text)) {
      reading.findings.push_back({Severity::kWarning, key, text, "is no entry's name or library, so nothing reads it",
                                  "write entries as in Fabric's sample file"});
      continue;
    }
    // A misspelt or misplaced key may be all that names a plugin.
    reading.findings.push_back(
        {reading.configuration.ignores_plugins ? Severity::kWarning : Severity::kError, key, text,
         "is neither the name nor the library of an entry",
         "write entries as in Fabric's sample file, or set grapevine.ignorePlugins to true to run without it"});
  }
  std::vector<std::string_view> filters;
  for (const auto& [key, entry] : entries) {
    CheckHandler(key, entry, reading);
    if (entry.kind == &HandlerKinds().front()) filters.emplace_back(entry.name);
  }
  reading.configuration.has_expiration_check = filters.empty() || std::ranges::count(filters, "ExpirationCheck") > 0;
}

}  // namespace grapevine::config
