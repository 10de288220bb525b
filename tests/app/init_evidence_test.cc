// How `grapevine dev init` follows scripts, reads applications and Compose files, and weighs what they say.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/invented_projects.h"
#include "project/script_commands.h"

namespace grapevine::app::project {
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
    "channels": [{"name": "c", "orgs": [{"name": "A", "peers": ["peer0"]}]}], "hooks": {"a": "\ud83d\ude00"},
    "chaincodes": [{"name": "k", "channel": "c", "initRequired": true}]})"}},
                {"name: k\n", "!affiliations", "!init_required"});
}

}  // namespace
}  // namespace grapevine::app::project
