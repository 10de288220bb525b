#include "base/ascii.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace grapevine::base {
namespace {

TEST(Ascii, ANumberIsTheWholeTextAndFitsItsType) {
  EXPECT_EQ(ParseNumber<std::uint16_t>("65535"), 65535);
  EXPECT_EQ(ParseNumber<int>("-7"), -7);
  for (const char* other : {"", " 1", "1 ", "+1", "-1", "1x", "65536"}) {
    EXPECT_FALSE(ParseNumber<std::uint16_t>(other)) << other;
  }
}

TEST(Ascii, TextIsTrimmedAndLowered) {
  EXPECT_EQ(Trim(" \ta b\r\n"), "a b");
  EXPECT_EQ(Trim(" \n"), "");
  EXPECT_EQ(ToLower("AZ@[\xc4"), "az@[\xc4");
}

}  // namespace
}  // namespace grapevine::base
