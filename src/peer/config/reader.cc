#include "config/reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <concepts>
#include <functional>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "config/declared.h"
#include "config/edit_distance.h"
#include "config/effective.h"
#include "config/handlers.h"
#include "config/key_group.h"
#include "config/system_switches.h"
#include "config/value.h"

namespace grapevine::config {
namespace {

// Larger counts are mistakes; Go's int is no larger on small machines.
constexpr std::int64_t kMaxCount = 2'147'483'647;
constexpr std::size_t kMaxKeyLength = 200;  // that is compared with the known ones
constexpr std::size_t kMaxGroups = 1000;    // in a list
constexpr std::string_view kSetLimitKey = "ledger.state.maxRWSetSize";

// Adds a warning for each key without effect whose value asks for something that Fabric's sample file does not.
// `reading` has the configuration that was read from `values`.
void WarnOfLosses(const ConfigValues& values, ConfigReading& reading) {
  const auto text_of = [&](std::string_view key) {
    const auto found = values.find(key);
    return std::string(found == values.end() ? "" : Trim(found->second));
  };
  const auto warn = [&](std::string_view key, const char* loss, const char* remedy) {
    reading.findings.push_back({Severity::kWarning, std::string(key), text_of(key), loss, remedy});
  };

  constexpr std::string_view kProfile = "peer.profile.enabled";
  if (!text_of(kProfile).empty() && ParseBoolean(text_of(kProfile)).value_or(true)) {
    warn(kProfile, "has no effect: nothing listens at peer.profile.listenAddress",
         "set it to false, and use a profiler such as perf");
  }
  constexpr std::string_view kPool = "peer.validatorPoolSize";
  if (ParseInteger(text_of(kPool)).value_or(0) > 0) {
    warn(kPool, "has no effect: validation follows the number of processors",
         "remove it, and set grapevine.processors or limit the CPU of the service or container");
  }
  constexpr std::string_view kCouchDb = "ledger.state.couchDBConfig.couchDBAddress";
  const bool is_in_use = reading.configuration.validation.state_database == "CouchDB";
  if (!text_of(kCouchDb).empty() && (is_in_use || text_of(kCouchDb) != "127.0.0.1:5984")) {
    warn(kCouchDb, "this CouchDB is never written to, so programs that read it directly see old data",
         "let them query the peer or follow its blocks; keep the key only if you may go back to Fabric");
  }

  const PrivateDataConfig& data = reading.configuration.private_data;
  const PrivateDataConfig sample;
  if (data.reconcile_batch_blocks != sample.reconcile_batch_blocks) {
    warn("peer.gossip.pvtData.reconcileBatchSize", "has no effect: all missing private data is requested", "remove it");
  }
  if (data.reconcile_sleep_interval != sample.reconcile_sleep_interval) {
    warn("peer.gossip.pvtData.reconcileSleepInterval",
         "has no effect: the pauses between requests for missing private data grow from 1 s to 1 min", "remove it");
  }
}

// Fabric's peer starts with any value of these keys, so an unreadable one is only a warning.
constexpr std::array<std::string_view, 4> kKeysThatOnlyWarn = {"chaincode.keepalive",
                                                               "ledger.history.enableHistoryDatabase",
                                                               "peer.gateway.broadcastTimeout", "peer.gateway.enabled"};

bool OnlyWarns(const ConfigKey& key) { return std::ranges::count(kKeysThatOnlyWarn, key.name) > 0; }

// Returns as many dot-separated words of `key` as `example` has.
std::string_view FirstWords(std::string_view key, std::string_view example) {
  std::size_t end = key.find('.');
  for (auto dots = std::ranges::count(example, '.'); dots > 0 && end != std::string_view::npos; --dots) {
    end = key.find('.', end + 1);
  }
  return key.substr(0, end);
}

bool IsSame(std::string_view a, std::string_view b) { return !KeyLess()(a, b) && !KeyLess()(b, a); }

std::string_view LastWord(std::string_view key) { return key.substr(key.rfind('.') + 1); }

// Finds the only key that satisfies `fits`. Empty if there is none, or several.
std::string_view OnlyKey(const std::function<bool(std::string_view key)>& fits) {
  if (std::ranges::count_if(ConfigKeys(), fits, &ConfigKey::name) != 1) return {};
  return std::ranges::find_if(ConfigKeys(), fits, &ConfigKey::name)->name;
}

// Finds the key that `unknown` is a mistyped, misplaced or shortened form of. Empty if there is none.
std::string_view NearestKey(std::string_view unknown) {
  constexpr std::size_t kMaxSlips = 3;
  constexpr std::size_t kLettersPerSlip = 4;
  constexpr std::size_t kTellingWord = 8;  // letters; shorter ones, as "enabled", are used everywhere
  if (unknown.size() > kMaxKeyLength) return {};
  std::string_view nearest;
  std::size_t fewest = kMaxSlips + 1;
  const auto consider = [&](std::string_view written, std::string_view known) {
    const std::size_t slips = EditDistance(written, known);
    if (slips >= fewest || slips * kLettersPerSlip > known.size()) return;
    fewest = slips;
    nearest = known;
  };
  for (const ConfigKey& key : ConfigKeys()) consider(unknown, key.name);
  // Only the name of a part is known, not its keys.
  for (const NotApplicablePart& part : NotApplicableParts()) consider(FirstWords(unknown, part.name), part.name);
  if (nearest.empty()) {
    nearest = OnlyKey([&](std::string_view key) {
      return unknown.size() > key.size() ? IsSame(unknown.substr(unknown.size() - key.size()), key)
                                         : IsSame(key.substr(key.size() - unknown.size()), unknown);
    });
  }
  if (!nearest.empty() || LastWord(unknown).size() < kTellingWord) return nearest;
  return OnlyKey([&](std::string_view key) {
    return IsSame(LastWord(key), LastWord(unknown)) || IsSame(key.substr(0, unknown.size()), unknown);
  });
}

// Endpoints and names have no blanks: "[a:7051 b:7051]" is two of them, though YAML takes it for one.
std::vector<std::string> SplitWords(std::string_view text) {
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  std::vector<std::string> words;
  for (const std::string& element : SplitList(text)) std::ranges::move(SplitList(element), std::back_inserter(words));
  return words;
}

class Reader {
 public:
  // `defaults` may be null.
  Reader(const ConfigValues& values, std::set<std::string>* defaults) : values_(values), defaults_(defaults) {}

