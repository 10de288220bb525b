// How `grapevine dev init` follows scripts, reads applications and Compose files, and weighs what they say.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/invented_projects.h"
#include "project/application_evidence.h"
#include "project/script_commands.h"

namespace grapevine::tools::project {
namespace {

// Expects each part in the written file, whose comments are unwrapped. A part that begins with ! must be absent.
void ExpectWritten(const Texts& texts, const Words& parts) {
  const std::string written = WrittenFor(texts);
  EXPECT_TRUE(ParsePlanFile(written, kPlanFileName)) << written;
  const std::string text = ReplaceAll(ReplaceAll(written, "\n#   ", " "), "\n  #   ", " ");
  for (const std::string& part : parts) {
    EXPECT_TRUE(part.starts_with('!') ? !text.contains(part.substr(1)) : text.contains(part)) << part << "\n" << text;
  }
}

Texts BakeryWith(Texts texts) {
  texts.emplace("cc/package.json", kNodePackage);
  return FilesOfExample("bakery", std::move(texts));
}

TEST(InitScripts, LiteralValuesAreFollowedAndOthersStayUnknown) {
  const Texts cases = {
      {"for o in org{1..2} {a,b}.test; do peer $o; done", "org1,org2,a.test,b.test,"},
      {"IFS=: read -r a b c d <<< x::z; peer $a \"$b\" $c $d $(echo x::z | cut -d: -f3)", "x,,z,z,"},
      {"L=(a b c); set -- \"${L[@]:1}\"; peer $1 $#", "b,2,"},
      {"sudo -u me podman exec --tty cli bash -eo pipefail -c 'command peer a'; command -v peer", "a,"},
      {"docker run --rm --entrypoint peer tools a", "a,"},
      {"A='x y'; peer $A \"$A\" '$A' ${B:-d} $B 2>&1 >log # no", "x,y,x y,$A,d,${B},"},
      {"f() { local A=$1; shift; peer $A \"$@\"; }; A=o; f a 'b c'; peer $A", "a,b c,o,"},
      {"for i in {1..2}; do peer $((7051 + (i - 1) * 2000)); done", "7051,9051,"},
      {"for ((i=0; i<3; ++i)); do [ $i -eq 1 ] && continue; peer $i; done", "0,2,"},
      {"L=(a:1\n b:2); for e in \"${L[@]}\"; do IFS=: read -r n p <<< \"$e\"; peer ${n^} ${e##*:}$p; done",
       "A,11,B,22,"},
      {"f() { while [[ $# -ge 1 ]]; do case $1 in -c|-C) C=$2; shift;; esac; shift; done; }; f -x -c n; peer $C", "n,"},
      {"A=1; if ping; then A=2; exit; fi; peer $A; if [ $A = 2 ]; then peer no; else peer yes; fi", "1,yes,"},
      {"cat <<END\npeer no\nEND\nA=a; sudo docker exec -e B=b cli bash -c \"peer $A \\$B\"", "a,b,"},
      {"peer $(basename \"$(cd \"$(dirname \"$0\")\" && pwd)\") $(date) `echo A | tr A-Z a-z`", "net,${date},a,"}};
  for (const auto& [script, expected] : cases) {
    Notes notes;
    std::string seen;
    for (const ScriptCommand& command : ReadScriptCommands(InMemory({{"net/up.sh", script}}), notes)) {
      for (const std::string& word : WordsFrom(command.words, 1)) seen += ShownWord(word) + ",";
    }
    EXPECT_EQ(seen, expected) << script;
  }
}

TEST(InitScripts, EndlessAndDeepScriptsEnd) {
  ExpectWritten({{"a.sh", "peer; A='eval $A'; eval $A"},
                 {"b.sh", "peer; f() { f; f; }; f; ./b.sh"},
                 {"c.sh", "peer $" + std::string(500, '(')}},
                {"not read to the end: a.sh"});
}

TEST(InitEvidence, NamesOnWhichTwoSourcesAgreeHaveNoMarkAndElseTheApplicationWins) {
  Texts texts = BakeryWith(
      {{"network/launch", "#!/bin/sh\nN=loaves\n./network.sh deployCC -c bread -ccn $N -ccp ../cc"},
       {"app/a.js", "const id = process.env.ID || 'loaves';\ngateway.getNetwork('bread').getContract(id);"}});
  ExpectWritten(texts, {"name: loaves\n", "app/a.js:2 and network/launch:3 agree", "!GUESS: the name"});
  texts["app/a.js"] = "// gateway.getNetwork('bread')";
  texts["app/application.properties"] = "fabric.channel=cake\nchaincode.name=${CC:slices}";
  ExpectWritten(texts, {"name: slices\n    channel: cake", "Other candidates: loaves in network/launch:3"});
}

TEST(InitEvidence, AChaincodeThatScriptsDeployAsAServiceIsOne) {
  const std::string commit = "\npeer lifecycle chaincode commit -C bread -n loaves";
  Texts texts = BakeryWith({{"network/up.sh", "./network.sh deployCCAAS -c bread -ccn loaves -ccp ../cc"}});
  ExpectWritten(texts, {"service: true"});
  texts["network/network.sh"] = commit;
  ExpectWritten(texts, {"service: true"});
  ExpectWritten(Replaced(texts, "network/up.sh", "CCAAS", "CC"), {"name: loaves", "!service: true"});
  ExpectWritten(BakeryWith({{"up.sh", "tar czf code.tar.gz connection.json" + commit}}), {"service: true"});
  ExpectWritten(BakeryWith({{"up.sh", "cp connection.json app" + commit}}), {"name: loaves", "!service: true"});
}

TEST(InitEvidence, OptionsAreTakenFromVariablesOrNamedAsGaps) {
  Texts texts =
      BakeryWith({{"README.md", "Run `./deploy.sh rolls`."},
                  {"go/rolls.go", "package main"},
                  {"network/deploy.sh",
                   "P=\"OR('MillMSP.peer')\"\npeer lifecycle chaincode package p --path ../go --label $1\n"
                   "peer lifecycle chaincode commit -C bread -n $1 --signature-policy \"$P\" $MORE --init-required\n"
                   "peer chaincode invoke -C bread -n $1 --isInit -c '{\"Args\":[\"Open\"]}'"}});
  ExpectWritten(
      texts, {"name: rolls\n", "path: go\n", "policy: \"OR('MillMSP.peer')\"", "also passes ${MORE}", "args: [Open]"});
  ExpectWritten(Replaced(texts, "network/deploy.sh", "P=", "Q="), {"GAP: the policy ${P}"});
}

TEST(InitEvidence, TheConfigtxThatIsUsedWinsAndForeignPathsBecomeNoFolders) {
  const Texts texts = BakeryWith({{"configtx.yaml", FilesOfExample("harbour").at("configtx.yaml")}, {"home/page", ""}});
  for (const std::string path : {"/home/me/work/", "C:\\me\\", "~/me/"}) {
    ExpectWritten(Replaced(texts, "network/configtx.yaml", "MSPDir: crypto-config/peer",
                           "MSPDir: " + path + "crypto-config/peer"),
                  {"configtx: network/configtx.yaml", "folder: organizations/peerOrganizations/mill.bakery.test"});
  }
}

TEST(InitEvidence, ComposeFilesAreThoseThatComposeWouldRead) {
  const auto peer = [](const std::string& name, const std::string& more) {
    return "\n  " + name + ": {image: fabric-peer, environment: {CORE_PEER_LOCALMSPID: MillMSP}, " + more + "}";
  };
  Texts texts = BakeryWith(
      {{"network/docker-compose.yaml",
        "include: [../more/c.yaml]\nservices:" + peer("a", "ports: ['1:7051']") + peer("off", "profiles: [x]")},
       {"network/docker-compose.override.yaml", "services: {a: {ports: !override ['$PORT:7051']}}"},
       {"network/docker-compose_old.yaml", "services:" + peer("old", "ports: []")},
       {"more/c.yaml",
        "services:" +
            peer("b", "ports: ['3:8'], env_file: e, volumes: ['./core.yaml:/etc/hyperledger/fabric/core.yaml']")},
       {"more/e", "P=8\nCORE_PEER_LISTENADDRESS=:$P"},
       {"more/core.yaml", "peer: {tls: {enabled: true}}"},
       {".env", "PORT=9"}});
  ExpectWritten(texts, {" a: 0\n", " b: 3\n", "\ntls: true", "nothing sets the variable PORT", "! off:", "! old:"});
  texts["network/.env.example"] = "PORT=2";
  ExpectWritten(texts, {" a: 2\n", "template network/.env.example"});
  texts["network/up.sh"] = "PORT=4 docker compose --profile x up -d";
  ExpectWritten(texts, {" a: 4\n", " off: 0\n"});
}

TEST(InitEvidence, UsersComeFromScriptsAndFromTheFileOfTheCa) {
  const Texts texts = Replaced(
      FilesOfExample("clinic", {{"more.sh", "fabric-ca-client register --caname ca-north --id.name $1"}}),
      "net/organizations/fabric-ca/north/fabric-ca-server-config.yaml", "affiliations:",
      "    - {name: lab, pass: \"a\\n}\", attrs: {room: 7}}\ncsr: {cn: root, names: [{C: NO}]}\naffiliations:");
  ExpectWritten(texts, {"{name: Nurse1, id: nurse1, secret: nursepw, type: client, attributes: {role: nurse}}",
                        "{id: lab, secret: \"a\\n}\"", "room: {value: \"7\", ecert: false}",
                        "subject: {C: NO, CN: root}", "fabric-ca-client does in more.sh:1"});
}

TEST(InitEvidence, KeysAndProfilesGoWhereTheApplicationOpensThem) {
  ExpectWritten(BakeryWith({{"copy.sh", "cp -r network/crypto-config/peerOrganizations/shop.bakery.test app/shop"},
                            {"app/a.js",
                             "const p = path.join(__dirname, 'connection-profile-mill.json');\nconst k = "
                             "`${home}/msp/keystore/key.pem`;\nconst old = '/home/me/peerOrganizations';"}}),
                {"\n  - {from: network/crypto-config/peerOrganizations/shop.bakery.test, to: app/shop}",
                 "connection-mill.json, to: app/connection-profile-mill.json}", "key_file: key.pem",
                 "/home/me/peerOrganizations in app/a.js:3"});
}

TEST(InitEvidence, ACaIsListedUnderTheKeyThatTheApplicationLooksFor) {
  ExpectWritten({{"a.js", "ccp.certificateAuthorities['ca.Org1.test']; ccp.certificateAuthorities['other'];"}},
                {"host: ca.Org1.test", "other in a.js:1"});
}

TEST(InitEvidence, CryptogensNamesAndFablosReleasesCount) {
  ExpectWritten(BakeryWith({{"network/crypto-config.yaml",
                             "PeerOrgs: [{Domain: mill.bakery.test, CA: {Hostname: root}, Template: {Count: 1, SANS: "
                             "[localhost, '{{.Hostname}}.lan']}}]"}}),
                {"root_name: root.mill.bakery.test", "tls_names: [peer0.lan]"});
  ExpectWritten({{"fablo-config.json", R"({"$schema": "/download/1.0.0/", "global": {"fabricVersion": "3.0.0"},
    "orgs": [{"organization": {"name": "A", "domain": "a.test"}, "peer": {"instances": 1}}],
    "channels": [{"name": "c", "orgs": [{"name": "A", "peers": ["peer0"]}]}],
    "chaincodes": [{"name": "k", "channel": "c", "initRequired": true}]})"}},
                {"name: k\n", "!affiliations", "!init_required"});
}

TEST(InitScripts, LimitsAreNamedUnlessALoopOnlyRetries) {
  const std::string loop = "i=0; while [ $i -lt 99 ]; do i=$((i+1)); peer ";
  ExpectWritten({{"a.sh", loop + "same; done"}, {"b.sh", loop + "$i; done"}}, {"not read to the end: b.sh."});
  std::string names;
  for (std::size_t i = 0; i <= kMaxCandidates; ++i) names += "channel=a\n";
  ExpectWritten({{".env", names}}, {"GAP: only the first 2000 names of channels are read, up to .env:2000"});
}

TEST(InitEvidence, ANameInAVariableWinsOverTheFoldersName) {
  ExpectWritten({{"cc/package.json", kNodePackage},
                 {"watch.sh", "chaincode_name=\"${2:-\"rye-rolls\"}\"\r\nexport CHANNEL_NAME=oven\r\n"}},
                {"GUESS: the name is that of watch.sh:1", "name: rye-rolls\n    channel: oven\n"});
}

TEST(InitEvidence, OnlyAnotherApplicationGivesAChaincodeASecondName) {
  Texts texts = BakeryWith({{"up.sh", "./network.sh deployCC -c bread -ccn loaves -ccp cc"},
                            {"api/a.js", "gateway.getNetwork('bread').getContract('loaves');"},
                            {"api/old/b.js", "gateway.getNetwork('bread').getContract('loaves2');"}});
  ExpectWritten(texts, {"!name: loaves2", "the chaincode loaves2 in api/old/b.js:1"});
  texts["api/old/package.json"] = "{}";
  ExpectWritten(texts, {"name: loaves\n", "name: loaves2\n"});
}

TEST(InitEvidence, AChannelWhoseProfileIsGoneIsOnlyNamed) {
  ExpectWritten(
      BakeryWith({{"network/old.sh",
                   "configtxgen -profile Gone -channelID stale\n./network.sh deployCC -c stale -ccn k -ccp ../cc"},
                  {"network/up.sh",
                   "for c in rye oat; do configtxgen -profile Bread -channelID $c; done\n./network.sh deployCC -c oat "
                   "-ccn k -ccp ../cc"},
                  {"api/.env", "CHANNEL_NAME=stale"}}),
      {"!name: stale", "the channel stale in api/.env:1", "channel: oat\n", "!channel: rye\n"});
}

TEST(InitEvidence, NamesAreReadFromEachFormOfSettingsAndSource) {
  const std::vector<Texts> cases = {
      {{"config.json", R"({"port":1,"chaincode":{"tls":{"on":true},"name":"rolls"},"name":"wrong"})"}},
      {{"config.yaml", "chaincode:\n  name: rolls\nname: wrong\n"}},
      {{".env", "CC_NAME=rolls"}, {".env.example", "CHAINCODE_NAME=wrong"}},
      {{"a.py", "#chaincode_name = 'wrong'\nchaincode_name: str = os.getenv('N') or 'rolls'\n"}},
      {{"a.kt", "val chaincodeName: String = given ?: \"rolls\"\n"}, {"dist/a.js", "chaincodeName = 'wrong';"}}};
  for (const Texts& texts : cases) ExpectWritten(BakeryWith(texts), {"name: rolls\n", "!wrong"});
}

TEST(InitEvidence, OptionsThatAreNotTakenAreNamed) {
  ExpectWritten(
      BakeryWith({{"README.md", "./net.sh deployCC -ccn k -ccp cc -ccep \"OR('MillMSP.peer')\""},
                  {"net.sh", "peer lifecycle chaincode commit -C bread -n k"},
                  {"Makefile",
                   "O = -n k\nO += --collections-config c.json\nup:\n\tpeer lifecycle chaincode commit -C bread $(O)"},
                  {"c.json", "[]"}}),
      {"GAP: README.md:1 passes the policy OR('MillMSP.peer')", "GUESS: the collections. Makefile:4 has c.json"});
  ExpectWritten(
      {{"a.sh", "r() { fabric-ca-client register --caname ca-org1 --id.name u --id.attrs role=$1; }; r a; r b"}},
      {"fabric-ca-client does in a.sh:1"});
}

TEST(InitEvidence, ComposeTakesItsFilesAndFolderFromSettingsAndOptions) {
  Texts texts =
      BakeryWith({{"network/.env", "COMPOSE_FILE=parts/p.yaml\nPORT=5"},
                  {"network/up.sh", "docker compose --project-directory . up a o ca_msp ca_mill -d --pull always"},
                  {"network/parts/p.yaml", R"(services:
  a: {image: fabric-peer, ports: ['$PORT:7051'], environment: [CORE_PEER_LOCALMSPID=MillMSP, CORE_PEER_TLS_ENABLED=1]}
  idle: {image: fabric-peer, environment: [CORE_PEER_LOCALMSPID=MillMSP]}
  o: {environment: [ORDERER_GENERAL_LOCALMSPID=OrdererMSP, ORDERER_GENERAL_TLS_ENABLED=0]}
  ca_msp: {image: fabric-ca, ports: ['6:7054']}
  ca_mill: {image: fabric-ca})"}});
  ExpectWritten(texts,
                {" a: 5\n", "! idle:", "differ in TLS", "ca_msp (port 6) fits no organisation", "no port for the CA"});
}

TEST(InitEvidence, AChaincodeOfFabloOnAnotherMachineIsNotStarted) {
  ExpectWritten({{"fablo-config.yaml",
                  "orgs: [{organization: {name: A, domain: a.test}, peer: {instances: 1}}]\n"
                  "channels: [{name: c, orgs: [{name: A, peers: [peer0]}]}]\n"
                  "chaincodes: [{name: k, channel: c, directory: /home/me/k}]"}},
                {"# - name: k ", "TODO: the project has no folder /home/me/k"});
}

TEST(InitEvidence, TheKeyOfACaMayBeAnArgumentWithAVariable) {
  ExpectWritten({{"a.js", "buildCAClient(Services, ccp, `ca.org${n}.test`);"}},
                {"host: ca.org1.test", "host: ca.org2.test"});
}

TEST(InitEvidence, TheTestNetworkWinsIfTheApplicationOpensOnlyItsKeys) {
  Texts texts =
      BakeryWith({{"api/a.js", "keys = `${samples}/test-network/organizations/peerOrganizations/org1.example.com`;"}});
  ExpectWritten(texts, {"msp_id: Org1MSP", "!MillMSP", "--from network/configtx.yaml"});
  texts["api/b.js"] = "keys = '../network/crypto-config/peerOrganizations/mill.bakery.test';";
  ExpectWritten(texts, {"msp_id: MillMSP"});
}

TEST(InitEvidence, AnInvokedNameWinsOverASamplesDefaultAndAMissingScriptIsNamed) {
  ExpectWritten(BakeryWith({{"net.sh", ". ./enroll.sh\nunused() { ./network.sh deployCC -ccn basic -ccp ../gone; }"},
                            {"call.sh", "peer chaincode invoke -C bread -n rolls"},
                            {"a.js", "kind = 'wrong'; chaincodeName = kind === 'a' ? b : c;"}}),
                {"name: rolls\n", "!wrong", "enroll.sh: is sourced by a script"});
}

TEST(InitEvidence, AnInitialisingCallWithoutArgumentsIsMade) {
  ExpectWritten(BakeryWith({{"cc/a.js", "InitOvens() {} InitiateSale(id) {}"},
                            {"up.sh", R"(./network.sh deployCC -c bread -ccn k -ccp cc
peer chaincode invoke -C bread -n k -c '{"Args":["InitOvens"]}'
peer chaincode invoke -C bread -n k -c '{"Args":["InitiateSale","1"]}')"}}),
                {"args: [InitOvens]", "InitiateSale in up.sh"});
}

TEST(InitEvidence, AnAffiliationThatNoCaHasIsNamed) {
  ExpectWritten(
      {{"a.js", "ca = new FabricCAServices(url);\nca.register({affiliation: 'mill'});"},
       {"b.js", "registerUser(caClient, 'ann', 'mill.night'); registerUser(caClient, 'bo', 'org1.department1');"}},
      {"`affiliations` of a `ca`: mill in a.js:2, mill.night in b.js:1."});
}

TEST(InitEvidence, RegistrationsThatAreNotTakenAreNamed) {
  ExpectWritten({{"up.sh",
                  "fabric-ca-client register --caname ca-org1 --id.name ann\n"
                  "unused() { fabric-ca-client register --caname ca-org2 --id.name bo; }"}},
                {"GUESS: the users. up.sh:2 registers others.", "!up.sh:1 registers"});
}

TEST(InitEvidence, ALibraryIsNoChaincode) {
  EXPECT_EQ(ChaincodesFor({{"shared/pom.xml", "fabric-chaincode-shim"},
                           {"shared/Names.java", "class Names { String chaincodeName = \"rolls\"; }"},
                           {"cc/pom.xml", "fabric-chaincode-shim"},
                           {"cc/Oven.java", "@Contract class Oven {}"}}),
            Words{"rolls@mychannel=cc"});
}

}  // namespace
}  // namespace grapevine::tools::project
