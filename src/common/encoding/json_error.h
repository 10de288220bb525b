// Takes apart the message of an exception of nlohmann-json. A pure function.
#pragma once

#include <algorithm>
#include <string_view>

namespace grapevine::encoding {

// The parts follow each other in the message, from which they borrow.
struct JsonError {
  std::string_view id;  // such as "[json.exception.parse_error.101] "
  std::string_view reason;
  std::string_view rest;  // It quotes the input, which may be secret, and may end within a character.
};

inline JsonError SplitJsonError(std::string_view message) {
  const std::size_t begin = message.find(' ') + 1;
  const std::size_t end = std::min(message.find("; last read", begin), message.size());
  return {message.substr(0, begin), message.substr(begin, end - begin), message.substr(end)};
}

}  // namespace grapevine::encoding
