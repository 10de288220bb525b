// What the recording in tests/data/ca does not show: the disk, the passing of time, notices, and rules that were read
// or tried without a recorded case.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "ca/call.h"
#include "ca/recorded_client.h"
#include "ca/request_parts.h"
#include "support/paths.h"

namespace grapevine::ca {
namespace {

using ::testing::HasSubstr;

const nlohmann::json& CaRecording() {
  static const nlohmann::json index = ReadRecordedIndex(testing::TestData() / "ca");
  return index;
}

// The requests return the code of the refusal, or -1 for success.
class CaTest : public ::testing::Test {
 public:
  static constexpr int kSuccess = -1;

  void SetUp() override { ASSERT_EQ(Enroll("admin", "adminpw"), kSuccess); }

  int Ask(const nlohmann::json& request) {
    answer = client.Ask(request)["json"];
    return answer["success"] == true ? kSuccess : answer["errors"][0]["code"].get<int>();
  }
  int Enroll(const std::string& id, const std::string& secret, const std::string& more = "") {
    return Ask({{"method", "POST"},
                {"target", "/enroll"},
                {"auth", {{"basic", id + ":" + secret}}},
                {"body", R"({"certificate_request":"{{csr:)" + id + "}}\"" + more + "}"},
                {"keep", id},
                {"key", id == "admin" ? "npm"
                        : id == "reg" ? "a"
                                      : "b"}});
  }
  int As(const std::string& caller, const std::string& method, const std::string& target,
         const std::string& body = "") {
    return Ask({{"method", method}, {"target", target}, {"auth", {{"token", caller}}}, {"body", body}});
  }
  int Register(const std::string& id, const std::string& more = "", const std::string& caller = "admin") {
    return As(caller, "POST", "/register", R"({"secret":"pw","id":")" + id + "\"" + more + "}");
  }
  static std::string Attributes(const std::map<std::string, std::string>& values) {
    nlohmann::json list = nlohmann::json::array();
    for (const auto& [name, value] : values) list.push_back({{"name", name}, {"value", value}});
    return R"(,"attrs":)" + list.dump();
  }
  base::Result<std::string> AddUser(NewUser user) {
    user.public_key = crypto::PrivateKey::FromPem(client.ReadFile("keys/b.key"))->public_key().spki_der();
    return client.authority->AddUser(user, client.now);
  }

  RecordedClient client{testing::TestData() / "ca", CaRecording(), "main"};
  nlohmann::json answer;
};

TEST_F(CaTest, KnowsAllAfterAPowerFailure) {
  for (const nlohmann::json& recorded : CaRecording()["cases"]) {
    if (recorded["server"] == "main") client.Ask(recorded);
  }
  const auto describe = [this] {
    std::string all;
    for (const char* target : {"/identities", "/affiliations", "/certificates", "/certificates?notrevoked=true"}) {
      EXPECT_EQ(As("admin", "GET", target), kSuccess);
      all += answer.dump();
    }
    return all;
  };
  const std::string before = describe();
  client.disk.Crash();
  client.disk.Restart(simulation::Unsynced::kLost, client.random);
  client.Restart();
  EXPECT_EQ(describe(), before);
  EXPECT_EQ(Enroll("bob", "new"), 20) << "the count of enrolments is kept";
}

TEST(CaRefusals, EachRecordedOneIsGivenAgain) {
  const nlohmann::json admitted = {{"method", "GET"}, {"target", "/affiliations"}, {"auth", {{"token", "admin"}}}};
  std::map<std::string, RecordedClient> clients;
  int repeated = 0;
  for (const nlohmann::json& recorded : CaRecording()["cases"]) {
    const std::string server = recorded["server"];
    RecordedClient& client =
        clients.try_emplace(server, testing::TestData() / "ca", CaRecording(), server).first->second;
    const nlohmann::json first = client.Ask(recorded);
    // The case with "repeat" locks an identity, and the case behind it has the answer to further attempts.
    if ((first["status"] != 401 && first["status"] != 403) || recorded.contains("repeat")) continue;
    SCOPED_TRACE(recorded["what"].get<std::string>());
    // The administrator has no token yet when the first enrolments are refused.
    if (recorded["target"] != "/api/v1/enroll") {
      EXPECT_EQ(client.Ask(admitted)["status"], 200);
    }
    EXPECT_EQ(client.Ask(recorded), first);
    ++repeated;
  }
  EXPECT_EQ(repeated, 39);
}

