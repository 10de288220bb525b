#define PCRE2_CODE_UNIT_WIDTH 8
#include "query/pattern.h"

#include <pcre2.h>

#include <cstddef>
#include <cstdint>

namespace grapevine::query {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

struct Steps {
  std::size_t left;
  std::size_t place = 0;  // the last step's place
};

// PCRE2 calls it before each part of the pattern that it tries. Its own limit is for each place where a match may
// begin.
int CountStep(pcre2_callout_block* step, void* data) {
  auto& steps = *static_cast<Steps*>(data);
  const std::size_t place = step->current_position;
  const std::size_t passed = place > steps.place ? place - steps.place : steps.place - place;
  const std::size_t cost = 1 + passed / Pattern::kStride;
  if (cost > steps.left) return PCRE2_ERROR_MATCHLIMIT;
  steps = {.left = steps.left - cost, .place = place};
  return 0;
}

}  // namespace

void Pattern::Free::operator()(pcre2_real_code_8* code) const { pcre2_code_free(code); }
void Pattern::Free::operator()(pcre2_real_match_data_8* data) const { pcre2_match_data_free(data); }
void Pattern::Free::operator()(pcre2_real_match_context_8* context) const { pcre2_match_context_free(context); }

Result<Pattern> Pattern::Compile(const std::string& text) {
  int error = 0;
  std::size_t place = 0;
  Pattern pattern;
  const auto compile = [&](std::uint32_t options) {
    pattern.code_.reset(
        pcre2_compile(reinterpret_cast<PCRE2_SPTR>(text.data()), text.size(), options, &error, &place, nullptr));
    return pattern.code_ != nullptr;
  };
  const bool is_counted = compile(PCRE2_AUTO_CALLOUT);
  if (!is_counted) compile(0);  // takes less room
  if (!pattern.code_) {
    PCRE2_UCHAR reason[128] = {};
    pcre2_get_error_message(error, reason, sizeof reason);
    return Fail(ErrorCode::kInvalid, "{} at character {}", reinterpret_cast<const char*>(reason), place);
  }
  pattern.data_.reset(pcre2_match_data_create(1, nullptr));
  pattern.limits_.reset(pcre2_match_context_create(nullptr));
  if (!is_counted) pcre2_set_match_limit(pattern.limits_.get(), kMaxStepsOfLong);
  pcre2_set_heap_limit(pattern.limits_.get(), kMaxKilobytes);
  return pattern;
}

bool Pattern::Matches(base::ByteView text) const {
  Steps steps{.left = kMaxSteps + kMaxStepsPerCharacter * text.size()};
  pcre2_set_callout(limits_.get(), &CountStep, &steps);
  // Errors, too, are no match: that a limit is reached, above all.
  return pcre2_match(code_.get(), reinterpret_cast<PCRE2_SPTR>(text.data()), text.size(), 0, 0, data_.get(),
                     limits_.get()) >= 0;
}

}  // namespace grapevine::query
