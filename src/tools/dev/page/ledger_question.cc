#include <fmt/format.h>

#include <limits>
#include <string_view>
#include <utility>

#include "base/ascii.h"
#include "client/printable.h"
#include "dev/page/ledger_views.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

std::optional<state::Version> ParsePlaceText(std::string_view text) {
  const std::size_t dot = text.find('.');
  const auto block = base::ParseNumber<std::uint64_t>(text.substr(0, dot));
  const auto transaction = dot == std::string_view::npos ? std::optional(std::numeric_limits<std::uint64_t>::max())
                                                         : base::ParseNumber<std::uint64_t>(text.substr(dot + 1));
  if (!block || !transaction) return std::nullopt;
  return state::Version{.block = *block, .transaction = *transaction};
}

}  // namespace

std::string PlaceText(const state::Version& place) { return fmt::format("{}.{}", place.block, place.transaction); }

Result<LedgerQuestion> ParseLedgerQuestion(const std::map<std::string, std::string>& arguments) {
  const auto argument = [&](const char* name) { return arguments.contains(name) ? arguments.at(name) : std::string(); };
  const auto refuse = [&](const char* name, const char* form) {
    return Fail(ErrorCode::kInvalid, "'{}' must be {}, not '{}'", name, form, Printable(argument(name)));
  };
  const std::string only = argument("only");
  LedgerQuestion question{.from = ParsePlaceText(argument("from")),
                          .id = argument("id"),
                          .chaincode = argument("chaincode"),
                          .collection = argument("collection"),
                          .text = argument("text"),
                          .only_invalid = only == "invalid",
                          .only_events = only == "events",
                          .only_chain = only == "chain",
                          .channel = argument("channel"),
                          .query = argument("query"),
                          .bookmark = argument("bookmark"),
                          .has_plain_first = argument("first") == "plain"};
  if (!question.from && !argument("from").empty()) return refuse("from", "BLOCK or BLOCK.TRANSACTION");
  if (!only.empty() && !question.only_invalid && !question.only_events && !question.only_chain)
    return refuse("only", "invalid or events");
  for (const auto& [name, member] : {std::pair("since", &question.since), std::pair("height", &question.height)}) {
    const auto number = base::ParseNumber<std::uint64_t>(argument(name));
    if (!number && !argument(name).empty()) return refuse(name, "the number of a block");
    *member = number.value_or(0);
  }
  for (const auto& [name, member] : {std::pair("key", &question.key), std::pair("start", &question.start)}) {
    GRAPEVINE_ASSIGN(*member, ParseTypedKey(argument(name)));
  }
  // A user who searches may type a backslash that stands for itself.
  question.text = ParseTypedKey(question.text).value_or(question.text);
  return question;
}

}  // namespace grapevine::tools
