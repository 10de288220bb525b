#include "database/rocksdb_calls.h"

namespace grapevine::runtime {

#ifdef GRAPEVINE_DETECTS_RACES
namespace {

class LibraryJobEnvironment final : public rocksdb::EnvWrapper {
 public:
  explicit LibraryJobEnvironment(std::unique_ptr<rocksdb::Env> inner) : EnvWrapper(std::move(inner)) {
    file_system_ = target()->GetFileSystem();
    system_clock_ = target()->GetSystemClock();
  }

  void Schedule(void (*run)(void*), void* argument, Priority priority, void* tag, void (*cancel)(void*)) override {
    target()->Schedule(Finish<&Job::run>, new Job{run, cancel, argument}, priority, tag, Finish<&Job::cancel>);
  }

 private:
  struct Job {
    void (*run)(void*);
    void (*cancel)(void*);  // It may be null.
    void* argument;
  };

  template <auto kFunction>
  static void Finish(void* address) {
    const LibraryCode library;
    const std::unique_ptr<Job> job(static_cast<Job*>(address));
    if (const auto function = (*job).*kFunction) function(job->argument);
  }
};

}  // namespace
#endif

std::unique_ptr<rocksdb::Env> MakeRocksDbEnvironment(const std::shared_ptr<rocksdb::FileSystem>& files) {
#ifdef GRAPEVINE_DETECTS_RACES
  const LibraryCode library;
  return std::make_unique<LibraryJobEnvironment>(rocksdb::NewCompositeEnv(files));
#else
  return rocksdb::NewCompositeEnv(files);
#endif
}

}  // namespace grapevine::runtime