  ConfigReading Run() {
    for (const ConfigKey& key : ConfigKeys()) Read(key);
    ReadHandlers(values_, reading_);
    ReadSystemSwitches(values_, reading_);
    ReadStreamLimit();
    ReadKeyIds();
    ReadLogOptions();
    WarnOfLosses(values_, reading_);
    for (const auto& [name, text] : values_) {
      if (known_.contains(name) || IsHandlerKey(name) || IsSystemSwitch(name)) continue;
      if (const NotApplicablePart* part = FindNotApplicablePart(name)) {
        not_applicable_.insert(part->name);
      } else if (const ReplacedPart* replaced = FindReplacedPart(name)) {
        // One warning serves all keys of a rule.
        if (replaced_.insert(replaced->rule).second) {
          Add(Severity::kWarning, name, text, std::string(replaced->rule), std::string(replaced->remedy));
        }
      } else {
        const std::string_view nearest = NearestKey(name);
        Add(Severity::kWarning, name, text, "no such key, nothing reads it",
            nearest.empty() ? "remove it" : fmt::format("the nearest known key is {}", nearest));
      }
    }
    if (!not_applicable_.empty()) {
      Add(Severity::kNote, "not applicable", fmt::format("{}", fmt::join(not_applicable_, ", ")),
          "have no effect here, and ignoring them allows nothing more and changes no result",
          "remove them if you like");
    }
    return std::move(reading_);
  }

 private:
  void Read(const ConfigKey& key) {
    if (IsSystemSwitch(key.name)) return;
    std::visit([&](auto place) { ReadInto(key, place); }, key.place);
  }

  template <typename Place>
    requires kIsListOfGroups<Place>
  void ReadInto(const ConfigKey& key, Place place) {
    ReadEntries(key, place(reading_.configuration));
  }

  template <typename Place>
  void ReadInto(const ConfigKey& key, Place place) {
    const auto found = values_.find(key.name);
    if (found != values_.end()) known_.insert(found->first);
    const std::string text(found != values_.end() ? Trim(found->second) : "");
    if (text.empty()) return TakeDefault(key);
    if (text.size() < found->second.size()) {
      Add(Severity::kNote, key.name, found->second, "has blanks around it, which are left out", "remove them");
    }
    if (!IsChoice(key, text)) return;
    if (!key.note.empty()) Add(Severity::kNote, key.name, text, std::string(key.note), "remove it if you like");
    if (key.note.empty() && key.component == "-") not_applicable_.insert(key.name);
    Store(key, text, place);
  }

