#include "dev/control/state_file.h"

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <numeric>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/base64.h"
#include "client/printable.h"
#include "dev/calls/shown_text.h"
#include "encoding/decode.h"
#include "encoding/json_error.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kShownEntryBytes = 200;

struct StateFileMember {
  std::string name;
  std::string text;  // This is the content of a string, or else JSON without blanks.
  bool is_string = false;
};
using StateFileObject = std::deque<StateFileMember>;
using ListedStateEntry = std::vector<StateFileMember>;

// Splits a file into the members of its object, and those of the objects in its list "keys". Their values become text
// at once, because a parsed value would round large numbers and reorder its members.
class StateFileSplitter final : public nlohmann::json_sax<nlohmann::json> {
 public:
  StateFileObject top;
  std::deque<ListedStateEntry> listed;
  bool has_list = false;
  std::string error;

  bool null() override { return Add("null"); }
  bool boolean(bool value) override { return Add(value ? "true" : "false"); }
  // The parser calls this only for a number with a minus sign.
  bool number_integer(number_integer_t value) override { return Add(value == 0 ? "-0" : std::to_string(value)); }
  bool number_unsigned(number_unsigned_t value) override { return Add(std::to_string(value)); }
  bool number_float(number_float_t /*value*/, const std::string& text) override { return Add(text); }
  bool binary(binary_t& /*value*/) override { return false; }
  bool string(std::string& text) override { return depth_ > 0 ? Add(CompactJson(text)) : Add(text, true); }
  bool key(std::string& name) override {
    if (depth_ > 0) return Add(CompactJson(name) + ':');
    (place_ == Place::kEntry ? listed.back().emplace_back() : top.emplace_back()).name = name;
    return true;
  }
  bool start_object(std::size_t /*size*/) override {
    if (place_ == Place::kOutside) return MoveTo(Place::kTop);
    if (place_ != Place::kList) return Open("{");
    listed.emplace_back();
    return MoveTo(Place::kEntry);
  }
  bool start_array(std::size_t /*size*/) override {
    if (place_ != Place::kTop || depth_ > 0 || top.back().name != "keys") return Open("[");
    top.pop_back();
    has_list = true;
    return MoveTo(Place::kList);
  }
  bool end_object() override {
    return depth_ > 0 ? Close('}') : MoveTo(place_ == Place::kEntry ? Place::kList : Place::kOutside);
  }
  bool end_array() override { return depth_ > 0 ? Close(']') : MoveTo(Place::kTop); }
  bool parse_error(std::size_t /*position*/, const std::string& /*token*/,
                   const nlohmann::json::exception& cause) override {
    const std::string_view text = cause.what();
    error =
        "it is not valid JSON: " + Printable(text.substr(encoding::SplitJsonError(text).id.size(), kShownEntryBytes));
    return false;
  }

 private:
  enum class Place : std::uint8_t { kOutside, kTop, kList, kEntry };

  StateFileMember& last_member() { return place_ == Place::kEntry ? listed.back().back() : top.back(); }
  bool MoveTo(Place place) {
    place_ = place;
    return true;
  }
  bool Open(const char* bracket) {
    ++depth_;
    return Add(bracket);
  }
  bool Close(char bracket) {
    --depth_;
    last_member().text += bracket;
    return true;
  }
  bool Add(const std::string& token, bool is_string = false) {
    if (place_ == Place::kOutside) error = R"(it must be an object such as {"asset1": {"owner": "Tom"}})";
    if (place_ == Place::kList)
      error = fmt::format(R"(entry {} of "keys" must be an object with "key" and "value")", listed.size() + 1);
    if (!error.empty()) return false;
    StateFileMember& member = last_member();
    if (!member.text.empty() && !std::string_view("{[:").contains(member.text.back())) member.text += ',';
    member.text += token;
    member.is_string = is_string;
    return true;
  }

  Place place_ = Place::kOutside;
  std::size_t depth_ = 0;  // It counts the open brackets of a member's value.
};

