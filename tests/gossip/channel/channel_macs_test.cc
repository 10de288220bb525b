// The channel that a MAC stands for is found without trying all of them for each message.
#include "channel/channel_macs.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "msp/channel_mac.h"

namespace grapevine::channel {
namespace {

constexpr std::size_t kChannels = 200;
constexpr std::size_t kPeers = 50;

wire::PkiId PeerOf(std::size_t number) {
  return *wire::PkiId::From(crypto::Sha256("peer " + std::to_string(number)).view());
}
std::string ChannelOf(std::size_t number) { return "channel" + std::to_string(number); }

class ChannelMacsTest : public ::testing::Test {
 protected:
  ChannelMacsTest() {
    for (std::size_t i = 0; i < kChannels; ++i) macs_.Add(ChannelOf(i));
  }
  // The channel found for the peer's MAC of `channel`; empty: none.
  std::string Find(std::size_t peer, const std::string& channel) {
    const std::string* found = macs_.Find(PeerOf(peer), msp::ChannelMac(PeerOf(peer), channel).view());
    return found == nullptr ? std::string() : *found;
  }

  std::set<wire::PkiId> strangers_;
  ChannelMacs macs_{[this](const wire::PkiId& peer) { return !strangers_.contains(peer); }};
};

TEST_F(ChannelMacsTest, EachIsComputedOnceHoweverManyMessagesCome) {
  for (int message = 0; message < 3; ++message) {
    for (std::size_t peer = 0; peer < kPeers; ++peer) {
      for (std::size_t channel = 0; channel < kChannels; ++channel) {
        ASSERT_EQ(Find(peer, ChannelOf(channel)), ChannelOf(channel));
      }
      ASSERT_EQ(Find(peer, "elsewhere"), "");
    }
  }
  EXPECT_EQ(macs_.computed(), kPeers * kChannels);
  macs_.Add("one more");
  for (std::size_t peer = 0; peer < kPeers; ++peer) ASSERT_EQ(Find(peer, "one more"), "one more");
  EXPECT_EQ(macs_.computed(), kPeers * (kChannels + 1));
}

TEST_F(ChannelMacsTest, OneOfAChannelThatWasLeftIsNotFound) {
  EXPECT_EQ(Find(1, ChannelOf(7)), ChannelOf(7));
  macs_.Remove(ChannelOf(7));
  EXPECT_EQ(Find(1, ChannelOf(7)), "");
  EXPECT_EQ(Find(1, ChannelOf(8)), ChannelOf(8));
}

TEST_F(ChannelMacsTest, NothingIsKeptOfStrangersAndOfThoseForgotten) {
  strangers_.insert(PeerOf(1));
  for (int message = 0; message < 2; ++message) EXPECT_EQ(Find(1, ChannelOf(9)), ChannelOf(9));
  EXPECT_EQ(macs_.computed(), 20U);
  EXPECT_EQ(Find(2, ChannelOf(9)), ChannelOf(9));
  macs_.Forget(PeerOf(2));
  EXPECT_EQ(Find(2, ChannelOf(9)), ChannelOf(9));
  EXPECT_EQ(macs_.computed(), 40U);
}

TEST_F(ChannelMacsTest, OneOfAnotherLengthIsNone) {
  EXPECT_EQ(macs_.Find(PeerOf(1), "short"), nullptr);
  EXPECT_EQ(macs_.computed(), 0U);
}

}  // namespace
}  // namespace grapevine::channel
