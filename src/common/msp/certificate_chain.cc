#include "msp/certificate_chain.h"

#include <algorithm>
#include <cctype>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>

#include "crypto/hash.h"
#include "msp/chain_constraints.h"
#include "msp/distrusted_keys.h"

namespace grapevine::msp {
namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

// Cross-signed authorities can have exponentially many paths. Go's library tries as many issuers, in the same order,
// and keeps the chains that it has found by then.
constexpr int kMaxIssuersTried = 100;

// Returns 0 if an authority has the key identifier that a certificate names, 1 if one of them has none, and 2 if they
// differ.
int KeyIdDistance(const Certificate& authority, base::ByteView wanted) {
  const auto& id = authority.subject_key_identifier();
  const base::ByteView own = id ? base::ByteView(*id) : base::ByteView();
  if (own == wanted) return 0;
  return own.empty() || wanted.empty() ? 1 : 2;
}

// Searches depth-first over every issuer of every certificate.
class ChainSearch {
 public:
  ChainSearch(const CertificatePtr& certificate, std::span<const CertificatePtr> roots,
              std::span<const CertificatePtr> intermediates, const ChainOptions& options)
      : roots_(roots),
        intermediates_(intermediates),
        known_signers_(options.known_signers),
        release_(certificate->release()),
        path_{certificate} {
    if (!options.ignores_time) at_ = Fields(*certificate).not_before + 1;
  }

  // Checks the rules for one certificate, whatever its place.
  Result<void> CheckCertificate(const Certificate& certificate) {
    if (!certificate.unhandled_critical_extension().empty()) {
      return Fail(ErrorCode::kInvalid, "'{}' has the unknown critical extension {}", certificate.subject_text(),
                  certificate.unhandled_critical_extension());
    }
    if (at_ && *at_ < Fields(certificate).not_before) {
      return Fail(ErrorCode::kInvalid, "'{}' was not yet valid when the certificate below it began",
                  certificate.subject_text());
    }
    if (at_ && *at_ > Fields(certificate).not_after) {
      return Fail(ErrorCode::kInvalid, "'{}' had expired when the certificate below it began",
                  certificate.subject_text());
    }
    return {};
  }

  // Tries every issuer of the last certificate of the path.
  void Extend() {
    for (const bool is_root : {true, false}) {
      for (const CertificatePtr& authority : IssuersAmong(is_root ? roots_ : intermediates_)) {
        if (++issuers_tried_ > kMaxIssuersTried) {
          reason_ = fmt::format("more than {} signatures to check", kMaxIssuersTried);
          return;
        }
        if (!IsOnPath(*authority)) Follow(authority, is_root);
      }
    }
  }

  // Keeps the path, which ends with a root, if the rules for whole chains allow it.
  void Complete() {
    if (Accept(CheckWholePath())) chains_.push_back({path_, unverified_});
  }

  std::vector<FoundChain> TakeChains() { return std::move(chains_); }
  const std::string& reason() const { return reason_; }

 private:
  const CertificateFields& Fields(const Certificate& certificate) {
    const auto known = fields_.find(&certificate);
    return (known != fields_.end() ? known : fields_.emplace(&certificate, FieldsOf(certificate)).first)->second;
  }

  Result<void> CheckLink(const Certificate& certificate, const Certificate& authority) const {
    Result<void> is_signed = certificate.CheckSignatureFrom(authority);
    if (is_signed || is_signed.error().code != ErrorCode::kUnavailable || known_signers_ == nullptr) return is_signed;
    const auto known = known_signers_->find(certificate.der());
    if (known == known_signers_->end()) return is_signed;
    if (known->second == authority.public_key().spki_der()) return {};
    return Fail(ErrorCode::kInvalid, "another key than that of '{}' has signed '{}'", authority.subject_text(),
                certificate.subject_text());
  }

