// `grapevine dev init`: what it finds in the example projects of tests/data/projects, and in small ones made here.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "cli/commands.h"
#include "cli/init_command.h"
#include "cli/invented_projects.h"
#include "client/collections_file.h"
#include "dev/chaincode_choice.h"
#include "dev/dev_files.h"
#include "dev/dev_network.h"
#include "dev/plan_file.h"
#include "project/application_evidence.h"
#include "project/compose.h"
#include "project/crypto_config.h"
#include "project/find_network.h"
#include "project/plan_text.h"

namespace grapevine::tools::project {
namespace {

using nlohmann::json;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

json OrNull(const std::string& text) { return text.empty() ? json() : json(text); }

json NodesOf(const std::vector<DevNode>& nodes, const std::string& msp_id) {
  json ports = json::object();
  for (const DevNode& node : nodes) {
    if (node.msp_id == msp_id) ports[node.name] = node.port == 0 ? json() : json(node.port);
  }
  return ports;
}

// Describes an organisation as plan.json does. The CA at a free port is the one that the network adds.
json Described(const DevPlan& plan, const DevOrganization& organization) {
  json ca;
  if (const auto& own = organization.ca; own && own->port != 0) {
    ca = {{"name", own->name},
          {"port", own->port},
          {"tls", own->has_tls},
          {"admin", own->admin},
          {"home", OrNull(own->home)},
          {"affiliations", own->affiliations},
          {"allow_remove", own->allows_removal}};
  }
  return {{"msp_id", organization.msp_id},
          {"folder", organization.folder},
          {"node_ous", organization.has_node_ous},
          {"peers", NodesOf(plan.peers, organization.msp_id)},
          {"orderers", NodesOf(plan.orderers, organization.msp_id)},
          {"users", organization.users},
          {"ca", ca},
          {"key_file", organization.key_file}};
}

json AsSet(const json& list) { return list.get<std::set<std::string>>(); }

void ExpectChannels(const DevPlan& plan, const json& expected) {
  ASSERT_EQ(plan.channels.size(), expected.size());
  for (std::size_t i = 0; i < expected.size(); ++i) {
    const DevChannel& channel = plan.channels[i];
    EXPECT_EQ(OrNull(channel.profile), expected[i]["profile"]);
    EXPECT_EQ(AsSet(channel.members), expected[i]["members"]);
    if (expected[i]["name"].is_null()) continue;
    EXPECT_EQ(json(channel.name), expected[i]["name"]);
    std::set<std::string> peers(channel.peers.begin(), channel.peers.end());
    for (const DevNode& peer : plan.peers) {
      if (channel.peers.empty() && std::ranges::count(channel.members, peer.msp_id) > 0) peers.insert(peer.name);
    }
    EXPECT_EQ(json(peers), expected[i]["peers"]);
  }
}

void ExpectChaincodes(const DevPlan& plan, const json& expected) {
  ASSERT_EQ(plan.chaincodes.size(), expected.size());
  for (std::size_t i = 0; i < expected.size(); ++i) {
    const DevDefinition& chaincode = plan.chaincodes[i];
    const json& wanted = expected[i];
    EXPECT_EQ(json({chaincode.name, chaincode.channel, chaincode.source, chaincode.is_init_required}),
              json({wanted["name"], wanted["channel"], wanted["path"], wanted["init_required"]}));
    EXPECT_EQ(chaincode.policy.value_or(""),
              wanted["policy"].is_null() ? "" : ParseApplicationPolicy(wanted["policy"]).value());
    EXPECT_EQ(chaincode.collections.value_or(""),
              wanted["collections"].empty() ? "" : ParseCollections(wanted["collections"].dump()).value());
  }
}

TEST(DevInit, TheFileForEachExampleIsReadAsItsExpectedPlan) {
  for (const char* name : {"auditors", "bakery", "ballot", "clinic", "harbour", "library", "orchard"}) {
    SCOPED_TRACE(name);
    json expected = json::parse(ContentOf(kExampleProjects / name / "expected/plan.json"));
    Texts texts = FilesOfExample(name);
    for (const json& chaincode : expected["chaincodes"]) texts[chaincode["path"].get<std::string>() + "/source"];
    const DevPlan plan = PlanFor(texts);
    EXPECT_EQ(json(FindNetwork(InMemory(texts)).value().source), expected["source"]);
    EXPECT_EQ(json({plan.has_tls, plan.has_couchdb_rules}), json({expected["tls"], expected["couchdb"]}));
    json found;
    json wanted;
    for (const DevOrganization& one : plan.organizations) found[one.msp_id] = Described(plan, one);
    for (json& one : expected["organizations"]) {
      if (!one["ca"].is_null()) one["ca"]["affiliations"] = AsSet(one["ca"]["affiliations"]);
      wanted[one["msp_id"].get<std::string>()] = one;
    }
    EXPECT_EQ(json::diff(wanted, found).dump(), "[]");
    ExpectChannels(plan, expected["channels"]);
    ExpectChaincodes(plan, expected["chaincodes"]);
  }
}

TEST(DevInit, AProjectWithoutFilesGetsTheTestNetworkAsItsScriptStartsIt) {
  const json expected = json::parse(ContentOf(kExampleProjects / "tickets/expected/plan.json"))["in_scripts"];
  const DevPlan plan = PlanFor(FilesOfExample("tickets", {{"chaincode/package.json", kNodePackage}}));
  json peers;
  json authorities;
  for (const DevNode& peer : plan.peers) peers[peer.name] = peer.port;
  for (const DevOrganization& one : plan.organizations) authorities[one.ca->name] = one.ca->port;
  EXPECT_EQ(peers, expected["peers"]);
  EXPECT_EQ(authorities, expected["cas"]);
  EXPECT_TRUE(plan.has_couchdb_rules);
  ASSERT_EQ(plan.chaincodes.size(), 1U);
  EXPECT_EQ(plan.chaincodes[0].name + "@" + plan.chaincodes[0].channel, "seats@tickets");
  EXPECT_EQ(plan.chaincodes[0].policy, ParseApplicationPolicy(expected["chaincodes"][0]["policy"]).value());
}

TEST(DevInit, AChannelIsNamedByALiteralInAScriptOrElseAfterItsProfile) {
  for (const auto& [example, name] : Texts{{"bakery", "bread"},
                                           {"clinic", "records"},
                                           {"harbour", "cargo"},
                                           {"ballot", "mychannel"},
                                           {"auditors", "reports-2026"}}) {
    EXPECT_EQ(PlanFor(FilesOfExample(example)).channels.at(0).name, name);
  }
  EXPECT_THAT(WrittenFor(FilesOfExample("bakery")), HasSubstr("# GUESS: the name is that of network/up.sh:4.\n"));
  const DevPlan plan = PlanFor(FilesOfExample("auditors", {{"deploy/channels.sh",
                                                            "configtxgen -profile Fees \\\n  -channelID money\n"
                                                            "# configtxgen -profile Reports -channelID old\n"}}));
  ASSERT_EQ(plan.channels.size(), 1U);
  EXPECT_EQ(plan.channels[0].name + " " + plan.channels[0].profile, "money Fees");
}

TEST(DevInit, ChaincodesAreFoundByTheirLibrariesAndNamedByScripts) {
  Texts texts = {{"cars/go/go.mod", kGoModule},
                 {"cars/go/cmd/main.go", kGoMain},
                 {"bikes/package.json", kNodePackage},
                 {"boats/pom.xml", "<artifactId>fabric-chaincode-shim</artifactId>"},
                 {"server/go.mod", "require github.com/hyperledger/fabric-chaincode-go v0.6.0 // indirect\n"},
                 {"server/main.go", kGoMain}};
  EXPECT_THAT(ChaincodesFor(texts),
              ElementsAre("bikes@mychannel=bikes", "boats@mychannel=boats", "cars@mychannel=cars/go/cmd"));
  texts["run.sh"] =
      "./network.sh deployCC -c one -ccn fleet -ccp ./cars/go -cci Init\n"
      "./network.sh deployCC -c two -ccn fleet -ccp /home/ann/project/cars/go\n"
      "./network.sh deployCC -c one -ccn $NAME -ccp boats\n";
  EXPECT_THAT(ChaincodesFor(texts), ElementsAre("fleet@one=cars/go/cmd", "fleet@two=cars/go/cmd"));
  EXPECT_THAT(PlanFor(texts).chaincodes[0].calls.at(0).arguments, ElementsAre("Init"));
  EXPECT_THAT(WrittenFor(texts), HasSubstr("  # - {name: boats, channel: one, path: boats}\n"));
}

TEST(DevInit, APolicyOrCollectionsThatCouldNotBeCommittedAreLeftOut) {
  Texts texts = {{"cc/package.json", kNodePackage},
                 {"cc/collections.json", R"j([{"name": "a", "policy": "OR('Org1MSP.member')", "maxPeerCount": 1}])j"},
                 {"up.sh", "./network.sh deployCC -ccn cc -ccep \"OR('Org7MSP.peer')\""}};
  EXPECT_EQ(PlanFor(texts).chaincodes.at(0).collections_file, "cc/collections.json");
  texts = Replaced(texts, "cc/collections.json", "Org1", "Org7");
  const DevDefinition chaincode = PlanFor(texts).chaincodes.at(0);
  EXPECT_FALSE(chaincode.policy);
  EXPECT_EQ(chaincode.collections_file, "");
  EXPECT_EQ(chaincode.collections, "") << "the start must not take the file by default";
  EXPECT_THAT(WrittenFor(texts), HasSubstr("GAP: the policy OR('Org7MSP.peer') does not fit"));
}

TEST(DevInit, AMistakeInTheNetworksFileIsAnErrorAndOneInAnotherFileAComment) {
  const Texts bakery = FilesOfExample("bakery");
  EXPECT_THAT(WrittenFor(Replaced(bakery, "network/configtx.yaml", "1500ms", "soon")),
              StartsWith("network/configtx.yaml:53: BatchTimeout: 'soon'"));
  EXPECT_THAT(WrittenFor(Replaced(bakery, "network/configtx.yaml", "ANY Readers", "Readers")),
              StartsWith("network/configtx.yaml:38: Readers"));
  EXPECT_THAT(
      WrittenFor(Replaced(FilesOfExample("library"), "fablo-config.yaml", "- {name: School,", "- {name: Skool,")),
      StartsWith("fablo-config.yaml:13: name: 'Skool' is not in orgs"));
  const Texts without_compose = Replaced(bakery, "network/docker-compose.yaml", "base.yaml", "gone.yaml");
  EXPECT_THAT(WrittenFor(without_compose),
              HasSubstr("GAP: a file is ignored. network/docker-compose.yaml:10: extends"));
  EXPECT_EQ(PlanFor(without_compose).peers.size(), 3U);
}

TEST(DevInit, VariablesThatOnlyAScriptSetsAreGaps) {
  const Texts texts = FilesOfExample("auditors", {{"deploy/.env", "WEST_PORT=8051"}});
  EXPECT_THAT(WrittenFor(texts), HasSubstr("GAP: nothing sets the variable"));
  EXPECT_THAT(WrittenFor(texts), HasSubstr("TODO: the CA's administrator comes from a variable"));
  EXPECT_EQ(PlanFor(texts).organizations.at(1).ca.value().admin, "admin:adminpw");
}

TEST(DevInit, OtherNetworksAreNamedAndLaterOrganisationsAreInNoChannel) {
  Texts texts = FilesOfExample("bakery");
  texts["old/v1/configtx.yaml"] = FilesOfExample("harbour").at("configtx.yaml");
  texts["network/add/configtx.yaml"] =
      "Organizations: [{Name: Cafe, ID: CafeMSP, MSPDir: ../crypto-config/peerOrganizations/cafe.test/msp,\n"
      "                 AnchorPeers: [{Host: peer0.cafe.test, Port: 7051}]}]";
  const DevPlan plan = PlanFor(texts);
  EXPECT_THAT(plan.channels.at(0).members, Not(Contains("CafeMSP")));
  EXPECT_EQ(NodesOf(plan.peers, "CafeMSP").dump(), R"({"peer0.cafe.test":null})");
  EXPECT_THAT(WrittenFor(texts), HasSubstr("GAP: another node has port 7051 too"));
  EXPECT_THAT(WrittenFor(texts), HasSubstr("old/v1/configtx.yaml."));
  EXPECT_THAT(WrittenFor(texts, "old/v1/configtx.yaml"), HasSubstr("msp_id: DockMSP"));
}

TEST(DevInit, ALaterOrganisationIsAMemberOfTheChannelToWhichAScriptAddsIt) {
  Texts texts = FilesOfExample("bakery");
  texts["network/addCafe/configtx.yaml"] =
      "Organizations: [{Name: Cafe, ID: CafeMSP, MSPDir: ../crypto-config/peerOrganizations/cafe.test/msp,\n"
      "                 AnchorPeers: [{Host: peer0.cafe.test, Port: 17051}]}]";
  texts["network/addCafe/addCafe.sh"] = "println addCafe.sh up\n";
  for (const char* call : {"./addCafe.sh down", "./addCafe.sh up -c cake", "./addBar.sh up", "up"}) {
    texts["start.sh"] = call;
    EXPECT_THAT(WrittenFor(texts), HasSubstr("GAP: CafeMSP is in no channel")) << call;
  }
  for (const char* call : {"./addCafe.sh up -c bread -ca", "addCafe/addCafe.sh up; addCafe.sh up"}) {
    texts["start.sh"] = call;
    EXPECT_THAT(PlanFor(texts).channels.at(0).members, Contains("CafeMSP").Times(1)) << call;
    EXPECT_THAT(WrittenFor(texts), HasSubstr("GUESS: start.sh:1 adds it to the channel bread.")) << call;
    EXPECT_THAT(WrittenFor(texts), Not(HasSubstr("is in no channel"))) << call;
  }
}

TEST(DevInit, ACommittedProfileIsRenewedIfTheApplicationOpensIt) {
  const Texts texts = {{"api/app.js", "const profile = require('./connection-org2.json');"},
                       {"api/connection-org2.json", "{}"},
                       {"cli/connection-org1.yaml", ""}};
  EXPECT_THAT(PlanFor(texts).profiles, ElementsAre(::testing::Field(&DevCopy::to, "api/connection-org2.json")));
  EXPECT_TRUE(PlanFor(texts).copies.empty());
  EXPECT_THAT(WrittenFor(texts), HasSubstr("  # - cli/connection-org1.yaml\n"));
}

ApplicationEvidence EvidenceInSource(const std::string& source) {
  Notes notes;
  return ReadApplications(InMemory({{"app.js", source}}), {}, notes);
}

TEST(DevInit, ASourceFileIsReadForOneWordOfARule) {
  EXPECT_TRUE(EvidenceInSource("ca = HFCAClient.createNewInstance(url, null);").uses_ca);
  for (const char* source :
       {"buildCAClient(sdk, profile, 'ca.mill');", "ca = profile.certificateAuthorities['ca.mill'];"})
    EXPECT_THAT(EvidenceInSource(source).ca_keys, ElementsAre(::testing::Field(&Candidate::value, "ca.mill")))
        << source;
  EXPECT_EQ(EvidenceInSource("const file = 'msp/signcerts/cert.pem';").paths.size(), 1U);
  EXPECT_EQ(EvidenceInSource("const AFFILIATION = 'mill.sales';").affiliations.size(), 1U);
  for (const std::string option : {"--id.attrs", "--init-required", "-ccep"})
    EXPECT_EQ(EvidenceInSource("run('" + option + "', more);").unread_options.size(), 1U) << option;
}

TEST(DevInit, ASourceFileWithoutAWordOfFabricSaysNothing) {
  const ApplicationEvidence evidence = EvidenceInSource("db = require('./dbConnection.json'); registerUser('j.doe');");
  EXPECT_TRUE(evidence.paths.empty());
  EXPECT_TRUE(evidence.affiliations.empty());
}

TEST(DevInit, NoFolderLiesOutsideTheProjectAndTextsStayTexts) {
  Texts texts = Replaced(FilesOfExample("bakery"), "network/configtx.yaml",
                         "MSPDir: crypto-config/peerOrganizations/mill", "MSPDir: ../../keys/mill");
  texts = Replaced(texts, "network/configtx.yaml",
                   "Profiles:\n  Bread:", "\"x\\ntls: false\": 1\nProfiles:\n  \"a\\n#: [\":");
  const DevPlan plan = PlanFor(texts);
  EXPECT_EQ(plan.organizations.at(1).folder, "organizations/peerOrganizations/mill.bakery.test");
  EXPECT_EQ(plan.channels.at(0).profile, "a\n#: [");
  EXPECT_THAT(WrittenFor(texts), Not(HasSubstr("\ntls: false")));
}

TEST(ComposeFiles, VariablesPortsAndServicesOfOneNameAreReadAsComposeDoes) {
  const auto files = InMemory({{"n/.env", "export A=1 # one\r\nB='$A'\nC=\"${A}0\"\nEMPTY=\n"},
                               {"n/c.yaml",
                                "services:\n"
                                "  s:\n"
                                "    image: $B $$A ${C} ${EMPTY-x}${EMPTY:-${NO:-y}} ${A:+z}\n"
                                "    ports: [7051, '[::1]:8000-8002:7000-7002', 1:2/udp]\n"}});
  const ComposeService service = ReadCompose(files, {{"n/c.yaml"}}).value().at(0);
  EXPECT_EQ(service.image, "$A $A 10 y z");
  EXPECT_EQ(std::tuple(service.HostPort(7051), service.HostPort(7002), service.HostPort(2)), std::tuple(0, 8002, 0));
  ComposeService other = service;
  ComposeService third = service;
  other.container_name = "b";
  third.container_name = "c";
  EXPECT_EQ(MergeServices({service, other, third}).size(), 2U);
}

TEST(ComposeFiles, CirclesAndGrowingVariablesAreRefused) {
  const auto problem = [](const Texts& texts) { return ReadCompose(InMemory(texts), {{"c.yaml"}}).error().message; };
  EXPECT_THAT(problem({{"c.yaml", "services: {a: {extends: b}, b: {extends: a}}"}}), StartsWith("c.yaml:1: extends"));
  std::string doubling = "A=xxxxxxxx\n";
  for (int i = 0; i < 40; ++i) doubling += "A=$A$A\n";
  EXPECT_THAT(problem({{".env", doubling}, {"c.yaml", "services: {}"}}), HasSubstr("more than 16 MB"));
}

TEST(CryptoConfig, ATemplateOrCountThatCannotBeUsedNamesItsLine) {
  const auto problem = [](const char* line) {
    return ReadCryptoConfig(std::string("PeerOrgs:\n- Domain: a.test\n  ") + line, "c.yaml").error().message;
  };
  EXPECT_THAT(problem("Template: {Count: 1, Hostname: '{{len .Domain}}'}"),
              StartsWith("c.yaml:3: Hostname: the template"));
  EXPECT_EQ(problem("Template: {Count: 1000000}"), "c.yaml:3: Count: '1000000' is not a number from 0 to 200");
}

class DevInitCommand : public ::testing::Test {
 protected:
  DevInitCommand() {
    for (const auto& [path, text] : FilesOfExample("bakery")) Put(path, text);
  }

