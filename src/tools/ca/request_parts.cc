#include "ca/request_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/escaping.h"

namespace grapevine::ca {
namespace {

// Removes the text up to the first `separator`, and that, too. Returns the text.
std::string_view TakeUntil(std::string_view& text, char separator) {
  const std::string_view taken = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(taken.size() + 1, text.size()));
  return taken;
}

// `plus` is what a plus sign stands for.
std::optional<std::string> Unescape(std::string_view text, char plus) {
  std::string escaped(text);
  std::ranges::replace(escaped, '+', plus);
  std::string plain = base::PercentDecode(escaped);
  // Every percent sign must begin an escape, which is two bytes longer than what it stands for.
  if (plain.size() + 2 * static_cast<std::size_t>(std::ranges::count(text, '%')) != text.size()) return std::nullopt;
  return plain;
}

}  // namespace

std::optional<Target> Target::Parse(std::string_view text) {
  std::string_view path = TakeUntil(text, '?');
  constexpr std::string_view kPrefix = "/api/v1/";
  if (!path.starts_with('/') || path.ends_with('/')) return std::nullopt;
  path.remove_prefix(path.starts_with(kPrefix) ? kPrefix.size() : 1);
  Target target;
  target.route = TakeUntil(path, '/');
  if (!path.empty()) {
    target.name = Unescape(path, '+');
    if (!target.name || path.contains('/')) return std::nullopt;
  }
  while (!text.empty()) {
    std::string_view argument = TakeUntil(text, '&');
    const auto key = Unescape(TakeUntil(argument, '='), ' ');
    const auto value = Unescape(argument, ' ');
    if (key && value) target.query.emplace(*key, *value);
  }
  return target;
}

std::string Target::Argument(const std::string& key) const {
  const auto found = query.find(key);
  return found == query.end() ? std::string() : found->second;
}

std::string EscapeName(std::string_view name) { return base::PercentEncode(name, "-_.~$&+=:@"); }

struct Fields::Document {
  nlohmann::json root;
  std::string error;
};

Fields::Fields(std::string_view text) : document_(std::make_shared<Document>()), object_(&document_->root) {
  if (!text.empty()) document_->root = nlohmann::json::parse(text.begin(), text.end(), nullptr, false);
  if (!object_->is_null() && !object_->is_object()) document_->error = "it is not a JSON object";
}

Fields::Fields(std::shared_ptr<Document> document, const nlohmann::json& object)
    : document_(std::move(document)), object_(&object) {}

const std::string& Fields::error() const { return document_->error; }

void Fields::NoteWrongType(std::string_view name, std::string_view type) const {
  if (document_->error.empty()) document_->error = fmt::format("the field '{}' must be {}", name, type);
}

// Go's client writes some fields in two spellings, of which one may be empty.
const nlohmann::json* Fields::Find(std::string_view name, bool (nlohmann::json::*has_type)() const noexcept,
                                   std::string_view type) const {
  if (!object_->is_object()) return nullptr;
  const nlohmann::json* found = nullptr;
  for (auto member = object_->begin(); member != object_->end(); ++member) {
    if (member->is_null() || base::ToLower(member.key()) != name) continue;
    if (!(*member.*has_type)()) {
      NoteWrongType(name, type);
    } else if (found == nullptr || *member != "") {
      found = &*member;
    }
  }
  return found;
}

std::string Fields::Text(std::string_view name) const {
  const auto* const value = Find(name, &nlohmann::json::is_string, "a string");
  return value == nullptr ? std::string() : value->get<std::string>();
}

bool Fields::Flag(std::string_view name) const {
  const auto* const value = Find(name, &nlohmann::json::is_boolean, "true or false");
  return value != nullptr && value->get<bool>();
}

std::int64_t Fields::Number(std::string_view name) const {
  const auto* const value = Find(name, &nlohmann::json::is_number_integer, "a whole number");
  const auto number = base::ParseNumber<std::int64_t>(value == nullptr ? "0" : value->dump());
  if (!number) NoteWrongType(name, "a number of at most 63 bits");
  return number.value_or(0);
}

std::optional<Time> Fields::When(std::string_view name) const {
  constexpr std::string_view kType = "a time such as 2026-01-31T09:00:00Z";
  const auto* const value = Find(name, &nlohmann::json::is_string, kType);
  if (value == nullptr) return std::nullopt;
  const auto when = ParseRfc3339(value->get<std::string>());
  if (!when) NoteWrongType(name, kType);
  return when == std::chrono::sys_days(std::chrono::year(1) / 1 / 1) ? std::nullopt : when;
}

std::optional<std::vector<std::string>> Fields::Texts(std::string_view name) const {
  const auto* const list = Find(name, &nlohmann::json::is_array, "a list of strings");
  if (list == nullptr) return std::nullopt;
  std::vector<std::string> texts;
  for (const nlohmann::json& item : *list) {
    if (item.is_string()) texts.push_back(item.get<std::string>());
    if (!item.is_string() && !item.is_null()) NoteWrongType(name, "a list of strings");
  }
  return texts;
}

std::optional<std::vector<Fields>> Fields::Objects(std::string_view name) const {
  const auto* const list = Find(name, &nlohmann::json::is_array, "a list of objects");
  if (list == nullptr) return std::nullopt;
  std::vector<Fields> objects;
  for (const nlohmann::json& item : *list) {
    if (item.is_object()) objects.push_back(Fields(document_, item));
    if (!item.is_object() && !item.is_null()) NoteWrongType(name, "a list of objects");
  }
  return objects;
}

}  // namespace grapevine::ca
