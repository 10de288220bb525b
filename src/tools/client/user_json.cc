#include "client/user_json.h"

#include <set>
#include <string>
#include <vector>

#include "client/printable.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;

base::Result<nlohmann::json> ParseStrictJson(const std::string& text) {
  using Event = nlohmann::json::parse_event_t;
  constexpr int kMaxDepthInGo = 10'000;
  // The parser would skip the mark, and take a zero byte for the end.
  if (text.starts_with("\xef\xbb\xbf")) return Fail(ErrorCode::kInvalid, "it begins with a byte-order mark");
  if (text.contains('\0')) return Fail(ErrorCode::kInvalid, "it has a zero byte");
  base::Result<void> outcome;
  std::vector<std::set<std::string>> names;  // Each object that has not ended yet has a set.
  const auto check = [&](int depth, Event event, const nlohmann::json& value) {
    if (event == Event::object_start) names.emplace_back();
    if (event == Event::object_end) names.pop_back();
    if (event == Event::key && !names.back().insert(value.get<std::string>()).second) {
      outcome = Fail(ErrorCode::kInvalid, "an object has the name '{}' twice", Printable(value.get<std::string>()));
    }
    if ((event == Event::object_start || event == Event::array_start) && depth >= kMaxDepthInGo) {
      outcome = Fail(ErrorCode::kInvalid, "it is nested more than {} levels deep", kMaxDepthInGo);
    }
    return true;
  };
  auto parsed = nlohmann::json::parse(text, check, false);
  if (parsed.is_discarded()) return Fail(ErrorCode::kInvalid, "its syntax, its UTF-8 or a number is wrong");
  GRAPEVINE_TRY(outcome);
  return parsed;
}

}  // namespace grapevine::tools
