// The rules for names in grapevine-dev.yaml, which its reader and `grapevine dev init` share. Pure functions.
#pragma once

#include <cstddef>
#include <string>

namespace grapevine::tools::project {

inline constexpr std::size_t kMaxPlainName = 100;
inline constexpr std::size_t kMaxSubjectText = 64;

// Tells whether a text has only letters, digits and ".-_", and begins with a letter or digit.
bool IsPlainName(const std::string& text);
// Tells whether a text is a host name, also with a wildcard, or an IP address.
bool IsTlsName(std::string text);
// Tells whether a text can be a part of a certificate's subject.
bool IsSubjectText(const std::string& text);
// Returns the letters and digits of a name in lower case, so that CHANNEL_NAME equals channelName.
std::string Folded(const std::string& name);
// Tells whether a character can be part of the name of a variable.
inline bool IsWordLetter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

}  // namespace grapevine::tools::project
