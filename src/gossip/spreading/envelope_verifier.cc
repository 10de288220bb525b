#include "spreading/envelope_verifier.h"

#include <algorithm>
#include <utility>

namespace grapevine::spreading {

EnvelopeVerifier::EnvelopeVerifier(base::Environment environment, msp::IdentityMapper& mapper,
                                   msp::MessageCrypto& crypto)
    : environment_(std::move(environment)),
      mapper_(mapper),
      crypto_(crypto),
      joined_(environment_.metrics.GetCounter("gossip_verifications_joined",
                                              "Verifications that waited for an equal one under way")) {}

void EnvelopeVerifier::Verify(const wire::PkiId& signer, const wire::Envelope& envelope, Done done,
                              const wire::Envelope* verified) {
  if (!envelope.is_signed()) {
    return FailSoon(base::ErrorCode::kInvalid, "the envelope has no signature", std::move(done));
  }
  if (!envelope.is_secret_signed()) {
    return FailSoon(base::ErrorCode::kInvalid, "the secret part has no payload or no signature", std::move(done));
  }
  const auto identity = mapper_.Get(signer);
  if (!identity) return FailSoon(base::ErrorCode::kNotFound, "the signer's identity is not known", std::move(done));
  Verification* const begun = Begin(signer, envelope, /*channel=*/{}, /*configuration=*/0, std::move(done));
  if (begun == nullptr) return;
  begun->with_secret = envelope.has_secret() && (verified == nullptr || !verified->HasSameSecret(envelope));
  begun->handle = crypto_.Verify(identity->identity, envelope.signature(), envelope.payload(),
                                 [this, begun, signed_by = identity->identity](const base::Result<void>& verdict) {
                                   if (!verdict || !begun->with_secret) return Finish(*begun, verdict);
                                   VerifySecret(*begun, signed_by);
                                 });
}

void EnvelopeVerifier::VerifySecret(Verification& verification, const base::Bytes& identity) {
  const wire::SecretEnvelope secret = *verification.envelope.secret();
  verification.handle =
      crypto_.Verify(identity, secret.signature, secret.payload,
                     [this, &verification](const base::Result<void>& verdict) { Finish(verification, verdict); });
}

void EnvelopeVerifier::VerifyByChannel(const std::string& channel, std::uint64_t configuration,
                                       const wire::PkiId& signer, const wire::Envelope& envelope, Done done) {
  if (!envelope.is_signed()) {
    return FailSoon(base::ErrorCode::kInvalid, "the envelope has no signature", std::move(done));
  }
  const auto identity = mapper_.Get(signer);
  if (!identity.has_value()) {
    return FailSoon(base::ErrorCode::kNotFound, "the signer's identity is not known", std::move(done));
  }
  Verification* const begun = Begin(signer, envelope, channel, configuration, std::move(done));
  if (begun == nullptr) return;
  begun->handle =
      crypto_.VerifyByChannel(channel, identity->identity, envelope.signature(), envelope.payload(),
                              [this, begun](const base::Result<void>& verdict) { Finish(*begun, verdict); });
}

EnvelopeVerifier::Verification* EnvelopeVerifier::Begin(const wire::PkiId& signer, const wire::Envelope& envelope,
                                                        const std::string& channel, std::uint64_t configuration,
                                                        Done done) {
  const std::uint64_t first_word = base::FirstWord(envelope.signature());
  const auto similar = std::ranges::find_if(under_way_, [&](const Place& place) {
    const Verification& other = *place.verification;
    return place.first_word == first_word && other.signer == signer && other.channel == channel &&
           other.configuration == configuration;
  });
  // Only one is compared: signatures that begin alike are nobody's but a forger's, and envelopes can be large.
  if (similar != under_way_.end() && similar->verification->envelope == envelope) {
    similar->verification->joined.push_back(std::move(done));
    joined_.Add();
    return nullptr;
  }
  auto verification = std::make_unique<Verification>(signer, envelope, channel, configuration, std::move(done));
  return under_way_.emplace_back(first_word, std::move(verification)).verification.get();
}

void EnvelopeVerifier::Finish(Verification& verification, const base::Result<void>& verdict) {
  const auto place =
      std::ranges::find(under_way_, &verification, [](const Place& at) { return at.verification.get(); });
  const std::unique_ptr<Verification> finished = std::move(place->verification);
  *place = std::move(under_way_.back());
  under_way_.pop_back();
  const auto alive = lifetime_.Watch();
  finished->done(verdict);
  for (const Done& done : finished->joined) {
    if (alive.expired()) return;
    done(verdict);
  }
}

void EnvelopeVerifier::FailSoon(base::ErrorCode code, const char* message, Done done) {
  environment_.executor.Post(
      lifetime_.Guard([code, message, done = std::move(done)] { done(base::Fail(code, "{}", message)); }));
}

}  // namespace grapevine::spreading
