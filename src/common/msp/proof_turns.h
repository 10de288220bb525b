// Shares the verification of Idemix proofs among the clients of a service
// (docs/internals/design.md#how-do-clients-share-a-peer). Internal to the library and to the services.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/handle.h"

namespace grapevine::base {
class FairQueue;
struct PeerInfo;
}  // namespace grapevine::base

namespace grapevine::msp {

// Any stranger can send a proof that costs as much as 30 ECDSA signatures. So only a few checks of anonymous identities
// are at the workers at a time, and the others wait here, where hosts and their connections take turns. One executor.
class ProofTurns {
 public:
  using Client = std::array<std::uint64_t, 3>;  // base::ClientPath
  using Start = std::move_only_function<base::Handle()>;

  // `executor` is borrowed. Precondition: `at_once` > 0.
  explicit ProofTurns(base::Executor& executor, std::size_t at_once = 1);
  ProofTurns(ProofTurns&&) noexcept;
  ~ProofTurns();

  // Names the client at the other end of a connection.
  static Client ClientAt(const base::PeerInfo& connection);

  // Starts the check of a serialised identity: within this call, unless it may be anonymous and must wait for a turn.
  // The result owns the check and the turn, so reset it as soon as the check is done.
  base::Handle Run(base::ByteView identity, const Client& client, Start start);

 private:
  std::unique_ptr<base::FairQueue> queue_;
};

}  // namespace grapevine::msp
