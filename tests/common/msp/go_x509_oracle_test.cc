// Certificates, chains and revocation lists get the verdicts of Go's standard library (tests/oracles/README.md).
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/ascii.h"
#include "crypto/ml_dsa.h"
#include "msp/certificate_chain.h"
#include "msp/certificate_fields.h"
#include "msp/distrusted_keys.h"
#include "msp/revocation_list.h"
#include "msp/sanitize.h"
#include "support/paths.h"
#include "support/scratch_folder.h"
#include "support/seeds.h"
#include "support/whole_file.h"

namespace grapevine::msp {
namespace {

// Each of the following functions writes what its counterpart in tests/oracles/x509/main.go does.

std::string DescribeKeyAsGo(const Certificate& certificate) {
  const crypto::PublicKey& key = certificate.public_key();
  if (certificate.ml_dsa_key() != nullptr) return certificate.ml_dsa_key()->name;
  if (key.algorithm() == crypto::KeyAlgorithm::kOther) return certificate.has_rsa_key() ? "RSA" : "other";
  return fmt::format("{} {}", ToString(key.algorithm()), key.ski().ToHex());
}

std::string DescribeAsGo(const CertificatePtr& certificate) {
  if (certificate == nullptr) return "refused";
  const Certificate& it = *certificate;
  std::string units;
  for (const std::string& unit : it.organizational_units()) units += base::ToHex(unit) + ",";
  const CertificateFields fields = FieldsOf(it);
  return fmt::format(
      "subject={} issuer={} cn={} ous={} serial={} from={} to={} ca={} path={} critical={:.100} names={} "
      "constraints={} "
      "id={} key={} ecdsa={} signature={}",
      base::ToHex(it.subject()), base::ToHex(it.issuer()), base::ToHex(it.common_name()), units, it.serial(),
      fields.not_before, fields.not_after, it.is_ca(), it.path_length().value_or(-1), it.unhandled_critical_extension(),
      it.has_subject_alternative_name(), it.has_name_constraints(),
      it.subject_key_identifier() ? base::ToHex(*it.subject_key_identifier()) : "none", DescribeKeyAsGo(it),
      it.signed_with_ecdsa(), base::ToHex(SignatureOf(it)));
}

// Without ML-DSA in OpenSSL, such a signature may have either verdict.
template <typename T>
bool IsLeftOpen(const base::Result<T>& verdict) {
  return !verdict && verdict.error().code == base::ErrorCode::kUnavailable && !crypto::HasMlDsa();
}

std::string DescribeListAsGo(const std::string& der, const CertificatePtr& leaf, const CertificatePtr& issuer,
                             bool if_left_open) {
  const auto list = RevocationList::Parse(der, kNewestGo);
  if (!list) return "refused";
  const auto& id = list->authority_key_identifier();
  const bool is_signed =
      issuer &&
      (IsLeftOpen(list->CheckSignatureFrom(*issuer)) ? if_left_open : list->CheckSignatureFrom(*issuer).has_value());
  return fmt::format("id={} listed={} signed={}", id ? base::ToHex(*id) : "none", leaf && list->Lists(leaf->serial()),
                     is_signed);
}

std::string DescribeChainAsGo(const base::Result<CertificateChain>& chain, const std::vector<CertificatePtr>& all) {
  if (!chain) {
    const std::string& message = chain.error().message;
    const std::size_t end = message.rfind(" chains to root certificates");
    if (end == std::string::npos) return "none";
    const std::size_t begin = message.rfind(' ', end - 1) + 1;
    return message.substr(begin, end - begin) + " chains";
  }
  std::string text = "through";
  for (const CertificatePtr& member : *chain) {
    const auto is_it = [&](const CertificatePtr& one) { return one && one->der() == member->der(); };
    text += fmt::format(" {}", std::ranges::find_if(all, is_it) - all.begin());
  }
  return text;
}

std::string DescribeSanitisedAsGo(const CertificateChain& chain) {
  if (chain.size() < 2 || !chain[0]->signed_with_ecdsa()) return "";
  const auto sanitised = Sanitize(chain[0], *chain[1]);
  if (!sanitised) return "refused";
  return *sanitised == chain[0] ? "unchanged" : base::ToHex((*sanitised)->der());
}

void ExpectVerdictsOfGo(const nlohmann::json& report) {
  std::vector<CertificatePtr> all;
  std::map<std::string, std::vector<CertificatePtr>> by_role;
  for (const auto& one : report["certificates"]) {
    const std::string der = one["der"];
    all.push_back(Certificate::FromDer(base::FromHex(der).value(), kNewestGo).value_or(nullptr));
    ASSERT_EQ(DescribeAsGo(all.back()), one["fields"].get<std::string>()) << der;
    if (all.back() != nullptr) by_role[one["role"]].push_back(all.back());
  }
  if (const std::string list = report["list"]; !list.empty()) {
    const std::string facts = report["listFacts"];
    EXPECT_EQ(DescribeListAsGo(base::FromHex(list).value(), all[0], all[1], facts.ends_with("true")), facts) << list;
  }
  if (all[0] == nullptr) return;
  const auto chain = FindUniqueChain(all[0], by_role["root"], by_role["intermediate"]);
  if (IsLeftOpen(chain)) return;
  const std::string reason = chain ? "" : chain.error().message;
  const std::string expected = report["chain"];
  if (reason.contains("host name as common name")) {  // Fabric applies this rule to the one chain that Go has found.
    EXPECT_TRUE(expected.starts_with("through")) << expected;
    return;
  }
  ASSERT_EQ(DescribeChainAsGo(chain, all), expected) << reason;
  if (chain) {
    EXPECT_EQ(DescribeSanitisedAsGo(*chain), report["sanitised"].get<std::string>());
  }
}

TEST(GoX509Oracle, AgreesOnCertificatesChainsAndLists) {
  constexpr std::uint64_t kCasesOfSeed = 250;
  const test::ScratchFolder scratch;
  const std::string output = scratch.path() / "output";
  const std::string oracle = scratch.path() / "oracle";
  const auto run = [&](const std::string& command) { return std::system((command + " >'" + output + "'").c_str()); };
  if (run("command -v go") != 0) GTEST_SKIP() << "Go is not installed";
  ASSERT_EQ(run(fmt::format("cd '{}' && GO111MODULE=on GOFLAGS= CGO_ENABLED=0 go build -buildvcs=false -o '{}'",
                            (grapevine::testing::SourceFolder() / "tests/oracles/x509").string(), oracle)),
            0);
  for (const std::uint64_t seed : grapevine::testing::Seeds(grapevine::testing::Quick() ? 1 : 4)) {
    ASSERT_EQ(run(fmt::format("GODEBUG= '{}' {} {}", oracle, seed * kCasesOfSeed, kCasesOfSeed)), 0);
    std::ifstream lines(output);
    std::uint64_t cases = 0;
    for (std::string line; std::getline(lines, line); ++cases) {
      const auto report = nlohmann::json::parse(line);
      SCOPED_TRACE(fmt::format("GRAPEVINE_SEED={}, case {} ({})", seed, report["seed"].dump(), report["theme"].dump()));
      ExpectVerdictsOfGo(report);
    }
    ASSERT_EQ(cases, kCasesOfSeed);
    if (HasFailure()) return;
  }
}

// No certificate with such a key can be made, so the digests are read from Go's source.
TEST(GoX509Oracle, DistrustsTheSameKeys) {
  const test::ScratchFolder scratch;
  const std::string output = scratch.path() / "output";
  const auto run = [&](const std::string& command) { return std::system((command + " >'" + output + "'").c_str()); };
  if (run("command -v go") != 0) GTEST_SKIP() << "Go is not installed";
  ASSERT_EQ(run(fmt::format("cd '{}' && grep -oE '[0-9a-f]{{64}}' \"$(go env GOROOT)/src/crypto/x509/verify.go\"",
                            (grapevine::testing::SourceFolder() / "tests/oracles/x509").string())),
            0);
  std::ifstream digests(output);
  for (std::string digest; std::getline(digests, digest);) {
    EXPECT_TRUE(IsDistrustedKey(base::FromHex(digest).value())) << digest;
  }
  EXPECT_FALSE(IsDistrustedKey(std::string(32, 'a')));
}

}  // namespace
}  // namespace grapevine::msp
