// Tests which header fields become metadata.
#include "rpc/headers.h"

#include <gtest/gtest.h>

namespace grapevine::rpc {
namespace {

TEST(HeaderBlockTest, OnlyAResponseKeepsTheEncodingsThatItsSenderAccepts) {
  HeaderBlock request(1000);
  request.Add(":method", "POST");
  request.Add("grpc-accept-encoding", "identity,deflate,gzip");
  EXPECT_TRUE(request.metadata.empty());
  HeaderBlock response(1000);
  response.Add(":status", "200");
  response.Add("grpc-accept-encoding", "identity,deflate,gzip");
  EXPECT_EQ(response.metadata, base::Metadata(1, {"accept-encoding", "identity,deflate,gzip"}));
}

}  // namespace
}  // namespace grapevine::rpc
