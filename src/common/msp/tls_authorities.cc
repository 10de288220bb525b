#include "msp/tls_authorities.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "crypto/ml_dsa.h"
#include "msp/certificate_bundle.h"
#include "msp/certificate_fields.h"
#include "msp/msp_config.pb.h"
#include "msp/pem.h"

namespace grapevine::msp {
namespace {

struct TlsEntry {
  bool is_root;
  int index;
  base::ByteView pem;
  CertificatePtr accepted{};       // null until a release has accepted it
  const FabricBuild* loaded_by{};  // the newest release that has
  base::Result<void> verdict_of_newest{};
};

void AddOnce(std::vector<CertificatePtr>& certificates, const CertificatePtr& added) {
  const auto is_same = [&](const CertificatePtr& one) { return one->der() == added->der(); };
  if (std::ranges::none_of(certificates, is_same)) certificates.push_back(added);
}

// Lets one release decide on the entries that no newer one has accepted.
void OfferTlsEntries(const FabricBuild& build, const Msp::State& state, std::vector<TlsEntry>& entries) {
  std::vector<base::Result<CertificatePtr>> parsed;
  std::vector<CertificatePtr> roots;
  std::vector<CertificatePtr> intermediates;
  for (const TlsEntry& entry : entries) {
    const auto& certificate = parsed.emplace_back(Certificate::FromPem(entry.pem, build.go));
    if (certificate) (entry.is_root ? roots : intermediates).push_back(*certificate);
  }
  // Early releases of Fabric 2.4 ask their clock, whose time is not known any more.
  const ChainOptions options{.ignores_time = build.go <= GoRelease::kV1_18};
  for (std::size_t i = 0; i < entries.size(); ++i) {
    TlsEntry& entry = entries[i];
    if (entry.accepted != nullptr) continue;
    const auto& authority = parsed[i];
    const auto verdict = authority
                             ? state.CheckAuthority(**authority, FindChains(*authority, roots, intermediates, options))
                             : std::unexpected(authority.error());
    if (verdict) {
      entry.accepted = *authority;
      entry.loaded_by = &build;
    } else if (build.go == kNewestGo) {
      const char* const field = entry.is_root ? "tls_root_certs" : "tls_intermediate_certs";
      entry.verdict_of_newest = base::Wrap(verdict.error(), "{}[{}]", field, entry.index);
    }
  }
}

// Fabric checks only the first certificate of an entry, but its connections trust all of them.
void TrustTlsEntry(const TlsEntry& entry, Msp::State& state) {
  std::vector<CertificatePtr>& trusted = entry.is_root ? state.tls_roots : state.tls_intermediates;
  AddOnce(trusted, entry.accepted);
  for (const CertificatePtr& further : ReadBundle(DecodePem(entry.pem).value().rest)) AddOnce(trusted, further);
}

void NoteUnusableTlsAuthority(const Certificate& authority, Msp::State& state) {
  if (!IsReadByOpenSsl(authority)) {
    state.troubles.push_back(
        fmt::format("OpenSSL cannot read the TLS CA '{}', so no connection trusts it; the organisation's nodes and "
                    "clients need TLS certificates of a CA with a usual name and encoding",
                    authority.subject_text()));
  } else if (authority.ml_dsa_key() != nullptr && !crypto::HasMlDsa()) {
    state.troubles.push_back(
        fmt::format("the TLS CA '{}' has an ML-DSA key, which this program's OpenSSL lacks, so connections with the "
                    "certificates that it has signed fail; {}",
                    authority.subject_text(), crypto::kMlDsaRemedy));
  }
}

}  // namespace

void ReadTlsAuthorities(const ::msp::FabricMSPConfig& config, Msp::State& state) {
  std::vector<TlsEntry> entries;
  for (const bool is_root : {true, false}) {
    const auto& field = is_root ? config.tls_root_certs() : config.tls_intermediate_certs();
    for (int i = 0; i < field.size(); ++i) entries.push_back({.is_root = is_root, .index = i, .pem = field[i]});
  }
  for (const FabricBuild& build : kFabricBuilds) {
    if (std::ranges::all_of(entries, [](const TlsEntry& entry) { return entry.accepted != nullptr; })) break;
    OfferTlsEntries(build, state, entries);
  }
  for (const TlsEntry& entry : entries) {
    if (entry.accepted != nullptr) TrustTlsEntry(entry, state);
    if (entry.verdict_of_newest) continue;
    const base::Error& refusal = entry.verdict_of_newest.error();
    state.NoteRefusalOfNewest(
        refusal, entry.accepted != nullptr
                     ? fmt::format("only Fabric's releases up to {} load one of its TLS CAs", entry.loaded_by->fabric)
                     : "no connection trusts one of its TLS CAs");
  }
  for (const auto* const authorities : {&state.tls_roots, &state.tls_intermediates}) {
    for (const CertificatePtr& authority : *authorities) NoteUnusableTlsAuthority(*authority, state);
  }
}

}  // namespace grapevine::msp
