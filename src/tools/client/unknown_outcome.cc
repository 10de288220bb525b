#include "client/unknown_outcome.h"

#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>

#include "client/printable.h"

namespace grapevine::tools {
namespace {

// The advice has an id twice and a channel's name, which is at most 249 bytes long.
constexpr std::size_t kMaxNoticeBytes = 1024;

// The text is static, because any thread may run the handler while the notice is being destroyed.
std::array<char, kMaxNoticeBytes + 1> interrupt_text{};

void WriteNoticeAndEnd(int number) {
  [[maybe_unused]] const ssize_t written =
      write(STDERR_FILENO, interrupt_text.data(), std::strlen(interrupt_text.data()));
  std::signal(number, SIG_DFL);
  constexpr int kStatusOfSignals = 128;
  if (getpid() == 1) _exit(kStatusOfSignals + number);  // No signal ends the first process of a container.
  std::raise(number);
}

}  // namespace

std::string UnknownTransactionAdvice(std::string_view channel, std::string_view id) {
  return fmt::format(
      "The outcome of transaction {0} is unknown: it may be committed, now or later. Before you repeat it, look it up "
      "with `grapevine chaincode outcome {0} -c {1}` at a peer of the same network",
      id, Printable(channel));
}

std::string UnknownUpdateAdvice(std::string_view channel) {
  return fmt::format(
      "The outcome of the update is unknown: it may take effect, now or later. Look at the configuration with `peer "
      "channel fetch config -c {}` and the same flags for the orderer",
      Printable(channel));
}

std::unexpected<base::Error> WithAdvice(const base::Error& cause, std::string_view advice) {
  return base::Fail(cause.code, "{}\n{}", cause.message, advice);
}

InterruptNotice::InterruptNotice(std::string_view advice) {
  *fmt::format_to_n(interrupt_text.data(), kMaxNoticeBytes, "Error: interrupted\n{}\n", advice).out = '\0';
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) {
    struct sigaction before{};
    if (sigaction(number, nullptr, &before) != 0 || before.sa_handler != SIG_DFL) continue;
    std::signal(number, WriteNoticeAndEnd);
    caught_.push_back(number);
  }
}

InterruptNotice::~InterruptNotice() {
  for (const int number : caught_) std::signal(number, SIG_DFL);
}

}  // namespace grapevine::tools
