// Escapes for URLs and shells.
#include "base/escaping.h"

#include <gtest/gtest.h>

namespace grapevine::base {
namespace {

TEST(PercentEscapes, StandForAllButTheKeptCharacters) {
  EXPECT_EQ(PercentEncode("aZ9-._~/ %\u00fc"), "aZ9-._~%2F%20%25%C3%BC");
  EXPECT_EQ(PercentEncode("a/b-c", "/"), "a/b%2Dc");
  EXPECT_EQ(PercentDecode("%2f%C3%BC%2541"), "/\u00fc%41");
  EXPECT_EQ(PercentDecode("5% %zz%41%4"), "5% %zzA%4");
}

TEST(QuoteForShell, MakesOneWord) {
  EXPECT_EQ(QuoteForShell(""), "''");
  EXPECT_EQ(QuoteForShell("it's $HOME"), R"('it'\''s $HOME')");
}

}  // namespace
}  // namespace grapevine::base