TEST(CaRegistry, KeepsWhatItHasConfirmedWhereverThePowerFails) {
  const auto change = [](int number) {
    return Change{.written = {.affiliations = {std::to_string(number) + std::string(1500, 'a')}}};
  };
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(::testing::Message() << "seed " << seed);
    simulation::SimulatedDisk disk;
    base::Random random(seed);
    disk.CrashAt(1 + seed % 12);
    std::size_t confirmed = 0;
    auto first = Registry::Open(disk, "ca", {}).value();
    while (first.Commit(change(static_cast<int>(confirmed)))) ++confirmed;
    disk.Restart(simulation::Unsynced::kScrambled, random);
    auto second = Registry::Open(disk, "ca", {}).value();
    const std::size_t kept = second.records().affiliations.size();
    EXPECT_THAT(kept, ::testing::AnyOf(confirmed, confirmed + 1));
    ASSERT_TRUE(second.Commit(change(99)));
    EXPECT_EQ(Registry::Open(disk, "ca", {}).value().records().affiliations.size(), kept + 1);
  }
}

TEST(CaRegistry, OpensTheFirstFormatAndNamesADamagedLine) {
  simulation::SimulatedDisk disk;
  ASSERT_TRUE(disk.MakeFolder("ca"));
  const auto file = disk.OpenForAppend("ca/registry.jsonl").value();
  const std::string line =
      R"({"removed_affiliations":["org1"],"removed_identities":[],"written":{"affiliations":["a"],"certificates":)"
      R"({"1f":{"expires_at":5,"owner":"x","pem":"p","revoked_at":3}},"identities":{"x":{"affiliation":"a","attributes")"
      R"(:{"r":{"ecert":true,"value":"v"}},"id":"x","is_revoked":false,"max_enrollments":2,"secret_hash":"0","type":)"
      R"("peer"}},"logins":{"x":{"enrollments":1,"wrong_secrets":4}}}})"
      "\n";
  ASSERT_TRUE(file->Append(line));
  const auto registry = Registry::Open(disk, "ca", {.affiliations = {"org1", "org2"}}).value();
  EXPECT_THAT(registry.records().affiliations, ::testing::ElementsAre("a", "org2"));
  EXPECT_EQ(registry.Find("x")->attributes.at("r").value, "v");
  EXPECT_EQ(registry.LoginsOf("x").wrong_secrets, 4);
  EXPECT_EQ(registry.records().certificates.at("1f").revoked_at, 3);
  ASSERT_TRUE(file->Append("{\n" + line));
  EXPECT_THAT(Registry::Open(disk, "ca", {}).error().message, HasSubstr("line 2 of 'ca/registry.jsonl'"));
}

TEST_F(CaTest, ARefusedWriteChangesNothing) {
  for (const std::uint64_t operation : {1U, 2U}) {  // These are the append and the sync.
    const std::string id = std::to_string(operation);
    client.disk.FailAt(client.disk.operations() + operation);
    EXPECT_EQ(Register(id), 0);
    EXPECT_THAT(client.notice, HasSubstr("registry.jsonl"));
    client.Restart();
    EXPECT_EQ(Register(id), kSuccess);
  }
}

TEST_F(CaTest, AConfiguredIdentityFollowsItsConfiguration) {
  client.settings.configured.identities["admin"] = BootstrapIdentity("admin", "other");
  client.Restart();
  EXPECT_EQ(Enroll("admin", "adminpw"), 20);
  EXPECT_EQ(Enroll("admin", "other"), kSuccess);
}

TEST_F(CaTest, AProvisionalIdentityGivesWayUntilItIsUsed) {
  for (const char* id : {"alice", "bob"}) {
    client.settings.configured.identities[id] = {.id = id, .secret_hash = HashSecret(id, "pw"), .is_provisional = true};
  }
  client.Restart();
  EXPECT_EQ(Enroll("alice", "pw"), kSuccess);
  EXPECT_EQ(Register("alice"), 74);
  EXPECT_EQ(Register("bob"), kSuccess);
  EXPECT_EQ(Register("bob"), 74);
}

TEST_F(CaTest, CertificatesExpireAndNeverOutlastTheRoot) {
  client.now += std::chrono::days(366);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(Register("x"), 20);
    EXPECT_THAT(client.notice, HasSubstr("enrol again"));
  }
  client.now = std::chrono::sys_days(std::chrono::December / 22 / 2059);
  ASSERT_EQ(Enroll("admin", "adminpw"), kSuccess);
  EXPECT_EQ(answer["result"]["Cert"]["days_left"], 10);
  ASSERT_EQ(As("admin", "GET", "/certificates?notexpired=true"), kSuccess);
  EXPECT_EQ(answer["result"]["certs"].size(), 1U);
  client.now += std::chrono::days(11);
  EXPECT_EQ(Enroll("admin", "adminpw"), 0);
}

