// Finds out who calls: by id and secret at an enrolment, and else by a token that a certificate's key has signed.
#include "base/ascii.h"
#include "base/base64.h"
#include "base/utc_time.h"
#include "ca/call.h"
#include "msp/pem.h"

namespace grapevine::ca {
namespace {

constexpr std::int64_t kMaxWrongSecrets = 10;

template <typename... Args>
std::unexpected<Refusal> Unauthenticated(fmt::format_string<Args...> cause, Args&&... args) {
  return Refuse(401, 20, "Authentication failure", fmt::format(cause, std::forward<Args>(args)...));
}

// Returns the token's certificate if its key has signed this request.
Refusable<msp::CertificatePtr> ReadToken(const Call& call) {
  const Request& request = call.request;
  const std::string_view token = request.authorization;
  const std::string_view encoded = token.substr(0, token.find('.'));
  const auto pem = base::DecodeBase64(encoded);
  const auto signature = token.contains('.') ? base::DecodeBase64(token.substr(encoded.size() + 1)) : std::nullopt;
  if (!pem || !signature) return Unauthenticated("this request needs the token of an enrolled identity");
  const auto certificate = msp::Certificate::FromPem(*pem);
  if (!certificate) return Unauthenticated("the token's certificate cannot be read: {}", certificate.error().message);
  const crypto::PublicKey& key = (*certificate)->public_key();
  const std::string old_text = fmt::format("{}.{}", base::EncodePaddedBase64(request.body), encoded);
  const std::string text = fmt::format("{}.{}.{}", request.method, base::EncodePaddedBase64(request.target), old_text);
  const auto verified = key.Verify(*signature, text);
  if (verified || (call.settings.accepts_old_tokens && key.Verify(*signature, old_text))) return *certificate;
  return Unauthenticated("the token of '{}' is not signed for this request with the key of its certificate: {}",
                         (*certificate)->common_name(), verified.error().message);
}

}  // namespace

Refusable<void> AuthenticateBySecret(Call& call) {
  constexpr std::string_view kScheme = "basic ";
  const std::string& header = call.request.authorization;
  const auto pair =
      base::ToLower(header).starts_with(kScheme) ? base::DecodeBase64(header.substr(kScheme.size())) : std::nullopt;
  if (!pair || !pair->contains(':')) return Unauthenticated("an enrolment needs an id and its secret");
  const std::string id = pair->substr(0, pair->find(':'));
  if (call.request.is_from_other_user && base::ToLower(pair->substr(id.size() + 1)) == base::ToLower(id) + "pw") {
    return Unauthenticated(
        "the secret of '{}' is well known, so only the user who has started the network may use it; give the identity "
        "another secret",
        id);
  }
  const Identity* const identity = call.registry.Find(id);
  if (identity == nullptr) return Unauthenticated("'{}' is not registered", id);
  Logins logins = call.registry.LoginsOf(id);
  if (logins.wrong_secrets >= kMaxWrongSecrets) {
    return Refuse(401, 73,
                  fmt::format("Incorrect password entered {0} times, max incorrect password limit of {0} reached",
                              kMaxWrongSecrets),
                  fmt::format("'{}' is locked until a registrar sets a new secret", id));
  }
  if (HashSecret(id, pair->substr(id.size() + 1)) != identity->secret_hash) {
    ++logins.wrong_secrets;
    GRAPEVINE_TRY(call.Commit({.written = {.logins = {{id, logins}}}}));
    return Unauthenticated("the secret of '{}' is wrong", id);
  }
  if (identity->is_revoked) return Unauthenticated("'{}' is revoked", id);
  for (const std::int64_t limit : {identity->max_enrollments, call.settings.max_enrollments}) {
    if (limit == kUnlimited || logins.enrollments < limit) continue;
    return Unauthenticated(
        "'{}' has used up its enrolments, of which it had {}; register with maxEnrollments: -1 for no limit", id,
        limit);
  }
  call.caller = *identity;
  if (std::exchange(logins.wrong_secrets, 0) == 0) return {};
  return call.Commit({.written = {.logins = {{id, logins}}}});
}

Refusable<void> AuthenticateByToken(Call& call) {
  GRAPEVINE_ASSIGN(const auto& read, ReadToken(call));
  const msp::Certificate& certificate = *read;
  const std::string& id = certificate.common_name();
  const msp::Certificate& root = call.issuer.root();
  if (certificate.issuer() != root.subject() || !certificate.CheckSignatureFrom(root)) {
    return Unauthenticated("the certificate of '{}' is not signed by this CA{}", id, call.settings.other_root_remedy);
  }
  const Time expiry = std::chrono::floor<std::chrono::seconds>(certificate.not_after());
  if (call.now < std::chrono::floor<std::chrono::seconds>(certificate.not_before()) || call.now > expiry) {
    return Unauthenticated("the certificate of '{}' is valid only from {} to {}; enrol again", id,
                           base::FormatUtcMinute(certificate.not_before()),
                           base::FormatUtcMinute(certificate.not_after()));
  }
  const Identity* const identity = call.registry.Find(id);
  if (identity == nullptr) return Unauthenticated("'{}' is not registered", id);
  call.caller = *identity;
  call.caller_serial = ShortHex(certificate.serial());
  const auto& issued = call.registry.records().certificates;
  const auto found = issued.find(call.caller_serial);
  if (identity->is_revoked || (found != issued.end() && found->second.revoked_at != 0)) {
    return Unauthenticated("the certificate of '{}' is revoked", id);
  }
  if (found != issued.end()) return {};
  if (!call.settings.adopts_certificates) return Unauthenticated("this CA has not issued the certificate of '{}'", id);
  Change change;
  change.written.certificates[call.caller_serial] = {.owner = id,
                                                     .pem = msp::EncodePem("CERTIFICATE", certificate.der()),
                                                     .expires_at = expiry.time_since_epoch().count()};
  return call.Commit(change);
}

}  // namespace grapevine::ca
