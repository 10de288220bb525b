// Streams of blocks across a save or restore, in a simulated network. tests/dev/ca/control.test.js has real clients.
#include "dev/control/kept_streams.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/observers.h"
#include "common/common.pb.h"
#include "delivery/deliver_streams.h"
#include "orderer/ab.pb.h"
#include "peer/events.pb.h"
#include "simulation/world.h"
#include "testnet/transactions.h"

namespace grapevine::tools {
namespace {

class KeptStreamsTest : public ::testing::Test, public delivery::DeliverSource {
 protected:
  static constexpr char kMethod[] = "/protos.Deliver/DeliverFiltered";

  // It records each block as its number and its name, and each status as its number.
  struct Reader final : base::StreamHandler {
    void OnMessage(base::Bytes message) override {
      protos::DeliverResponse response;
      ASSERT_TRUE(response.ParseFromString(message.ToString()));
      const protos::FilteredBlock& block = response.filtered_block();
      seen += response.has_status() ? fmt::format("{} ", static_cast<int>(response.status()))
                                    : fmt::format("{}{} ", block.number(), block.channel_id());
    }
    void OnSent(std::size_t /*count*/) override {}
    void OnHalfClose() override {}
    void OnEnd(const base::Status& /*status*/) override { seen += "end"; }

    std::unique_ptr<base::Stream> stream;
    std::string seen;
  };

  KeptStreamsTest() {
    const base::Handle dial = client_.transport().Dial(host_.endpoint(), std::chrono::seconds(3),
                                                       [this](auto made) { connection_ = std::move(made.value()); });
    Settle();
    Serve();
  }

  void Settle() { world_.scheduler().RunFor(std::chrono::seconds(1)); }
  void Serve() {
    service_.emplace(host_.environment(), kept_, delivery::DeliverServiceConfig{.mutual_tls = false});
    service_->Serve({.path = kMethod}, [this](const std::string& channel) -> delivery::DeliverSource* {
      return channel == "trade" ? this : nullptr;
    });
    kept_.Attach();
    Settle();
  }
  void Close() {
    kept_.Detach();
    service_->Stop();
    service_.reset();
    Settle();
  }
  void Restore(std::string chain) {
    Close();
    const std::string before = std::exchange(chain_, std::move(chain));
    kept_.Rewind({{"trade", before.size()}});
    Serve();
  }
  void Append(char block) {
    chain_ += block;
    readers_.Tell();
    Settle();
  }

  // An older SDK names a transaction id.
  void Seek(Reader& reader, std::uint64_t first, std::uint64_t last, const std::string& transaction_id = "") {
    common::ChannelHeader header =
        testnet::MakeChannelHeader(common::DELIVER_SEEK_INFO, "trade", host_.executor().WallNow());
    header.set_tx_id(transaction_id);
    orderer::SeekInfo seek;
    seek.mutable_start()->mutable_specified()->set_number(first);
    seek.mutable_stop()->mutable_specified()->set_number(last);
    common::SignatureHeader creator;
    creator.set_creator("reader");
    reader.stream->Send(base::Bytes(testnet::MakeEnvelope(header, creator, seek.SerializeAsString(), nullptr)));
    Settle();
  }
  std::unique_ptr<Reader> Open() {
    auto reader = std::make_unique<Reader>();
    reader->stream = connection_->Open(kMethod, {});
    reader->stream->SetHandler(*reader);
    reader->stream->Read(100);
    return reader;
  }
  std::unique_ptr<Reader> Listen(std::uint64_t first, const std::string& transaction_id = "") {
    auto reader = Open();
    Seek(*reader, first, ~std::uint64_t{0}, transaction_id);
    return reader;
  }

