// Writing from the inside out gives the bytes that writing level by level does.
#include "wire/field_writer.h"

#include <gtest/gtest.h>

#include <string>

namespace grapevine::wire {
namespace {

TEST(NestedWriterTest, EqualsNestedElementsWhereverALengthNeedsAnotherByte) {
  for (const std::size_t limit : {20, 140, 16'400}) {
    for (std::size_t size = limit - 20; size < limit; ++size) {
      const std::string content(size, 'x');
      const std::string inner = FieldWriter().Integer(1, 7).Element(2, content).Bytes(3, "z").Take();
      EXPECT_EQ(NestedWriter(content)
                    .Within(2, FieldWriter().Integer(1, 7).Take(), FieldWriter().Bytes(3, "z").Take())
                    .Within(16)
                    .Take(),
                FieldWriter().Element(16, inner).Take());
      EXPECT_EQ(ElementSize(16, size), FieldWriter().Element(16, content).Take().size());
    }
  }
}

}  // namespace
}  // namespace grapevine::wire