  // True as well if the key is no choice.
  bool IsChoice(const ConfigKey& key, const std::string& text) {
    const auto& choices = key.choices.values;
    if (choices.front() == "true" && ParseBoolean(text)) return true;
    if (choices.front().empty() || std::ranges::find(choices, text) != choices.end()) return true;
    const std::string remedy = fmt::format("set it to {}", KindOf(key));
    if (key.choices.others_are_errors) {
      Refuse(key, text, std::string(key.choices.otherwise), remedy);
    } else {
      TakeDefault(key);
      Add(Severity::kWarning, key.name, text, fmt::format("{}, so {} is used", key.choices.otherwise, ValueOf(key)),
          remedy);
    }
    return false;
  }

  void Store(const ConfigKey&, const std::string&, std::monostate) {}

  void Store(const ConfigKey& key, const std::string& text, base::Duration& (*place)(Configuration&)) {
    const auto value = ParseDuration(text);
    if (!value) return Unreadable(key, text, value.error());
    if (*value < base::Duration::zero()) return Negative(key, text);
    if (*value == base::Duration::zero() && key.rule == ReadingRule::kUnlessPositive) return Zero(key, text);
    if (*value > kLongestDuration) {
      return Refuse(key, text, fmt::format("is longer than {}", FormatDuration(kLongestDuration)), "shorten it");
    }
    if (*value > base::Duration::zero() && LacksUnit(text)) {
      Add(Severity::kWarning, key.name, text, "has no unit and so counts nanoseconds, as in Fabric",
          fmt::format("write {0}s for seconds, {0}ns if it is meant", text));
    }
    place(reading_.configuration) = *value;
  }

  void Store(const ConfigKey& key, const std::string& text, std::uint64_t& (*place)(Configuration&)) {
    const auto value = ParseInteger(text);
    if (!value) return Unreadable(key, text, value.error());
    if (*value < 0) return key.negative_is_default ? NegativeIsDefault(key, text) : Negative(key, text);
    if (*value == 0 && key.rule == ReadingRule::kUnlessPositive) return Zero(key, text);
    if (*value > kMaxCount) {
      return Refuse(key, text, fmt::format("is larger than {}", kMaxCount), "set a smaller number");
    }
    place(reading_.configuration) = static_cast<std::uint64_t>(*value);
  }

  void Store(const ConfigKey& key, const std::string& text, std::int64_t& (*place)(Configuration&)) {
    const auto value = ParseInteger(text);
    if (key.name == kSetLimitKey) return StoreSetLimit(text, value, place(reading_.configuration));
    if (!value) return Unreadable(key, text, value.error());
    place(reading_.configuration) = *value;
  }

  // Fabric's peer starts with any value of this key. A slip must not lift the limit unnoticed.
  void StoreSetLimit(const std::string& text, const base::Result<std::int64_t>& value, std::int64_t& limit) {
    constexpr std::int64_t kLimitOfFabric = 100 << 20;
    limit = value.value_or(kLimitOfFabric);
    if (!value) {
      Add(Severity::kWarning, kSetLimitKey, text,
          fmt::format("{}, so {} is used, as in Fabric", value.error().message, limit), "correct it");
    } else if (limit < 0) {
      Add(Severity::kWarning, kSetLimitKey, text, "is negative, so there is no limit, as in Fabric",
          "set a positive value, or 0 if that is meant");
    }
  }

  template <typename Flag>
    requires std::convertible_to<Flag, bool>
  void Store(const ConfigKey& key, const std::string& text, Flag& (*place)(Configuration&)) {
    const auto value = ParseBoolean(text);
    if (!value && OnlyWarns(key) && IsDisablingWord(text)) {
      place(reading_.configuration) = false;
      return Add(Severity::kWarning, key.name, text, "counts as false, as in Fabric", "set it to true or false");
    }
    if (!value) return Unreadable(key, text, value.error());
    place(reading_.configuration) = *value;
  }

  void Store(const ConfigKey& key, const std::string& text, std::string& (*place)(Configuration&)) {
    CheckQuotes(key, text);
    place(reading_.configuration) = text;
  }

  void Store(const ConfigKey& key, const std::string& text, std::vector<std::string>& (*place)(Configuration&)) {
    CheckQuotes(key, text);
    place(reading_.configuration) = key.is_path ? SplitList(text) : SplitWords(text);
  }

  // Files with variables for containers keep them. Some texts work like that; no organisation has quotes in its name.
  void CheckQuotes(const ConfigKey& key, const std::string& text) {
    const bool quoted =
        text.size() >= 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\'');
    if (!quoted) return;
    Add(key.name == "peer.localMspId" ? Severity::kError : Severity::kWarning, key.name, text,
        "is in quotes, which count as part of it", "remove them; docker's --env-file, for one, does not");
  }

