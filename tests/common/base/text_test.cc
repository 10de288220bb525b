// Texts as editors and shells save them.
#include "base/text.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace grapevine::base {
namespace {

using namespace std::string_view_literals;

std::string Decode(std::string_view bytes) { return DecodeText(std::string(bytes)); }

TEST(DecodeText, ByteOrderMarksSayWhatATextIs) {
  EXPECT_EQ(Decode("plain\r\n"), "plain\r\n");
  EXPECT_EQ(Decode("\xef\xbb\xbfplain"), "plain");
  EXPECT_EQ(Decode("\xff\xfe-\0-\0\n\0"sv), "--\n");
  EXPECT_EQ(Decode("\xfe\xff\0-\0-\0\n"sv), "--\n");
  EXPECT_EQ(Decode(""), "");
  EXPECT_EQ(Decode("old\rMac\r"), "old\nMac\n");
  EXPECT_EQ(Decode("a\rb\n"), "a\rb\n");
}

TEST(DecodeText, Utf16HasCharactersOfEveryLength) {
  EXPECT_EQ(Decode("\xfe\xff\x00\xe9\x20\xac\xd8\x3d\xde\x00"sv), "\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80");
  EXPECT_EQ(Decode("\xfe\xff\xd8\x3d\x00\x41"sv),
            "\xef\xbf\xbd"
            "A")
      << "half of a pair";
  EXPECT_EQ(Decode("\xff\xfe"
                   "A"),
            "")
      << "half of a character";
}

TEST(FindInvisibleCause, NamesWhatAnEditorHides) {
  EXPECT_EQ(FindInvisibleCause("a:\n\tb: 1\n", 2), "; line 2 is indented with a tab, where YAML wants blanks");
  EXPECT_EQ(FindInvisibleCause("a:\u00a01\nb: 2", 2), "; line 1 has a no-break space; type it again");
  EXPECT_EQ(FindInvisibleCause("```yaml\na: 1\n```\n", 1), "; line 1 is of Markdown; remove it");
  EXPECT_EQ(FindInvisibleCause("a: 1\t# one\n\tb: 1", 1), "");
}

}  // namespace
}  // namespace grapevine::base
