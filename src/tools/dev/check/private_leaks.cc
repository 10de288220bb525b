#include "dev/check/private_leaks.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bitset>
#include <cctype>
#include <charconv>
#include <cstring>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "base/base64.h"
#include "client/decoding/transaction_report.h"
#include "dev/calls/shown_text.h"
#include "project/names.h"
#include "project/texts.h"

namespace grapevine::tools::check {

using base::ByteView;

namespace {

constexpr std::size_t kMinSecretBytes = 8;
constexpr std::size_t kMinDistinctBytes = 5;
constexpr std::size_t kMaxCommonWordBytes = 20;  // "approved", "IN_TRANSIT", "assetProperties"
constexpr std::size_t kMinAmountDigits = 3;      // of a number that makes a document worth keeping secret
constexpr std::size_t kMinDocumentFields = 3;    // So many fields do that, too, whatever they are.
constexpr std::size_t kSameTimeDigits = 7;       // Two Unix times that begin with them are minutes apart.
constexpr std::size_t kMaxEscapedBytes = 4096;   // A longer value is searched for only as it is, and in base64.
constexpr std::size_t kMaxTimeBytes = 80;
constexpr std::size_t kMaxTimeWordBytes = 4;  // "Mon", "CEST"

// These fields have the type of a document or a part of a timestamp, which its public half often has, too.
constexpr std::array kCommonFields = {"docType",    "DocType",     "doc_type", "objectType",
                                      "ObjectType", "object_type", "$class",   "nanos"};

// Recognises a time of day among numbers and abbreviations, as in "Mon, 02 Jan 2027 15:04:05 UTC". JavaScript adds the
// name of the zone in parentheses.
bool IsFormattedTime(ByteView value) {
  if (value.size() > kMaxTimeBytes) return false;
  std::string form;
  for (const char byte : value.substr(0, value.ends_with(" Time)") ? value.rfind('(') : ByteView::npos)) {
    const auto code = static_cast<unsigned char>(byte);
    form += std::isdigit(code) != 0 ? '9' : std::isalpha(code) != 0 ? 'a' : byte;
  }
  return form.contains("9:99:99") && !form.contains(std::string(kMaxTimeWordBytes + 1, 'a'));
}

// Returns the value as it is, in hexadecimal, in base64, and in a string of JSON, where Go also escapes HTML.
std::set<std::string> SpellingsOf(ByteView value) {
  constexpr ByteView kEscaped = "\"\\\n\r\t";
  constexpr ByteView kEscapes = R"("\nrt)";
  if (value.size() > kMaxEscapedBytes)
    return {std::string(value), base::EncodeBase64(value.substr(0, value.size() / 3 * 3))};
  std::string in_json;
  std::string in_go;
  for (const char byte : value) {
    const std::size_t escape = kEscaped.find(byte);
    const std::string text = escape == ByteView::npos ? std::string{byte} : std::string{'\\', kEscapes[escape]};
    in_json += text;
    in_go += ByteView("<>&").contains(byte) ? fmt::format("\\u{:04x}", int{byte}) : text;
  }
  std::set<std::string> all = {std::string(value), in_json, in_go, base::ToHex(value),
                               project::UpperCase(base::ToHex(value))};
  // Within a longer text, base64 depends on the position, and on the bytes at both ends.
  for (std::size_t skipped = 0; skipped < 3; ++skipped)
    all.insert(base::EncodeBase64(value.substr(skipped)).substr(0, (value.size() - skipped) * 4 / 3));
  return all;
}

// Returns the number with which a text begins, or 0.
double LeadingAmount(ByteView text) {
  double amount = 0;
  std::from_chars(text.begin(), text.end(), amount);
  return amount;
}

bool IsCommonValue(ByteView value) {
  std::bitset<256> distinct;
  for (const char byte : value) distinct.set(static_cast<unsigned char>(byte));
  const auto is_letter = [](unsigned char byte) { return std::isalpha(byte) != 0 || byte == '_' || byte == '-'; };
  const bool is_word = value.size() <= kMaxCommonWordBytes && std::ranges::all_of(value, is_letter);
  if (value.size() < kMinSecretBytes || distinct.count() < kMinDistinctBytes || is_word) return true;
  const bool is_date =
      value[4] == '-' && value[7] == '-' && value.find_first_not_of("0123456789-+:.TZ ") == ByteView::npos;
  // A client's id begins with "x509::", which Go's library encodes in base64.
  return is_date || IsFormattedTime(value) || value.ends_with("MSP") || value.starts_with("x509::") ||
         value.starts_with("eDUwOTo6");
}

std::string TracedAccess(const LedgerAccess& access) { return fmt::format("{}/{}", access.collection, access.key); }

struct LeakPlace {
  std::string name;
  ByteView text;
  std::string access{};  // It is empty if no call of the chaincode's library fills this place.
};

class LeakSearch {
 public:
  LeakSearch(const endorsement::Proposal& proposal, const endorsement::Outcome& outcome, const Effects& effects)
      : time_(std::to_string(proposal.seconds).substr(0, kSameTimeDigits)),
        known_(proposal.transaction_id + '\0' + proposal.channel + '\0' + proposal.chaincode + '\0') {
    const nlohmann::json creator = DescribeIdentity(endorsement::TargetOf(proposal.bytes).creator);
    known_ += creator.value("subject", "") + '\0' + creator.value("mspId", "");
    for (const LedgerAccess& read : effects.reads) {
      if (read.kind == LedgerAccess::Kind::kRichQuery) continue;
      AddKnown(read.key);
      AddKnown(read.collection.empty() || read.kind == LedgerAccess::Kind::kHash ? read.value : read.collection);
    }
    for (int i = 1; i < proposal.input.args_size(); ++i)
      places_.push_back({fmt::format("argument {}", i), proposal.input.args(i)});
    places_.push_back({"the response", outcome.response.payload()});
    places_.push_back({"the response", outcome.response.message()});
    places_.push_back({"the event", outcome.event, "event"});
    for (const LedgerAccess& write : effects.writes) {
      if (!write.collection.empty()) {
        AddKnown(write.key);
        AddKnown(write.collection);
      } else if (write.kind == LedgerAccess::Kind::kKey && write.has_succeeded()) {
        places_.push_back({"a public value", write.value, TracedAccess(write)});
        places_.push_back({"a public key", write.key, TracedAccess(write)});
      }
    }
  }

