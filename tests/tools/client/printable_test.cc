#include "client/printable.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace grapevine::tools {
namespace {

TEST(PrintableTest, LeavesTextAsItIs) {
  for (const char* text : {"", "{\"color\": \"red\"}", "C:\\0", "Zürich, 東京 🍇"}) {
    EXPECT_TRUE(IsText(text)) << text;
    EXPECT_EQ(Printable(text), text);
  }
}

TEST(PrintableTest, EscapesWhatATerminalObeys) {
  EXPECT_EQ(Printable("a\n\tb"), "a\\n\\tb");
  EXPECT_EQ(Printable("\x1b[2J\x7f\r"), "\\u001b[2J\\u007f\\u000d");
  EXPECT_EQ(Printable("\u009b2J"), "\\u009b2J");              // the same as ESC [
  EXPECT_EQ(Printable("\u202egro.live"), "\\u202egro.live");  // from right to left
  EXPECT_EQ(Printable(base::ByteView("\0key\0", 5)), "\\u0000key\\u0000");
  EXPECT_EQ(PrintableJson("\x1b\x7f\u009b"), "\"\\u001b\\u007f\\u009b\"");
}

TEST(PrintableTest, TellsTextFromOtherBytes) {
  EXPECT_TRUE(IsText("{\n\t\"color\": \"red\"\n}"));
  for (const char* bytes : {"\x1b[2J", "\r", "\u009b", "\u202e", "\xff", "\xc3", "\xe6\x9d"}) {
    EXPECT_FALSE(IsText(bytes)) << bytes;
  }
  EXPECT_FALSE(IsText(base::ByteView("\0", 1)));
}

}  // namespace
}  // namespace grapevine::tools
