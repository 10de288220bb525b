// Messages that are read in place must mean what protobuf's library makes of them.
#include "wire/flat_message.h"

#include <gtest/gtest.h>

#include <string>

#include "base/random.h"
#include "peer/chaincode_shim.pb.h"
#include "peer/proposal.pb.h"
#include "support/seeds.h"
#include "wire/decode.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"
#include "wire/in_place.h"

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

// Nested messages may come in parts, with a padded length, or with a wrong byte.
std::string RandomNestedMessage(base::Random& random, int depth) {
  FieldWriter writer;
  for (std::uint64_t fields = random.Below(4); fields > 0; --fields) {
    const auto number = static_cast<std::uint32_t>(random.Between(1, 3));
    const std::string content = depth > 0 ? RandomNestedMessage(random, depth - 1) : std::string(random.Below(3), 'x');
    std::string head = FieldWriter().Header(number, content.size()).Take();
    if (random.Chance(1, 20)) {
      head.back() = static_cast<char>(head.back() | '\x80');
      head += std::string(random.Below(7), '\x80') + '\0';
    }
    random.Chance(1, 8) ? writer.Integer(number, random.Below(300)) : writer.Raw(head).Raw(content);
  }
  std::string message = writer.Take();
  if (!message.empty() && random.Chance(1, 10))
    message[random.Below(message.size())] = static_cast<char>(random.Below(256));
  return message;
}

TEST(FlatMessage, NestedMessagesInPlaceAgreeWithDecode) {
  for (const std::uint64_t seed : grapevine::testing::Seeds(3)) {
    SCOPED_TRACE(seed);
    base::Random random(seed);
    for (int i = 0; i < 2000; ++i) {
      base::Bytes bytes(RandomNestedMessage(random, 1));
      SCOPED_TRACE(base::ToHex(bytes));
      const auto decoded = Decode<protos::ChaincodeSpec>(bytes);
      const auto flat = ReadInPlace<protos::ChaincodeSpec>(bytes);
      ASSERT_EQ(flat ? "" : flat.error().message, decoded ? "" : decoded.error().message);
      if (!flat) continue;
      ASSERT_EQ(static_cast<std::int32_t>(flat->integers[1]), decoded->type());
      ASSERT_EQ(ReadChecked(flat->bytes[2]).bytes[2], decoded->chaincode_id().name());
      ASSERT_EQ(IsPresent(flat->bytes[3]), decoded->has_input());
      ASSERT_EQ(Decode<protos::ChaincodeInput>(flat->bytes[3]).value().args_size(), decoded->input().args_size());
    }
  }
}

TEST(FlatMessage, AUsualEncodingIsNotCopied) {
  protos::ChaincodeSpec spec;
  spec.set_type(-1);
  spec.mutable_chaincode_id()->set_name("basic");
  for (const char* const argument : {"put", "", "\xff"}) spec.mutable_input()->add_args(argument);
  (*spec.mutable_input()->mutable_decorations())["name"] = std::string(1000, 'x');
  const base::Bytes original(spec.SerializeAsString());
  base::Bytes read = original;
  ASSERT_TRUE(ReadInPlace<protos::ChaincodeSpec>(read));
  EXPECT_EQ(read.data(), original.data());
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
