// Files that people take for the block by which they join a channel.
#include "msp/block_problem.h"

#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

#include "base/base64.h"
#include "common/common.pb.h"
#include "msp/channel_config.h"
#include "support/fixtures.h"

namespace grapevine::msp {
namespace {

using ::testing::HasSubstr;

std::string Transaction(::common::HeaderType type) {
  ::common::ChannelHeader header;
  header.set_type(type);
  header.set_channel_id("mychannel");
  ::common::Payload payload;
  payload.mutable_header()->set_channel_header(header.SerializeAsString());
  payload.set_data("x");
  ::common::Envelope envelope;
  envelope.set_payload(payload.SerializeAsString());
  return envelope.SerializeAsString();
}

TEST(DescribeNonConfigBlock, SaysWhatTheFileIs) {
  const std::string block = testing::ReadFixture("mychannel.genesis.block");
  std::string through_terminal;
  for (const char c : block) through_terminal += c == '\n' ? "\r\n" : std::string(1, c);
  std::string by_powershell = "\xff\xfe";
  for (const char c : block) by_powershell += {c, '\0'};
  const std::vector<std::pair<std::string, const char*>> cases = {
      {"", "it is empty"},
      {"\r\n", "it is empty"},
      {"{\n\t\"data\": {}}", "configtxlator proto_encode"},
      {"{}", "configtxlator proto_encode"},
      {"\xef\xbb\xbf{}", "byte-order mark"},
      {"<!DOCTYPE html>", "web page"},
      {"-----BEGIN CERTIFICATE-----\n", "PEM"},
      {"\x1f\x8b\x08", "gunzip"},
      {through_terminal, "docker exec -t"},
      {by_powershell, "PowerShell"},
      {base::EncodePaddedBase64(block) + "\n", "base64 -d"},
      {Transaction(::common::CONFIG_UPDATE), "creates or changes channel 'mychannel' (channel.tx)"},
      {Transaction(::common::ENDORSER_TRANSACTION), "a transaction of channel 'mychannel'"},
      {block.substr(0, block.size() / 2), "ends early"},
      {testing::ReadFixture("blocks/12.block"), "block 12 is not a configuration block"},
      {"garbage", "not a common.Block"},
  };
  for (const auto& [bytes, reason] : cases) {
    EXPECT_THAT(DescribeNonConfigBlock(bytes), HasSubstr(reason));
    const auto config = ChannelConfig::FromBlock(bytes);
    ASSERT_FALSE(config) << reason;
    EXPECT_THAT(config.error().message, HasSubstr(reason));
  }
}

}  // namespace
}  // namespace grapevine::msp
