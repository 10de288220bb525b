// What tests/peer cannot compare with Fabric's `peer`: where this one differs, and odd values.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "app/client/package_archive.h"
#include "app/command_line.h"
#include "app/peer/chaincode_input.h"
#include "app/peer/connection_profile.h"
#include "app/peer/go_format.h"
#include "app/peer/user_files.h"
#include "app/temporary_folder.h"

namespace grapevine::app {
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
  for (const char* wrong : {R"({"index": {"field": ["a"]}})", R"({"index": {"fields": [{"a": "down"}]}})",
                            R"({"index": {"fields": [{"a": -1}]}})", R"({"index": {"fields": "a"}})", "{}"}) {
    EXPECT_THAT(pack(wrong), HasSubstr("a.json] is not a valid index definition: it needs")) << wrong;
  }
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

TEST(PeerOutput, EscapesAsGoDoes) {
  protos::Response response;
  response.set_payload("\x01\x7f\xff\xc3\xa9\xc2\x85\\\t\xc3");
  EXPECT_EQ(GoText(response), R"(payload:"\x01\x7f\xffé\u0085\\\t\xc3")");
  EXPECT_EQ(GoJson({{"a", "<&>\u2028"}}, false), R"({"a":"\u003c\u0026\u003e\u2028"})");
  EXPECT_EQ(GoText(base::Status{base::StatusCode::kResourceExhausted, "large", ""}),
            "rpc error: code = ResourceExhausted desc = large");
}

TEST(ConnectionProfile, IsReadAsApplicationsHaveIt) {
  const std::string text = R"({"peers": {"p": {"url": "grpcs://a:1", "tlsCACerts": {"pem": "PEM"}}}, "channels": 1})";
  const auto peers = ReadConnectionProfile("\xef\xbb\xbf" + text, "", "p");
  ASSERT_TRUE(peers && peers->size() == 1);
  EXPECT_EQ(peers->front().address + " " + peers->front().root_pem, "a:1 PEM");
  EXPECT_TRUE(ReadConnectionProfile(text, "mychannel", "")->empty());
  EXPECT_THAT(ReadConnectionProfile(text, "", "q").error().message, HasSubstr("peer 'q'"));
  EXPECT_THAT(ReadConnectionProfile("{", "", "p").error().message, HasSubstr("YAML"));
  EXPECT_THAT(ReadConnectionProfile("peers:\n\tp: 1\n", "", "p").error().message, HasSubstr("indented with a tab"));
}

}  // namespace
}  // namespace grapevine::app
