#include "os/worker_pool.h"

#include <sched.h>
#include <semaphore.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <iterator>
#include <mutex>
#include <system_error>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/work_queue.h"
#include "os/allocator_arenas.h"
#include "os/crash_guard.h"
#include "os/thread_name.h"

namespace grapevine::runtime {

namespace {

// The argument of sched_setattr(2), which glibc does not declare.
struct SchedulerAttributes {
  std::uint32_t size = sizeof(SchedulerAttributes);
  std::uint32_t policy = SCHED_OTHER;
  std::uint64_t flags = 0;
  std::int32_t nice = 0;
  std::uint32_t priority = 0;
  std::uint64_t runtime = 0;  // a slice's length in nanoseconds
  std::uint64_t deadline = 0;
  std::uint64_t period = 0;
};

// The calling thread alone becomes `nicer`, and others interrupt it at once when they wake: from version 6.12 on Linux
// does so for threads whose slices are shorter, earlier versions for threads that are less nice. Jobs run all the same
// if it refuses.
void GiveWay(int nicer) {
  constexpr std::uint64_t kLongSlice = 20'000'000;  // nobody's default
  const SchedulerAttributes attributes{.nice = std::min(getpriority(PRIO_PROCESS, 0) + nicer, 19),
                                       .runtime = kLongSlice};
  syscall(SYS_sched_setattr, 0, &attributes, 0);
}

// A thread with this policy does not interrupt the loop that wakes it, which may have more jobs to add. A policy that
// the operator has chosen stays, and jobs run all the same if Linux refuses. Programs are launched by the loop's
// thread, so they do not inherit it.
void DoNotInterrupt() {
  const sched_param none{};
  if (sched_getscheduler(0) == SCHED_OTHER) sched_setscheduler(0, SCHED_BATCH, &none);
}

// What one thread sleeps on. After a condition variable, giving the mutex back would take a system call of its own, and
// std::binary_semaphore yields several times before it sleeps.
class WakeUp {
 public:
  WakeUp() { sem_init(&semaphore_, 0, 0); }
  ~WakeUp() { sem_destroy(&semaphore_); }
  WakeUp(const WakeUp&) = delete;
  WakeUp& operator=(const WakeUp&) = delete;

  void Give() { sem_post(&semaphore_); }
  void Await() {
    while (sem_wait(&semaphore_) != 0) {  // a signal has interrupted it
    }
  }

 private:
  sem_t semaphore_{};
};

}  // namespace

using base::Handle;
using base::Task;
using base::WorkQueue;

// Shared with the threads and with the reports that wait in the executor's queue when the pool is destroyed.
class WorkerPool::State {
 public:
  State(base::Executor& executor, std::size_t cores) : executor_(executor), cores_(cores), queue_(cores) {}

  void ShowIn(base::Metrics& metrics) {
    queue_length_ = &metrics.GetGauge("worker_queue_length", "Jobs submitted to workers and not yet reported");
    Count(0);
  }

  // One thread of each crew, so that jobs run also where the system gives no more.
  void Start(const std::shared_ptr<State>& self) {
    const std::lock_guard lock(mutex_);
    self_ = self;
    AddThread(workers_);
    AddThread(validates_);
    AddThread(handshakers_);
    AddThread(resolvers_);
  }

  void SetCores(std::size_t cores) {
    const std::lock_guard lock(mutex_);
    cores_ = cores;
    queue_.SetCores(cores);
    Wake(BeginJobs(nullptr));
  }

  void Stop() {
    for (auto& thread : Drop()) thread.join();
    queue_length_ = nullptr;
    const auto unheard = std::exchange(reports_, {});
  }

  std::uint64_t Add(base::WorkKind kind, Task job, Task done) {
    const std::uint64_t id = next_id_++;
    reports_.emplace(id, std::move(done));
    Count(1);
    std::vector<WakeUp*> wanted;
    {
      const std::lock_guard lock(mutex_);
      if (stopping_) return id;
      queue_.Add(id, {kind, std::move(job)});
      wanted = BeginJobs(nullptr);
    }
    Wake(wanted);
    return id;
  }

