// Workers for what uses the store of private data: while that is being opened, jobs wait here instead of taking the
// places of others.
#pragma once

#include <memory>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "base/workers.h"

namespace grapevine::privatestore {

// Internal to the library. One executor; everything borrowed must outlive it. Destroying it drops the jobs that wait.
class StoreWorkers final : public base::Workers {
 public:
  StoreWorkers(const base::Environment& environment, const base::KeyValueIndex& index)
      : executor_(environment.executor), workers_(environment.workers), index_(index) {}

  base::Handle Submit(base::WorkKind kind, base::Task job, base::Task done) override;

 private:
  struct Waiting;
  void Look();

  base::Executor& executor_;
  base::Workers& workers_;
  const base::KeyValueIndex& index_;
  std::vector<std::shared_ptr<Waiting>> waiting_;
  base::Handle next_look_;
};

}  // namespace grapevine::privatestore
