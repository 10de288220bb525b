// Completes a MessageCrypto that was written against the first release.
#include "msp/message_crypto.h"

#include <utility>

namespace grapevine::msp {

// g++ reports a hidden overload where it is defined.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"
// NOLINTBEGIN(performance-unnecessary-value-param): implementations keep these arguments.
// The interface has no executor, so the answer is delivered in the event of another call.
base::Handle MessageCrypto::VerifyByPolicy(std::string /*channel*/, base::Bytes /*policy*/, base::Bytes identity,
                                           base::Bytes /*signature*/, base::Bytes /*message*/, Done<void> done) {
  return OrganizationOf(std::move(identity), [done = std::move(done)](const base::Result<std::string>&) mutable {
    done(base::Fail(base::ErrorCode::kDenied, "this MessageCrypto evaluates no policies: override VerifyByPolicy"));
  });
}

base::Handle MessageCrypto::VerifyBlock(std::string channel, std::uint64_t number, Block block, Done<void> done) {
  return VerifyBlock(std::move(channel), number, block.bytes(), std::move(done));
}

base::Handle MessageCrypto::VerifyBlock(std::string channel, std::uint64_t number, base::Bytes block, Done<void> done) {
  return VerifyBlock(std::move(channel), number, Block(std::move(block)), std::move(done));
}
// NOLINTEND(performance-unnecessary-value-param)
#pragma GCC diagnostic pop

}  // namespace grapevine::msp
