#include "wire/decode.h"

#include <gtest/gtest.h>

#include "peer/proposal.pb.h"
#include "wire/field_writer.h"

namespace grapevine::wire {
namespace {

std::string ReasonOf(const std::string& bytes) {
  const auto spec = Decode<protos::ChaincodeSpec>(bytes);
  return spec ? "none" : spec.error().message;
}

TEST(Decode, SaysWhatIsWrongAsGoDoes) {
  protos::ChaincodeSpec spec;
  spec.mutable_chaincode_id()->set_name("basic");
  EXPECT_EQ(Decode<protos::ChaincodeSpec>(spec.SerializeAsString()).value().chaincode_id().name(), "basic");
  EXPECT_EQ(ReasonOf(""), "none");
  EXPECT_EQ(ReasonOf("text"), "proto: cannot parse invalid wire-format data");
  EXPECT_EQ(ReasonOf(spec.SerializeAsString().substr(0, 3)), "proto: cannot parse invalid wire-format data");
  const std::string name = FieldWriter().Bytes(2, "\xff\xfe").Take();
  EXPECT_EQ(ReasonOf(FieldWriter().Bytes(2, name).Take()), "string field contains invalid UTF-8");
}

// Messages of a client.
TEST(Decode, DeepNestingIsAnError) {
  constexpr int kDepth = 200'000;
  std::string nested;
  for (int i = 0; i < kDepth; ++i) nested += '\x0b';  // the beginning of a group
  EXPECT_EQ(ReasonOf(nested), "proto: cannot parse invalid wire-format data");
}

}  // namespace
}  // namespace grapevine::wire