  void Store(const ConfigKey& key, const std::string& text, DelivererPolicy& (*place)(Configuration&)) {
    if (text != "cluster" && text != "simple") {
      Add(Severity::kWarning, key.name, text, "is neither cluster nor simple, so cluster is used, as in Fabric",
          "correct it");
    }
    place(reading_.configuration) = text == "simple" ? DelivererPolicy::kSimple : DelivererPolicy::kCluster;
  }

  // Texts of one group in a list: addressOverrides.0.from.
  class Group {
   public:
    Group(Reader& reader, std::string name) : reader_(reader), name_(std::move(name)) {}

    std::string Take(std::string_view field) {
      const auto found = reader_.values_.find(fmt::format("{}.{}", name_, field));
      if (found == reader_.values_.end()) return "";
      is_there_ = true;
      reader_.known_.insert(found->first);
      return found->second;
    }
    const std::string& name() const { return name_; }
    bool is_there() const { return is_there_; }

   private:
    Reader& reader_;
    const std::string name_;
    bool is_there_ = false;
  };

  // 0, then 1, until `take` finds nothing in one.
  void ReadGroups(const ConfigKey& key, const std::function<void(Group&)>& take) {
    if (const auto found = values_.find(key.name); found != values_.end()) {
      known_.insert(found->first);
      if (!found->second.empty()) {
        Refuse(key, found->second, "is not a " + KindOf(key), "correct it, or remove the key");
      }
    }
    for (std::size_t i = 0; i < kMaxGroups; ++i) {
      Group group(*this, fmt::format("{}.{}", key.name, i));
      take(group);
      if (!group.is_there()) return;
    }
  }

  void ReadEntries(const ConfigKey& key, std::vector<AddressOverride>& overrides) {
    ReadGroups(key, [&](Group& group) {
      AddressOverride entry;
      entry.from = group.Take("from");
      entry.to = group.Take("to");
      entry.ca_certs_file = group.Take("caCertsFile");
      if (group.is_there()) overrides.push_back(std::move(entry));
    });
  }

  void ReadEntries(const ConfigKey& key, std::vector<ExternalBuilder>& builders) {
    ReadGroups(key, [&](Group& group) {
      ExternalBuilder builder{.name = group.Take("name"), .path = group.Take("path"), .variables = {}};
      // The second is what 2.0 called it.
      for (const char* field : {"propagateEnvironment", "environmentWhitelist"}) {
        std::ranges::copy(SplitList(group.Take(field)), std::back_inserter(builder.variables));
      }
      if (!group.is_there()) return;
      if (builder.name.empty() || builder.path.empty()) {
        Add(Severity::kError, group.name(), builder.name + builder.path, "needs a name and a path",
            "add what is missing");
      }
      builders.push_back(std::move(builder));
    });
  }

  void ReadEntries(const ConfigKey& key, std::vector<DeclaredChannel>& channels) {
    ReadGroups(key, [&](Group& group) {
      Declare(group, channels,
              {.name = group.Take("name"),
               .block = group.Take("block"),
               .snapshot = group.Take("snapshot"),
               .orderers = SplitList(group.Take("orderers")),
               .ca_certs_file = group.Take("caCertsFile")});
    });
  }

  void ReadEntries(const ConfigKey& key, std::vector<DeclaredChaincode>& chaincodes) {
    ReadGroups(key, [&](Group& group) {
      Declare(group, chaincodes,
              {.package = group.Take("package"), .label = group.Take("label"), .address = group.Take("address")});
    });
  }

  // A wrong entry gets only a warning, because it must not stop the peer's other channels.
  template <typename Entry>
  void Declare(const Group& group, std::vector<Entry>& entries, Entry entry) {
    if (!group.is_there()) return;
    if (const auto valid = CheckDeclared(entry); !valid) {
      Add(Severity::kWarning, group.name(), "{...}", valid.error().message, "correct it");
    }
    entries.push_back(std::move(entry));
  }

  // The gateway's limit can raise or lift that of event streams, but does not lower it.
  void ReadStreamLimit() {
    ServiceLimits& limits = reading_.configuration.limits;
    limits.gateway_streams = limits.gateway == 0 ? 0 : std::max(limits.gateway_streams, limits.gateway);
  }

