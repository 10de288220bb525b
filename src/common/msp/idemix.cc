#include "msp/idemix.h"

#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include "msp/serialized_identity.h"
#include "wire/field_reader.h"

namespace grapevine::msp {
namespace {

// Walks through all sequences of answers to the open questions that an evaluation asks.
class Guesses {
 public:
  bool Answer() {
    if (asked_ == answers_.size()) answers_.push_back(true);
    return answers_[asked_++];
  }

  // Prepares the next evaluation; false if all have been tried.
  bool Advance() {
    while (!answers_.empty() && !answers_.back()) answers_.pop_back();
    if (answers_.empty()) return false;
    answers_.back() = false;
    asked_ = 0;
    return true;
  }

 private:
  std::vector<bool> answers_;
  std::size_t asked_ = 0;
};

struct UnverifiedSigner : Identity {
  UnverifiedSigner(const std::string& msp, Guesses& shared)
      : Identity(msp, nullptr, {}, {}, crypto::HashAlgorithm::kSha256, {}), guesses(shared) {}

  Guesses& guesses;
};

// A SerializedIdemixIdentity begins with the two coordinates of its pseudonym.
bool HasPseudonym(base::ByteView id_bytes) {
  std::array<bool, 2> has{};
  wire::FieldReader reader(id_bytes);
  while (reader.Next()) {
    if (reader.field().IsBytes(1)) has[0] = true;
    if (reader.field().IsBytes(2)) has[1] = true;
  }
  return !reader.malformed() && has[0] && has[1];
}

}  // namespace

std::optional<std::string> IdemixMspOf(const ChannelConfig& config, base::ByteView serialized) {
  auto identity = ParseSerializedIdentity(serialized);
  if (!identity || config.msp_manager().Find(identity->msp_id) != nullptr) return std::nullopt;
  const bool is_listed = config.application_organizations().contains(identity->msp_id) ||
                         std::ranges::any_of(config.orderer_organizations(),
                                             [&](const auto& one) { return one.second.msp_id == identity->msp_id; });
  if (!is_listed || !HasPseudonym(identity->id_bytes)) return std::nullopt;
  return std::move(identity->msp_id);
}

// No principal is satisfied by both kinds of signers, so their order among each other does not matter.
std::optional<bool> EvaluateDespiteIdemix(const Policy& policy, std::span<const IdentityPtr> signers,
                                          std::span<const std::string> idemix_msps) {
  Guesses guesses;
  std::vector<IdentityPtr> all(signers.begin(), signers.end());
  for (const std::string& msp_id : idemix_msps) all.push_back(std::make_shared<UnverifiedSigner>(msp_id, guesses));
  const bool first = policy.EvaluateSigners(all).has_value();
  for (std::size_t count = 1; guesses.Advance(); ++count) {
    if (count == kMaxIdemixEvaluations || policy.EvaluateSigners(all).has_value() != first) return std::nullopt;
  }
  return first;
}

base::Result<void> GuessPrincipal(const Identity& unverified, const ::common::MSPPrincipal& principal) {
  Guesses& guesses = static_cast<const UnverifiedSigner&>(unverified).guesses;
  if (MayIdemixSatisfy(unverified.msp_id(), principal) && guesses.Answer()) return {};
  return base::Fail(base::ErrorCode::kDenied, "the Idemix identity is taken not to satisfy the principal");
}

}  // namespace grapevine::msp
