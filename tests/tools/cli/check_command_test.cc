// What `grapevine node check` prints and returns.
#include "cli/check_command.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>
#include <string>

#include "runtime/key_exchange_check.h"
#include "support/listener.h"
#include "support/peer_folder.h"

namespace grapevine::tools {
namespace {

using test::PeerFolder;

std::string File() {
  std::string text = R"(
peer:
  localMspId: Org1MSP
  mspConfigPath: msp
  fileSystemPath: data
  address: peer0.org1.example.com:PORT
  listenAddress: 127.0.0.1:PORT
  deliveryclient: {blockGossipEnabled: false}
  gossip: {externalEndpoint: peer0.org1.example.com:7051}
  tls:
    enabled: true
    cert: {file: tls/server.crt}
    key: {file: tls/server.key}
    rootcert: {file: tls/ca.crt}
  profile: {enabled: false}
grapevine: {admin: {socket: /tmp/admin.sock}}
vm: {endpoint: "unix:///no/docker.sock"}
)";
  const std::string port = std::to_string(test::FreePort());
  while (text.contains("PORT")) text.replace(text.find("PORT"), 4, port);
  return text;
}

// Whether this note appears depends on the system's OpenSSL.
std::vector<config::ConfigFinding> KeyExchangeNotes() {
  config::Configuration configuration;
  configuration.tls.enabled = true;
  return runtime::CheckKeyExchange(configuration);
}

// Returns the end of the output for a file with one note of its own.
std::string LastLines(const std::string& path, const std::string& counts) {
  const auto notes = KeyExchangeNotes();
  const std::string summary = path + ": " + counts;
  return notes.empty() ? summary + ", 1 note\n" : "note    " + ToString(notes.at(0)) + "\n" + summary + ", 2 notes\n";
}

struct CheckRun {
  explicit CheckRun(const CheckOptions& options) {
    std::ostringstream out_stream, err_stream;
    status = RunNodeCheck(options, out_stream, err_stream);
    out = out_stream.str();
    err = err_stream.str();
  }
  int status;
  std::string out, err;
};

TEST(CheckCommandTest, AGoodConfigurationHasNoError) {
  const PeerFolder folder;
  folder.Write("core.yaml", File());
  const CheckRun run({.config = folder / "core.yaml", .json = false, .environment = {}});
  EXPECT_EQ(run.out,
            "note    not applicable = peer.profile: have no effect here, and ignoring them allows nothing more and "
            "changes no result; remove them if you like\n" +
                LastLines(folder / "core.yaml", "0 errors, 0 warnings"));
  EXPECT_EQ(run.err, "");
  EXPECT_EQ(run.status, 0);
}

TEST(CheckCommandTest, ErrorsComeFirstAndMakeItFail) {
  const PeerFolder folder;
  folder.Write("core.yaml", File());
  const CheckRun run({.config = folder.path(),
                      .json = false,
                      .environment = {{"CORE_PEER_TLS_CERT_FILE", "none"}, {"CORE_PEER_GOSIP_ORGLEADER", "true"}}});
  const std::string none = folder / "none";
  EXPECT_EQ(run.out,
            "error   peer.tls.cert.file = " + none + ": cannot read the certificate '" + none +
                "': No such file or directory; it must be a PEM certificate\n"
                "warning PEER.GOSIP.ORGLEADER = true: no such key, nothing reads it; the nearest known key is "
                "peer.gossip.orgLeader\n"
                "note    not applicable = peer.profile: have no effect here, and ignoring them allows nothing more "
                "and changes no result; remove them if you like\n" +
                LastLines(folder / "core.yaml", "1 error, 1 warning"));
  EXPECT_EQ(run.status, 1);
}

TEST(CheckCommandTest, WarnsOfTheProcessorLimitOfGo) {
  const PeerFolder folder;
  folder.Write("core.yaml", File());
  const CheckRun run({.config = folder.path(), .json = false, .environment = {{"GOMAXPROCS", "2"}}});
  EXPECT_TRUE(run.out.starts_with("warning GOMAXPROCS = 2: has no effect")) << run.out;
  EXPECT_EQ(run.status, 0);
}

TEST(CheckCommandTest, PrintsJson) {
  const PeerFolder folder;
  folder.Write("core.yaml", File());
  const CheckRun run({.config = folder.path(), .json = true, .environment = {{"CORE_PEER_LOCALMSPTYPE", "idemix"}}});
  const auto json = nlohmann::json::parse(run.out);
  EXPECT_EQ(json["file"], folder / "core.yaml");
  EXPECT_EQ(json["errors"], 1);
  EXPECT_EQ(json["warnings"], 0);
  EXPECT_EQ(json["notes"], 1 + KeyExchangeNotes().size());
  ASSERT_EQ(json["findings"].size(), 2 + KeyExchangeNotes().size());
  EXPECT_EQ(json["findings"][0], (nlohmann::json{{"severity", "error"},
                                                 {"key", "peer.localMspType"},
                                                 {"value", "idemix"},
                                                 {"rule", "is a kind of MSP that is not supported"},
                                                 {"remedy", "set it to bccsp"}}));
  EXPECT_EQ(run.status, 1);
}

TEST(CheckCommandTest, ShowsTheSettingsAndOnlyWarnsOfARetiredVariable) {
  const PeerFolder folder;
  folder.Write("core.yaml", File());
  CheckOptions options{
      .config = folder.path(), .environment = {{"CORE_GRAPEVINE_COMPATIBILITY", "0.5"}}, .shows_settings = true};
  const CheckRun run(options);
  EXPECT_TRUE(run.out.contains("\nledger.state.totalQueryLimit = 100000 (default)\n")) << run.out;
  EXPECT_TRUE(run.out.contains("grapevine.compatibility") && !run.out.contains("GRAPEVINE.COMPATIBILITY")) << run.out;
  EXPECT_TRUE(run.out.contains("is retired: all peers have the same defaults")) << run.out;
  EXPECT_EQ(run.status, 0);
  options.json = true;
  EXPECT_EQ(nlohmann::json::parse(CheckRun(options).out)["settings"]["grapevine.relay.enabled"],
            (nlohmann::json{{"value", "false"}, {"source", "default"}}));
}

TEST(CheckCommandTest, ShowsTheAdminSocketOfASharedFolder) {
  const PeerFolder folder;
  folder.Write("core.yaml", File());
  const CheckRun run({.config = folder.path(),
                      .environment = {{"CORE_GRAPEVINE_SHAREDDATAFOLDER", "true"},
                                      {"CORE_GRAPEVINE_ADMIN_SOCKET", folder / "data/grapevine/admin.sock"}},
                      .shows_settings = true});
  EXPECT_TRUE(run.out.contains("/grapevine-node/grapevine/admin.sock (variable)\n")) << run.out;
}

TEST(CheckCommandTest, AMissingFileIsNamed) {
  const PeerFolder folder;
  const CheckRun run({.config = folder / "none.yaml", .json = false, .environment = {}});
  EXPECT_EQ(run.out, "");
  EXPECT_EQ(run.err,
            "Error: cannot read the configuration '" + folder / "none.yaml" + "': No such file or directory\n");
  EXPECT_EQ(run.status, 1);
}

TEST(CheckCommandTest, NotesWhatKeepsOthersFromSeeingTheNode) {
  const PeerFolder folder;
  folder.Write("core.yaml", File());
  const std::string name(64, 'x');  // too long for DNS, so that no server is asked
  const CheckRun run({.config = folder.path(),
                      .json = false,
                      .environment = {{"CORE_PEER_GOSSIP_BOOTSTRAP", name + ":7051"},
                                      {"CORE_PEER_GOSSIP_EXTERNALENDPOINT", ""},
                                      {"CORE_GRAPEVINE_EMPTYVARIABLESCLEAR", "true"}}});
  EXPECT_TRUE(run.out.contains("note    peer.gossip.externalEndpoint is not set")) << run.out;
  EXPECT_TRUE(run.out.contains("cannot resolve host '" + name)) << run.out;
  EXPECT_EQ(run.status, 0);
}

}  // namespace
}  // namespace grapevine::tools
