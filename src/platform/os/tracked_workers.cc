#include "os/tracked_workers.h"

#include <condition_variable>
#include <cstddef>
#include <mutex>
#include <utility>

namespace grapevine::runtime {

class TrackedWorkers::Count {
 public:
  // Held by a job as long as it exists: it may be dropped without having run.
  class Token {
   public:
    explicit Token(std::shared_ptr<Count> count) : count_(std::move(count)) {
      const std::lock_guard lock(count_->mutex_);
      ++count_->jobs_;
      marks_before_ = count_->marks_;
    }
    Token(Token&&) = default;
    Token& operator=(Token&&) = delete;
    ~Token() {
      if (count_ == nullptr) return;
      const std::lock_guard lock(count_->mutex_);
      if (marks_before_ != count_->marks_) --count_->marked_jobs_;
      if (--count_->jobs_ == 0) count_->none_.notify_all();
    }

   private:
    std::shared_ptr<Count> count_;
    std::size_t marks_before_ = 0;
  };

  void Mark() {
    const std::lock_guard lock(mutex_);
    ++marks_;
    marked_jobs_ = jobs_;
  }

  bool HasMarked() {
    const std::lock_guard lock(mutex_);
    return marked_jobs_ > 0;
  }

  void WaitForNone() {
    std::unique_lock lock(mutex_);
    none_.wait(lock, [this] { return jobs_ == 0; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable none_;
  std::size_t jobs_ = 0;  // guarded by mutex_, like the next two
  std::size_t marked_jobs_ = 0;
  std::size_t marks_ = 0;
};

TrackedWorkers::TrackedWorkers(base::Workers& workers) : workers_(workers), count_(std::make_shared<Count>()) {}

TrackedWorkers::~TrackedWorkers() { Wait(); }

void TrackedWorkers::Wait() { count_->WaitForNone(); }
void TrackedWorkers::MarkJobs() { count_->Mark(); }
bool TrackedWorkers::has_marked_jobs() const { return count_->HasMarked(); }

base::Handle TrackedWorkers::Submit(base::WorkKind kind, base::Task job, base::Task done) {
  if (kind == base::WorkKind::kValidate && is_urgent_ && is_urgent_()) kind = base::WorkKind::kCatchUp;
  // The job goes before its token.
  return workers_.Submit(
      kind,
      [token = Count::Token(count_), job = std::move(job)]() mutable {
        job();
        job = nullptr;
      },
      std::move(done));
}

}  // namespace grapevine::runtime
