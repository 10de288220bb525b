// What tests/peer_command cannot compare with Fabric's `peer`: where this one differs, and odd values.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "cli/command_line.h"
#include "cli/peer/chaincode_input.h"
#include "cli/peer/client_log.h"
#include "cli/peer/connection_profile.h"
#include "cli/peer/go_format.h"
#include "client/grpc_target.h"
#include "client/package_archive.h"
#include "client/temporary_folder.h"
#include "client/user_files.h"
#include "peer/lifecycle/lifecycle.pb.h"

namespace grapevine::tools {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

// Returns the exit status, a colon, and all that was printed.
std::string OutcomeOfPeer(std::vector<std::string> words) {
  words.insert(words.begin(), "peer");
  std::ostringstream printed;
  const int status = RunCommandLine({.version = "7.8.9", .commit = ""}, words, printed, printed);
  return std::to_string(status) + ":" + printed.str();
}

TEST(PeerProgram, ShowsBothVersions) {
  EXPECT_THAT(OutcomeOfPeer({"version"}),
              ::testing::AllOf(HasSubstr("0:peer:\n Version: v3."), HasSubstr("Grapevine 7.8.9")));
}

TEST(PeerProgram, AnUnoptimisedBuildWarnsWithoutChangingWhatScriptsRead) {
  using Words = std::vector<std::string>;
  for (const Words& words : {Words{"version"}, Words{"version", "--json"}, Words{"peer", "version"}}) {
    std::ostringstream fast_out, fast_err, slow_out, slow_err;
    EXPECT_EQ(RunCommandLine({.version = "7.8.9", .commit = ""}, words, fast_out, fast_err), 0);
    EXPECT_EQ(RunCommandLine({.version = "7.8.9", .commit = "", .is_optimised = false}, words, slow_out, slow_err), 0);
    EXPECT_EQ(slow_out.str(), fast_out.str());
    EXPECT_EQ(fast_err.str(), "");
    EXPECT_THAT(slow_err.str(), ::testing::AllOf(HasSubstr("not optimised"), HasSubstr("scripts/package.sh")));
  }
}

TEST(PeerProgram, RefusesTheOldLifecycleWhateverItsFlags) {
  EXPECT_THAT(OutcomeOfPeer({"chaincode", "instantiate", "-P", "OR('A.peer')", "--escc", "x"}),
              HasSubstr("1:Error: `peer chaincode instantiate` belongs to the lifecycle of Fabric 1"));
}

TEST(PeerProgram, NamesAMisspeltCommandThoughFabricsStatusIsZero) {
  EXPECT_THAT(OutcomeOfPeer({"channel", "lsit"}), HasSubstr(R"(0:Error: unknown command "lsit" for "peer channel")"));
}

TEST(PeerProgram, LeavesTheWordsOfNodeCommandsAlone) {
  EXPECT_THAT(OutcomeOfPeer({"node", "rollback", "--help"}), HasSubstr("--blockNumber"));
}

TEST(PeerProgram, PacksEqualSourcesIntoEqualBytesOverALongerFile) {
  const auto source = TemporaryFolder::Make("source");
  const auto output = TemporaryFolder::Make("output");
  ASSERT_TRUE(source && output);
  const std::string first = (*output)->path() + "/first";
  const std::string second = (*output)->path() + "/second";
  ASSERT_TRUE(WriteUserFile((*source)->path() + "/package.json", "{}", 0600));
  ASSERT_TRUE(WriteUserFile(second, std::string(100'000, 'x'), 0600));
  const auto pack = [&](const std::string& file) {
    return OutcomeOfPeer({"lifecycle", "chaincode", "package", file, "-lnode", "--label=a", "-p", (*source)->path()});
  };
  EXPECT_EQ(pack(first) + pack(second), "0:0:");
  EXPECT_EQ(ReadUserFile(first), ReadUserFile(second));
  EXPECT_THAT(pack("/dev/full"), HasSubstr("no space left on device"));
  std::filesystem::create_directory_symlink(".", (*source)->path() + "/loop");
  EXPECT_THAT(pack(first), HasSubstr("/loop' is neither a file nor a link to one"));
}

TEST(PeerProgram, PacksNoIndexThatFabricsPeersWouldPassOver) {
  const auto folder = TemporaryFolder::Make("source").value();
  const std::string source = folder->path() + "/source";
  const std::string indexes = source + "/META-INF/statedb/couchdb/indexes";
  std::filesystem::create_directories(indexes);
  const auto pack = [&](const std::string& index) {
    EXPECT_TRUE(WriteUserFile(indexes + "/a.json", index, 0600));
    return OutcomeOfPeer({"lifecycle", "chaincode", "package", source + ".tgz", "-lnode", "--label=a", "-p", source});
  };
  const std::string good = R"({"index": {"fields": ["a", {"b": "DESC"}], "partial_filter_selector": {}}, "name": "a"})";
  EXPECT_EQ(pack(good), "0:");
  const auto plain = ReadUserFile(source + ".tgz");
  EXPECT_EQ(pack("\xef\xbb\xbf" + good), "0:");
  EXPECT_TRUE(ReadUserFile(source + ".tgz") == plain);
  for (const char* wrong :
       {R"({"index": {"field": ["a"]}})", R"({"index": {"fields": [{"a": "down"}]}})",
        R"({"index": {"fields": [{"a": -1}]}})", R"({"index": {"fields": "a"}})", "{}", "[]",
        R"({"index": {"fields": [null]}})", R"({"index": {"fields": [1]}})", R"({"index": {"fields": [["a"]]}})"}) {
    EXPECT_THAT(pack(wrong), HasSubstr("a.json] is not a valid index definition: it needs")) << wrong;
  }
  EXPECT_THAT(pack(R"({"index": {"fields": ["a"], "fields": ["b"]}})"),
              HasSubstr("a.json] is not a valid JSON: an object has the name 'fields' twice"));
}

TEST(PeerProgram, RefusesMetadataWithANumberOutOfRange) {
  const auto folder = TemporaryFolder::Make("package").value();
  const std::string file = folder->path() + "/package";
  ASSERT_TRUE(
      WriteUserFile(file, PackArchive({{"metadata.json", R"({"label": "a", "commit": 12e4567})"}}).value(), 0600));
  EXPECT_THAT(OutcomeOfPeer({"lifecycle", "chaincode", "calculatepackageid", file}),
              HasSubstr("could not unmarshal metadata.json as json"));
}

TEST(PeerInput, KeepsEmptyArgumentsAndShowsNoPrivateText) {
  EXPECT_THAT(*ParseChaincodeArguments(R"({"ARGS":["",null,"a\u0000b"],"function":""})"),
              ElementsAre("", "", std::string("a\0b", 3)));
  EXPECT_EQ(ParseTransientMap(R"({"a":"c2Vj\ncmV0"})")->at("a"), "secret");
  EXPECT_THAT(ParseTransientMap(R"({"a":"secret)").error().message, ::testing::Not(HasSubstr("secret")));
}

TEST(PeerInput, TakesNullAndListsOfBytesAsTransientData) {
  EXPECT_EQ(ParseTransientMap("null").value().size(), 0U);
  EXPECT_EQ(ParseTransientMap(R"({"a":[104,255,null]})").value().at("a"), std::string("h\xff\0", 3));
  for (const char* wrong : {R"({"a":[256]})", R"({"a":[-1]})", R"({"a":[1.0]})", R"({"a":1})", R"({"a":{}})"}) {
    EXPECT_THAT(ParseTransientMap(wrong).error().message, HasSubstr("'a' is not base64 or a list of bytes")) << wrong;
  }
}

TEST(PeerInput, RefusesARepeatedNameInsteadOfDroppingItsFirstValue) {
  EXPECT_THAT(ParseChaincodeArguments(R"({"Args":["a"],"Args":["b"]})").error().message, HasSubstr("'Args' twice"));
  EXPECT_THAT(ParseTransientMap(R"({"a":"YQ==","a":"Yg=="})").error().message, HasSubstr("'a' twice"));
}

TEST(PeerInput, NamesTheCauseOfASyntaxError) {
  const auto complaint = [](const std::string& argument) {
    return ParseChaincodeArguments(R"({"Args":[")" + argument + R"("]})").error().message;
  };
  EXPECT_THAT(complaint("M\xfcller"), HasSubstr("byte 12 is not UTF-8"));
  EXPECT_THAT(complaint(R"(\ud800)"), HasSubstr("surrogate"));
  EXPECT_THAT(complaint("a\nb"), HasSubstr("line ends"));
  EXPECT_THAT(complaint(R"(C:\data)"), HasSubstr("backslash"));
  EXPECT_THAT(complaint(R"({"a":1})"), HasSubstr("quotes"));
}

TEST(PeerAddresses, HaveTheFormsOfGrpc) {
  for (const auto& [target, endpoint] : std::map<std::string, std::string>{{"a:1", "a:1"},
                                                                           {"dns:///a:1", "a:1"},
                                                                           {"DNS:a:1", "a:1"},
                                                                           {"passthrough:///a:1", "a:1"},
                                                                           {"dns:///a", "a:443"},
                                                                           {"dns:///::1", "[::1]:443"},
                                                                           {"dns:///[::1]:1", "[::1]:1"},
                                                                           {":1", "localhost:1"},
                                                                           {"dns:///:1", "localhost:1"},
                                                                           {"dns:7051", "dns:7051"},
                                                                           {"", ""}}) {
    EXPECT_EQ(EndpointOfTarget(target), endpoint);
  }
  for (const char* target : {"dns://a:1", "dns://10.0.0.1/a:1"}) {
    EXPECT_THAT(EndpointOfTarget(target).error().message, HasSubstr("DNS server"));
  }
  for (const char* name : {"a.b", "a.b:7050", "a.b:"}) EXPECT_EQ(HostOfOverride(name), "a.b");
  for (const char* name : {"::1", "[::1]", "[::1]:7050"}) EXPECT_EQ(HostOfOverride(name), "::1");
}

TEST(PeerLog, FillsPatternsInAsGoDoes) {
  LogFields fields{
      .nanoseconds = 120'000'000, .id = 26, .level = "ERROR", .module = "m", .function = "f", .message = "text"};
  const std::time_t seconds = 1'772'723'049;
  gmtime_r(&seconds, &fields.time);
  fields.time.tm_zone = "UTC";
  EXPECT_EQ(FormatLogLine(kDefaultLogPattern, fields), "2026-03-05 15:04:09.120 UTC 001a ERRO [m] f -> text");
  EXPECT_EQ(FormatLogLine("%{color:bold}%{time} %{id} %{level:-6s}|%{module:3s} %{other} 5%{", fields),
            "2026-03-05T15:04:09.12Z 26 ERROR |  m %{other} 5%{");
  fields.time.tm_gmtoff = -9000;
  fields.nanoseconds = 0;
  EXPECT_EQ(FormatLogLine("%{time:Mon Jan _2 3:04PM 1/2/06 05.999 -0700 Z07:00}", fields),
            "Thu Mar  5 3:04PM 3/5/26 09 -0230 -02:30");
  for (const char* wrong : {"%{message:q}", "%{id:s}", "%{level:99999999s}", "%{level:#s}"}) {
    EXPECT_THAT(FormatLogLine(wrong, fields).error().message, HasSubstr(wrong));
  }
}

TEST(PeerLog, FollowsThePatternOfTheVariableOrSaysWhyNot) {
  const auto logged = [](const char* pattern) {
    std::ostringstream lines;
    ClientLog({{"FABRIC_LOGGING_FORMAT", pattern}}, lines).Info("m", "f", "text");
    return lines.str();
  };
  EXPECT_EQ(logged("%{message}"), "text\n");
  EXPECT_THAT(logged("%{message:q}"), ::testing::AllOf(HasSubstr("FABRIC_LOGGING_FORMAT: the format of %{message:q}"),
                                                       HasSubstr("0002 INFO [m] f -> text\n")));
}

TEST(PeerOutput, EscapesAsGoDoes) {
  protos::Response response;
  response.set_payload("\x01\x7f\xff\xc3\xa9\xc2\x85\\\t\xc3");
  EXPECT_EQ(GoText(response), R"(payload:"\x01\x7f\xffé\u0085\\\t\xc3")");
  EXPECT_EQ(GoJson({{"a", "<&>\u2028"}}, false), R"({"a":"\u003c\u0026\u003e)"
                                                 "\u2028\"}");
  EXPECT_EQ(GoText(base::Status{base::StatusCode::kResourceExhausted, "large", ""}),
            "rpc error: code = ResourceExhausted desc = large");
}

TEST(PeerOutput, KeepsZeroAndFalseButNothingEmpty) {
  ::lifecycle::QueryApprovedChaincodeDefinitionResult approved;
  approved.set_collections("");
  EXPECT_EQ(GoJson(GoStruct(approved), false), R"({"sequence":0,"init_required":false})");
  approved.mutable_source()->mutable_unavailable();
  EXPECT_EQ(GoJson(GoStruct(approved)["source"], false), R"({"Type":{"Unavailable":{}}})");
}

TEST(ConnectionProfile, IsReadAsApplicationsHaveIt) {
  const std::string text = R"({"peers": {"p": {"url": "grpcs://a:1", "tlsCACerts": {"pem": "PEM"}}}, "channels": 1})";
  const auto peers = ReadConnectionProfile("\xef\xbb\xbf" + text, "", "p");
  ASSERT_TRUE(peers && peers->chosen.size() == 1);
  EXPECT_EQ(peers->chosen.front().address + " " + peers->chosen.front().root_pem, "a:1 PEM");
  EXPECT_TRUE(ReadConnectionProfile(text, "mychannel", "")->chosen.empty());
  EXPECT_TRUE(ReadConnectionProfile("peers: {p: {url: 'dns:///A:1'}}", "", "")->Names("a:1"));
  EXPECT_THAT(ReadConnectionProfile("peers: {p: {url: 'grpcs://'}}", "", "p").error().message, HasSubstr("with a url"));
  EXPECT_THAT(ReadConnectionProfile("channels: {c: {peers: [p]}}", "c", "").error().message,
              HasSubstr("endorsingPeer"));
  EXPECT_THAT(ReadConnectionProfile(text, "", "q").error().message, HasSubstr("peer 'q'"));
  EXPECT_THAT(ReadConnectionProfile("{", "", "p").error().message, HasSubstr("YAML"));
  EXPECT_THAT(ReadConnectionProfile("peers:\n\tp: 1\n", "", "p").error().message, HasSubstr("indented with a tab"));
}

}  // namespace
}  // namespace grapevine::tools