  void Cancel(std::uint64_t id) {
    const auto report = reports_.extract(id);
    if (!report) return;
    std::optional<WorkQueue::Job> cancelled;
    {
      const std::lock_guard lock(mutex_);
      cancelled = queue_.Cancel(id);
    }
    if (cancelled) Count(-1);
  }

  std::size_t in_flight() const { return in_flight_; }

 private:
  // Threads for jobs of one sort: as many as had to run at the same time so far.
  struct Crew {
    // `nicer` than the process: gives way to its other threads, and to its neighbours.
    explicit Crew(const char* thread_name, int nicer_by = 0) : name(thread_name), nicer(nicer_by) {}

    const char* const name;
    const int nicer;
    std::vector<WakeUp*> sleeping;       // the thread that worked last wakes first: its caches are warm
    bool is_waking = false;              // one of these was told to look for a job, and has not looked yet
    std::deque<WorkQueue::Begun> ready;  // have begun for the queue, and wait only for a thread to wake
    std::size_t running = 0;             // with those
    std::vector<std::thread> threads;
  };

  // Destroys the jobs that no thread has taken, and tells the threads to end: those returned are to be waited for.
  std::vector<std::thread> Drop() {
    WorkQueue waiting(1);
    std::vector<std::deque<WorkQueue::Begun>> ready;
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    std::swap(waiting, queue_);
    for (Crew* const crew : {&workers_, &validates_, &handshakers_, &resolvers_}) {
      ready.push_back(std::exchange(crew->ready, {}));
      Wake(std::exchange(crew->sleeping, {}));
    }
    for (auto& thread : std::exchange(resolvers_.threads, {})) thread.detach();
    auto threads = std::exchange(workers_.threads, {});
    std::ranges::move(std::exchange(validates_.threads, {}), std::back_inserter(threads));
    std::ranges::move(std::exchange(handshakers_.threads, {}), std::back_inserter(threads));
    return threads;
  }

  void Count(int change) {
    in_flight_ += static_cast<std::size_t>(change);
    if (queue_length_ != nullptr) queue_length_->Set(static_cast<std::int64_t>(in_flight_));
  }

  // Begins jobs and returns the threads to wake; a thread of `awake` takes a job by itself. The mutex must be held, as
  // for NextToWake.
  std::vector<WakeUp*> BeginJobs(Crew* awake) {
    std::vector<WakeUp*> wanted;
    while (auto begun = queue_.Begin()) {
      Crew& crew = CrewFor(begun->job.kind);
      crew.ready.push_back(std::move(*begun));
      if (++crew.running > crew.threads.size()) AddThread(crew);
      if (&crew == awake) {
        awake = nullptr;
      } else if (WakeUp* const next = NextToWake(crew)) {
        wanted.push_back(next);
      }
    }
    return wanted;
  }
  // Returns the next thread to wake, or null. One thread wakes at a time, and has the next one woken if there is more
  // to do by then: of many short jobs the first threads have done most before others would be awake.
  static WakeUp* NextToWake(Crew& crew) {
    if (crew.ready.empty() || crew.sleeping.empty() || std::exchange(crew.is_waking, true)) return nullptr;
    WakeUp* const next = crew.sleeping.back();
    crew.sleeping.pop_back();
    return next;
  }
  // Best without the mutex, for which they would only wait.
  static void Wake(const std::vector<WakeUp*>& wanted) {
    for (WakeUp* const thread : wanted) thread->Give();
  }
  Crew& CrewFor(base::WorkKind kind) {
    if (kind == base::WorkKind::kResolve) return resolvers_;
    if (kind == base::WorkKind::kHandshake) return handshakers_;
    return kind == base::WorkKind::kValidate ? validates_ : workers_;
  }
  void AddThread(Crew& crew) {
    try {
      crew.threads.emplace_back([self = self_.lock(), &crew, cores = cores_] {
        NameThisThread(crew.name);
        const CrashStack crash_stack;
        JoinAllocatorArena(cores);
        self->Work(crew);
      });
    } catch (const std::system_error&) {
      if (crew.threads.empty()) throw;  // else those that run take the job in their turn
    }
  }

