#define PCRE2_CODE_UNIT_WIDTH 8
#include "query/pattern.h"

#include <pcre2.h>

#include <cstddef>
#include <cstdint>
#include <limits>

#include "query/pattern_dialect.h"

namespace grapevine::query {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::uint32_t kMaxGroupName = 32;  // PCRE2 takes longer ones from its release 10.44 on

struct Steps {
  Effort& effort;
  std::size_t left;       // before the text counts as no match
  std::size_t weight;     // what a callout costs
  std::size_t place = 0;  // the last step's place
};

// PCRE2 calls it before each part of the pattern that it tries. Its own limit is for each place where a match may
// begin.
int CountStep(pcre2_callout_block* step, void* data) {
  auto& steps = *static_cast<Steps*>(data);
  const std::size_t place = step->current_position;
  const std::size_t passed = place > steps.place ? place - steps.place : steps.place - place;
  const std::size_t cost = steps.weight + passed / Pattern::kStride;
  if (cost > steps.left || !steps.effort.Spend(cost)) return PCRE2_ERROR_MATCHLIMIT;
  steps.left -= cost;
  steps.place = place;
  return 0;
}

// Returns the pattern with one callout, at each place where a match may begin. Settings such as (*UTF) stay first.
std::string WithFirstCallout(std::string text) {
  std::size_t at = 0;
  while (text.compare(at, 2, "(*") == 0 && text.find(')', at) != std::string::npos) at = text.find(')', at) + 1;
  return text.insert(at, "(?C)");
}

}  // namespace

void Pattern::Free::operator()(pcre2_real_code_8* code) const { pcre2_code_free(code); }

Result<Pattern> Pattern::Compile(const std::string& text) {
  GRAPEVINE_ASSIGN(const auto& older, WithOlderMeaning(text));
  const std::unique_ptr<pcre2_compile_context, decltype(&pcre2_compile_context_free)> context(
      pcre2_compile_context_create(nullptr), &pcre2_compile_context_free);
  pcre2_set_character_tables(context.get(), Latin1Tables());
#if PCRE2_MINOR >= 43
  pcre2_set_max_varlookbehind(context.get(), 0);  // earlier releases look behind by fixed lengths only
#endif
  int error = 0;
  std::size_t place = 0;
  Pattern pattern;
  const auto compile = [&](const std::string& source, std::uint32_t options) {
    pattern.code_.reset(pcre2_compile(reinterpret_cast<PCRE2_SPTR>(source.data()), source.size(), options, &error,
                                      &place, context.get()));
    return pattern.code_ != nullptr;
  };
  const std::string source = compile(older, 0) ? older : WithLiteralsEscaped(older);
  if (pattern.code_ != nullptr || compile(source, 0)) {
    pattern.is_long_ = !compile(source, PCRE2_AUTO_CALLOUT);
    if (pattern.is_long_) compile(WithFirstCallout(source), 0);  // takes less room
  }
  if (!pattern.code_) {
    PCRE2_UCHAR reason[128] = {};
    pcre2_get_error_message(error, reason, sizeof reason);
    return Fail(ErrorCode::kInvalid, "{} at character {}", reinterpret_cast<const char*>(reason), place);
  }
  std::uint32_t name_entry = 0;  // the longest name, two bytes for its number, and a zero
  pcre2_pattern_info(pattern.code_.get(), PCRE2_INFO_NAMEENTRYSIZE, &name_entry);
  if (name_entry > kMaxGroupName + 3) {
    return Fail(ErrorCode::kInvalid, "the name of a group may have {} characters", kMaxGroupName);
  }
  pattern.has_repetition_ = source.find_first_of("*+{") != std::string::npos;
  return pattern;
}

std::size_t Pattern::bytes() const {
  std::size_t size = 0;
  pcre2_pattern_info(code_.get(), PCRE2_INFO_SIZE, &size);
  return size;
}

bool Pattern::Matches(base::ByteView text, Effort* effort) const {
  Effort unlimited;
  Steps steps{.effort = effort == nullptr ? unlimited : *effort,
              .left = kMaxSteps + kMaxStepsPerCharacter * text.size(),
              .weight = 1};
  if (steps.effort.has_limit()) steps.left = std::numeric_limits<std::size_t>::max();
  // The memory of a match stays with its data, so that a pattern must not keep them.
  const std::unique_ptr<pcre2_match_data, decltype(&pcre2_match_data_free)> data(pcre2_match_data_create(1, nullptr),
                                                                                 &pcre2_match_data_free);
  const std::unique_ptr<pcre2_match_context, decltype(&pcre2_match_context_free)> limits(
      pcre2_match_context_create(nullptr), &pcre2_match_context_free);
  if (is_long_) {  // its steps cannot be counted, so each place costs the most that it can take
    pcre2_set_match_limit(limits.get(), kMaxStepsOfLong);
    steps.left = std::numeric_limits<std::size_t>::max();
    steps.weight = kMaxStepsOfLong * (1 + (has_repetition_ ? text.size() / kStride : 0));
  }
  pcre2_set_heap_limit(limits.get(), kMaxKilobytes);
  pcre2_set_callout(limits.get(), &CountStep, &steps);
  steps.effort.Spend(kStride + text.size() / kStride);  // preparing, and looking for the first place
  const int outcome =
      pcre2_match(code_.get(), reinterpret_cast<PCRE2_SPTR>(text.data()), text.size(), 0, 0, data.get(), limits.get());
  if (outcome == PCRE2_ERROR_MATCHLIMIT || outcome == PCRE2_ERROR_HEAPLIMIT || outcome == PCRE2_ERROR_DEPTHLIMIT ||
      outcome == PCRE2_ERROR_NOMEMORY) {
    steps.effort.Exhaust();
  }
  return outcome >= 0;
}

}  // namespace grapevine::query
