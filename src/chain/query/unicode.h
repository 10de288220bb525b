// UTF-8 and what JSON's escapes mean in it, in the eyes of Go. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "base/bytes.h"

namespace grapevine::query {

inline constexpr std::uint32_t kReplacement = 0xfffd;  // stands for what is no character

// Bytes of the character with which `text` begins; 0 if it begins with none.
std::size_t CharacterSize(base::ByteView text);
// Whether what a reader takes for a character may begin here: it does not with an accent for the one before.
bool BeginsCharacter(base::ByteView text);
void AppendCharacter(std::uint32_t character, std::string& text);

inline bool IsSurrogate(std::uint32_t unit) { return unit >= 0xd800 && unit < 0xe000; }
// The character that two halves make; nothing if they make none.
std::optional<std::uint32_t> JoinSurrogates(std::uint32_t first, std::uint32_t second);

}  // namespace grapevine::query
