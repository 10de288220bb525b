// Keeps a failure of OpenSSL from becoming a result. Any thread.
#pragma once

#include "base/result.h"

namespace grapevine::crypto {

// Returns kUnavailable, with the cause and the remedy, if OpenSSL's configuration lacks an algorithm that Fabric uses.
base::Result<void> CheckOpenSsl();

// Prints OpenSSL's reason and aborts the process.
[[noreturn]] void AbortForOpenSsl();

// Returns the pointer, count or truth value of a call that no input can make fail. If the call has failed all the same,
// the process ends: with a wrong digest or verification, the peer would commit another state than its channel.
template <typename T>
T Required(T result) {
  if constexpr (requires { *result; }) {
    if (result == nullptr) AbortForOpenSsl();
  } else if (static_cast<long>(result) <= 0) {
    AbortForOpenSsl();
  }
  return result;
}

}  // namespace grapevine::crypto
