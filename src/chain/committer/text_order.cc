#include "committer/text_order.h"

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "base/base64.h"

namespace grapevine::committer {

namespace {

constexpr std::string_view kDigitsByValue = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view kDigitsInTextOrder = "+/0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

// Returns the least key whose bits, followed by zeros, begin with those of `prefix`.
std::string FirstKeyWithText(std::string prefix) {
  constexpr std::size_t kDigitsOfGroup = 4;
  while (prefix.size() % kDigitsOfGroup != 0) prefix += kDigitsByValue.front();
  std::string key = base::DecodeBase64(prefix).value_or("");
  key.erase(key.find_last_not_of('\0') + 1);
  return key;
}

// Returns the least key behind all that begin with `prefix`, or an empty text if there is none.
std::string FirstKeyBehindText(std::string prefix) {
  prefix.erase(prefix.find_last_not_of(kDigitsByValue.back()) + 1);
  if (prefix.empty()) return {};
  prefix.back() = kDigitsByValue[kDigitsByValue.find(prefix.back()) + 1];
  return FirstKeyWithText(std::move(prefix));
}

// The keys whose text has one prefix lie together in the state. So a range that is too large to be sorted is divided by
// the next digit.
struct TextOrderScan {
  const state::StateReader& state;
  base::ByteView name_space;
  const std::function<base::Result<void>(base::ByteView, const state::StoredValue&)>& visit;
  std::size_t max_sorted;

  base::Result<void> VisitKeysWithText(const std::string& prefix) const {
    std::map<std::string, std::pair<std::string, state::StoredValue>> sorted;
    GRAPEVINE_TRY(state.Scan(name_space, FirstKeyWithText(prefix), FirstKeyBehindText(prefix),
                             [&](base::ByteView key, const state::StoredValue& value) {
                               std::string text = base::EncodeBase64(key);
                               if (text.starts_with(prefix)) sorted.try_emplace(std::move(text), key, value);
                               return sorted.size() <= max_sorted;
                             }));
    const bool is_divided = sorted.size() > max_sorted;
    // A key whose whole text is the prefix belongs to none of the parts. It is the first of its range in both orders.
    if (is_divided) sorted.erase(sorted.upper_bound(prefix), sorted.end());
    for (const auto& [text, entry] : sorted) GRAPEVINE_TRY(visit(entry.first, entry.second));
    if (!is_divided) return {};
    for (const char digit : kDigitsInTextOrder) GRAPEVINE_TRY(VisitKeysWithText(prefix + digit));
    return {};
  }
};

}  // namespace

base::Result<void> ScanInTextOrder(
    const state::StateReader& state, base::ByteView name_space,
    const std::function<base::Result<void>(base::ByteView key, const state::StoredValue& value)>& visit,
    std::size_t max_sorted) {
  return TextOrderScan{.state = state, .name_space = name_space, .visit = visit, .max_sorted = max_sorted}
      .VisitKeysWithText({});
}

}  // namespace grapevine::committer
