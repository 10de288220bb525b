// Cryptography that a test counts and makes fail.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "msp/message_crypto.h"

namespace grapevine::testing {

// Counts what `real` is asked for, and fails on demand.
class ScriptedCrypto final : public msp::MessageCrypto {
 public:
  explicit ScriptedCrypto(msp::MessageCrypto& real) : real_(real) {}

  base::Result<wire::PkiId> PkiIdOf(base::ByteView identity) const override { return real_.PkiIdOf(identity); }
  base::Handle Validate(base::Bytes identity, msp::Done<msp::IdentityInfo> done) override {
    return real_.Validate(std::move(identity), [busy = TakeOne(busy_validations),
                                                done = std::move(done)](base::Result<msp::IdentityInfo> info) mutable {
      if (busy) info = base::Fail(base::ErrorCode::kExhausted, "no room");
      done(std::move(info));
    });
  }
  base::Handle OrganizationOf(base::Bytes identity, msp::Done<std::string> done) override {
    return real_.OrganizationOf(std::move(identity), std::move(done));
  }
  base::Handle Verify(base::Bytes identity, base::Bytes signature, base::Bytes message, msp::Done<void> done) override {
    ++verifications;
    if (verify_error) done = Failing(*verify_error, std::move(done));
    return real_.Verify(std::move(identity), std::move(signature), std::move(message), std::move(done));
  }
  base::Handle VerifyByChannel(std::string channel, base::Bytes identity, base::Bytes signature, base::Bytes message,
                               msp::Done<void> done) override {
    ++verifications;
    ++verifying;
    most_verifying = std::max(most_verifying, verifying);
    return real_.VerifyByChannel(
        std::move(channel), std::move(identity), std::move(signature), std::move(message),
        [this, busy = TakeOne(busy_verifications), done = std::move(done)](base::Result<void> verdict) mutable {
          --verifying;
          if (busy) verdict = base::Fail(base::ErrorCode::kExhausted, "no room");
          done(std::move(verdict));
        });
  }
  base::Handle VerifyByPolicy(std::string channel, base::Bytes policy, base::Bytes identity, base::Bytes signature,
                              base::Bytes message, msp::Done<void> done) override {
    ++verifications;
    if (identity == fails_policies) done = Failing(base::ErrorCode::kDenied, std::move(done));
    return real_.VerifyByPolicy(std::move(channel), std::move(policy), std::move(identity), std::move(signature),
                                std::move(message), std::move(done));
  }
  base::Handle Sign(base::Bytes message, msp::Done<base::Bytes> done) override {
    ++signatures;
    return real_.Sign(std::move(message), [fail = TakeOne(failing_signatures),
                                           done = std::move(done)](base::Result<base::Bytes> signature) mutable {
      if (fail) signature = base::Fail(base::ErrorCode::kUnavailable, "the key is locked");
      done(std::move(signature));
    });
  }
  base::Handle VerifyBlock(std::string channel, std::uint64_t number, msp::Block block, msp::Done<void> done) override {
    ++block_verifications;
    const std::optional<base::Result<void>> given = validate_block ? validate_block(block) : std::nullopt;
    return real_.VerifyBlock(
        std::move(channel), number, std::move(block),
        [given, done = std::move(done)](base::Result<void> verdict) mutable { done(given.value_or(verdict)); });
  }
  base::Handle VerifyBlockAttestation(std::string channel, base::Bytes block, msp::Done<void> done) override {
    return real_.VerifyBlockAttestation(std::move(channel), std::move(block), std::move(done));
  }

  std::size_t signatures = 0;
  std::size_t failing_signatures = 0;  // so many of the next ones; SIZE_MAX: all
  std::size_t busy_validations = 0;    // so many of the next ones
  std::size_t verifications = 0;
  std::size_t busy_verifications = 0;  // so many of the next ones by channel
  std::size_t block_verifications = 0;
  // Asked when a verification begins: a verdict in the place of the real one.
  std::function<std::optional<base::Result<void>>(const base::Bytes& block)> validate_block;
  std::size_t verifying = 0;
  std::size_t most_verifying = 0;
  std::optional<base::ErrorCode> verify_error;  // While it is set, Verify fails with it.
  std::optional<base::Bytes> fails_policies;    // VerifyByPolicy refuses this identity.

 private:
  static msp::Done<void> Failing(base::ErrorCode code, msp::Done<void> done) {
    return [code, done = std::move(done)](const base::Result<void>&) mutable { done(base::Fail(code, "scripted")); };
  }
  static bool TakeOne(std::size_t& left) {
    if (left == 0) return false;
    --left;
    return true;
  }

  msp::MessageCrypto& real_;
};

}  // namespace grapevine::testing
