// Remembers the PIN that a token has refused, so that it is not tried again: tokens lock after a few wrong PINs, and
// service managers restart a node that fails. Internal to the library.
#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace grapevine::runtime {

// The guard blocks on the disk and is not synchronised. It stores 16 bits of a hash, never the PIN.
class PinGuard {
 public:
  // The guard remembers in `file`, or in memory if that is empty or cannot be written.
  PinGuard(std::string file, std::string pin) : file_(std::move(file)), pin_(std::move(pin)) {}

  // `token` is any text that tells one token from another.
  bool WasRefusedBy(std::string_view token) const;
  void NoteRefusal(std::string_view token);
  void NoteSuccess();
  // Tells the operator whether the refused PIN will be tried again, and what to do.
  std::string DescribeRefusal() const;

 private:
  std::string MarkOf(std::string_view token) const;

  const std::string file_;
  const std::string pin_;
  std::string unwritten_mark_;
};

}  // namespace grapevine::runtime
