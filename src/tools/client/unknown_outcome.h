// What a command says when it has sent a transaction or an update, and does not learn what became of it.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace grapevine::tools {

// Both return a sentence that says that the outcome is unknown, with the command that looks it up.
std::string UnknownTransactionAdvice(std::string_view channel, std::string_view id);
std::string UnknownUpdateAdvice(std::string_view channel);

// Returns `cause`, with `advice` on a line of its own.
std::unexpected<base::Error> WithAdvice(const base::Error& cause, std::string_view advice);

// While it exists, SIGINT, SIGTERM and SIGHUP write `advice` to the standard error before they end the process. A
// signal that is ignored or has a handler is left alone. At most one may exist at a time.
class InterruptNotice {
 public:
  explicit InterruptNotice(std::string_view advice);
  ~InterruptNotice();
  InterruptNotice(const InterruptNotice&) = delete;
  InterruptNotice& operator=(const InterruptNotice&) = delete;

 private:
  std::vector<int> caught_;
};

}  // namespace grapevine::tools
