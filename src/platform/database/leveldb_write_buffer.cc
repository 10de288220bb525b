#include "database/leveldb_write_buffer.h"

#include <leveldb/env.h>

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <set>
#include <utility>

#include "database/leveldb_cache.h"
#include "database/storage_memory.h"
#include "database/storage_usage.h"

namespace grapevine::runtime {
namespace {

struct AllWriteBuffers {
  // It is never destroyed, because LevelDB's background thread never ends.
  static AllWriteBuffers& Instance() {
    static auto* const kInstance = new AllWriteBuffers();
    return *kInstance;
  }

  bool exceed_bound() const { return std::cmp_greater(bytes.load(), StorageMemory::write_buffer_bytes()); }
  bool can_flush() const { return !is_flushing && called == nullptr; }

  std::atomic<std::ptrdiff_t> bytes = 0;
  std::atomic<std::chrono::nanoseconds::rep> waited = 0;
  std::mutex mutex;  // guards all below
  std::condition_variable changed;
  std::set<LevelDbWriteBuffer*> buffers;
  const LevelDbWriteBuffer* called = nullptr;  // Its flush_ is running.
  bool is_flushing = false;
};

}  // namespace

StorageUsage StorageUsage::OfLevelDb() {
  const AllWriteBuffers& all = AllWriteBuffers::Instance();
  return {.cache_bytes = LevelDbCache::Shared().TotalCharge(),
          .write_buffer_bytes = static_cast<std::size_t>(std::max<std::ptrdiff_t>(all.bytes, 0)),
          .write_wait = std::chrono::nanoseconds(all.waited.load())};
}

void LevelDbWriteBuffer::NoteWait(std::chrono::nanoseconds time) { AllWriteBuffers::Instance().waited += time.count(); }

void LevelDbWriteBuffer::NoteFlushed() {
  AllWriteBuffers& all = AllWriteBuffers::Instance();
  const std::scoped_lock lock(all.mutex);
  all.is_flushing = false;
  all.changed.notify_all();
}

LevelDbWriteBuffer::LevelDbWriteBuffer(std::function<bool()> flush) : flush_(std::move(flush)) {
  AllWriteBuffers& all = AllWriteBuffers::Instance();
  const std::scoped_lock lock(all.mutex);
  all.buffers.insert(this);
}

LevelDbWriteBuffer::~LevelDbWriteBuffer() {
  AllWriteBuffers& all = AllWriteBuffers::Instance();
  std::unique_lock lock(all.mutex);
  all.changed.wait(lock, [&] { return all.called != this; });
  all.buffers.erase(this);
  Clear();
}

void LevelDbWriteBuffer::Add(std::size_t bytes) {
  bytes_ += static_cast<std::ptrdiff_t>(bytes);
  AllWriteBuffers::Instance().bytes += static_cast<std::ptrdiff_t>(bytes);
}

void LevelDbWriteBuffer::Clear() {
  AllWriteBuffers::Instance().bytes -= bytes_.exchange(0);
  age_ = 0;
  std::ranges::fill(large_values_, false);
}

void LevelDbWriteBuffer::EnforceBound() {
  AllWriteBuffers& all = AllWriteBuffers::Instance();
  if (!all.exceed_bound()) return;
  const auto begin = std::chrono::steady_clock::now();
  std::unique_lock lock(all.mutex);
  all.changed.wait(lock, [&] { return all.can_flush(); });
  LevelDbWriteBuffer* largest = nullptr;
  for (LevelDbWriteBuffer* buffer : all.buffers) {
    if (largest == nullptr || buffer->bytes_ > largest->bytes_) largest = buffer;
  }
  if (largest != nullptr && all.exceed_bound()) largest->Flush(lock);
  NoteWait(std::chrono::steady_clock::now() - begin);
}

void LevelDbWriteBuffer::AgeAndFlush() {
  // Smaller buffers would free little memory, and their many tables would cause compactions.
  constexpr std::size_t kOldBuffersPerBound = 16;
  const std::size_t min_bytes = StorageMemory::write_buffer_bytes() / kOldBuffersPerBound;
  AllWriteBuffers& all = AllWriteBuffers::Instance();
  std::unique_lock lock(all.mutex);
  LevelDbWriteBuffer* largest = nullptr;
  for (LevelDbWriteBuffer* buffer : all.buffers) {
    if (++buffer->age_ < kOldAge || std::cmp_less(buffer->bytes_.load(), min_bytes)) continue;
    if (largest == nullptr || buffer->bytes_ > largest->bytes_) largest = buffer;
  }
  if (largest != nullptr && all.can_flush()) largest->Flush(lock);
}

void LevelDbWriteBuffer::Flush(std::unique_lock<std::mutex>& lock) {
  AllWriteBuffers& all = AllWriteBuffers::Instance();
  all.is_flushing = true;
  all.called = this;
  lock.unlock();
  if (!flush_()) Clear();  // A database in trouble must not keep the others from being flushed.
  lock.lock();
  all.called = nullptr;
  all.changed.notify_all();
  // A flush that fails removes no log. All databases share one background thread, which takes its jobs in order.
  leveldb::Env::Default()->Schedule([](void* /*unused*/) { NoteFlushed(); }, nullptr);
}

}  // namespace grapevine::runtime
