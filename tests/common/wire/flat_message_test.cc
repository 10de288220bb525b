// Messages that are read in place must mean what protobuf's library makes of them.
#include "wire/flat_message.h"

#include <gtest/gtest.h>

#include <string>

#include "base/random.h"
#include "peer/chaincode_shim.pb.h"
#include "support/seeds.h"
#include "wire/decode.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::wire {
namespace {

// The fields come in any order, with any type, and often twice. Some messages are cut, or have a string that is not
// UTF-8.
std::string RandomFlatMessage(base::Random& random) {
  FieldWriter writer;
  for (std::uint64_t fields = random.Below(8); fields > 0; --fields) {
    const auto number = static_cast<std::uint32_t>(random.Between(1, 20));
    std::string content(random.Below(150), static_cast<char>(random.Between('a', 'z')));
    if (random.Chance(1, 4)) content.insert(random.Below(content.size() + 1), random.Chance(1, 2) ? "\xff" : "\u00e9");
    random.Chance(1, 4) ? writer.Integer(number, random.Below(30)) : writer.Element(number, content);
  }
  std::string message = writer.Take();
  if (random.Chance(1, 5)) message.resize(random.Below(message.size() + 1));
  return message;
}

TEST(FlatMessage, AgreesWithDecode) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(3)) {
    SCOPED_TRACE(seed);
    base::Random random(seed);
    for (int i = 0; i < 500; ++i) {
      const std::string bytes = RandomFlatMessage(random);
      const auto flat = ReadFlat(bytes, {4, 7});
      const auto decoded = Decode<protos::ChaincodeMessage>(bytes);
      ASSERT_EQ(flat.has_value(), decoded.has_value()) << base::ToHex(bytes);
      if (!flat) {
        EXPECT_EQ(flat.error().message, decoded.error().message);
        continue;
      }
      EXPECT_EQ(flat->integers[1], static_cast<std::uint64_t>(decoded->type()));
      EXPECT_EQ(flat->bytes[3], decoded->payload());
      EXPECT_EQ(flat->bytes[4], decoded->txid());
      EXPECT_EQ(flat->bytes[7], decoded->channel_id());
    }
  }
}

// ASCII is skipped eight bytes at a time.
TEST(FlatMessage, StringsAreCheckedAtEveryPosition) {
  for (std::size_t at = 0; at <= 24; ++at) {
    EXPECT_TRUE(IsUtf8(std::string(24, 'a').insert(at, "\u20ac"))) << at;
    EXPECT_FALSE(IsUtf8(std::string(24, 'a').insert(at, "\xe2\x82"))) << at;
    EXPECT_FALSE(IsUtf8(std::string(24, 'a').insert(at, "\x80"))) << at;
  }
}

}  // namespace
}  // namespace grapevine::wire
