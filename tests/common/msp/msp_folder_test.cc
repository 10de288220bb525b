// MSPs from folders of files.
#include "msp/msp_folder.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "msp/certificate_maker.h"
#include "msp/fixture_network.h"
#include "msp/pem.h"
#include "msp/serialized_identity.h"
#include "support/fixtures.h"

namespace grapevine::msp {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr const char* kPeer = "peerOrganizations/org1.example.com/peers/peer0.org1.example.com/msp";

std::string Error(const MspFolder& folder, base::WallTime now = FixtureTime()) {
  const auto local = LoadLocalMsp(folder, "Org1MSP", MspVersion::kV1_4_3, now);
  return local ? "" : local.error().message;
}

TEST(MspFolder, EveryRecordedFolderLoads) {
  namespace fs = std::filesystem;
  const fs::path root = testing::FixturePath("crypto");
  int nodes = 0;
  int organizations = 0;
  for (const auto& entry : fs::recursive_directory_iterator(root)) {
    if (!entry.is_directory() || entry.path().filename() != "msp") continue;
    const std::string name = fs::relative(entry.path(), root);
    SCOPED_TRACE(name);
    const MspFolder folder = ReadFixtureMspFolder(name);
    if (folder.contains("keystore")) {
      const auto local = LoadLocalMsp(folder, "SomeMSP", MspVersion::kV3_0, FixtureTime());
      EXPECT_TRUE(local.has_value()) << local.error().message;
      ++nodes;
    } else {
      const auto msp = LoadMsp(folder, "SomeMSP", MspVersion::kV3_0);
      EXPECT_TRUE(msp.has_value()) << msp.error().message;
      ++organizations;
    }
  }
  EXPECT_EQ(organizations, 3);
  EXPECT_EQ(nodes, 22) << "16 peers, an orderer, 5 users";
}

TEST(MspFolder, OwnIdentityIsTheOneThatFabricPublishes) {
  const LocalMsp local = LoadFixturePeer("org1", "Org1MSP");
  EXPECT_EQ(local.serialized_identity.view(), testing::ReadFixture("identities/peer0.org1.bin"));
  EXPECT_EQ(local.key.public_key(), local.identity->certificate()->public_key());
}

TEST(MspFolder, OwnIdentityIsSanitisedAndRewritten) {
  CertificateSpec ca = CaSpec("root");
  const TestIdentity root = MakeRoot(ca);
  CertificateSpec spec;
  spec.organizational_units = {"peer"};
  spec.high_s = true;
  const TestIdentity peer = Issue(root, spec);
  MspFolder folder;
  folder["cacerts"]["root.pem"] = root.pem();
  folder["admincerts"]["admin.pem"] = peer.pem();
  folder["signcerts"]["peer.pem"] = "some text\n" + peer.pem() + "more text";
  folder["keystore"]["any name"] = peer.key_pem();
  const LocalMsp local = Value(LoadLocalMsp(folder, "TestMSP", MspVersion::kV3_0, FixtureTime()));
  const auto own = Value(ParseSerializedIdentity(local.serialized_identity));
  EXPECT_TRUE(CheckWellFormed(own.id_bytes).has_value());
  EXPECT_NE(own.id_bytes, peer.pem()) << "low S now";
  EXPECT_EQ(Value(Certificate::FromPem(own.id_bytes))->tbs(), peer.certificate()->tbs());
}

TEST(MspFolder, RequiredEntries) {
  for (const char* required : {"cacerts", "signcerts", "keystore"}) {
    MspFolder folder = ReadFixtureMspFolder(kPeer);
    folder.erase(required);
    EXPECT_THAT(Error(folder), HasSubstr(required));
  }
}

TEST(MspFolder, KeyIsFoundByNameOrByTrying) {
  MspFolder folder = ReadFixtureMspFolder(kPeer);
  const std::string key = folder["keystore"]["priv_sk"];
  const std::string ski = LoadFixturePeer("org1", "Org1MSP").key.public_key().ski().ToHex();
  folder["keystore"] = {{"a", "no key"}, {"b", TestIdentity{MakeKey(), nullptr}.key_pem()}, {"z", key}};
  EXPECT_EQ(Error(folder), "");
  folder["keystore"] = {{ski + "_sk", key}};
  EXPECT_EQ(Error(folder), "");
  folder["keystore"] = {{"b", TestIdentity{MakeKey(), nullptr}.key_pem()}};
  EXPECT_THAT(Error(folder), HasSubstr("none of 1 files holds the private key"));
  folder["keystore"] = {{ski + "_sk", "no key"}};
  EXPECT_THAT(Error(folder), HasSubstr("keystore/" + ski + "_sk"));
}

TEST(MspFolder, ExpiredOwnCertificateRefusesToStart) {
  const base::WallTime end = LoadFixturePeer("org1", "Org1MSP").identity->not_after();
  const MspFolder folder = ReadFixtureMspFolder(kPeer);
  EXPECT_EQ(Error(folder, end - std::chrono::seconds(1)), "");
  EXPECT_THAT(Error(folder, end), HasSubstr("has expired"));
}

class SignerFolder {
 public:
  SignerFolder() {
    folder_["cacerts"]["root.pem"] = root_.pem();
    folder_["admincerts"]["admin.pem"] = Issue(root_, CertificateSpec{}).pem();
  }
  // Named after its serial number.
  void Add(const CertificateSpec& spec, bool with_key = true) {
    const std::string name = std::to_string(spec.serial) + ".pem";
    const TestIdentity peer = Issue(root_, spec);
    folder_["signcerts"][name] = peer.pem();
    if (with_key) folder_["keystore"][name] = peer.key_pem();
  }
  std::string Chosen() const {
    const auto local = LoadLocalMsp(folder_, "TestMSP", MspVersion::kV3_0, FixtureTime());
    return local ? local->identity->certificate()->serial() : local.error().message;
  }

