// Fields that occur several times on the way into a message.
#include "services/nested_fields.h"

#include <gtest/gtest.h>

#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

TEST(NestedFieldsTest, PartsOfAMessageAreMergedAndOfBytesTheLastCount) {
  using wire::FieldWriter;
  const std::string message = FieldWriter()
                                  .Element(1, "")
                                  .Element(1, FieldWriter().Bytes(1, "a").Take())
                                  .Element(1, FieldWriter().Bytes(2, "b").Take())
                                  .Element(1, FieldWriter().Bytes(2, "c").Take())
                                  .Take();
  EXPECT_EQ(Follow(message, {{1, true}, {1}}), "a");
  EXPECT_EQ(Follow(message, {{1, true}, {2}}), "c");
  EXPECT_EQ(Follow(message, {{1, true}, {2, true}}), "bc");
  EXPECT_EQ(Follow(message, {{1}, {1}}), "");
  EXPECT_EQ(Follow(message + "\x0a\x01\xff", {{1, true}, {1}}), std::nullopt);
}

}  // namespace
}  // namespace grapevine::services
