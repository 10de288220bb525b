#include "couchdb/answers/comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "couchdb/answers/set_lines.h"

namespace grapevine::couchdb_answers {

using base::ByteView;

namespace {

constexpr ByteView kHexadecimal = "0123456789abcdef";
constexpr std::size_t kIdLength = 64;

// Ids stand in errors, and in the rows of histories as both chaincodes print them.
std::string WithoutIds(std::string text) {
  for (std::size_t at = text.find_first_of(kHexadecimal); at != std::string::npos;) {
    std::size_t end = std::min(text.find_first_not_of(kHexadecimal, at), text.size());
    const ByteView before = ByteView(text).substr(0, at);
    const ByteView behind = ByteView(text).substr(end);
    const bool is_id = before.ends_with("transaction ID: ") || before.ends_with("txid [") ||
                       before.ends_with("\"TxId\":\"") || behind.starts_with("\tfalse\t") ||
                       behind.starts_with("\ttrue\t");
    if (end - at == kIdLength && is_id) {
      text.replace(at, kIdLength, "ID");
      end = at + 2;
      if (ByteView(text).substr(end).starts_with("\",\"Timestamp\":{")) text.erase(end + 1, text.find('}', end) - end);
    }
    at = text.find_first_of(kHexadecimal, end);
  }
  return text;
}

// The recorded release escapes the two separators of lines in a rebuilt value, and Fabric 3.1.6 does not.
std::string WithPlainSeparators(std::string text) {
  for (const auto& [escape, plain] : {std::pair<ByteView, ByteView>("\\u2028", "\u2028"), {"\\u2029", "\u2029"}}) {
    for (std::size_t at = text.find(escape); at != std::string::npos; at = text.find(escape, at)) {
      text.replace(at, escape.size(), plain);
    }
  }
  return text;
}

std::string TextDifference(ByteView what, ByteView recorded, ByteView own) {
  constexpr std::size_t kBefore = 60;
  constexpr std::size_t kShown = 200;
  if (recorded == own) return {};
  const auto at = static_cast<std::size_t>(std::ranges::mismatch(recorded, own).in1 - recorded.begin());
  const std::size_t from = at - std::min(at, kBefore);
  return fmt::format("{} differs at byte {}: Fabric {}, the node {}", what, at, Quoted(recorded.substr(from, kShown)),
                     Quoted(own.substr(from, kShown)));
}

// The name of a collection may be followed by the hash of its private set, which follows from the hashed writes.
std::string WithoutSetHash(const std::string& line) {
  if (!line.starts_with("C ")) return line;
  const std::size_t begin = std::min(line.find(' ', 2), line.size());
  return line.substr(0, begin) + line.substr(std::min(line.find(" hashed_", begin), line.size()));
}

std::string SetDifference(std::vector<std::string> recorded, const std::vector<std::string>& own) {
  std::erase_if(recorded, [](const std::string& line) { return !ByteView("RQWC").contains(line[0]); });
  for (std::size_t i = 0; i < std::max(recorded.size(), own.size()); ++i) {
    const auto line_of = [&](const std::vector<std::string>& lines) {
      return i < lines.size() ? WithPlainSeparators(WithoutSetHash(lines[i])) : "";
    };
    std::string difference =
        TextDifference(fmt::format("line {} of the read-write set", i + 1), line_of(recorded), line_of(own));
    if (!difference.empty()) return difference;
  }
  return {};
}

// Returns "Error:NAME,  Status Code:N" of an error of CouchDB; empty for any other.
ByteView NameOfError(ByteView message) {
  const std::size_t begin = message.find("error handling CouchDB request");
  return begin == ByteView::npos ? ByteView() : message.substr(begin, message.find("Reason:", begin) - begin);
}

bool IsRefusedAlike(const Answer& recorded, const Answer& own) {
  constexpr ByteView kRefusal = "GET_QUERY_RESULT failed";
  if (!recorded.message.contains(kRefusal) || !own.message.contains(kRefusal)) return false;
  const ByteView name = NameOfError(recorded.message);
  const ByteView own_name = NameOfError(own.message);
  return (name == own_name || name.empty() || own_name.empty()) && SetDifference(recorded.rwset, own.rwset).empty();
}

}  // namespace

std::string FirstDifference(const Answer& recorded, const Answer& own) {
  if (recorded.status != own.status) {
    return fmt::format("Fabric has the status {} {}, the node {} {}", recorded.status,
                       Quoted(WithoutIds(recorded.message)), own.status, Quoted(WithoutIds(own.message)));
  }
  std::string difference =
      TextDifference("the message", WithoutIds(recorded.message), WithoutIds(AsRecorded(own.message)));
  if (difference.empty()) {
    difference = TextDifference("the payload", WithPlainSeparators(WithoutIds(recorded.payload)),
                                WithPlainSeparators(WithoutIds(own.payload)));
  }
  return difference.empty() ? SetDifference(recorded.rwset, own.rwset) : difference;
}

std::string ExclusionOf(const Arguments& arguments, const Answer& recorded, const Answer& own) {
  if (IsRefusedAlike(recorded, own)) return "the words of a refusal";
  const auto searches_text = [](const std::string& argument) { return argument.contains("\"$text\""); };
  if (std::ranges::any_of(arguments, searches_text) && own.message.ends_with("Unsupported operator: $text"))
    return "$text";
  if (!own.message.empty()) return {};
  if (recorded.message.contains("Error:no_usable_index")) return "a sort without an index";
  if (recorded.message.contains("Bad argument for operator $regex")) return "newer syntax in $regex";
  if (recorded.message.contains("timeout expired while executing transaction")) return "no answer of the Fabric peer";
  // The node has the member, so a test of its existence is no reason.
  const auto tests_revision = [](const std::string& argument) {
    return argument.contains("_rev") && !argument.contains("$exists");
  };
  return recorded.message.empty() && std::ranges::any_of(arguments, tests_revision) ? "the text of _rev" : "";
}

}  // namespace grapevine::couchdb_answers