 private:
  TestIdentity root_ = MakeRoot(CaSpec("root"));
  MspFolder folder_;
};

// As renewals, backups and other users' certificates leave them.
TEST(MspFolder, OfSeveralOwnCertificatesOneIsChosen) {
  SignerFolder folder;
  CertificateSpec spec;
  folder.Add(spec, false);
  spec.serial = 2;
  folder.Add(spec);
  EXPECT_EQ(folder.Chosen(), "02") << "the first has no key";
  spec.serial = 3;
  spec.not_before += std::chrono::hours(1);
  folder.Add(spec);
  EXPECT_EQ(folder.Chosen(), "03") << "renewed";
  spec.serial = 4;
  spec.not_before += std::chrono::hours(1);
  spec.common_name = "another";
  folder.Add(spec);
  EXPECT_EQ(folder.Chosen(), "03") << "the newest is of another subject";
}

TEST(MspFolder, EncryptedKeysAreTold) {
  MspFolder folder = ReadFixtureMspFolder(kPeer);
  folder["keystore"] = {
      {"priv_sk", "-----BEGIN ENCRYPTED PRIVATE KEY-----\nMIIB\n-----END ENCRYPTED PRIVATE KEY-----\n"}};
  EXPECT_THAT(Error(folder), HasSubstr("keystore/priv_sk: the private key is encrypted"));
}

TEST(MspFolder, TheFileThatMakesAnMspUnusableIsNamed) {
  MspFolder folder = ReadFixtureMspFolder(kPeer);
  folder["cacerts"]["ca-key.pem"] = folder["keystore"]["priv_sk"];
  EXPECT_THAT(Error(folder), HasSubstr("cacerts/ca-key.pem: it is not an X.509 certificate"));
}

TEST(MspFolder, ConfigFileMayNameAnyFile) {
  const std::string config =
      "OrganizationalUnitIdentifiers:\n- Certificate: ./more//a.pem\n- Certificate: x/../b.pem\n"
      "NodeOUs:\n  Enable: true\n  PeerOUIdentifier: {Certificate: cacerts/ca.pem}\n  AdminOUIdentifier: {}\n";
  EXPECT_THAT(FilesNamedIn(config), ElementsAre("more/a.pem", "b.pem", "cacerts/ca.pem"));
  EXPECT_THAT(FilesNamedIn("- [broken"), ElementsAre());
  EXPECT_THAT(FilesNamedIn("text"), ElementsAre());
  EXPECT_THAT(FilesNamedIn(""), ElementsAre());
}

TEST(MspFolder, FilesThatAreNotPemAreSkippedWithAWarning) {
  MspFolder folder = ReadFixtureMspFolder(kPeer);
  folder["cacerts"]["README"] = "not a certificate";
  folder["cacerts"][".DS_Store"] = "not a certificate";
  const LoadedMsp loaded = Value(LoadMsp(folder, "Org1MSP", MspVersion::kV1_4_3));
  EXPECT_THAT(loaded.warnings, ElementsAre(HasSubstr("cacerts/README")));
}

TEST(MspFolder, ARevocationListThatIsSavedInAnotherWayIsNotSkipped) {
  const std::string list = "-----BEGIN X509 CRL-----\nMIIB\n-----END X509 CRL-----\n";
  MspFolder folder = ReadFixtureMspFolder(kPeer);
  std::string& file = folder["crls"]["a.pem"] = list;
  std::ranges::replace(file, '\n', '\r');
  EXPECT_THAT(Error(folder), HasSubstr("crls/a.pem: its lines end with CR alone"));
  // The library for gossip alone passes files on without decoding them.
  file = "\xef\xbb\xbf" + list;
  EXPECT_THAT(Error(folder), HasSubstr("crls/a.pem: it begins with a byte-order mark"));
  file = "\xff\xfe";
  for (const char c : list) file += {c, '\0'};
  EXPECT_THAT(Error(folder), HasSubstr("crls/a.pem: it begins with a byte-order mark"));
}

TEST(MspFolder, EveryRevocationListCountsOrIsRefused) {
  const TestIdentity root = MakeRoot(CaSpec("root"));
  CertificateSpec spec;
  spec.serial = 7;
  const TestIdentity user = Issue(root, spec);
  spec.serial = 8;
  const MspFolder base = {{"cacerts", {{"ca.pem", root.pem()}}}, {"admincerts", {{"a.pem", Issue(root, spec).pem()}}}};
  const auto outcome = [&](const std::string& name, const std::string& content) -> std::string {
    MspFolder folder = base;
    folder["crls"][name] = content;
    const auto loaded = LoadMsp(folder, "Org1MSP", MspVersion::kV1_4_3);
    if (!loaded) return loaded.error().message;
    return Value(loaded->msp->Deserialize(user.pem()))->validation() ? "admitted" : "revoked";
  };
  const std::string list = MakeRevocationList(root, root, {7});
  const std::string other = MakeRevocationList(root, root, {9});
  const std::string der = DecodePem(list)->content;
  EXPECT_EQ(outcome("a", other), "admitted");
  for (const std::string& content : {list, der, other + list, "text\n" + root.pem() + list}) {
    EXPECT_EQ(outcome("a", content), "revoked");
    EXPECT_EQ(outcome(".a", content), "revoked");
  }
  const std::string cut = list.substr(0, list.size() / 2);
  for (const std::string& content : {cut, other + cut, cut + "\n" + other, der.substr(0, der.size() - 1), root.pem(),
                                     std::string(), MakeRevocationList(root, root, {7}, false)}) {
    EXPECT_THAT(outcome("a", content), ::testing::StartsWith("crls/a: "));
    EXPECT_EQ(outcome(".a", content), "admitted");
  }
}

TEST(MspFolder, ConfigFileNamesOrganizationalUnits) {
  MspFolder folder = ReadFixtureMspFolder(kPeer);
  std::string& config = folder[""]["config.yaml"];
  config = "OrganizationalUnitIdentifiers:\n- Certificate: cacerts/none.pem\n  OrganizationalUnitIdentifier: sales\n";
  EXPECT_THAT(Error(folder), HasSubstr("there is no file 'cacerts/none.pem'"));
  config =
      "NodeOUs:\n  Enable: true\n  PeerOUIdentifier:\n    Certificate: none.pem\n"
      "    OrganizationalUnitIdentifier: peer\n  AdminOUIdentifier:\n    OrganizationalUnitIdentifier: admin\n";
  const LoadedMsp loaded = Value(LoadMsp(folder, "Org1MSP", MspVersion::kV1_4_3));
  EXPECT_THAT(loaded.warnings, ElementsAre(HasSubstr("NodeOUs.PeerOUIdentifier.Certificate: ignored")));
  config = "NodeOUs: [unclosed";
  EXPECT_THAT(Error(folder), HasSubstr("config.yaml: "));
  config = "NodeOUs:\n\tEnable: true\n";
  EXPECT_THAT(Error(folder), HasSubstr("line 2 is indented with a tab"));
  config = "NodeOUs:\n  Enable: false\n";
  EXPECT_THAT(Error(folder), HasSubstr("config.yaml has no NodeOUs with Enable: true")) << "NodeOUs are off";
}

}  // namespace
}  // namespace grapevine::msp
