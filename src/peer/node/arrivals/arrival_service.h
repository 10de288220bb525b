// Tells other nodes when blocks came to this one, and from whom (arrival_messages.h).
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "msp/message_crypto.h"
#include "node/arrivals/arrival_log.h"
#include "node/arrivals/arrival_messages.h"

namespace grapevine::node {

// Answers only members of the own organisation, so that others learn neither its peers nor where its blocks come from.
// One executor; what it refers to must outlive it.
class ArrivalService {
 public:
  static constexpr std::size_t kMaxCalls = 100;  // at a time; more are refused

  ArrivalService(base::Environment environment, base::Server& server, msp::MessageCrypto& crypto,
                 std::string organization, ArrivalLog& log);
  ArrivalService(const ArrivalService&) = delete;
  ArrivalService& operator=(const ArrivalService&) = delete;

 private:
  struct Call;
  void Answer(std::unique_ptr<base::UnaryCall> unary);
  void Verify(const std::shared_ptr<Call>& call);
  void Respond(Call& call, bool may_know);

  base::Environment environment_;
  msp::MessageCrypto& crypto_;
  const std::string organization_;
  ArrivalLog& log_;
  std::size_t calls_ = 0;
  base::Handle served_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