  void Follow(const CertificatePtr& authority, bool is_root) {
    if (!Accept(CheckMaySign(*authority, is_root))) return;
    const Result<void> is_signed = CheckLink(*path_.back(), *authority);
    const bool is_unverified = !is_signed && is_signed.error().code == ErrorCode::kUnavailable;
    if ((!is_unverified && !Accept(is_signed)) || !Accept(CheckIssuer(*authority))) return;
    if (is_unverified) unverified_.push_back(path_.back().get());
    path_.push_back(authority);
    if (is_root) {
      Complete();
    } else {
      Extend();
    }
    path_.pop_back();
    if (is_unverified) unverified_.pop_back();
  }

  bool Accept(const Result<void>& checked) {
    if (!checked) reason_ = checked.error().message;
    return checked.has_value();
  }

  // Returns the authorities that have the name of the next issuer, each once, the likely ones first.
  std::vector<CertificatePtr> IssuersAmong(std::span<const CertificatePtr> authorities) {
    const base::ByteView key_id = Fields(*path_.back()).extensions.authority_key_id;
    std::vector<CertificatePtr> issuers;
    for (int distance = 0; distance <= 2; ++distance) {
      for (const CertificatePtr& authority : authorities) {
        if (std::cmp_greater(issuers.size(), kMaxIssuersTried)) return issuers;
        if (authority->subject() != path_.back()->issuer() || KeyIdDistance(*authority, key_id) != distance) continue;
        const auto is_same = [&](const CertificatePtr& other) { return other->der() == authority->der(); };
        if (std::ranges::none_of(issuers, is_same)) issuers.push_back(authority);
      }
    }
    return issuers;
  }

  // Mutual cross-signatures must not go round in circles. Other alternative names make another authority, and Go looks
  // no further than the first certificate of which only one of the two has any.
  bool IsOnPath(const Certificate& authority) {
    const CertificateFields& wanted = Fields(authority);
    for (const CertificatePtr& certificate : path_) {
      const CertificateFields& member = Fields(*certificate);
      if (member.subject != wanted.subject || member.key.encoded != wanted.key.encoded) continue;
      if (member.extensions.encoded_names == wanted.extensions.encoded_names) return true;
      if (!member.extensions.encoded_names || !wanted.extensions.encoded_names) break;
    }
    return false;
  }

  Result<void> CheckMaySign(const Certificate& authority, bool is_root) {
    const bool is_old_root = is_root && Fields(authority).version < 3;
    if (!(authority.is_ca() || is_old_root) || !authority.may_sign_certificates()) {
      return Fail(ErrorCode::kInvalid, "'{}' may not sign certificates: it needs the CA flag and keyCertSign",
                  authority.subject_text());
    }
    return {};
  }

  Result<void> CheckIssuer(const Certificate& authority) {
    GRAPEVINE_TRY(CheckCertificate(authority));
    if (authority.path_length() && std::cmp_greater(path_.size() - 1, *authority.path_length())) {
      return Fail(ErrorCode::kInvalid, "'{}' allows {} intermediate authorities below it, not {}",
                  authority.subject_text(), *authority.path_length(), path_.size() - 1);
    }
    return {};
  }

  Result<void> CheckWholePath() {
    std::vector<const CertificateFields*> chain;
    GeneralNames below;
    for (const CertificatePtr& certificate : path_) {
      if (!certificate->allows_server_authentication()) {
        return Fail(ErrorCode::kInvalid, "'{}' has extended key usages, but neither serverAuth nor any",
                    certificate->subject_text());
      }
      const CertificateExtensions& extensions = chain.emplace_back(&Fields(*certificate))->extensions;
      if (release_ >= GoRelease::kV1_27 && IsDistrustedKey(crypto::Sha256(chain.back()->key.encoded).view())) {
        return Fail(ErrorCode::kInvalid, "'{}' has a key that Fabric distrusts", certificate->subject_text());
      }
      if (extensions.constraints) {
        GRAPEVINE_TRY(CheckConstrainedNames(below, *extensions.constraints, release_));
      }
      for (const auto kind :
           {&GeneralNames::domains, &GeneralNames::mailboxes, &GeneralNames::uris, &GeneralNames::addresses}) {
        std::ranges::copy(extensions.names.*kind, std::back_inserter(below.*kind));
      }
    }
    return release_ >= GoRelease::kV1_24 ? CheckCertificatePolicies(chain) : Result<void>();
  }

