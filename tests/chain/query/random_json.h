// Random JSON texts of which many are equal or nearly equal in CouchDB's order.
#pragma once

#include <initializer_list>
#include <string>

#include "base/random.h"

namespace grapevine::query::testing {

inline std::string OneTextOf(base::Random& random, std::initializer_list<const char*> texts) {
  return texts.begin()[random.Below(texts.size())];
}

// Returns a text with its quotes. Some are longer than a sort key.
inline std::string RandomJsonText(base::Random& random) {
  std::string text = random.Chance(1, 12) ? std::string(495 + random.Below(3) * 10, 'a') : "";
  for (auto parts = random.Below(4); parts > 0; --parts) {
    text += random.Chance(1, 2)
                ? OneTextOf(random, {"a", "A", "b"})
                : OneTextOf(random, {R"(\u00e4)", R"(\u0308)",       R"(\u0323)", R"(\u0000)", R"(\u200b)", R"(\uffff)",
                                     R"(\ufffe)", R"(\ud83d\ude00)", R"(\u00df)", "ss",        " ",         "1",
                                     "l",         R"(\u00b7)",       R"(\u0438)", R"(\u0306)", R"(\u30ab)", R"(\u30fc)",
                                     R"(\uac00)", R"(\u1100)",       R"(\u0e40)", R"(\u0e01)", R"(\ufffd)"});
  }
  return '"' + text + '"';
}

inline std::string RandomJsonValue(base::Random& random) {
  switch (random.Below(12)) {
    case 0:
      return OneTextOf(random, {"null", "true", "false", "[]", "{}"});
    case 1:
      return "[" + RandomJsonValue(random) + (random.Chance(1, 2) ? "]" : ",1]");
    case 2:
      return OneTextOf(random, {R"({"x":)", R"({"X":)", R"({"":)"}) + RandomJsonValue(random) + "}";
    case 3:
      return OneTextOf(random, {"-0.0", "0", "1.0", "-1.5", "5e-324", "1e300", "-1e300", "9007199254740992",
                                "9007199254740993", "1700000000123456789", "1700000000123456800", "1700000000123456768",
                                "-1700000000123456789", "-1700000000123456800"});
    case 4:
    case 5:
    case 6:
      return std::to_string(random.Between(std::int64_t{-1}, std::int64_t{2}));
    default:
      return RandomJsonText(random);
  }
}

}  // namespace grapevine::query::testing
