// Builds the answer to a simulated proposal. Internal to the library.
#pragma once

#include <cstddef>
#include <string>

#include "base/bytes.h"
#include "endorsement/endorsement_payload.h"
#include "peer/interest.pb.h"

namespace grapevine::endorsement {

// A serialised protos.ProposalResponse that only lacks the signature. Construct it on a worker: the payload is written
// once, and is signed and sent where it lies.
class AnswerDraft {
 public:
  // The answer has no endorsement if `endorser` is empty, and no interest if that is null.
  AnswerDraft(const crypto::Digest& proposal_hash, const Outcome& outcome, base::ByteView endorser,
              const protos::ChaincodeInterest* interest);

  // Returns the payload, followed by the endorser.
  base::ByteView bytes_to_sign() const { return base::ByteView(bytes_).substr(payload_begin_); }
  base::ByteView payload() const { return bytes_to_sign().substr(0, payload_end_ - payload_begin_); }
  base::Bytes Complete(base::ByteView signature) &&;

 private:
  std::string bytes_;
  std::size_t payload_begin_ = 0;
  std::size_t payload_end_ = 0;
  std::string interest_;  // the encoded field
};

}  // namespace grapevine::endorsement