  static void Sleep(Crew& crew, WakeUp& wake_up, std::unique_lock<std::mutex>& lock) {
    crew.sleeping.push_back(&wake_up);
    lock.unlock();
    wake_up.Await();
    lock.lock();
    crew.is_waking = false;
  }

  void Work(Crew& crew) {
    if (crew.nicer > 0) GiveWay(crew.nicer);
    if (&crew == &workers_) DoNotInterrupt();
    WakeUp wake_up;
    std::unique_lock lock(mutex_);
    for (;;) {
      while (!stopping_ && crew.ready.empty()) Sleep(crew, wake_up, lock);
      if (stopping_) return;
      auto [id, job] = std::move(crew.ready.front());
      crew.ready.pop_front();
      WakeUp* const next = NextToWake(crew);
      lock.unlock();
      if (next != nullptr) next->Give();
      job.run();
      job.run = nullptr;  // what the job owned is gone before its result is seen
      lock.lock();
      if (stopping_) return;  // there may be no executor any more
      queue_.End(job.kind);
      --crew.running;
      const std::vector<WakeUp*> wanted = BeginJobs(&crew);
      auto report = [weak = self_, ended = id] {
        if (const auto self = weak.lock()) self->Report(ended);
      };
      // Nobody waits for the end of resolvers: the mutex keeps the executor alive for them.
      if (&crew != &resolvers_) lock.unlock();
      Wake(wanted);
      executor_.Post(std::move(report));
      if (!lock.owns_lock()) lock.lock();
    }
  }

  void Report(std::uint64_t id) {
    Count(-1);
    auto report = reports_.extract(id);
    if (report) report.mapped()();
  }

  base::Executor& executor_;

  // Executor only.
  base::Gauge* queue_length_ = nullptr;
  std::size_t in_flight_ = 0;
  std::uint64_t next_id_ = 1;
  std::unordered_map<std::uint64_t, Task> reports_;  // `done` of the jobs that nobody has cancelled

  std::mutex mutex_;  // guards all below
  std::weak_ptr<State> self_;
  std::size_t cores_;
  WorkQueue queue_;
  Crew workers_{"worker"};
  Crew validates_{"worker-validate",
                  10};  // a tenth of a processor is left to them where another thread uses it all the time
  // Handshakes have timeouts, so they keep a third of a processor that another thread uses all the time.
  Crew handshakers_{"worker-tls", 3};
  Crew resolvers_{"worker-dns"};
  bool stopping_ = false;
};

WorkerPool::WorkerPool(base::Executor& executor, std::size_t cores, base::Metrics* metrics)
    : state_(std::make_shared<State>(executor, std::max<std::size_t>(cores, 1))) {
  if (metrics != nullptr) ShowIn(*metrics);
  state_->Start(state_);
}

WorkerPool::~WorkerPool() { state_->Stop(); }

Handle WorkerPool::Submit(base::WorkKind kind, Task job, Task done) {
  const std::uint64_t id = state_->Add(kind, std::move(job), std::move(done));
  return Handle([weak = std::weak_ptr(state_), id] {
    if (const auto state = weak.lock()) state->Cancel(id);
  });
}

void WorkerPool::SetCores(std::size_t cores) { state_->SetCores(std::max<std::size_t>(cores, 1)); }

void WorkerPool::ShowIn(base::Metrics& metrics) { state_->ShowIn(metrics); }

std::size_t WorkerPool::in_flight() const { return state_->in_flight(); }

}  // namespace grapevine::runtime
