// The gateway reads its requests in place.
#include "services/gateway/proposal_request.h"

#include <gtest/gtest.h>

#include <string>

#include "common/common.pb.h"
#include "wire/field_writer.h"

namespace grapevine::services {
namespace {

base::Bytes GatewayRequestOf(std::initializer_list<std::string> parts, const std::string& channel = "mychannel") {
  wire::FieldWriter request;
  request.Bytes(2, channel);
  for (const std::string& part : parts) request.Element(3, part);
  return base::Bytes(request.Take());
}

std::string SubmitRefusal(const base::Bytes& request) { return ReadSubmitRequest(request).error().message; }

TEST(GatewayRequests, AnEnvelopeInSeveralPartsIsMerged) {
  const std::string payload = wire::FieldWriter().Bytes(1, "payload").Take();
  const std::string signature = wire::FieldWriter().Bytes(2, "signature").Take();
  for (const base::Bytes& request :
       {GatewayRequestOf({payload + signature}), GatewayRequestOf({"", signature, payload})}) {
    const SubmitRequest read = ReadSubmitRequest(request).value();
    ::common::Envelope envelope;
    ASSERT_TRUE(envelope.ParseFromString(read.envelope.ToString()));
    EXPECT_EQ(envelope.payload(), "payload");
    EXPECT_EQ(envelope.signature(), "signature");
    EXPECT_EQ(read.channel, "mychannel");
  }
}

TEST(GatewayRequests, WhatIsWrongIsNamed) {
  const std::string envelope = wire::FieldWriter().Bytes(1, "payload").Bytes(2, "signature").Take();
  for (const base::Bytes& malformed : {base::Bytes("text"), GatewayRequestOf({envelope}, "\xff"),
                                       GatewayRequestOf({envelope.substr(0, 4), envelope.substr(4)})}) {
    EXPECT_EQ(SubmitRefusal(malformed), "the submit request is malformed");
    EXPECT_EQ(ReadProposalRequest(malformed).error().message, "the request is malformed");
  }
  EXPECT_EQ(SubmitRefusal(GatewayRequestOf({})), "a prepared transaction is required");
  EXPECT_EQ(SubmitRefusal(GatewayRequestOf({envelope.substr(0, 9)})), "prepared transaction must be signed");
  EXPECT_EQ(ReadProposalRequest(GatewayRequestOf({})).error().message, "a proposed transaction is required");
  EXPECT_EQ(ReadProposalRequest(GatewayRequestOf({""})).error().message, "ChaincodeHeaderExtension.ChaincodeId is nil");
}

}  // namespace
}  // namespace grapevine::services