  // Returns the place in the block that has the value or one of its fields, or null.
  const LeakPlace* Find(ByteView key, ByteView value) {
    if (searched_ > kMaxLeakSearchBytes) return {};
    const auto document = nlohmann::json::parse(value, nullptr, false);
    if (!document.is_structured() && !document.is_string()) return IsSecret(value) ? FindPlace(value) : nullptr;
    bool has_secret = false;
    std::size_t fields = 0;
    for (std::vector<const nlohmann::json*> left = {&document}; !left.empty();) {
      const nlohmann::json& node = *left.back();
      left.pop_back();
      if (node.is_structured()) {
        for (auto child = node.begin(); child != node.end(); ++child) {
          if (node.is_array() || std::ranges::count(kCommonFields, child.key()) == 0) {
            if (const auto* place = node.is_array() ? nullptr : FindAmount(key, child.key(), *child)) return place;
            left.push_back(&*child);
          } else {
            ++fields;
          }
        }
        continue;
      }
      const std::string text = node.is_string() ? node.get<std::string>() : node.dump();
      const bool is_secret = IsSecret(text);
      if (const auto* place = is_secret ? FindPlace(text) : nullptr) return place;
      has_secret = has_secret || is_secret || ++fields >= kMinDocumentFields ||
                   (node.is_number() && text.size() >= kMinAmountDigits);
    }
    return has_secret && IsSecret(value) ? FindPlace(value) : nullptr;
  }

  bool is_key_hidden = false;  // The key has the amount that was found.

 private:
  void AddKnown(ByteView text) { known_.append(1, '\0').append(text); }

