// What the parts of a development network share.
#pragma once

#include <chrono>
#include <functional>
#include <ostream>
#include <string>

#include "base/files.h"
#include "client/waiter.h"
#include "dev/dev_keys.h"
#include "dev/dev_layout.h"
#include "os/worker_pool.h"

namespace grapevine::tools {

inline constexpr base::Duration kFirstWaitingNote = std::chrono::seconds(5);
inline constexpr base::Duration kNextWaitingNote = std::chrono::seconds(30);

// All of it must outlive the parts. One executor, the waiter's loop.
struct DevWorld {
  Waiter& waiter;
  runtime::WorkerPool& workers;
  base::FileSystem& files;
  std::ostream& terminal;
  const DevLayout& layout;
  const DevPlan& plan;
  const DevKeys& keys;

  // Writes a line to the terminal, without control characters.
  void Say(const std::string& line) const;
};

// Calls `note` after kFirstWaitingNote, and then every kNextWaitingNote, as long as the handle lives. A wait that may
// be long says so in this way.
base::Handle NoteWhileWaiting(base::Executor& executor, std::function<void()> note);

}  // namespace grapevine::tools
