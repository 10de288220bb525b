// Texts as editors and shells save them.
#include "encoding/decode.h"

#include <gtest/gtest.h>

#include <string>

namespace grapevine::encoding {
namespace {

using namespace std::string_literals;

TEST(DecodeText, AByteOrderMarkNamesTheEncoding) {
  EXPECT_EQ(DecodeText("\xef\xbb\xbfplain"), "plain");
  EXPECT_EQ(DecodeText("\xff\xfe-\0\r\0\n\0"s), "-\r\n");
  EXPECT_EQ(DecodeText("\xfe\xff\x00\xe9\x20\xac\xd8\x3d\xde\x00"s), "\u00e9\u20ac\U0001f600");
  EXPECT_EQ(DecodeText("\xff\xfe"), "");
}

TEST(DecodeText, OtherBytesStay) {
  for (const std::string& text : {""s, "a\rb\r"s, "a\0b\0"s, "\xe9"s, "\xdd\x73\x66\x73x"s})
    EXPECT_EQ(DecodeText(text), text);
  EXPECT_EQ(DecodeText("\xef\xbb\xbf\xe9"), "\xe9");
}

TEST(DecodeText, BrokenUtf16LeavesATrace) {
  EXPECT_EQ(DecodeText("\xfe\xff\xd8\x3d\x00\x41"s), "\ufffdA");
  EXPECT_EQ(DecodeText("\xff\xfex"), "\ufffd");
}

}  // namespace
}  // namespace grapevine::encoding