  bool Contains(ByteView text, ByteView value) {
    searched_ += 1 + text.size();
    return searched_ <= kMaxLeakSearchBytes && text.size() >= value.size() &&
           memmem(text.data(), text.size(), value.data(), value.size()) != nullptr;
  }

  // Looks for `"price": 7`, `price=7` and the like, in any case.
  bool HasAmount(ByteView text, const std::string& name, double amount) {
    searched_ += 1 + text.size();
    if (searched_ > kMaxLeakSearchBytes) return false;
    const std::string lower = base::ToLower(text);
    for (std::size_t at = lower.find(name); at != std::string::npos; at = lower.find(name, at + 1)) {
      const std::size_t number = text.find_first_not_of(R"("'\:= )", at + name.size());
      const bool is_field = number > at + name.size() && (at == 0 || !project::IsWordLetter(text[at - 1]));
      if (is_field && number != ByteView::npos && LeadingAmount(text.substr(number)) == amount) return true;
    }
    return false;
  }

  // Both halves of a record may have its id, its version and its time.
  const LeakPlace* FindAmount(ByteView key, const std::string& field, const nlohmann::json& value) {
    const std::string text = value.is_string() ? value.get<std::string>() : value.is_number() ? value.dump() : "";
    const std::string name = base::ToLower(field);
    const double amount = text.find_first_not_of("0123456789.", 1) == std::string::npos ? LeadingAmount(text) : 0;
    const bool is_id = project::ContainsAny("_" + field + " ", {"_id ", "Id ", "ID ", "ersion ", "_ "});
    if (amount == 0 || is_id || text == key || text.starts_with(time_)) return {};
    const auto place = std::ranges::find_if(places_, [&](auto& one) { return HasAmount(one.text, name, amount); });
    if (place == places_.end() || HasAmount(known_, name, amount)) return {};
    is_key_hidden = key.contains(text);
    return &*place;
  }

  bool IsSecret(ByteView value) {
    return !IsCommonValue(value) && value.substr(0, kSameTimeDigits) != time_ &&
           std::ranges::none_of(SpellingsOf(value), [this](ByteView one) { return Contains(known_, one); });
  }

  const LeakPlace* FindPlace(ByteView value) {
    for (const std::string& spelling : SpellingsOf(value)) {
      for (const LeakPlace& place : places_) {
        if (searched_ > kMaxLeakSearchBytes) break;
        if (Contains(place.text, spelling)) return &place;
      }
    }
    return {};
  }

  const std::string time_;
  std::string known_;  // keys, names, and what was public before
  std::vector<LeakPlace> places_;
  std::size_t searched_ = 0;
};

}  // namespace

std::optional<Finding> FindPrivateLeak(const endorsement::Proposal& proposal, const endorsement::Outcome& outcome,
                                       const Effects& effects) {
  std::optional<LeakSearch> search;
  for (const std::vector<LedgerAccess>* accesses : {&effects.writes, &effects.reads}) {
    for (const LedgerAccess& access : *accesses) {
      if (access.collection.empty() || access.kind != LedgerAccess::Kind::kKey || !access.has_succeeded()) continue;
      if (!search) search.emplace(proposal, outcome, effects);
      const LeakPlace* const place = search->Find(access.key, access.value);
      if (place == nullptr) continue;
      const std::string brief =
          fmt::format("had private data of {} (collection {}) in {}",
                      search->is_key_hidden ? "a key" : DescribeTarget(access, kShownFindingBytes),
                      ShownValue(access.collection, kShownFindingBytes), place->name);
      return Finding{FindingKind::kPrivateDataInBlock, brief,
                     fmt::format("it {}, which is in the block that every member of the channel gets. {}", brief,
                                 place->name.starts_with("argument") ? "Pass it as transient data"
                                                                     : "Let clients read it with a query"),
                     0, place->access.empty() ? TracedAccess(access) : place->access};
    }
  }
  return {};
}

}  // namespace grapevine::tools::check
