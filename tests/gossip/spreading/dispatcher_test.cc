// Messages of channels go to the handler of their type and channel.
#include "spreading/dispatcher.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

namespace grapevine::spreading {
namespace {

class DispatcherTest : public ::testing::Test {
 protected:
  template <typename Content>
  base::Handle Register(const std::string& channel, const std::string& name) {
    return dispatcher_->Register<Content>(channel, [this, name](const auto&) { called_.push_back(name); });
  }
  // Who was called with it.
  std::vector<std::string> Dispatch(const wire::Content& content, const std::string& channel) {
    called_.clear();
    const wire::Message message = wire::NewMessage(content, channel);
    dispatcher_->Dispatch(
        std::make_shared<const comm::ReceivedMessage>(wire::UnsignedEnvelope(message), message, nullptr, nullptr));
    return called_;
  }
  using Names = std::vector<std::string>;

  std::optional<Dispatcher> dispatcher_{std::in_place};
  Names called_;
};

TEST_F(DispatcherTest, TypeAndChannelTellWhoGetsAMessage) {
  const auto requests = Register<wire::StateRequest>("one", "requests of one");
  const auto others = Register<wire::StateRequest>("two", "requests of two");
  const auto answers = Register<wire::StateResponse>("one", "answers of one");
  EXPECT_EQ(Dispatch(wire::StateRequest{}, "one"), Names{"requests of one"});
  EXPECT_EQ(Dispatch(wire::StateRequest{}, "two"), Names{"requests of two"});
  EXPECT_EQ(Dispatch(wire::StateResponse{}, "one"), Names{"answers of one"});
  EXPECT_EQ(Dispatch(wire::StateResponse{}, "two"), Names{});
  EXPECT_EQ(Dispatch(wire::StateRequest{}, "three"), Names{});
}

TEST_F(DispatcherTest, OneWithoutAChannelGetsWhatNobodyElseHandles) {
  const auto strays = Register<wire::PrivateDataMessage>("", "strays");
  auto one = Register<wire::PrivateDataMessage>("one", "one");
  EXPECT_EQ(Dispatch(wire::PrivateDataMessage{}, "one"), Names{"one"});
  EXPECT_EQ(Dispatch(wire::PrivateDataMessage{}, "two"), Names{"strays"});
  EXPECT_EQ(Dispatch(wire::PrivateDataMessage{}, ""), Names{"strays"});
  one.Reset();
  EXPECT_EQ(Dispatch(wire::PrivateDataMessage{}, "one"), Names{"strays"});
}

TEST_F(DispatcherTest, AHandlerMayEndItselfAndOthers) {
  std::vector<base::Handle> handles;
  handles.push_back(dispatcher_->Register<wire::StateResponse>("one", [&, name = std::string(100, 'a')](const auto&) {
    handles.clear();
    called_.push_back(name);
  }));
  handles.push_back(Register<wire::StateResponse>("one", "second"));
  EXPECT_EQ(Dispatch(wire::StateResponse{}, "one"), Names{std::string(100, 'a')});
  EXPECT_EQ(Dispatch(wire::StateResponse{}, "one"), Names{});
}

TEST_F(DispatcherTest, AHandleMayOutliveIt) {
  auto handle = Register<wire::StateRequest>("one", "one");
  dispatcher_.reset();
  handle.Reset();
}

}  // namespace
}  // namespace grapevine::spreading
