// Texts as editors and shells save them.
#include "base/text.h"

#include <gtest/gtest.h>

namespace grapevine::base {
namespace {

TEST(HasOnlyCarriageReturns, NeedsSeveralLinesWithoutALineFeed) {
  for (const char* text : {"a\rb", "# a\rb\r", "a\rb\r\n"}) EXPECT_TRUE(HasOnlyCarriageReturns(text)) << text;
  for (const char* text : {"", "a\r", "a\r\nb", "a\rb\nc"}) EXPECT_FALSE(HasOnlyCarriageReturns(text)) << text;
}

TEST(FindInvisibleCause, NamesWhatAnEditorHides) {
  EXPECT_EQ(FindInvisibleCause("a:\n\tb: 1\n", 2), "; line 2 is indented with a tab, where YAML wants blanks");
  EXPECT_EQ(FindInvisibleCause("a:\u00a01\nb: 2", 2), "; line 1 has a no-break space; type it again");
  EXPECT_EQ(FindInvisibleCause("```yaml\na: 1\n```\n", 1), "; line 1 is of Markdown; remove it");
  EXPECT_EQ(FindInvisibleCause(R"({"a": "\uD83D\uDE00"})", 1),
            "; line 1 escapes a character as two surrogates; write the character itself");
  EXPECT_EQ(FindInvisibleCause("a: 1\t# one\n\tb: 1", 1), "");
}

}  // namespace
}  // namespace grapevine::base
