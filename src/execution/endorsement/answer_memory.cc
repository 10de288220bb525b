#include "endorsement/answer_memory.h"

#include <utility>

#include "endorsement/admission.h"

namespace grapevine::endorsement {

MemoryGrant* AnswerMemory::GrantFor(std::size_t bytes) {
  const auto call = bytes > AdmittedCall::kSmallRequest ? scope_.FindCall() : nullptr;
  if (call == nullptr) {
    grant_.reset();
    return nullptr;
  }
  if (!grant_) grant_.emplace(call->AnswersTo(package_id_), CallMemory::Lane::kGateway);
  return &*grant_;
}

base::Result<void> AnswerMemory::CheckLimit(std::size_t bytes) const {
  const auto call = scope_.FindCall();
  return call == nullptr ? base::Result<void>() : call->CheckAnswer(bytes);
}

bool AnswerMemory::TryHold(std::size_t bytes) {
  MemoryGrant* const grant = GrantFor(bytes);
  return grant == nullptr || grant->TryHold(bytes * AdmittedCall::kAnswerCopies);
}

void AnswerMemory::Hold(std::size_t bytes) {
  if (MemoryGrant* const grant = GrantFor(bytes)) grant->Hold(bytes * AdmittedCall::kAnswerCopies);
}

void AnswerMemory::Await(std::size_t bytes, base::Task granted) {
  MemoryGrant* const grant = GrantFor(bytes);
  if (grant == nullptr) return granted();
  scope_.FindCall()->DelayRead();
  grant->Await(bytes * AdmittedCall::kAnswerCopies, std::move(granted));
}

std::shared_ptr<const std::atomic<bool>> AnswerMemory::OverdrawnFlag() const {
  const auto call = scope_.FindCall();
  return call == nullptr ? nullptr : call->AnswersTo(package_id_).overdrawn_flag();
}

}  // namespace grapevine::endorsement
