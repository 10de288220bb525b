// Regular expressions as CouchDB has them: Perl's, on bytes, of which those above 127 count as Latin-1.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "query/effort.h"

struct pcre2_real_code_8;

namespace grapevine::query {

// One thread at a time.
class Pattern {
 public:
  // Steps on one text: for each try of a part of the pattern one, and one for each kStride characters passed. These
  // limits apply if the caller's effort has none. A text on which a pattern needs more does not match.
  static constexpr std::size_t kMaxSteps = 1'000'000;
  static constexpr std::size_t kMaxStepsPerCharacter = 10;  // besides
  static constexpr std::size_t kStride = 16;
  // Patterns of many thousand characters have as many steps from each place of the text instead.
  static constexpr std::uint32_t kMaxStepsOfLong = 10'000;
  static constexpr std::uint32_t kMaxKilobytes = 16 << 10;  // their memory; a match that needs more fails

  // kInvalid, and why.
  static base::Result<Pattern> Compile(const std::string& text);

  // Whether some part of `text` matches. The steps are counted in `effort`, unless that is null; once it is exhausted,
  // nothing matches. A match that runs out of steps or memory exhausts it, so that the caller can report an error.
  bool Matches(base::ByteView text, Effort* effort = nullptr) const;
  // The memory that the pattern keeps.
  std::size_t bytes() const;

 private:
  struct Free {
    void operator()(pcre2_real_code_8* code) const;
  };

  Pattern() = default;

  std::unique_ptr<pcre2_real_code_8, Free> code_;
  bool is_long_ = false;
  bool has_repetition_ = false;
};

}  // namespace grapevine::query
