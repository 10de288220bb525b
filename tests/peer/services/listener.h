// An application that listens to a peer's blocks.
#pragma once

#include <fmt/format.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/transport.h"
#include "delivery/ask.h"
#include "peer/events.pb.h"
#include "testnet/network.h"

namespace grapevine::services {

inline constexpr char kBlocks[] = "/protos.Deliver/Deliver";
inline constexpr char kFilteredBlocks[] = "/protos.Deliver/DeliverFiltered";
inline constexpr char kPrivateBlocks[] = "/protos.Deliver/DeliverWithPrivateData";

inline base::Bytes SignedRequest(const common::Payload& payload, const testnet::Member& signer) {
  common::Envelope envelope;
  envelope.set_payload(payload.SerializeAsString());
  envelope.set_signature(signer.key.Sign(envelope.payload()));
  return base::Bytes(envelope.SerializeAsString());
}

// One stream. What it has received reads as "block 3", "header 3", "filtered 3", "private 3 0:set", "SUCCESS", "end
// OK".
class Listener final : public base::StreamHandler {
 public:
  static constexpr std::size_t kReadAll = 1000000;

  explicit Listener(std::unique_ptr<base::Stream> stream, std::size_t credit = kReadAll) : stream_(std::move(stream)) {
    stream_->SetHandler(*this);
    stream_->Read(credit);
  }

  base::Stream& stream() { return *stream_; }
  void Close() { stream_.reset(); }
  const std::vector<std::string>& heard() const { return heard_; }
  const std::vector<protos::DeliverResponse>& responses() const { return responses_; }

  void OnMessage(base::Bytes message) override {
    protos::DeliverResponse response;
    EXPECT_TRUE(response.ParseFromString(message.ToString()));
    if (response.has_block()) {
      heard_.push_back((response.block().has_data() ? "block " : "header ") +
                       std::to_string(response.block().header().number()));
    } else if (response.has_filtered_block()) {
      heard_.push_back("filtered " + std::to_string(response.filtered_block().number()));
    } else if (response.has_block_and_private_data()) {
      const auto& content = response.block_and_private_data();
      heard_.push_back("private " + std::to_string(content.block().header().number()));
      const auto& sets = content.private_data_map();
      for (const auto& [index, set] : std::map<std::uint64_t, std::string>(sets.begin(), sets.end())) {
        heard_.back() += fmt::format(" {}:{}", index, set);
      }
    } else {
      heard_.push_back(common::Status_Name(response.status()));
    }
    responses_.push_back(std::move(response));
  }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override {
    heard_.push_back(std::string("end ") + base::ToString(status.code));
  }

 private:
  std::unique_ptr<base::Stream> stream_;
  std::vector<std::string> heard_;
  std::vector<protos::DeliverResponse> responses_;
};

}  // namespace grapevine::services
