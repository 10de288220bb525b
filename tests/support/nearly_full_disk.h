// Makes writes to real files fail.
#pragma once

#include <sys/resource.h>

#include <csignal>

namespace grapevine::test {

// No file of the process grows beyond `bytes` while this lives. The signal for that stays ignored, since a write of
// another thread may be under way at the end.
class NearlyFullDisk {
 public:
  explicit NearlyFullDisk(rlim_t bytes) {
    std::signal(SIGXFSZ, SIG_IGN);
    ::getrlimit(RLIMIT_FSIZE, &before_);
    const rlimit small{.rlim_cur = bytes, .rlim_max = before_.rlim_max};
    ::setrlimit(RLIMIT_FSIZE, &small);
  }
  ~NearlyFullDisk() { ::setrlimit(RLIMIT_FSIZE, &before_); }

 private:
  rlimit before_{};
};

}  // namespace grapevine::test
