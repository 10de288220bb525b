#include "os/crash_guard.h"

#include <cxxabi.h>
#include <dlfcn.h>
#include <link.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <unwind.h>

#include <array>
#include <atomic>
#include <charconv>
#include <climits>
#include <csignal>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <tuple>
#include <typeinfo>

namespace grapevine::runtime {
namespace {

enum class CoreDumpChoice : std::uint8_t { kNone, kAllowed, kForbidden };

constexpr std::size_t kCrashStackBytes = 64UL << 10;
constexpr int kMaxCrashFrames = 64;
// The report is given up if the reader of the log does not make room within this time.
constexpr int kCrashWriteMilliseconds = 1000;
// The crash may have happened under a lock that unwinding needs. SIGALRM then ends the process.
constexpr unsigned kCrashReportSeconds = 5;

// Text that a signal handler can build, because it needs no allocation. One write to a pipe takes all of it.
class CrashText {
 public:
  CrashText& Add(std::string_view text) {
    size_ += text.copy(bytes_.data() + size_, bytes_.size() - size_);
    return *this;
  }
  CrashText& AddHex(std::uintptr_t number) {
    std::array<char, 2 * sizeof(number)> digits{};
    const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), number, 16);
    return Add("0x").Add({digits.data(), end.ptr});
  }
  void Write() const {
    pollfd output{.fd = STDERR_FILENO, .events = POLLOUT, .revents = 0};
    if (poll(&output, 1, kCrashWriteMilliseconds) > 0) std::ignore = write(STDERR_FILENO, bytes_.data(), size_);
  }

 private:
  std::array<char, PIPE_BUF> bytes_{};
  std::size_t size_ = 0;
};

struct CrashWalk {
  CrashText text;
  int frames = 0;
};

// Signal handlers use these, so they are static.
std::atomic<CoreDumpChoice> core_dump_choice = CoreDumpChoice::kNone;
CrashText crash_heading;
std::terminate_handler terminate_with_message = nullptr;

// Adds a line with the file of the frame's code, and the address within that file, which addr2line takes.
_Unwind_Reason_Code AddCrashFrame(_Unwind_Context* frame, void* argument) {
  auto& walk = *static_cast<CrashWalk*>(argument);
  int is_exact = 0;
  std::uintptr_t address = _Unwind_GetIPInfo(frame, &is_exact);
  if (address == 0 || ++walk.frames > kMaxCrashFrames) return _URC_END_OF_STACK;
  if (is_exact == 0) --address;  // A return address may belong to the line after the call.
  Dl_info symbol{};
  link_map* file = nullptr;
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the unwinder gives addresses as numbers.
  if (dladdr1(reinterpret_cast<void*>(address), &symbol, reinterpret_cast<void**>(&file), RTLD_DL_LINKMAP) == 0) {
    walk.text.Add("  unknown\n");  // A damaged stack may have data in the place of an address.
    return _URC_END_OF_STACK;
  }
  const std::string_view path = file->l_name;
  walk.text.Add("  ").Add(path.empty() ? "grapevine" : path.substr(path.rfind('/') + 1));
  walk.text.Add("+").AddHex(address - file->l_addr).Add("\n");
  return _URC_NO_REASON;
}

void ReportCrashSignal(int signal) {
  alarm(kCrashReportSeconds);
  CrashWalk walk{.text = crash_heading};
  walk.text.Add(" has crashed with SIG").Add(sigabbrev_np(signal)).Add("; see docs/operate/security.md#crashes\n");
  _Unwind_Backtrace(AddCrashFrame, &walk);
  walk.text.Write();
  std::signal(signal, SIG_DFL);
  raise(signal);
}

// The library's handler prints the exception's message, which may quote the input that has caused it.
[[noreturn]] void TerminateWithoutMessage() {
  if (core_dump_choice != CoreDumpChoice::kForbidden) terminate_with_message();
  if (const std::type_info* type = abi::__cxa_current_exception_type()) {
    CrashText().Add("uncaught exception of type ").Add(type->name()).Add("\n").Write();
  }
  std::abort();
}

}  // namespace

void AllowCoreDumps(bool is_allowed) {
  core_dump_choice = is_allowed ? CoreDumpChoice::kAllowed : CoreDumpChoice::kForbidden;
  RestoreCoreDumpChoice();
}

void RestoreCoreDumpChoice() {
  const CoreDumpChoice choice = core_dump_choice;
  if (choice != CoreDumpChoice::kNone) prctl(PR_SET_DUMPABLE, choice == CoreDumpChoice::kAllowed ? 1UL : 0UL);
}

void ReportCrashes(std::string_view program) {
  crash_heading.Add(program);
  static const auto* const kMainStack = new CrashStack();  // It also serves while the process exits.
  std::ignore = kMainStack;
  terminate_with_message = std::set_terminate(TerminateWithoutMessage);
  struct sigaction action{};
  action.sa_handler = ReportCrashSignal;
  action.sa_flags = SA_ONSTACK;
  for (const int signal : kCrashSignals) {
    struct sigaction before{};
    sigaction(signal, nullptr, &before);
    if (before.sa_handler == SIG_DFL) sigaction(signal, &action, nullptr);  // A sanitizer's report says more.
  }
}

CrashStack::CrashStack() {
  stack_t stack{};
  if (sigaltstack(nullptr, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) return;
  memory_ = std::make_unique_for_overwrite<char[]>(kCrashStackBytes);
  stack = {.ss_sp = memory_.get(), .ss_flags = 0, .ss_size = kCrashStackBytes};
  sigaltstack(&stack, nullptr);
}

CrashStack::~CrashStack() {
  const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
  if (memory_ != nullptr) sigaltstack(&none, nullptr);
}

}  // namespace grapevine::runtime
