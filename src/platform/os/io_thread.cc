#include "os/io_thread.h"

#include <fmt/format.h>

#include <system_error>
#include <thread>

#include "os/crash_guard.h"
#include "os/event_loop.h"
#include "os/thread_name.h"

namespace grapevine::runtime {
namespace {

class IoThread {
 public:
  IoThread(base::IoLoop& main, std::size_t index)
      : crossing_(main, loop_), thread_([this, index] {
          NameThisThread(fmt::format("io-{}", index).c_str());
          const CrashStack crash_stack;
          loop_.Run();
        }) {}
  ~IoThread() {
    crossing_.FlushToIo();
    loop_.Post([this] { loop_.Stop(); });
    thread_.join();
  }
  IoThread(const IoThread&) = delete;
  IoThread& operator=(const IoThread&) = delete;

  base::Crossing& crossing() { return crossing_; }

 private:
  EventLoop loop_;
  base::Crossing crossing_;
  std::thread thread_;
};

}  // namespace

base::Result<std::vector<std::shared_ptr<base::Crossing>>> StartIoThreads(base::IoLoop& main, std::size_t count) {
  std::vector<std::shared_ptr<base::Crossing>> crossings;
  try {
    while (crossings.size() < count) {
      const auto thread = std::make_shared<IoThread>(main, crossings.size());
      crossings.emplace_back(thread, &thread->crossing());
    }
  } catch (const std::system_error& error) {
    return base::Fail(base::ErrorCode::kExhausted, "only {} of {} threads could be started: {}", crossings.size(),
                      count, error.what());
  }
  return crossings;
}

}  // namespace grapevine::runtime