Result<void> TakeStateValue(StateFileMember& member, StateFileEntry& entry) {
  if (member.text.empty()) return Fail(ErrorCode::kInvalid, "Fabric stores no empty value; null deletes a key");
  if (member.is_string || member.text != "null") entry.value = std::move(member.text);
  return {};
}

Result<void> ReadListedEntry(ListedStateEntry& members, StateFileEntry& entry) {
  std::vector<StateFileMember*> values;
  for (const StateFileMember& member : members) {
    if (member.name == "key") entry.key = member.text;
  }
  for (StateFileMember& member : members) {
    const std::string& name = member.name;
    if (name == "block" || name == "transaction") continue;
    if (name == "value" || name == "valueBase64") {
      values.push_back(&member);
    } else if (name == "collection") {
      // An empty name must not make a value of --collection public.
      if (!member.text.empty()) entry.collection = member.text;
    } else if (name != "key") {
      return Fail(ErrorCode::kInvalid, "'{}' is none of key, value, valueBase64 and collection",
                  ShownValue(name, kShownEntryBytes));
    }
    if (name != "value" && !member.is_string) return Fail(ErrorCode::kInvalid, "'{}' must be a string", name);
  }
  if (values.size() != 1) return Fail(ErrorCode::kInvalid, "it needs either 'value' or 'valueBase64'");
  StateFileMember& value = *values.front();
  if (value.name == "valueBase64") {
    auto bytes = base::DecodeBase64(value.text);
    if (!bytes) return Fail(ErrorCode::kInvalid, "'valueBase64' is not base64");
    value.text = std::move(*bytes);
  }
  return TakeStateValue(value, entry);
}

Result<void> ReadPlainEntry(StateFileMember& member, StateFileEntry& entry) {
  entry.key = std::move(member.name);
  if (entry.key.starts_with("\\0"))
    return Fail(ErrorCode::kInvalid, R"(in JSON, the zero bytes of a composite key are written \u0000)");
  return TakeStateValue(member, entry);
}

// Checks the members beside the list, and returns the collection that they name.
Result<std::string> ReadListHead(const StateFileObject& members) {
  std::string collection;
  for (const auto& [name, text, is_string] : members) {
    if (name == "collection") collection = text;
    if (is_string && (name == "collection" || name == "channel" || name == "chaincode" || name == "next")) continue;
    return Fail(ErrorCode::kInvalid, R"('{}' cannot stand beside the list "keys": put all keys into that list)",
                ShownValue(name, kShownEntryBytes));
  }
  return collection;
}

const StateFileMember* FindStateMember(const StateFileObject& members, std::string_view name) {
  const auto found = std::ranges::find(members, name, &StateFileMember::name);
  return found == members.end() ? nullptr : &*found;
}

// Tells whether an object has all members of `required`, and only those of `optional` beside them. So a file of keys
// and values is not taken for the output of a command because of one name.
bool HasStateShape(const StateFileObject& members, std::initializer_list<std::string_view> required,
                   std::initializer_list<std::string_view> optional) {
  return std::ranges::all_of(required, [&](auto name) { return FindStateMember(members, name) != nullptr; }) &&
         std::ranges::all_of(members, [&](const StateFileMember& member) {
           return std::ranges::count(required, member.name) + std::ranges::count(optional, member.name) > 0;
         });
}