TEST_F(CaTest, AdoptsACertificateOfItsRootThatItHasForgotten) {
  const auto forget = [this](bool adopts) {
    static_cast<void>(client.disk.Remove("ca/registry.jsonl"));
    client.settings.adopts_certificates = adopts;
    client.Restart();
  };
  forget(false);
  EXPECT_EQ(Register("x"), 20);
  forget(true);
  EXPECT_EQ(Register("x"), kSuccess);
  EXPECT_EQ(Register("y", "", "foreign"), 20);
  EXPECT_THAT(client.notice, HasSubstr("is not signed by this CA"));
  EXPECT_EQ(As("admin", "POST", "/revoke", R"({"serial":"{{serial:admin}}","aki":"{{aki}}"})"), kSuccess);
  EXPECT_EQ(Register("y"), 20);
}

TEST_F(CaTest, NoticesSayWhatTheAnswerHides) {
  EXPECT_EQ(client.notice, "");
  EXPECT_EQ(Register("x", R"(,"affiliation":"org3")"), 71);
  EXPECT_THAT(client.notice, HasSubstr("no affiliation 'org3', but org1, org1.department1"));
  ASSERT_EQ(Register("alice", R"(,"type":"doctor","max_enrollments":1)"), kSuccess);
  ASSERT_EQ(Enroll("alice", "pw"), kSuccess);
  EXPECT_THAT(client.notice, HasSubstr("OU=doctor"));
  EXPECT_EQ(Enroll("alice", "pw"), 20);
  EXPECT_THAT(client.notice, HasSubstr("used up its enrolments"));
}

TEST_F(CaTest, OnlyEnrolmentsThatSucceedAreCounted) {
  ASSERT_EQ(Register("alice", R"(,"max_enrollments":1)"), kSuccess);
  EXPECT_EQ(Enroll("alice", "pw", R"(,"profile":"ca")"), 71);
  EXPECT_EQ(Enroll("alice", "pw", R"(,"hosts":["köln"])"), 0);
  EXPECT_EQ(Enroll("alice", "pw"), kSuccess);
}

TEST_F(CaTest, TheRightSecretResetsTheCountOfWrongOnes) {
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < 9; ++i) EXPECT_EQ(Enroll("admin", "wrong"), 20);
    EXPECT_EQ(Enroll("admin", "adminpw"), kSuccess);
  }
}

TEST_F(CaTest, TheServerLimitsEnrolments) {
  client.settings.max_enrollments = 2;
  client.Restart();
  EXPECT_EQ(Register("x", R"(,"max_enrollments":-1)"), 82);
  EXPECT_EQ(Register("x", R"(,"max_enrollments":3)"), 82);
  ASSERT_EQ(Register("alice"), kSuccess);
  ASSERT_EQ(As("admin", "PUT", "/identities/alice", R"({"max_enrollments":-2})"), kSuccess);
  EXPECT_EQ(Enroll("alice", "pw"), 20);
  EXPECT_EQ(Enroll("admin", "adminpw"), kSuccess);
  EXPECT_EQ(Enroll("admin", "adminpw"), 20);
}

