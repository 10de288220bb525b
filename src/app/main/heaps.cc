// Each of glibc's heaps keeps what a burst has taken, and blocks pass through all of them. Large buffers therefore stay
// outside the heaps. Fresh pages for each one would cost a sixth of a node's CPU while it catches up, so the last few
// are kept for the next block, whichever thread needs them.
#include "app/main/heaps.h"

#include <malloc.h>

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdlib>
#include <new>
#include <thread>

// Sanitizers bring their own allocator.
#if defined(M_ARENA_MAX) && !defined(GRAPEVINE_SANITIZED)

namespace {

constexpr std::size_t kLargeBytes = 256UL << 10;
constexpr std::size_t kMaxSpareBytes = 2UL << 20;
constexpr std::size_t kSpareBuffers = 4;

constinit std::array<std::atomic<void*>, kSpareBuffers> spare_buffers{};

bool MayBeSpare(std::size_t bytes) { return bytes >= kLargeBytes && bytes <= kMaxSpareBytes; }

// Returns null if there is no spare buffer, or no memory to enlarge it.
void* TakeSpare(std::size_t bytes) {
  for (std::atomic<void*>& place : spare_buffers) {
    void* const buffer = place.exchange(nullptr);
    if (buffer == nullptr) continue;
    if (const std::size_t has = malloc_usable_size(buffer); has >= bytes && has - bytes <= bytes / 2) return buffer;
    void* const resized = std::realloc(buffer, bytes);  // keeps the pages
    if (resized == nullptr) std::free(buffer);
    return resized;
  }
  return nullptr;
}

bool KeepSpare(void* buffer) {
  for (std::atomic<void*>& place : spare_buffers) {
    if (void* empty = nullptr; place.compare_exchange_strong(empty, buffer)) return true;
  }
  return false;
}

}  // namespace

// The standard library's other forms for ordinary alignment call these.
void* operator new(std::size_t bytes) {
  void* memory = MayBeSpare(bytes) ? TakeSpare(bytes) : nullptr;
  if (memory == nullptr) memory = std::malloc(bytes);
  if (memory == nullptr) throw std::bad_alloc();
  return memory;
}

void operator delete(void* memory) noexcept {
  if (!MayBeSpare(malloc_usable_size(memory)) || !KeepSpare(memory)) std::free(memory);
}

void operator delete(void* memory, std::size_t /*bytes*/) noexcept { operator delete(memory); }

void grapevine::app::TuneHeaps(bool is_simulation) {
  // glibc would make eight heaps for each processor. With fewer than these the event loop and busy workers wait for
  // each other.
  mallopt(M_ARENA_MAX, static_cast<int>(std::thread::hardware_concurrency()) + 2);
  if (is_simulation) return;
  mallopt(M_MMAP_THRESHOLD, static_cast<int>(kLargeBytes));
  mallopt(M_TRIM_THRESHOLD, static_cast<int>(4 * kLargeBytes));
}

#else

void grapevine::app::TuneHeaps(bool /*is_simulation*/) {}

#endif
