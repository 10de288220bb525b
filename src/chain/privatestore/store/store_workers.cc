#include "privatestore/store/store_workers.h"

#include <utility>

namespace grapevine::privatestore {

namespace {

// A push that comes meanwhile is acknowledged so much later than it could be.
constexpr base::Duration kLookInterval = std::chrono::milliseconds(100);

}  // namespace

struct StoreWorkers::Waiting {
  base::WorkKind kind;
  base::Task job;  // null once it was handed on or cancelled
  base::Task done;
  base::Handle running{};

  Waiting(base::WorkKind kind_in, base::Task job_in, base::Task done_in)
      : kind(kind_in), job(std::move(job_in)), done(std::move(done_in)) {}
  ~Waiting() { running.Detach(); }  // only its owner cancels it
  Waiting(const Waiting&) = delete;
  Waiting& operator=(const Waiting&) = delete;
};

base::Handle StoreWorkers::Submit(base::WorkKind kind, base::Task job, base::Task done) {
  if (waiting_.empty() && index_.IsOpen()) return workers_.Submit(kind, std::move(job), std::move(done));
  if (waiting_.empty()) next_look_ = executor_.After(kLookInterval, [this] { Look(); });
  const auto& waiting = waiting_.emplace_back(std::make_shared<Waiting>(kind, std::move(job), std::move(done)));
  return base::Handle([waiting] {
    waiting->job = nullptr;
    waiting->done = nullptr;
    waiting->running.Reset();
  });
}

void StoreWorkers::Look() {
  if (!index_.IsOpen()) {
    next_look_ = executor_.After(kLookInterval, [this] { Look(); });
    return;
  }
  for (const auto& waiting : std::exchange(waiting_, {})) {
    if (waiting->job)
      waiting->running = workers_.Submit(waiting->kind, std::move(waiting->job), std::move(waiting->done));
  }
}

}  // namespace grapevine::privatestore
