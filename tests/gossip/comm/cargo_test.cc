// How the type of a message decides its place in a queue (docs/protocol/connections.md#sending).
#include "comm/harness.h"

namespace grapevine::comm {
namespace {

OutgoingMessage QueuedCargo(const wire::Content& content, bool has_deadline = false) {
  OutgoingMessage message;
  message.kind = content.index();
  message.lane = LaneOf(message.kind);
  if (has_deadline) message.options = std::make_unique<SendOptions>();
  return message;
}

TEST(CargoTest, EachTypeHasItsCargoPlaceAndDeadline) {
  struct Row {
    wire::Content content;
    Cargo cargo;
    bool leaves_last, outlasts_transfers;
  };
  const Row rows[] = {
      {wire::DataMessage(), Cargo::kPushedBlock, true, true},
      {wire::PullUpdate(), Cargo::kPullUpdate, true, true},
      {wire::StateResponse(), Cargo::kStateResponse, true, true},
      {wire::PrivateDataResponse(), Cargo::kPrivateDataResponse, true, true},
      {wire::PrivateDataMessage(), Cargo::kOther, true, true},
      {wire::Acknowledgement(), Cargo::kOther, false, true},
      {wire::PullDigest(), Cargo::kOther, false, false},
  };
  for (const Row& row : rows) {
    SCOPED_TRACE(wire::TypeName(row.content));
    EXPECT_EQ(DescribeMessage(wire::UnsignedEnvelope(wire::NewMessage(row.content, "c")).encoded().view()).cargo,
              row.cargo);
    SendQueue queue(10, 1000);
    queue.Push(QueuedCargo(row.content));
    queue.Push(QueuedCargo(wire::PullHello()));
    queue.Push(QueuedCargo(row.content, /*has_deadline=*/true));
    queue.Postpone(base::SteadyTime(2s));
    EXPECT_EQ(queue.Expire(base::SteadyTime(1s)).empty(), row.outlasts_transfers);
    EXPECT_EQ(queue.TakeAll().front().kind != row.content.index(), row.leaves_last);
  }
}

TEST(CargoTest, ALivenessMessageDisplacesOneMessageWithoutADeadline) {
  SendQueue queue(2, 1000);
  queue.Push(QueuedCargo(wire::DataMessage()));
  queue.Push(QueuedCargo(wire::PullHello()));
  queue.Push(QueuedCargo(wire::Acknowledgement(), /*has_deadline=*/true));
  for (const char* dropped : {"hello", "data_msg", "alive_msg"}) {
    EXPECT_STREQ(TypeName(queue.Push(QueuedCargo(wire::AliveMessage())).value().kind), dropped);
    EXPECT_EQ(queue.size(), 3U);
  }
}

TEST(CargoTest, TheHeadOfAPushedBlockHasItsNumber) {
  for (const std::uint64_t number : {0ULL, 127ULL, 128ULL, ~0ULL}) {
    const wire::DataMessage block{{.number = number, .block = base::Bytes("block")}};
    EXPECT_EQ(DescribeMessage(wire::UnsignedEnvelope(wire::NewMessage(block, "c")).encoded().view()).block, number);
  }
}

TEST(CargoTest, AMessageArrivesUntilItHasStalledOrIsBehindTheLowestRateForEightSeconds) {
  for (const std::size_t seconds_received : {2U, 100U}) {
    const base::StreamProgress progress{.last_received = base::SteadyTime(5s),
                                        .arriving_size = 1'000'000,
                                        .arriving_received = seconds_received * base::kLowestRate};
    const base::SteadyTime end(seconds_received == 2 ? 10s : 13s);
    EXPECT_TRUE(ArrivalOf(progress, end - 1ms));
    EXPECT_FALSE(ArrivalOf(progress, end));
  }
}

}  // namespace
}  // namespace grapevine::comm