  std::span<const CertificatePtr> roots_;
  std::span<const CertificatePtr> intermediates_;
  const KnownSigners* known_signers_;
  GoRelease release_;
  std::map<const Certificate*, CertificateFields> fields_;
  CertificateChain path_;
  std::vector<const Certificate*> unverified_;  // those of the path
  std::optional<std::int64_t> at_;              // seconds since 1970
  int issuers_tried_ = 0;
  std::vector<FoundChain> chains_;
  std::string reason_ = "its issuer is not among the configured certificate authorities";
};

bool LooksLikeHostName(std::string_view name) {
  if (name.ends_with('.')) name.remove_suffix(1);
  if (name.empty()) return false;
  bool first = true;
  for (const auto part : std::views::split(name, '.')) {
    const std::string_view label(part);
    const bool wildcard = first && label == "*";
    first = false;
    if (wildcard) continue;
    if (label.empty() || label.starts_with('-')) return false;
    const bool plain = std::ranges::all_of(
        label, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_' || c == ':'; });
    if (!plain) return false;
  }
  return true;
}

// Certificates from before alternative names: an authority with name constraints cannot check a host in the common
// name.
Result<void> CheckLegacyName(const CertificateChain& chain) {
  const Certificate& leaf = *chain.front();
  if (chain.size() < 2 || leaf.has_subject_alternative_name() || !LooksLikeHostName(leaf.common_name())) return {};
  for (const CertificatePtr& authority : chain | std::views::drop(1)) {
    if (authority->has_name_constraints()) {
      return Fail(ErrorCode::kInvalid,
                  "'{}' has a host name as common name and no subject alternative name, but '{}' has name constraints",
                  leaf.subject_text(), authority->subject_text());
    }
  }
  return {};
}

}  // namespace

Result<std::vector<FoundChain>> FindChains(const CertificatePtr& certificate, std::span<const CertificatePtr> roots,
                                           std::span<const CertificatePtr> intermediates, const ChainOptions& options) {
  ChainSearch search(certificate, roots, intermediates, options);
  GRAPEVINE_TRY(search.CheckCertificate(*certificate));
  const auto is_it = [&](const CertificatePtr& root) { return root->der() == certificate->der(); };
  if (std::ranges::any_of(roots, is_it)) {
    search.Complete();
  } else {
    search.Extend();
  }
  std::vector<FoundChain> chains = search.TakeChains();
  if (chains.empty()) {
    return Fail(ErrorCode::kInvalid, "'{}' has no chain to a root certificate: {}", certificate->subject_text(),
                search.reason());
  }
  const auto is_verified = [](const FoundChain& chain) { return chain.unverified.empty(); };
  const auto verified = std::ranges::count_if(chains, is_verified);
  if (verified > 1) {
    return Fail(ErrorCode::kInvalid, "'{}' has {} chains to root certificates; there must be exactly one",
                certificate->subject_text(), verified);
  }
  std::ranges::stable_partition(chains, is_verified);
  // A verified chain is the only one or one too many, so its fault is final.
  const Result<void> first = CheckLegacyName(chains.front().certificates);
  if (!first && verified == 0)
    std::erase_if(chains, [](const auto& one) { return !CheckLegacyName(one.certificates); });
  if (!first && (verified == 1 || chains.empty())) return std::unexpected(first.error());
  return chains;
}

Result<CertificateChain> FindUniqueChain(const CertificatePtr& certificate, std::span<const CertificatePtr> roots,
                                         std::span<const CertificatePtr> intermediates) {
  GRAPEVINE_ASSIGN(auto&& chains, FindChains(certificate, roots, intermediates));
  GRAPEVINE_TRY(CheckVerified(chains.back()));
  return std::move(chains.front().certificates);
}

Result<void> CheckVerified(const FoundChain& chain) {
  if (chain.unverified.empty()) return {};
  const auto below = std::ranges::find(chain.certificates, chain.unverified.front(), &CertificatePtr::get);
  return (*below)->CheckSignatureFrom(**std::next(below));
}

}  // namespace grapevine::msp
