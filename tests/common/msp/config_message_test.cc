// The messages of a configuration are decoded as Go's protobuf library decodes them.
#include "msp/config_message.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "common/configtx.pb.h"
#include "common/policies.pb.h"
#include "wire/field_writer.h"

namespace grapevine::msp {
namespace {

TEST(ConfigMessage, MayHavePaddedTagsAndLengths) {
  ::common::ImplicitMetaPolicy policy;
  ASSERT_TRUE(DecodeConfigMessage({"\x8a\x80\x80\x80\x80\x80\x00\x81\x80\x80\x80\x80\x80\x00x", 15}, policy));
  EXPECT_EQ(policy.sub_policy(), "x");
}

TEST(ConfigMessage, HasItsLastNumberEvenIfThatIsZero) {
  ::common::ImplicitMetaPolicy policy;
  ASSERT_TRUE(DecodeConfigMessage("\x10\x02", policy));
  EXPECT_EQ(policy.rule(), ::common::ImplicitMetaPolicy::MAJORITY);
  ASSERT_TRUE(DecodeConfigMessage({"\x10\x02\x10\x00", 4}, policy));
  EXPECT_EQ(policy.rule(), ::common::ImplicitMetaPolicy::ANY);
}

TEST(ConfigMessage, IsRefusedIfMalformed) {
  ::common::ImplicitMetaPolicy policy;
  EXPECT_FALSE(DecodeConfigMessage("\x0a\x01\xff", policy)) << "not UTF-8";
  EXPECT_FALSE(DecodeConfigMessage("\x0a\x02x", policy)) << "cut";
}

TEST(ConfigMessage, LosesTheGroupsThatAreNestedTooDeeply) {
  std::string nested;
  for (int depth = 1; depth <= 100; ++depth) {
    nested = wire::FieldWriter().Element(2, wire::FieldWriter().Element(2, nested).Take()).Take();
    ::common::ConfigGroup root;
    ASSERT_TRUE(DecodeConfigMessage(nested, root)) << depth;
    int kept = 0;
    for (const auto* group = &root; !group->groups().empty(); group = &group->groups().at("")) ++kept;
    EXPECT_EQ(kept, std::min(depth, 31));
  }
}

}  // namespace
}  // namespace grapevine::msp
