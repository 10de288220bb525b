#include "msp/block_problem.h"

#include <fmt/format.h>

#include <string_view>

#include "base/base64.h"
#include "common/common.pb.h"
#include "msp/block.h"

namespace grapevine::msp {
namespace {

using namespace std::string_view_literals;

constexpr const char* kFetch = "`peer channel fetch oldest mychannel.block -c mychannel -o ORDERER` gets it";

struct FileKind {
  std::string_view begin;
  const char* description;
};
constexpr FileKind kFileKinds[] = {
    {"{",
     "it is JSON: `configtxlator proto_encode --type common.Block --input FILE --output BLOCK` makes a block of it"},
    {"\xef\xbb\xbf", "it is a text with a byte-order mark, not the block itself"},
    {"<", "it is a web page or another text with <tags>, not the block itself"},
    {"-----BEGIN", "it is PEM, as certificates and keys are"},
    {"\x1f\x8b"sv, "it is compressed: `gunzip` unpacks it"},
    {"PK\x03\x04"sv, "it is a ZIP archive: unpack it"},
};

bool IsConfig(base::ByteView bytes) {
  const auto block = ParseBlock(bytes);
  return block && block->has_header && IsConfigBlock(*block);
}

std::string Without(std::string_view text, std::string_view characters) {
  std::string rest;
  for (const char c : text) {
    if (!characters.contains(c)) rest += c;
  }
  return rest;
}

// What copying has made of a block.
std::string DescribeCopy(base::ByteView bytes) {
  if (bytes.starts_with("\xff\xfe")) {
    return "it is text in UTF-16, as PowerShell writes what a command prints: let the command write the file";
  }
  std::string restored;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    if (bytes.substr(i, 2) != "\r\n") restored += bytes[i];
  }
  if (IsConfig(restored)) {
    return "a terminal has changed its line ends, as with `docker exec -t`: leave -t out, or use `docker cp`";
  }
  if (const auto decoded = base::DecodeBase64(Without(bytes, "\r\n ")); decoded && IsConfig(*decoded)) {
    return "it is in base64: `base64 -d` makes the block of it";
  }
  return {};
}

// channel.tx and its like.
std::string DescribeTransaction(base::ByteView bytes) {
  const auto transaction = InspectTransaction(bytes);
  if (!transaction || transaction->channel_id.empty()) return {};
  if (transaction->type == ::common::CONFIG_UPDATE) {
    return fmt::format("it is the transaction that creates or changes channel '{}' (channel.tx), not its block: {}",
                       transaction->channel_id, kFetch);
  }
  return fmt::format("it is a transaction of channel '{}', not a block: {}", transaction->channel_id, kFetch);
}

}  // namespace

std::string DescribeNonConfigBlock(base::ByteView bytes) {
  if (bytes.find_first_not_of(" \t\r\n") == base::ByteView::npos) {
    return fmt::format("it is empty, as after a download that failed: {}", kFetch);
  }
  for (const FileKind& kind : kFileKinds) {
    if (bytes.starts_with(kind.begin)) return kind.description;
  }
  if (std::string copy = DescribeCopy(bytes); !copy.empty()) return copy;
  if (std::string transaction = DescribeTransaction(bytes); !transaction.empty()) return transaction;
  const auto block = ParseBlock(bytes);
  if (!block) return fmt::format("it is {}, or ends early", block.error().message);
  if (!block->has_header || block->transactions.empty()) return fmt::format("it is not a block: {}", kFetch);
  return fmt::format("block {} is not a configuration block", block->header.number);
}

}  // namespace grapevine::msp