TEST_F(CaTest, ARegistrarPassesOnNoMoreThanItHas) {
  ASSERT_EQ(Register("reg", R"(,"affiliation":"org1")" +
                                Attributes({{"hf.Registrar.Roles", "client,User"},
                                            {"hf.Registrar.DelegateRoles", "client,user"},
                                            {"hf.Registrar.Attributes",
                                             "app.*, hf.GenCRL, hf.AffiliationMgr, hf.Registrar.Roles, "
                                             "hf.Registrar.DelegateRoles, hf.Registrar.Attributes"},
                                            {"hf.AffiliationMgr", "true"},
                                            {"hf.GenCRL", "false"}})),
            kSuccess);
  ASSERT_EQ(Enroll("reg", "pw"), kSuccess);
  const std::vector<std::map<std::string, std::string>> refused = {
      {{"hf.GenCRL", "true"}},
      {{"hf.AffiliationMgr", "yes"}},
      {{"hf.Registrar.Roles", "*"}},
      {{"hf.Registrar.Roles", "client"}, {"hf.Registrar.DelegateRoles", "user"}},
      {{"hf.Registrar.Attributes", "*"}},
      {{"hf.Registrar.Attributes", "hf.AffiliationMgr"}}};
  for (int round = 0; round < 2; ++round) {
    for (const auto& given : refused) EXPECT_EQ(Register("x", Attributes(given), "reg"), 71) << Attributes(given);
  }
  EXPECT_EQ(Register("x", R"(,"type":"user")" + Attributes({{"hf.Registrar.Attributes", "app.a.*"}}), "reg"), kSuccess);
  ASSERT_EQ(Register("node", R"(,"type":"peer","affiliation":"org1.department2")"), kSuccess);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(As("reg", "PUT", "/identities/x", R"({"type":"admin"})"), 71);
    EXPECT_EQ(As("reg", "PUT", "/identities/x", R"({"affiliation":"."})"), 71);
    EXPECT_EQ(As("reg", "DELETE", "/identities/admin"), 71);
    EXPECT_EQ(As("reg", "POST", "/affiliations", R"({"name":"org10"})"), 71);
    EXPECT_EQ(As("reg", "GET", "/affiliations/org2"), 71);
    EXPECT_EQ(As("reg", "PUT", "/affiliations/org1.department1", R"({"name":"org2.moved"})"), 71);
    EXPECT_EQ(As("reg", "PUT", "/affiliations/org1.department2?force=true", R"({"name":"org1.moved"})"), 71);
    EXPECT_THAT(client.notice, HasSubstr("the type 'peer'"));
    EXPECT_EQ(As("reg", "DELETE", "/affiliations/org1.department2?force=true"), 71);
    EXPECT_THAT(client.notice, HasSubstr("the type 'peer'"));
    ASSERT_EQ(As("reg", "GET", "/identities"), kSuccess);
    EXPECT_EQ(answer["result"]["identities"].size(), 2U) << "only reg and x";
    ASSERT_EQ(As("reg", "GET", "/certificates"), kSuccess);
    EXPECT_EQ(answer["result"]["certs"].size(), 1U) << "only that of reg";
    ASSERT_EQ(As("reg", "GET", "/affiliations"), kSuccess);
    EXPECT_EQ(answer["result"]["name"], "org1");
  }
}

TEST_F(CaTest, RenamesAffiliationsWithAllBelowThem) {
  ASSERT_EQ(Register("x", R"(,"affiliation":"org1.department2")"), kSuccess);
  EXPECT_EQ(As("admin", "PUT", "/affiliations/org1?force=TRUE", R"({"name":"org2"})"), 60);
  EXPECT_EQ(As("admin", "PUT", "/affiliations/org1?force=TRUE", R"({"name":"a..b"})"), 60);
  EXPECT_EQ(As("admin", "PUT", "/affiliations/org1?force=TRUE", R"({"name":")" + std::string(1020, 'a') + "\"}"), 60);
  ASSERT_EQ(As("admin", "PUT", "/affiliations/org1?force=TRUE", R"({"name":"a.b"})"), kSuccess);
  EXPECT_EQ(client.authority->registry().Find("x")->affiliation, "a.b.department2");
  EXPECT_THAT(client.authority->registry().records().affiliations,
              ::testing::ElementsAre("a", "a.b", "a.b.department1", "a.b.department2", "org2", "org2.department1"));
}

TEST_F(CaTest, ReportsAnEmptyBodyBeforeAMissingTokenWhereFabricDoes) {
  for (const char* target : {"/register", "/revoke", "/gencrl"}) {
    EXPECT_EQ(Ask({{"method", "POST"}, {"target", target}}), 4) << target;
    EXPECT_EQ(Ask({{"method", "POST"}, {"target", target}, {"body", "{"}}), 5) << target;
    EXPECT_EQ(Ask({{"method", "POST"}, {"target", target}, {"body", "{}"}}), 2) << target;
  }
  EXPECT_EQ(Ask({{"method", "POST"}, {"target", "/enroll"}}), 2);
}

TEST_F(CaTest, RefusesMalformedBodies) {
  const std::string deep = std::string(20000, '[') + std::string(20000, ']');
  for (const std::string& body : {std::string("[]"), deep, R"({"attrs":)" + deep + "}",
                                  std::string(R"({"max_enrollments":18446744073709551615})")}) {
    EXPECT_EQ(As("admin", "POST", "/register", body), 5);
  }
  EXPECT_EQ(Enroll("admin", "adminpw", R"(,"NotBefore":"tomorrow")"), 5);
  EXPECT_EQ(As("admin", "GET", "/certificates?notrevoked=true&revoked_end=2026-01-01"), 67);
}

