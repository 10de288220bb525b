#include "runtime/platform/storage_trimmer.h"

#include "runtime/platform/leveldb_cache.h"
#include "runtime/platform/leveldb_write_buffer.h"

namespace grapevine::runtime {
namespace {

void Trim() {
  LevelDbCache::Shared().EvictUnused();
  LevelDbWriteBuffer::AgeAndFlush();
}

}  // namespace

StorageTrimmer::StorageTrimmer(base::Executor& executor, base::Workers& workers)
    : executor_(executor), workers_(workers) {
  Schedule();
}

void StorageTrimmer::Schedule() {
  step_ = executor_.After(kInterval,
                          [this] { step_ = workers_.Submit(base::WorkKind::kDisk, Trim, [this] { Schedule(); }); });
}

}  // namespace grapevine::runtime