// Turns the output of `state query` or `state get` into that of `state list`. Returns a warning, or an empty text.
Result<std::string> ConvertToList(StateFileSplitter& file) {
  const auto has = [&](const char* name) { return FindStateMember(file.top, name) != nullptr; };
  if (file.has_list) {
    return has("next") ? "this listing was cut, and lacks the keys from `next` on: list them with a higher --limit"
                       : "";
  }
  if (HasStateShape(file.top, {"written", "deleted"}, {"id", "block", "warning"}))
    return Fail(ErrorCode::kInvalid, "it is the report of `state load`, which has no keys");
  StateFileObject top;
  std::string warning;
  if (HasStateShape(file.top, {"entries", "documentsRead"},
                    {"scan", "keepsIndexes", "index", "suggestedIndex", "sortLacksIndex", "bookmark"})) {
    warning = "a query's rows replace whole values, although they may have only some fields, and rounded numbers";
    if (has("bookmark")) warning += "; it stopped at `bookmark`, so rows may be missing: raise its --limit";
    const StateFileMember& rows = *FindStateMember(file.top, "entries");
    StateFileSplitter list;
    if (rows.is_string || !nlohmann::json::sax_parse("{\"keys\":" + rows.text + "}", &list) || !list.has_list)
      return Fail(ErrorCode::kInvalid, R"("entries" must be a list of objects with "key" and "value")");
    file.listed = std::move(list.listed);
  } else if (HasStateShape(file.top, {"channel", "chaincode", "key", "exists"},
                           {"collection", "value", "valueBase64", "block", "transaction", "height", "policy", "history",
                            "historyComplete", "snapshotBlock"})) {
    if (has("policy")) warning = "the key's endorsement policy is not loaded";
    ListedStateEntry& entry = file.listed.emplace_back();
    if (FindStateMember(file.top, "exists")->text == "false") entry.push_back({"value", "null"});
    for (StateFileMember& member : file.top) {
      if (member.name == "collection") {
        top.push_back(std::move(member));
      } else if (member.name == "key" || member.name.starts_with("value")) {
        entry.push_back(std::move(member));
      }
    }
  } else {
    return warning;
  }
  file.top = std::move(top);
  file.has_list = true;
  return warning;
}

// Returns the index of the first entry whose key an earlier one has.
std::optional<std::size_t> FindRepeatedEntry(const StateFileEntries& entries) {
  const auto key_of = [&](std::size_t i) { return std::tie(entries[i].key, entries[i].collection); };
  std::vector<std::size_t> order(entries.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order,
                    [&](std::size_t a, std::size_t b) { return std::pair(key_of(a), a) < std::pair(key_of(b), b); });
  std::optional<std::size_t> first;
  for (std::size_t i = 1; i < order.size(); ++i) {
    if (key_of(order[i - 1]) == key_of(order[i])) first = std::min(first.value_or(order[i]), order[i]);
  }
  return first;
}

}  // namespace

std::string NameStateEntry(std::size_t index, std::string_view key) {
  return fmt::format("entry {} ('{}')", index + 1, ShownKey(key, kShownEntryBytes));
}

Result<StateFile> ParseStateFile(std::string text, const std::string& collection) {
  text = encoding::DecodeText(std::move(text));
  // The parser would take a zero byte for the end of the file.
  if (text.contains('\0')) return Fail(ErrorCode::kInvalid, "it has zero bytes: save it as JSON in UTF-8");
  StateFileSplitter file;
  if (!nlohmann::json::sax_parse(text, &file)) {
    return Fail(ErrorCode::kInvalid, "{}{}", file.error,
                base::Trim(text).starts_with('{') ? "" : "; the commands of `state` print such a file with --json");
  }
  std::string().swap(text);
  GRAPEVINE_ASSIGN(auto&& warning, ConvertToList(file));
  GRAPEVINE_ASSIGN(const auto& own_collection, file.has_list ? ReadListHead(file.top) : std::string());
  StateFileEntries entries;
  while (file.has_list ? !file.listed.empty() : !file.top.empty()) {
    StateFileEntry& entry = entries.emplace_back(StateFileEntry{collection.empty() ? own_collection : collection});
    Result<void> read =
        file.has_list ? ReadListedEntry(file.listed.front(), entry) : ReadPlainEntry(file.top.front(), entry);
    if (read && entry.key.empty()) read = Fail(ErrorCode::kInvalid, "it needs a key that is not empty");
    if (!read) return base::Wrap(read.error(), "{}", NameStateEntry(entries.size() - 1, entry.key));
    file.has_list ? file.listed.pop_front() : file.top.pop_front();
  }
  if (const auto repeated = FindRepeatedEntry(entries)) {
    return Fail(ErrorCode::kInvalid, "{}: an earlier entry has the same key: remove one of them",
                NameStateEntry(*repeated, entries[*repeated].key));
  }
  return StateFile{std::move(entries), std::move(warning)};
}

}  // namespace grapevine::tools
