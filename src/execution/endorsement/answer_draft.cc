#include "endorsement/answer_draft.h"

#include <utility>

#include "wire/field_writer.h"

namespace grapevine::endorsement {

using wire::ElementSize;
using wire::FieldWriter;

AnswerDraft::AnswerDraft(const crypto::Digest& proposal_hash, const Outcome& outcome, base::ByteView endorser,
                         const protos::ChaincodeInterest* interest)
    : interest_(interest == nullptr ? "" : FieldWriter().Element(7, interest->SerializeAsString()).Take()) {
  constexpr std::size_t kSpareBytes = 256;  // The signature and the outer tags fit without moving the payload.
  const std::string response = outcome.response.SerializeAsString();
  const std::string id = FieldWriter().Bytes(2, outcome.chaincode).Bytes(3, outcome.version).Take();
  const std::size_t action = (outcome.results.empty() ? 0 : ElementSize(1, outcome.results.size())) +
                             (outcome.event.empty() ? 0 : ElementSize(2, outcome.event.size())) +
                             ElementSize(3, response.size()) + ElementSize(4, id.size());
  const std::size_t payload_size = ElementSize(1, crypto::Digest::kSize) + ElementSize(2, action);
  FieldWriter answer;
  answer.Reserve(response.size() + payload_size + endorser.size() + interest_.size() + kSpareBytes);
  answer.Integer(1, endorser.empty() ? 0 : 1).Element(4, response).Header(5, payload_size);
  payload_begin_ = answer.written().size();
  answer.Element(1, proposal_hash.view()).Header(2, action);
  answer.Bytes(1, outcome.results).Bytes(2, outcome.event).Element(3, response).Element(4, id);
  payload_end_ = answer.written().size();
  bytes_ = answer.Raw(endorser).Take();
}

base::Bytes AnswerDraft::Complete(base::ByteView signature) && {
  if (const std::size_t endorser = bytes_.size() - payload_end_; endorser > 0) {
    const std::string last = FieldWriter().Bytes(2, signature).Take();
    bytes_.insert(payload_end_,
                  FieldWriter().Header(6, ElementSize(1, endorser) + last.size()).Header(1, endorser).Take());
    bytes_ += last;
  }
  bytes_ += interest_;
  return base::Bytes(std::move(bytes_));
}

}  // namespace grapevine::endorsement
