#include "config/reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <iterator>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "config/edit_distance.h"
#include "config/value.h"

namespace grapevine::config {
namespace {

// Larger counts are mistakes; Go's int is no larger on small machines.
constexpr std::int64_t kMaxCount = 2'147'483'647;
constexpr std::size_t kMaxGroups = 1000;  // in a list

// Returns as many dot-separated words of `key` as `example` has.
std::string_view FirstWords(std::string_view key, std::string_view example) {
  std::size_t end = key.find('.');
  for (auto dots = std::ranges::count(example, '.'); dots > 0 && end != std::string_view::npos; --dots) {
    end = key.find('.', end + 1);
  }
  return key.substr(0, end);
}

std::string_view NearestKey(std::string_view unknown) {
  const auto distance = [&](const ConfigKey& key) { return EditDistance(unknown, key.name); };
  const ConfigKey& nearest = std::ranges::min(ConfigKeys(), {}, distance);
  // Only the name of a part is known, not its keys.
  const auto part_distance = [&](const NotApplicablePart& part) {
    return EditDistance(FirstWords(unknown, part.name), part.name);
  };
  const NotApplicablePart& part = std::ranges::min(NotApplicableParts(), {}, part_distance);
  const std::size_t slip = part_distance(part);
  const bool is_part = slip < distance(nearest) && slip * 3 <= part.name.size();
  return is_part ? part.name : nearest.name;
}

class Reader {
 public:
  explicit Reader(const ConfigValues& values) : values_(values) {}

  ConfigReading Run() {
    for (const ConfigKey& key : ConfigKeys()) Read(key);
    ReadFilters();
    for (const auto& [name, text] : values_) {
      if (known_.contains(name)) continue;
      if (const NotApplicablePart* part = FindNotApplicablePart(name)) {
        not_applicable_.insert(part->name);
      } else if (const ReplacedPart* replaced = FindReplacedPart(name)) {
        // One warning serves all keys of a rule.
        if (replaced_.insert(replaced->rule).second) {
          Add(Severity::kWarning, name, text, std::string(replaced->rule), std::string(replaced->remedy));
        }
      } else {
        Add(Severity::kWarning, name, text, "no such key, nothing reads it",
            fmt::format("the nearest known key is {}", NearestKey(name)));
      }
    }
    if (!not_applicable_.empty()) {
      Add(Severity::kNote, "not applicable", fmt::format("{}", fmt::join(not_applicable_, ", ")),
          "concern parts of Fabric that Grapevine does not have, so nothing reads them", "remove them if you like");
    }
    return std::move(reading_);
  }

 private:
  void Read(const ConfigKey& key) {
    if (auto* place = std::get_if<std::vector<AddressOverride>& (*)(Configuration&)>(&key.place)) {
      return ReadOverrides(key, (*place)(reading_.configuration));
    }
    if (auto* place = std::get_if<std::vector<ExternalBuilder>& (*)(Configuration&)>(&key.place)) {
      return ReadBuilders(key, (*place)(reading_.configuration));
    }
    const auto found = values_.find(key.name);
    if (found != values_.end()) known_.insert(found->first);
    const std::string text(found != values_.end() ? Trim(found->second) : "");
    if (text.empty()) {
      TakeDefault(key);
      return Unset(key);
    }
    if (text.size() < found->second.size()) {
      Add(Severity::kNote, key.name, found->second, "has blanks around it, which are left out", "remove them");
    }
    if (!IsChoice(key, text)) return;
    if (!key.note.empty()) Add(Severity::kNote, key.name, text, std::string(key.note), "remove it if you like");
    std::visit([&](auto place) { Store(key, text, place); }, key.place);
  }

