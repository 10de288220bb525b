// Acknowledged sends: which peers must acknowledge which message, and which have. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/handle.h"
#include "comm/remote_peer.h"

namespace grapevine::comm {

// The topic of an answer is (nonce, PKI-ID of the stream). Peers of one PKI-ID share the topic, the message and the
// outcome.
class AckedSends {
 public:
  using Done = std::move_only_function<void(std::vector<AckResult>)>;
  // Returns a count of bytes that grows while the message is leaving.
  using Moved = std::function<std::uint64_t()>;
  // Sends the message to a peer again, with this timeout.
  using Resend = std::function<void(const RemotePeer&, base::Duration)>;
  // Is told of each peer that has not answered in time, before the operation fails. It may call Repeat.
  using Overdue = std::function<void(const wire::PkiId&)>;

  AckedSends(base::Executor& executor, Overdue overdue) : executor_(executor), overdue_(std::move(overdue)) {}
  AckedSends(const AckedSends&) = delete;
  AckedSends& operator=(const AckedSends&) = delete;

  // Expects answers to `nonce`. A peer without PKI-ID has failed already. Destroying `*handle` forgets the operation.
  void Start(std::uint64_t nonce, base::Duration timeout, std::size_t min_ack, const std::vector<RemotePeer>& peers,
             Moved moved, Resend resend, Done done, base::Handle* handle);
  // Runs `send_others` once, as an event of its own: when the operation ends or is forgotten, when a peer fails, or
  // when the first copies have had their head start of one to two thirds of `timeout`.
  void Defer(std::uint64_t nonce, base::Duration timeout, base::Task send_others);
  // Whether an operation is waiting for an answer of the peer.
  bool IsAwaiting(const wire::PkiId& peer) const;
  // Sends the peer all messages again that it has not answered. Unless `extra` is zero, their timeouts begin again,
  // longer by `extra`, but only once for each operation.
  void Repeat(const wire::PkiId& peer, base::Duration extra);
  // An outcome for one peer; false if nobody waits for it.
  bool Report(std::uint64_t nonce, const wire::PkiId& from, base::Result<void> outcome);
  // Every peer without outcome has failed.
  void FailAll(const base::Error& error);

 private:
  struct Operation {
    std::vector<RemotePeer> peers;
    std::vector<std::optional<base::Result<void>>> outcomes;  // by peer
    std::vector<AckResult> results;                           // in order of arrival
    std::size_t min_ack = 0;
    std::size_t successes = 0;
    bool complete = false;
    base::Handle timer;
    Done done;
    Moved moved;
    base::Handle head_start;
    base::Handle others;  // releasing it sends the deferred copies
    base::Duration timeout{};
    Resend resend;
    bool is_repeated = false;

    // Returns the peer if it has no outcome yet, or null.
    const RemotePeer* FindAwaited(const wire::PkiId& peer) const;
  };

  void Expire(std::uint64_t nonce);
  void Set(Operation& operation, std::size_t peer, base::Result<void> outcome);
  void CompleteIfEnough(std::uint64_t nonce);
  void FailRest(std::uint64_t nonce, const base::Error& error);

  base::Executor& executor_;
  Overdue overdue_;
  std::map<std::uint64_t, Operation> operations_;  // by nonce
  base::Lifetime lifetime_;
};

}  // namespace grapevine::comm
