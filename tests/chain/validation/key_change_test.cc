#include "validation/key_change.h"

#include <gtest/gtest.h>

#include <string>

#include "common/common.pb.h"

namespace grapevine::validation {
namespace {

std::string EnvelopeWith(const std::string& channel_header) {
  ::common::Payload payload;
  payload.mutable_header()->set_channel_header(channel_header);
  ::common::Envelope envelope;
  envelope.set_payload(payload.SerializeAsString());
  return envelope.SerializeAsString();
}

// Go's library, and so the channel, accepts tags that are longer than they need to be.
TEST(KeyChange, HasTheTimeOfEveryHeaderThatIsValid) {
  const std::string seconds = "\x08\x05";
  const std::string nanoseconds("\x90\x80\x80\x80\x80\x80\x00\x07", 8);
  const KeyChange change = FindKeyChange(EnvelopeWith("\x1a\x0a" + seconds + nanoseconds), "cc", "key", {});
  EXPECT_EQ(change.seconds, 5);
  EXPECT_EQ(change.nanoseconds, 7);
  EXPECT_EQ(FindKeyChange(EnvelopeWith(std::string("\x1a\x00", 2)), "cc", "key", {}).seconds, 0);
  EXPECT_FALSE(FindKeyChange(EnvelopeWith("\x22\x02"
                                          "ch"),
                             "cc", "key", {})
                   .seconds);
}

}  // namespace
}  // namespace grapevine::validation