TEST_F(CaTest, AddsAndChangesUsersForTheOperator) {
  EXPECT_THAT(AddUser({.id = "alice", .affiliation = "org9"}).error().message, HasSubstr("no affiliation 'org9'"));
  EXPECT_THAT(AddUser({.id = "alice", .attributes = {{"hf.Type", "a"}}}).error().message, HasSubstr("reserved"));
  EXPECT_THAT(AddUser({.id = std::string(65, 'a')}).error().message, HasSubstr("limit of 64"));
  ASSERT_TRUE(AddUser({.id = "alice", .attributes = {{"role", "doctor"}, {"a", "1"}, {"b", "2"}}, .secret = "pw"}));
  const auto pem = AddUser({.id = "alice", .attributes = {{"role", "nurse"}, {"a", ""}}, .secret = "other"});
  EXPECT_THAT(
      msp::Certificate::FromPem(pem.value()).value()->der(),
      HasSubstr(R"({"b":"2","hf.Affiliation":"","hf.EnrollmentID":"alice","hf.Type":"client","role":"nurse"})"));
  EXPECT_EQ(Enroll("alice", "pw"), kSuccess);
  ASSERT_EQ(As("admin", "POST", "/revoke", R"({"id":"alice"})"), kSuccess);
  EXPECT_EQ(answer["result"]["RevokedCerts"].size(), 3U);
  EXPECT_EQ(AddUser({.id = "alice"}).error().code, base::ErrorCode::kDenied);
}

TEST_F(CaTest, ARevokerIsBoundToItsTypesAndItsAffiliation) {
  ASSERT_EQ(Register("reg", R"(,"affiliation":"org1")" +
                                Attributes({{"hf.Revoker", "true"}, {"hf.Registrar.Roles", "client"}})),
            kSuccess);
  ASSERT_EQ(Enroll("reg", "pw"), kSuccess);
  ASSERT_TRUE(AddUser({.id = "far", .affiliation = "org2"}));
  ASSERT_TRUE(AddUser({.id = "node", .type = "peer", .affiliation = "org1"}));
  ASSERT_TRUE(AddUser({.id = "near", .affiliation = "org1"}));
  const std::string aki = Issuer::Load(client.settings.certificate, client.settings.key).value().aki();
  const auto issued = client.authority->registry().records().certificates;
  for (const auto& [serial, certificate] : issued) {
    if (certificate.owner == "reg") continue;
    const int expected = certificate.owner == "near" ? kSuccess : 71;
    for (int round = 0; round < (expected == kSuccess ? 1 : 2); ++round) {
      EXPECT_EQ(As("reg", "POST", "/revoke", nlohmann::json{{"serial", serial}, {"aki", aki}}.dump()), expected);
      EXPECT_EQ(As("reg", "POST", "/revoke", nlohmann::json{{"id", certificate.owner}}.dump()), expected);
    }
  }
}

TEST_F(CaTest, ARegistrarThatIsNoRevokerRevokesNothing) {
  ASSERT_EQ(Register("reg", Attributes({{"hf.Registrar.Roles", "client"}})), kSuccess);
  ASSERT_EQ(Enroll("reg", "pw"), kSuccess);
  ASSERT_EQ(Register("alice"), kSuccess);
  ASSERT_EQ(Enroll("alice", "pw"), kSuccess);
  for (int round = 0; round < 2; ++round) {
    for (const char* body : {R"({"id":"alice"})", R"({"serial":"{{serial:alice}}","aki":"{{aki}}"})"}) {
      EXPECT_EQ(As("reg", "POST", "/revoke", body), 71) << body;
      EXPECT_THAT(client.notice, HasSubstr("lacks the attribute hf.Revoker"));
    }
    EXPECT_EQ(As("reg", "GET", "/identities/alice"), kSuccess);
  }
}

