// Signatures of envelopes, checked asynchronously and once for equal ones under way.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/environment.h"
#include "msp/identity_mapper.h"
#include "msp/message_crypto.h"
#include "wire/envelope.h"
#include "wire/pki_id.h"

namespace grapevine::spreading {

// One executor. Callers repeat their acceptance test in `done`: the world may have changed meanwhile. Verdicts of
// signatures seen before come from the crypto's cache; this class joins equal requests that are under way.
class EnvelopeVerifier {
 public:
  using Done = std::function<void(const base::Result<void>&)>;

  EnvelopeVerifier(base::Environment environment, msp::IdentityMapper& mapper, msp::MessageCrypto& crypto);
  EnvelopeVerifier(const EnvelopeVerifier&) = delete;
  EnvelopeVerifier& operator=(const EnvelopeVerifier&) = delete;

  // The envelope's signature and, if it has one, the secret part's, by the identity that the mapper has for `signer`.
  // kNotFound if the mapper does not know it; kInvalid if a signature is missing. `done` runs as an event of its own;
  // not after this object is gone. `verified` is an envelope of this signer that was verified, or null: a secret part
  // that it has as well is known to be good. A PKI-ID is the hash of its identity, so what it has signed stays signed.
  void Verify(const wire::PkiId& signer, const wire::Envelope& envelope, Done done,
              const wire::Envelope* verified = nullptr);

  // The envelope's signature and whether its signer satisfies the channel's readers policy, likewise. `configuration`
  // numbers the channel's configurations as the caller sees them: a verification that began under another one is not
  // joined.
  void VerifyByChannel(const std::string& channel, std::uint64_t configuration, const wire::PkiId& signer,
                       const wire::Envelope& envelope, Done done);

  // Different verifications under way.
  std::size_t under_way() const { return under_way_.size(); }

 private:
  // A verification under way.
  struct Verification {
    wire::PkiId signer;
    wire::Envelope envelope;
    std::string channel;          // empty: the identity's signature alone
    std::uint64_t configuration;  // the channel's configuration
    Done done;
    std::vector<Done> joined{};  // later callers that asked for the same
    bool with_secret = false;    // still to be verified
    base::Handle handle{};
  };
  // Nearly always a few. Among many, the first bytes of a signature tell which ones to look at.
  struct Place {
    std::uint64_t first_word;
    std::unique_ptr<Verification> verification;
  };

  // Null if `done` joined an equal one that is under way.
  Verification* Begin(const wire::PkiId& signer, const wire::Envelope& envelope, const std::string& channel,
                      std::uint64_t configuration, Done done);
  void VerifySecret(Verification& verification, const base::Bytes& identity);
  void Finish(Verification& verification, const base::Result<void>& verdict);
  void FailSoon(base::ErrorCode code, const char* message, Done done);

  base::Environment environment_;
  msp::IdentityMapper& mapper_;
  msp::MessageCrypto& crypto_;
  base::Counter& joined_;
  std::vector<Place> under_way_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::spreading
