// Tests runtime::Peer, the interface that programs embed, with a configuration that is filled in code.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "msp/block.h"
#include "peer_world.h"
#include "runtime/peer.h"

namespace grapevine::runtime {
namespace {

class EmbeddedPeerTest : public ::testing::Test {
 protected:
  PeerOptions Options() const {
    RealPeerOptions options = world_.Options(0, 0, "peer");
    return {.configuration = options.configuration, .files = std::make_shared<PeerFiles>(std::move(options.files))};
  }
  base::Result<std::unique_ptr<Peer>> Open(PeerOptions options) {
    return Peer::Open({.loop = world_.manual_time, .workers = world_.workers, .files = world_.files, .log = world_.log},
                      std::move(options));
  }
  base::Result<base::Bytes> Read(Peer& peer, const std::string& channel, std::uint64_t number) {
    std::optional<base::Result<base::Bytes>> read;
    const base::Handle reading =
        peer.ReadBlock(channel, number, [&](base::Result<base::Bytes> block) { read = block; });
    EXPECT_FALSE(read) << "the callback runs in a later event";
    EXPECT_TRUE(world_.Await([&] { return read.has_value(); }));
    return read.value();
  }

  test::PeerWorld world_;
};

TEST_F(EmbeddedPeerTest, JoinsAChannelAndReadsItsBlocks) {
  const auto peer = Open(Options()).value();
  ASSERT_TRUE(peer->Start());
  EXPECT_EQ(peer->Height("mychannel"), std::nullopt);
  EXPECT_EQ(Read(*peer, "mychannel", 0).error().code, base::ErrorCode::kNotFound);

  ASSERT_EQ(world_.Join(*peer, world_.blocks.genesis()), "mychannel");
  EXPECT_EQ(peer->Height("mychannel"), 1U);
  EXPECT_EQ(msp::Block(Read(*peer, "mychannel", 0).value()).hash(),
            msp::Block(base::Bytes(world_.blocks.genesis())).hash());
  EXPECT_EQ(Read(*peer, "mychannel", 1).error().code, base::ErrorCode::kNotFound);
}

TEST_F(EmbeddedPeerTest, RefusesToWorkWithoutFiles) {
  PeerOptions options = Options();
  options.files = nullptr;
  EXPECT_THAT(Open(std::move(options)).error().message, ::testing::HasSubstr("LoadPeerFiles"));

  const auto peer = Open(Options()).value();
  std::optional<base::Result<void>> renewed;
  peer->Renew(nullptr, [&](base::Result<void> result) { renewed = std::move(result); });
  ASSERT_TRUE(world_.Await([&] { return renewed.has_value(); }));
  EXPECT_THAT(renewed->error().message, ::testing::HasSubstr("LoadPeerFiles"));
}

}  // namespace
}  // namespace grapevine::runtime
