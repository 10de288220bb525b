#include "database/storage_trimmer.h"

#include "database/leveldb_cache.h"
#include "database/leveldb_write_buffer.h"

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
