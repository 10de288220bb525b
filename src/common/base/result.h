// Errors are values: one error type for every component, with a message that says what to do.
#pragma once

#include <fmt/format.h>

#include <expected>
#include <string>
#include <utility>

// The installed libraries name the release of GCC that built them. Types of C++23, such as std::move_only_function,
// have another layout in other releases, so the program would crash.
#ifdef GRAPEVINE_GCC_RELEASE
static_assert(_GLIBCXX_RELEASE == GRAPEVINE_GCC_RELEASE,
              "Grapevine's libraries need the release of GCC that built them. For libgrapevine-dev, compile with "
              "GCC 16. For another compiler, add Grapevine's sources with FetchContent.");
#endif

namespace grapevine::base {

// What kind of failure it is, for code that reacts; `Error::message` is for people.
enum class ErrorCode {
  kInvalid,      // input that can never be accepted: malformed, wrong signature, wrong configuration
  kNotFound,     // something named does not exist
  kDenied,       // well-formed, but not permitted: policy, revoked, expired
  kUnavailable,  // the other side or a resource cannot be reached now; trying again may help
  kTimeout,      // a deadline passed
  kExhausted,    // a declared bound is full
  kCancelled,    // the caller or a stop withdrew the operation
  kIo,           // the operating system refused a file or socket operation
  kCorrupt,      // stored data contradicts itself
  kInternal,     // a defect of this program
};

const char* ToString(ErrorCode code);

// Tells apart errors of one code to which callers react differently. base/error_cause.h has the values.
enum class ErrorCause;

struct Error {
  ErrorCode code = ErrorCode::kInternal;
  std::string message;
  ErrorCause cause{};

  friend bool operator==(const Error& a, const Error& b) { return a.code == b.code && a.message == b.message; }
};

template <typename T>
using Result = std::expected<T, Error>;

// return Fail(ErrorCode::kInvalid, "peer.tls.cert.file: cannot read '{}': {}", path, reason);
template <typename... Args>
std::unexpected<Error> Fail(ErrorCode code, fmt::format_string<Args...> format, Args&&... args) {
  return std::unexpected(Error{code, fmt::format(format, std::forward<Args>(args)...)});
}

// Passes an error of one Result on as the error of another, with what was being done in front of it.
template <typename... Args>
std::unexpected<Error> Wrap(const Error& cause, fmt::format_string<Args...> format, Args&&... args) {
  return std::unexpected(
      Error{cause.code, fmt::format(format, std::forward<Args>(args)...) + ": " + cause.message, cause.cause});
}

}  // namespace grapevine::base

// Evaluates a Result, or another std::expected, once. If it is an error, the enclosing function or lambda returns that
// error. Otherwise the value is dropped at once.
//   GRAPEVINE_TRY(file.Sync());
#define GRAPEVINE_TRY(...)                                                  \
  do {                                                                      \
    GRAPEVINE_INTERNAL_TRY(GRAPEVINE_INTERNAL_NAME(__LINE__), __VA_ARGS__); \
  } while (false)

// Returns an error as GRAPEVINE_TRY does, and otherwise gives the value to a new or an existing variable. The Result
// lives until the end of the block, so a reference may bind to its value; any other target gets the value by a move.
// The macro is several statements, so the `if` or loop around it needs braces.
//   GRAPEVINE_ASSIGN(const auto& block, ledger.ReadBlock(number));
//   GRAPEVINE_ASSIGN(auto&& file, files.Open(path));
//   GRAPEVINE_ASSIGN(height_, ledger.Height());
#define GRAPEVINE_ASSIGN(target, ...) GRAPEVINE_INTERNAL_ASSIGN(GRAPEVINE_INTERNAL_NAME(__LINE__), target, __VA_ARGS__)

// These are parts of the two macros above. A declaration cannot stand in parentheses.
// NOLINTBEGIN(bugprone-macro-parentheses)
#define GRAPEVINE_INTERNAL_JOIN(a, b) a##b
#define GRAPEVINE_INTERNAL_NAME(line) GRAPEVINE_INTERNAL_JOIN(grapevine_result_, line)
#define GRAPEVINE_INTERNAL_TRY(result, ...) \
  auto result = __VA_ARGS__;                \
  if (!result) return std::unexpected(std::move(result).error())
#define GRAPEVINE_INTERNAL_ASSIGN(result, target, ...) \
  GRAPEVINE_INTERNAL_TRY(result, __VA_ARGS__);         \
  target = *std::move(result)
// NOLINTEND(bugprone-macro-parentheses)
