#include "chaincode/connection.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "chaincode/archives.h"

namespace grapevine::chaincode::testing {
namespace {

using ::testing::HasSubstr;
using namespace std::chrono_literals;

std::string ErrorOf(const std::string& connection, const std::string& values = "") {
  const auto parsed = ParseConnection(connection, values);
  return parsed ? "none" : parsed.error().message;
}

TEST(Connection, OfAServiceInPlainText) {
  const Connection connection =
      ParseConnection(R"({"address": "basic.org1.example.com:9999", "dial_timeout": "10s", "tls_required": false})", "")
          .value();
  EXPECT_EQ(connection.address, "basic.org1.example.com:9999");
  EXPECT_EQ(connection.dial_timeout, 10s);
  EXPECT_FALSE(connection.tls);
  EXPECT_EQ(ParseConnection(R"({"address": "a:1"})", "").value().dial_timeout, 3s);
  EXPECT_EQ(ParseConnection(R"({"address": "a:1", "dial_timeout": 5000000000})", "").value().dial_timeout, 5s);
  EXPECT_EQ(ParseConnection("{\"address\": \"a:1\", \"note\": \"Z\xfcrich\"}", "").value().address, "a:1");
}

TEST(Connection, DeepNestingDoesNotOverflowTheStack) {
  std::string nested;
  for (int i = 0; i < 50'000; ++i) nested += R"({"a":[)";
  for (int i = 0; i < 50'000; ++i) nested += "]}";
  EXPECT_EQ(ParseConnection(R"({"x":)" + nested + R"(,"address":"a:1"})", "").value().address, "a:1");
}

TEST(Connection, TheNumberOfMembersIsNotLimited) {
  std::string text = "{";
  for (int i = 0; i < 30'000; ++i) text += "\"" + std::to_string(i) + "\":{},";
  EXPECT_EQ(ParseConnection(text + R"("address":"a:1"})", "").value().address, "a:1");
}

TEST(Connection, TheLastOfRepeatedMembersCounts) {
  EXPECT_EQ(ParseConnection(R"({"address":"a:1","x":{"address":"b:2"},"address":"c:3"})", "").value().address, "c:3");
  EXPECT_EQ(ParseConnection(R"({"address":"{{.a.b}}"})", R"({"a":{"b":1},"a":{"b":2}})").value().address, "2");
}

TEST(Connection, ATemplateTakesValuesOfEveryKind) {
  const std::string value = R"({"z":[null,true,-1,2,0.5,"a",[],{}],"b":{"c":[[1]]}})";
  EXPECT_EQ(ParseConnection(R"({"address":"{{.a}}"})", R"({"a":)" + value + "}").value().address, value);
}

TEST(Connection, ASyntaxErrorNamesItsLineButDoesNotQuoteAKey) {
  const std::string error = ErrorOf("{\n\"client_key\": \"secret\t\"}");
  EXPECT_THAT(error, HasSubstr("line 2"));
  EXPECT_FALSE(error.contains("secret")) << error;
}

TEST(Connection, TakesPlacesFromThePeersEnvironment) {
  const std::string values = R"({"peername": "peer0org1", "org": {"name": "org1"}, "port": 9999})";
  EXPECT_EQ(ParseConnection(R"({"address": "{{.peername}}_{{ .org.name }}:{{.port}}"})", values).value().address,
            "peer0org1_org1:9999");
  EXPECT_THAT(ErrorOf(R"({"address": "{{.none}}:1"})", values), HasSubstr("'.none'"));
  EXPECT_THAT(ErrorOf(R"({"address": "{{if .a}}:1"})", values), HasSubstr("'if .a'"));
  EXPECT_THAT(ErrorOf(R"({"address": "{{.peername:1"})", values), HasSubstr("does not end"));
}

TEST(Connection, BrokenValuesMatterOnlyWhereThereArePlaces) {
  const std::string unquoted = "{peername:x}";
  EXPECT_EQ(ErrorOf(R"({"address": "a:1"})", unquoted), "none");
  EXPECT_THAT(ErrorOf(R"({"address": "{{.peername}}:1"})", unquoted),
              HasSubstr("CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG is not a JSON object"));
  EXPECT_FALSE(CheckServiceValues(unquoted));
  EXPECT_TRUE(CheckServiceValues(""));
}

TEST(Connection, NamesAreReadInAnyCaseAndTheLastOneCounts) {
  const Connection connection =
      ParseConnection(R"({"address": "a:1", "Address": "b:2", "Dial_Timeout": "10s", "TLS_required": true,
                          "ROOT_CERT": "CA"})",
                      "")
          .value();
  EXPECT_EQ(connection.address, "b:2");
  EXPECT_EQ(connection.dial_timeout, 10s);
  EXPECT_EQ(connection.tls.value().root_certificate, "CA");
}

TEST(Connection, ATimeWhoseUnitWasForgottenIsRefused) {
  for (const std::string time : {"10", "\"10\"", "10000", "2.5"}) {
    EXPECT_THAT(ErrorOf(R"({"address": "a:1", "dial_timeout": )" + time + "}"), HasSubstr("without a unit")) << time;
  }
  for (const std::string time : {"0", "\"0\"", "\"\""}) {
    EXPECT_EQ(ParseConnection(R"({"address": "a:1", "dial_timeout": )" + time + "}", "").value().dial_timeout, 3s);
  }
}

TEST(Connection, WhatIsWrittenIsReadAsTheSame) {
  const Connection written{.address = "a:1", .dial_timeout = 90s, .tls = Connection::Tls{"CA\n", "CERT", "KEY", "cc"}};
  const Connection read = ParseConnection(FormatConnection(written), "").value();
  EXPECT_EQ(read.address, "a:1");
  EXPECT_EQ(read.dial_timeout, 90s);
  const Connection::Tls& tls = read.tls.value();
  EXPECT_EQ(tls.root_certificate + tls.client_certificate + tls.client_key + tls.server_name, "CA\nCERTKEYcc");
}

TEST(Connection, WithTls) {
  const Connection connection = ParseConnection(
                                    R"({"address": "a:1", "tls_required": true, "root_cert": "CA", "domain": "cc",
                                        "client_auth_required": true, "client_cert": "CERT", "client_key": "KEY"})",
                                    "")
                                    .value();
  ASSERT_TRUE(connection.tls);
  EXPECT_EQ(connection.tls->root_certificate, "CA");
  EXPECT_EQ(connection.tls->client_certificate, "CERT");
  EXPECT_EQ(connection.tls->client_key, "KEY");
  EXPECT_EQ(connection.tls->server_name, "cc");
}

TEST(Connection, SaysWhatIsWrong) {
  EXPECT_THAT(ErrorOf("address: a"), HasSubstr("not a JSON object"));
  EXPECT_THAT(ErrorOf("{}"), HasSubstr("address of connection.json is missing"));
  EXPECT_THAT(ErrorOf(R"({"address": "a:1", "tls_required": "true"})"), HasSubstr("tls_required"));
  EXPECT_THAT(ErrorOf(R"({"address": "a:1", "tls_required": true})"), HasSubstr("root_cert"));
  EXPECT_THAT(ErrorOf(R"({"address": "a:1", "dial_timeout": "soon"})"), HasSubstr("dial_timeout"));
}

TEST(Connection, OfAPackage) {
  const Package service = ParsePackage(MakePackage("a", R"({"address": "a:1"})")).value();
  EXPECT_EQ(ConnectionOf(service, "").value().address, "a:1");
  Package other = service;
  other.metadata.type = "golang";
  EXPECT_THAT(ConnectionOf(other, "").error().message, HasSubstr("docker build is disabled"));
}

}  // namespace
}  // namespace grapevine::chaincode::testing