  // A file has groups of SKI and ID. A variable has "SKI ID,SKI ID", and takes their place.
  void ReadKeyIds() {
    static constexpr std::string_view kKey = "peer.BCCSP.PKCS11.KeyIds";
    static constexpr std::size_t kSkiDigits = 64;
    std::vector<std::string> words;
    for (std::size_t i = 0; i < kMaxGroups; ++i) {
      Group group(*this, fmt::format("{}.{}", kKey, i));
      const std::string ski = group.Take("SKI");
      const std::string id = group.Take("ID");
      if (!group.is_there()) break;
      words.insert(words.end(), {ski, id});
    }
    if (const auto text = values_.find(kKey); text != values_.end()) words = SplitWords(text->second);
    if (!UsesToken(reading_.configuration)) return;
    for (std::size_t i = 0; i < words.size(); i += 2) {
      std::string ski = words[i];
      for (char& digit : ski) digit = static_cast<char>(std::tolower(static_cast<unsigned char>(digit)));
      const bool is_ski = ski.size() == kSkiDigits && ski.find_first_not_of("0123456789abcdef") == std::string::npos;
      if (is_ski && i + 1 < words.size() && !words[i + 1].empty()) {
        reading_.configuration.pkcs11.key_ids[ski] = words[i + 1];
      } else {
        Add(Severity::kWarning, kKey, words[i], "is not an SKI of 64 hexadecimal digits with an ID, so it is skipped",
            "correct it; a variable has the form 'SKI ID,SKI ID'");
      }
    }
  }

  // Each log driver of Docker has options of its own.
  void ReadLogOptions() {
    for (const auto& [name, text] : values_) {
      if (!IsInGroup(name, kLogOptionsGroup) || name.size() == kLogOptionsGroup.size()) continue;
      known_.insert(name);
      reading_.configuration.docker.host.log_options[base::ToLower(name.substr(kLogOptionsGroup.size() + 1))] = text;
    }
  }

  void TakeDefault(const ConfigKey& key) {
    if (key.otherwise.apply != nullptr) key.otherwise.apply(reading_.configuration);
    if (defaults_ != nullptr) defaults_->emplace(key.name);
  }

  std::string ValueOf(const ConfigKey& key) const { return FormatValue(key, reading_.configuration); }

  void Zero(const ConfigKey& key, const std::string& text) {
    TakeDefault(key);
    Add(Severity::kWarning, key.name, text,
        fmt::format("zero counts as absent, so the default {} is used", ValueOf(key)),
        "set a positive value, or remove the key");
  }

  // Handles an unreadable value. Fabric's default is safe for keys with the rule Z. Otherwise Fabric takes zero or
  // false, which nobody who wrote a value has meant.
  void Unreadable(const ConfigKey& key, const std::string& text, const base::Error& error) {
    if (key.rule != ReadingRule::kUnlessPositive)
      return Refuse(key, text, error.message, "correct it, or remove the key");
    TakeDefault(key);
    Add(Severity::kWarning, key.name, text,
        fmt::format("{}, so the default {} is used, as in Fabric", error.message, ValueOf(key)), "correct it");
  }

  void Negative(const ConfigKey& key, const std::string& text) {
    Refuse(key, text, "must not be negative", "set a positive value, or remove the key");
  }

  void NegativeIsDefault(const ConfigKey& key, const std::string& text) {
    TakeDefault(key);
    Add(Severity::kWarning, key.name, text, fmt::format("is negative, so the default {} is used", ValueOf(key)),
        "correct it");
  }

  void Refuse(const ConfigKey& key, const std::string& text, std::string rule, std::string remedy) {
    TakeDefault(key);
    if (OnlyWarns(key)) {
      return Add(Severity::kWarning, key.name, text, fmt::format("{}, so the default {} is used", rule, ValueOf(key)),
                 std::move(remedy));
    }
    Add(Severity::kError, key.name, text, std::move(rule), std::move(remedy));
  }

  void Add(Severity severity, std::string_view key, const std::string& value, std::string rule, std::string remedy) {
    const std::string shown = !value.empty() && IsSecretKey(key) ? std::string(kHiddenValue) : value;
    reading_.findings.push_back({severity, std::string(key), shown, std::move(rule), std::move(remedy)});
  }

  const ConfigValues& values_;
  std::set<std::string>* const defaults_;
  std::set<std::string_view> known_;           // keys of values_ that the table has
  std::set<std::string_view> not_applicable_;  // the keys and parts without effect that values_ has
  std::set<std::string_view> replaced_;        // what was said about such parts
  ConfigReading reading_;
};

}  // namespace

ConfigReading ReadConfiguration(const ConfigValues& values) { return Reader(values, nullptr).Run(); }

ConfigReading ReadWithDefaults(const ConfigValues& values, std::set<std::string>& defaults) {
  return Reader(values, &defaults).Run();
}

}  // namespace grapevine::config