  void Put(const std::string& path, const std::string& text) const {
    ASSERT_TRUE(PutFile(folder_.path() / path, text));
  }
  std::string File() const { return ContentOf(folder_.path() / kPlanFileName); }
  std::string Run(const InitOptions& options = {}) const {
    const std::filesystem::path before = std::filesystem::current_path();
    std::filesystem::current_path(folder_.path());
    std::ostringstream out;
    const auto done = InitProject(options, out);
    std::filesystem::current_path(before);
    return done ? out.str() : done.error().message;
  }

  ScratchFolder folder_;
};

TEST(DevInit, EachExampleStartsAsItIsWrittenAndAUserReadsItsChannel) {
  const runtime::ThrowawayData throwaway;
  for (const char* name : {"auditors", "bakery", "ballot", "clinic", "harbour", "library", "orchard", "tickets"}) {
    SCOPED_TRACE(name);
    const ScratchFolder folder;
    std::filesystem::copy(kExampleProjects / name / "project", folder.path(), std::filesystem::copy_options::recursive);
    std::ostringstream terminal;
    ASSERT_TRUE(InitProject({.folder = folder.path()}, terminal));
    runtime::EventLoop loop;
    Waiter waiter(loop);
    const auto network = DevNetwork::Start(waiter, {.wishes = {.folder = folder.path(), .first_port = 0}}, terminal);
    ASSERT_TRUE(network) << network.error().message;
    const DevChannel& channel = (*network)->setup().plan.channels.front();
    const auto client = (*network)->Connect(channel.members.back(), "");
    ASSERT_TRUE(client) << client.error().message;
    const auto info = (*client)->Evaluate(
        {.channel = channel.name, .chaincode = "qscc", .arguments = {"GetChainInfo", channel.name}});
    EXPECT_TRUE(info) << info.error().message;
  }
}

TEST_F(DevInitCommand, AnEditedFileIsReplacedOnlyOnRequest) {
  const std::string printed = Run({.only_prints = true});
  EXPECT_EQ(File(), "");
  EXPECT_THAT(Run(), HasSubstr("organisations  OrdererMSP, MillMSP, ShopMSP\n"));
  EXPECT_EQ(File(), printed);
  EXPECT_THAT(Run(), HasSubstr("is up to date"));
  Put(kPlanFileName, "# mine\n");
  EXPECT_THAT(Run(), HasSubstr("--force replaces it"));
  EXPECT_EQ(File(), "# mine\n");
  EXPECT_THAT(Run({.overwrites = true}), StartsWith("Wrote"));
  EXPECT_EQ(File(), printed);
}

TEST_F(DevInitCommand, OnlyWhatWillStopTheApplicationIsPrinted) {
  Put("cc/package.json", kNodePackage);
  EXPECT_THAT(Run(), Not(HasSubstr("grapevine-dev.yaml:")));
  EXPECT_THAT(File(), HasSubstr("GUESS"));
  Put("api/wallet/an-administrator-of-the-mill/admin.id", "CERTIFICATE");
  EXPECT_THAT(Run({.overwrites = true}),
              ::testing::ContainsRegex("\ngrapevine-dev.yaml:[0-9]+: the peers refuse .*enrol.*of-the-mill.\nStart"));
}

TEST_F(DevInitCommand, KeysAreNamedAndTheCopyOfAScriptThatNothingRunsIsProposed) {
  const std::string mill = "network/crypto-config/peerOrganizations/mill.bakery.test";
  Put("up.sh", "cp " + mill + "/connection-mill.json api/mill.json");
  Put("other.sh", "ssh far /opt/up.sh");
  EXPECT_THAT(Run(), ::testing::AllOf(HasSubstr(" " + mill + "\n"), HasSubstr("if you use up.sh, remove the #")));
  EXPECT_THAT(File(), HasSubstr("# - {from: " + mill + "/connection-mill.json, to: api/mill.json}"));
}

TEST_F(DevInitCommand, LinksAndLibrariesAreNeitherReadNorWrittenThrough) {
  const ScratchFolder outside;
  ASSERT_TRUE(PutFile(outside.path() / "package.json", kNodePackage));
  std::filesystem::create_symlink(outside.path(), folder_.path() / "linked");
  std::filesystem::create_symlink(outside.path() / "package.json", folder_.path() / kPlanFileName);
  Put("node_modules/a/package.json", kNodePackage);
  EXPECT_THAT(Run(), HasSubstr("--force replaces it"));
  EXPECT_THAT(Run({.overwrites = true}), HasSubstr("chaincodes     none\n"));
  EXPECT_EQ(ContentOf(outside.path() / "package.json"), kNodePackage);
  EXPECT_THAT(File(), HasSubstr("linked: is a link that leaves the project"));
  EXPECT_THAT(Run({.source = outside.path() / "package.json"}), HasSubstr("the project has no such file"));
}

TEST_F(DevInitCommand, ALinkedEnvFileIsReadAndALargeFileIsNamed) {
  Put(".settings/ports", "PORT: 7777\n");
  std::filesystem::create_symlink("../.settings/ports", folder_.path() / "network/.env");
  Put("network/docker-compose.yaml",
      "services: {p: {image: grapevine, ports: ['$PORT:7051'], environment: [CORE_PEER_LOCALMSPID=MillMSP]}}");
  Put("large.sh", std::string(2 << 20, '#'));
  EXPECT_THAT(Run({.only_prints = true}),
              ::testing::AllOf(HasSubstr("p: 7777\n"), HasSubstr("large.sh: is larger than 1 MB")));
}

TEST_F(DevInitCommand, AFileInAHiddenFolderIsSourcedAndIsNotOverwrittenByACopy) {
  Put(".settings/env.sh", "TO=.settings\n");
  Put(".settings/mine.json", "{}");
  Put("copy.sh",
      ". .settings/env.sh\nfor n in mine new; do\n"
      "cp network/crypto-config/peerOrganizations/mill.bakery.test/connection-mill.json $TO/$n.json; done");
  Run();
  const auto plan = ParsePlanFile(File(), kPlanFileName);
  ASSERT_TRUE(plan);
  ASSERT_EQ(plan->copies.size(), 1U);
  EXPECT_EQ(plan->copies[0].to, ".settings/new.json");
  Put(".settings/new.json", "{}");
  EXPECT_THAT(Run(), HasSubstr("is up to date"));
}

TEST_F(DevInitCommand, AFolderWithTheKeysOfAnotherNetworkIsAvoidedEveryTime) {
  const std::string mill = "network/crypto-config/peerOrganizations/mill.bakery.test";
  Put(mill + "/ca/priv_sk", "key");
  const std::string first = Run({.only_prints = true});
  EXPECT_THAT(first, HasSubstr("folder: grapevine-keys/" + mill + "\n"));
  // The network has run, and has made these.
  for (const std::string& folder : {std::string("grapevine-dev"), "grapevine-keys/" + mill + "/ca",
                                    std::string("network/crypto-config/peerOrganizations/shop.bakery.test/ca")}) {
    Put(folder + "/file", "made");
  }
  EXPECT_EQ(Run({.only_prints = true}), first);
}

}  // namespace
}  // namespace grapevine::tools::project