  std::uint64_t height() const override { return chain_.size(); }
  base::Handle ReadResponse(std::uint64_t number, bool /*headers_only*/,
                            std::move_only_function<void(base::Result<base::Bytes>)> done) override {
    if (number == slow_block_) return {};
    protos::DeliverResponse response;
    response.mutable_filtered_block()->set_number(number);
    response.mutable_filtered_block()->set_channel_id(chain_.substr(number, 1));
    return host_.executor().After(
        {}, [bytes = base::Bytes(response.SerializeAsString()), then = std::move(done)]() mutable { then(bytes); });
  }
  base::Handle OnGrowth(std::function<void()> grown) override { return readers_.Add(std::move(grown)); }
  base::Handle CheckAccess(base::Bytes /*identity*/, base::Bytes /*signature*/, base::Bytes /*message*/,
                           std::move_only_function<void(base::Result<base::WallTime>)> done) override {
    ++access_checks_;
    return host_.executor().After({}, [this, then = std::move(done)]() mutable {
      is_denied_ ? then(base::Fail(base::ErrorCode::kDenied, "no reader")) : then(base::WallTime::max());
    });
  }
  std::uint64_t config_sequence() const override { return 0; }

  std::string chain_ = "abc";                // has a letter for each block
  std::optional<std::uint64_t> slow_block_;  // its reading never ends
  bool is_denied_ = false;
  int access_checks_ = 0;
  base::Observers<> readers_;
  simulation::World world_{1};
  simulation::Host& host_ = world_.AddHost("peer");
  simulation::Host& client_ = world_.AddHost("client");
  std::unique_ptr<base::Connection> connection_;
  KeptStreams kept_{host_.executor(), host_.server(), [this](const std::string&) { return height(); }};
  std::optional<delivery::DeliverStreams> service_;
};

TEST_F(KeptStreamsTest, ASaveLosesAndRepeatsNoBlock) {
  const auto early = Listen(1);
  auto gone = Listen(1);
  Close();
  const auto meanwhile = Listen(2);
  gone.reset();
  Append('d');
  access_checks_ = 0;
  Serve();
  Append('e');
  EXPECT_EQ(early->seen, "1b 2c 3d 4e ");
  EXPECT_EQ(meanwhile->seen, "2c 3d 4e ");
  EXPECT_EQ(access_checks_, 2);
}

TEST_F(KeptStreamsTest, AfterARestoreOnlyNewBlocksFollowAndOlderSdksSeeConsecutiveNumbers) {
  const auto reader = Listen(2);
  const auto older = Listen(2, "id");
  Restore("a");
  Append('x');
  Restore("abcde");
  Append('y');
  EXPECT_EQ(reader->seen, "2c 1x 5y ");
  EXPECT_EQ(older->seen, "2c 3x 4y ");
}

TEST_F(KeptStreamsTest, AReaderThatIsBehindGoesOnWhereItWas) {
  slow_block_ = 1;
  const auto reader = Listen(0, "id");
  slow_block_.reset();
  Restore("ab");
  Append('x');
  EXPECT_EQ(reader->seen, "0a 1b 2x ");
}

TEST_F(KeptStreamsTest, ACheckpointAboveTheHeightIsRefusedOnlyBeforeARestore) {
  EXPECT_EQ(Listen(7)->seen, "404 end");
  Restore("ab");
  const auto reader = Listen(7);
  const auto older = Listen(7, "id");
  Append('x');
  EXPECT_EQ(reader->seen, "2x ");
  EXPECT_EQ(older->seen, "7b 8x ");
}

TEST_F(KeptStreamsTest, AnAnsweredRequestIsNotRepeatedAndTheNextOneIsRead) {
  const auto reader = Open();
  Seek(*reader, 0, 0);
  Restore("ab");
  Seek(*reader, 1, 2);
  reader->stream->HalfClose();
  Close();
  Serve();
  Append('x');
  EXPECT_EQ(reader->seen, "0a 200 1b 2x 200 end");
}

TEST_F(KeptStreamsTest, TheRestoredConfigurationDecidesOnAccess) {
  const auto reader = Listen(2);
  is_denied_ = true;
  Restore("a");
  EXPECT_EQ(reader->seen, "2c 403 end");
}

}  // namespace
}  // namespace grapevine::tools
