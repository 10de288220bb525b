// Events with private data: who sees which.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "services/event_world.h"
#include "services/events/block_events.h"

namespace grapevine::services {
namespace {

using ::testing::ElementsAre;

// Every block has the private data of its second transaction, for one reader only.
class GivenPrivateBlocks final : public PrivateBlocks {
 public:
  GivenPrivateBlocks(base::Executor& executor, base::Bytes reader) : executor_(executor), reader_(std::move(reader)) {}

  base::Handle Read(std::uint64_t block, msp::SignedData request,
                    std::move_only_function<void(base::Result<Sets>)> done) override {
    base::Result<Sets> sets;
    if (request.identity == reader_) (*sets)[1] = "set of " + std::to_string(block) + std::string(padding, ' ');
    if (is_unreadable) sets = base::Fail(base::ErrorCode::kIo, "the disk fails");
    return executor_.After(std::chrono::milliseconds(20),
                           [sets, done = std::move(done)]() mutable { done(std::move(sets)); });
  }

  bool is_unreadable = false;
  std::size_t padding = 0;

 private:
  base::Executor& executor_;
  base::Bytes reader_;
};

TEST(PrivateEvents, EverybodySeesHisOwn) {
  EventWorld world;
  GivenPrivateBlocks data(world.peer.executor(), world.user.SerializedIdentity());
  world.channels.Close("mychannel");
  world.private_blocks = &data;
  world.channels.Open("mychannel", world.chain);
  Ask ask = From(Specified(2), Specified(3));
  ask.headers_only = true;  // there is no private data without the block
  EXPECT_THAT(world.Answer(kPrivateBlocks, world.Request(ask, world.user)),
              ElementsAre("private 2 1:set of 2", "private 3 1:set of 3", "SUCCESS"));
  const auto other = world.Listen(kPrivateBlocks, world.Request(From(Newest(), Forever()), world.admin));
  world.Settle();
  EXPECT_THAT(other->heard(), ElementsAre("private 3"));
  world.AddBlock();
  world.Settle();
  EXPECT_THAT(other->heard(), ElementsAre("private 3", "private 4"));
  EXPECT_EQ(other->responses()[0].block_and_private_data().block().SerializeAsString(),
            world.chain.block(3).ToString());
  world.channels.Close("mychannel");
  world.Settle();
  EXPECT_THAT(other->heard(), ElementsAre("private 3", "private 4", "NOT_FOUND", "end OK"));
}

TEST(PrivateEvents, EachKindOfEventsChecksItsAclEveryTime) {
  EventWorld world;
  GivenPrivateBlocks data(world.peer.executor(), world.user.SerializedIdentity());
  world.channels.Close("mychannel");
  world.private_blocks = &data;
  world.channels.Open("mychannel", world.chain);
  const Ask ask = From(Newest(), Newest());
  for (const auto& [method, resource] :
       {std::pair{kBlocks, "event/Block"}, {kFilteredBlocks, "event/FilteredBlock"}, {kPrivateBlocks, "event/Block"}}) {
    world.Restrict(resource);
    for (int round = 0; round < 2; ++round) {
      EXPECT_THAT(world.Answer(method, ask), ElementsAre("FORBIDDEN", "end OK")) << method;
      EXPECT_EQ(world.Answer(method, world.Request(ask, world.admin)).back(), "SUCCESS") << method;
    }
  }
  world.channels.Close("mychannel");
}

TEST(PrivateEvents, StalledListenersAtTheNewestBlockShareOneResponse) {
  EventWorld world({.max_client_unsent_bytes = 1'000'000, .max_total_unsent_bytes = 1'000'000});
  GivenPrivateBlocks data(world.peer.executor(), world.user.SerializedIdentity());
  data.padding = 300'000;
  world.channels.Close("mychannel");
  world.private_blocks = &data;
  world.channels.Open("mychannel", world.chain);
  std::vector<std::unique_ptr<Listener>> stalled;
  for (int i = 0; i < 6; ++i) {
    stalled.push_back(world.Listen(kPrivateBlocks, world.Request(From(Newest(), Newest())), 0));
  }
  world.Settle();
  // Six copies would fill the budget, and a replay would have to wait.
  EXPECT_THAT(world.Answer(kBlocks, From(Specified(1), Specified(1))), ElementsAre("block 1", "SUCCESS"));
  EXPECT_THAT(world.Answer(kPrivateBlocks, world.Request(From(Newest(), Newest()), world.admin)),
              ElementsAre("private 3", "SUCCESS"));
  for (const auto& listener : stalled) listener->stream().Read(Listener::kReadAll);
  world.Settle();
  for (const auto& listener : stalled) {
    ASSERT_EQ(listener->heard().size(), 2U);
    EXPECT_TRUE(listener->heard()[0] == "private 3 1:set of 3" + std::string(data.padding, ' '));
  }
  world.channels.Close("mychannel");
}

TEST(PrivateEvents, FewResponsesAreMadeAtATime) {
  EventWorld world({.max_private_encodings = 2});
  GivenPrivateBlocks data(world.peer.executor(), world.user.SerializedIdentity());
  world.channels.Close("mychannel");
  world.private_blocks = &data;
  world.channels.Open("mychannel", world.chain);
  world.peer.workers().Stall(base::WorkKind::kQuery, 2s);
  const std::size_t reads = world.chain.reads();
  std::vector<std::unique_ptr<Listener>> listeners;
  for (int i = 0; i < 6; ++i) listeners.push_back(world.Listen(kPrivateBlocks, From(Specified(2), Specified(2))));
  world.world.scheduler().RunFor(1s);
  EXPECT_EQ(world.chain.reads() - reads, 2U);
  // Listeners that leave give their turns back.
  listeners.erase(listeners.begin(), listeners.begin() + 3);
  world.Settle();
  for (const auto& listener : listeners) EXPECT_THAT(listener->heard(), ElementsAre("private 2 1:set of 2", "SUCCESS"));
  world.channels.Close("mychannel");
}

TEST(PrivateEvents, APeerWithoutPrivateData) {
  EventWorld world;
  EXPECT_THAT(world.Answer(kPrivateBlocks, From(Newest(), Forever())), ElementsAre("NOT_FOUND", "end OK"));
}

TEST(PrivateEvents, NoKindOfEventsSendsABlockIfAccessEndsDuringItsRead) {
  for (const bool expires : {false, true}) {
    EventWorld world;
    GivenPrivateBlocks data(world.peer.executor(), world.user.SerializedIdentity());
    world.channels.Close("mychannel");
    world.private_blocks = &data;
    world.channels.Open("mychannel", world.chain);
    for (const auto& [method, resource] : {std::pair{kBlocks, "event/Block"},
                                           {kFilteredBlocks, "event/FilteredBlock"},
                                           {kPrivateBlocks, "event/Block"}}) {
      world.AddBlock();
      const auto listener = world.Listen(method, From(Newest(), Newest()));
      world.AwaitRead();
      expires ? world.peer.SetWallOffset(world.network.config().lifetime) : world.Restrict(resource);
      world.Settle();
      EXPECT_THAT(listener->heard(), ElementsAre("FORBIDDEN", "end OK")) << method << expires;
      world.peer.SetWallOffset({});
    }
    world.channels.Close("mychannel");
  }
}

TEST(PrivateEvents, ABlockIsNotSentIfItOrItsPrivateDataIsUnreadable) {
  EventWorld world;
  GivenPrivateBlocks data(world.peer.executor(), world.user.SerializedIdentity());
  world.channels.Close("mychannel");
  world.private_blocks = &data;
  world.channels.Open("mychannel", world.chain);
  for (bool* fault : {&world.chain.is_unreadable, &data.is_unreadable}) {
    *fault = true;
    EXPECT_THAT(world.Answer(kPrivateBlocks, From(Newest(), Newest())), ElementsAre("SERVICE_UNAVAILABLE", "end OK"));
    *fault = false;
  }
  world.channels.Close("mychannel");
}

}  // namespace
}  // namespace grapevine::services