  // True as well if the key is no choice.
  bool IsChoice(const ConfigKey& key, const std::string& text) {
    const auto& choices = key.choices.values;
    if (choices.front().empty() || std::ranges::find(choices, text) != choices.end()) return true;
    const std::string remedy = fmt::format("set it to {}", KindOf(key));
    if (key.choices.others_are_errors) {
      Refuse(key, text, std::string(key.choices.otherwise), remedy);
    } else {
      Add(Severity::kWarning, key.name, text, fmt::format("{}, so {} is used", key.choices.otherwise, DefaultOf(key)),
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

  void Store(const ConfigKey& key, const std::string& text, bool& (*place)(Configuration&)) {
    const auto value = ParseBoolean(text);
    if (!value) return Unreadable(key, text, value.error());
    place(reading_.configuration) = *value;
  }

  void Store(const ConfigKey& key, const std::string& text, std::string& (*place)(Configuration&)) {
    CheckQuotes(key, text);
    place(reading_.configuration) = text;
  }

  void Store(const ConfigKey& key, const std::string& text, std::vector<std::string>& (*place)(Configuration&)) {
    CheckQuotes(key, text);
    place(reading_.configuration) = SplitList(text);
  }

  // Files with variables for containers keep them. Some texts work like that; no organisation has quotes in its name.
  void CheckQuotes(const ConfigKey& key, const std::string& text) {
    const bool quoted =
        text.size() >= 2 && text.front() == text.back() && (text.front() == '"' || text.front() == '\'');
    if (!quoted) return;
    Add(key.name == "peer.localMspId" ? Severity::kError : Severity::kWarning, key.name, text,
        "stands in quotes, which count as part of it", "remove them; docker's --env-file, for one, does not");
  }

  void Store(const ConfigKey& key, const std::string& text, DelivererPolicy& (*place)(Configuration&)) {
    if (text != "cluster" && text != "simple") {
      Add(Severity::kWarning, key.name, text, "is neither cluster nor simple, so cluster is used, as in Fabric",
          "correct it");
    }
    place(reading_.configuration) = text == "simple" ? DelivererPolicy::kSimple : DelivererPolicy::kCluster;
  }

  void Store(const ConfigKey&, const std::string&, std::vector<AddressOverride>& (*)(Configuration&)) {}
  void Store(const ConfigKey&, const std::string&, std::vector<ExternalBuilder>& (*)(Configuration&)) {}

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
  void ReadGroups(const ConfigKey& key, std::string_view fields, const std::function<void(Group&)>& take) {
    if (const auto found = values_.find(key.name); found != values_.end()) {
      known_.insert(found->first);
      if (!found->second.empty()) {
        Refuse(key, found->second, fmt::format("is not a list of {}", fields), "correct it, or remove the key");
      }
    }
    for (std::size_t i = 0; i < kMaxGroups; ++i) {
      Group group(*this, fmt::format("{}.{}", key.name, i));
      take(group);
      if (!group.is_there()) return;
    }
  }

  void ReadOverrides(const ConfigKey& key, std::vector<AddressOverride>& overrides) {
    ReadGroups(key, "from, to and caCertsFile", [&](Group& group) {
      AddressOverride entry;
      entry.from = group.Take("from");
      entry.to = group.Take("to");
      entry.ca_certs_file = group.Take("caCertsFile");
      if (group.is_there()) overrides.push_back(std::move(entry));
    });
  }

  void ReadBuilders(const ConfigKey& key, std::vector<ExternalBuilder>& builders) {
    ReadGroups(key, "name, path and propagateEnvironment", [&](Group& group) {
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

  // Fabric 3 has a filter for the time of proposals. Peers that go on with a file of Fabric 2 do without it.
  void ReadFilters() {
    constexpr std::string_view kFilters = "peer.handlers.authFilters";
    known_.insert({"peer.handlers", kFilters});  // without anything in them
    bool is_other = false;
    bool has_check = false;
    for (std::size_t i = 0; i < kMaxGroups; ++i) {
      Group filter(*this, fmt::format("{}.{}", kFilters, i));
      const std::string name = filter.Take("name");
      filter.Take("library");
      if (!filter.is_there()) break;
      (name == "TimeWindowCheck" ? has_check : is_other) = true;
    }
    reading_.configuration.has_time_window_check = has_check || !is_other;
  }

  void TakeDefault(const ConfigKey& key) {
    if (key.otherwise.apply != nullptr) key.otherwise.apply(reading_.configuration);
  }

  // Fabric's sample file and its code differ in this one, and nobody notices.
  void Unset(const ConfigKey& key) {
    if (key.name != "peer.gossip.sendBuffSize") return;
    Add(Severity::kWarning, key.name, "",
        "only 20 messages wait per connection, not the 200 of Fabric's sample file, and further ones are dropped",
        "set it to 200");
  }

  // Now that derived defaults may be in force.
  std::string DefaultOf(const ConfigKey& key) {
    TakeDefault(key);
    return FormatValue(key, reading_.configuration);
  }

  void Zero(const ConfigKey& key, const std::string& text) {
    Add(Severity::kWarning, key.name, text,
        fmt::format("zero counts as absent, so the default {} is used", DefaultOf(key)),
        "set a positive value, or remove the key");
  }

  // Handles an unreadable value. Fabric's default is safe for keys with the rule Z. Otherwise Fabric takes zero or
  // false, which nobody who wrote a value has meant.
  void Unreadable(const ConfigKey& key, const std::string& text, const base::Error& error) {
    if (key.rule != ReadingRule::kUnlessPositive)
      return Refuse(key, text, error.message, "correct it, or remove the key");
    Add(Severity::kWarning, key.name, text,
        fmt::format("{}, so the default {} is used, as in Fabric", error.message, DefaultOf(key)), "correct it");
  }

  void Negative(const ConfigKey& key, const std::string& text) {
    Refuse(key, text, "must not be negative", "set a positive value, or remove the key");
  }

  void NegativeIsDefault(const ConfigKey& key, const std::string& text) {
    Add(Severity::kWarning, key.name, text,
        fmt::format("is negative, so the default {} is used, as in Fabric", DefaultOf(key)), "correct it");
  }

  void Refuse(const ConfigKey& key, const std::string& text, std::string rule, std::string remedy) {
    TakeDefault(key);
    Add(Severity::kError, key.name, text, std::move(rule), std::move(remedy));
  }

  void Add(Severity severity, std::string_view key, const std::string& value, std::string rule, std::string remedy) {
    reading_.findings.push_back({severity, std::string(key), value, std::move(rule), std::move(remedy)});
  }

  const ConfigValues& values_;
  std::set<std::string_view> known_;           // keys of values_ that the table has
  std::set<std::string_view> not_applicable_;  // parts of which values_ has keys
  std::set<std::string_view> replaced_;        // what was said about such parts
  ConfigReading reading_;
};

}  // namespace

ConfigReading ReadConfiguration(const ConfigValues& values) { return Reader(values).Run(); }

}  // namespace grapevine::config
