// Admission control for received gossip messages: limits how many are being processed at once, per sender and in total.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "base/metrics.h"
#include "comm/comm.h"

namespace grapevine::spreading {

// A ticket marks a message as being processed. A handler that finishes with the message later, for example after a
// signature check, keeps a copy. The message stops counting against the limits when the last copy is destroyed.
using Ticket = std::shared_ptr<const void>;

struct IntakeConfig {
  std::size_t max_in_work = 256;  // the most messages that are being processed at once
  // This is the same limit for one sender. Its further messages are dropped and counted, so that no peer can use up the
  // whole of `max_in_work`.
  std::size_t max_in_work_per_peer = 128;
};

// Passes the messages of a subscription to a handler, from construction until destruction. Below the total limit, a
// message is handled in the event in which it arrives. At the limit, messages wait in their streams, whose flow control
// slows the senders down, so a peer's work is bounded whatever it receives. Messages beyond a sender's limit are
// dropped and counted in gossip_intake_refused{type=...,reason="too_many_of_peer"}.
//
// Use it on one executor. It owns the subscription, so destroying it unsubscribes. Tickets may outlive it.
class Intake {
 public:
  using Handler = std::function<void(const comm::ReceivedMessagePtr&, const Ticket&)>;

  // `metrics` must outlive the intake.
  Intake(base::Metrics& metrics, comm::AcceptedMessages messages, IntakeConfig config, Handler handler);
  Intake(const Intake&) = delete;
  Intake& operator=(const Intake&) = delete;

  // Returns the number of messages that are being processed.
  std::size_t in_work() const;

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace grapevine::spreading