TEST_F(CaTest, RefusesAUserWithoutRightsEveryTime) {
  ASSERT_EQ(Register("alice"), kSuccess);
  ASSERT_EQ(Enroll("alice", "pw"), kSuccess);
  const std::vector<std::pair<std::string, std::string>> routes = {{"POST", "/register"},
                                                                   {"POST", "/revoke"},
                                                                   {"POST", "/gencrl"},
                                                                   {"GET", "/certificates"},
                                                                   {"GET", "/identities"},
                                                                   {"POST", "/identities"},
                                                                   {"GET", "/identities/admin"},
                                                                   {"PUT", "/identities/admin"},
                                                                   {"DELETE", "/identities/admin"},
                                                                   {"GET", "/affiliations"},
                                                                   {"POST", "/affiliations"},
                                                                   {"GET", "/affiliations/org1"},
                                                                   {"PUT", "/affiliations/org1"},
                                                                   {"DELETE", "/affiliations/org1"}};
  for (const char* body : {R"({"id":"unknown","name":"a"})", R"({"id":"admin","name":"b"})"}) {
    for (const auto& [method, target] : routes) EXPECT_EQ(As("alice", method, target, body), 71) << method << target;
    EXPECT_EQ(Enroll("alice", "pw", R"(,"profile":"ca")"), 71);
  }
}

TEST_F(CaTest, ReadsListsOfRightsAsStrictlyAsFabric) {
  EXPECT_EQ(Register("reg", Attributes({{"hf.Registrar.Attributes", "hf.Registrar.*"}})), 71);
  ASSERT_EQ(Register("reg", Attributes({{"hf.Registrar.Roles", "peer, client"}})), kSuccess);
  ASSERT_EQ(Enroll("reg", "pw"), kSuccess);
  EXPECT_EQ(Register("x", R"(,"type":"client")", "reg"), 71);
  EXPECT_EQ(Register("x", R"(,"type":"peer")", "reg"), kSuccess);
}

TEST_F(CaTest, KeepsTheOrderOfAttributes) {
  ASSERT_EQ(Register("x", R"(,"attrs":[{"name":"role","value":"1"},{"name":"b","value":"2"}])"), kSuccess);
  ASSERT_EQ(As("admin", "PUT", "/identities/x", R"({"type":"peer")" + Attributes({{"a", "3"}, {"role", "4"}}) + "}"),
            kSuccess);
  client.Restart();
  // The recorded client sorts all lists of an answer.
  const nlohmann::json described = DescribeIdentity(*client.authority->registry().Find("x"));
  std::string names;
  for (const nlohmann::json& one : described["attrs"]) names += one["name"].get<std::string>() + " ";
  EXPECT_EQ(names, "role b hf.EnrollmentID hf.Type hf.Affiliation a ");
}

TEST_F(CaTest, NeedsTheKeyOfItsRoot) {
  client.settings.key = client.ReadFile("keys/a.key");
  EXPECT_THAT(Authority::Open(client.settings, client.disk, "ca").error().message, HasSubstr("not that of the root"));
}

TEST(CaRequests, HaveTimesInSeveralForms) {
  using namespace std::chrono_literals;
  const Time noon = std::chrono::sys_days(std::chrono::February / 28 / 2026) + 12h;
  EXPECT_EQ(ParseRfc3339("2026-02-28T13:30:00.123+01:30"), noon);
  EXPECT_EQ(ParseRfc3339("0001-01-01T00:00:00Z"), std::chrono::sys_days(std::chrono::January / 1 / 1));
  EXPECT_EQ(ParseTimeFilter("2026-02-28", {}), noon - 12h);
  EXPECT_EQ(ParseTimeFilter("-30d", noon), noon - 720h);
  EXPECT_EQ(ParseTimeFilter("+1h30m", noon), noon + 90min);
  for (const char* wrong :
       {"", "2026-02-29", "2026-02-28T24:00:00Z", "2026-02-28T12:00:00", "2026-02-28T12:00:00.Z", "26-02-28",
        "0001-01-01T00:00:00+01:00", "9999-12-31T23:59:59-01:00", "-d", "+5", "-99999999999d"}) {
    EXPECT_EQ(ParseTimeFilter(wrong, noon), std::nullopt) << wrong;
  }
}

TEST(CaRequests, HaveEscapesInTheirTargets) {
  const Target target = Target::Parse("/api/v1/identities/a%2Fb+c?id=x+y%26&id=second&bad=%").value();
  EXPECT_EQ(target.name, "a/b+c");
  EXPECT_THAT(target.query, ::testing::ElementsAre(::testing::Pair("id", "x y&")));
  EXPECT_EQ(EscapeName("a/b@c\r\n"), "a%2Fb@c%0D%0A");
  for (const char* wrong : {"", "cainfo", "/identities/", "/identities/a/b", "/identities/%4"}) {
    EXPECT_FALSE(Target::Parse(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace grapevine::ca
