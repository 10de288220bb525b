// Defines the functions of glibc 2.35 to 2.38 that Debian's static libraries call, so that the program also starts
// with glibc 2.34. make_archive.sh fails if the program needs any other newer function.
#include <dlfcn.h>
#include <link.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <span>

namespace {

constexpr std::size_t kMaxEntropyBytes = 256;  // the limit of one call of getentropy

struct ObjectSearch {
  std::uintptr_t address = 0;
  std::uintptr_t unwind_table = 0;
};

int VisitObject(dl_phdr_info* object, std::size_t /*size*/, void* context) {
  auto& search = *static_cast<ObjectSearch*>(context);
  bool has_address = false;
  search.unwind_table = 0;
  for (const ElfW(Phdr) & segment : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
    const std::uintptr_t start = object->dlpi_addr + segment.p_vaddr;
    if (segment.p_type == PT_LOAD && search.address - start < segment.p_memsz) has_address = true;
    if (segment.p_type == PT_GNU_EH_FRAME) search.unwind_table = start;
  }
  return has_address ? 1 : 0;
}

}  // namespace

extern "C" {

// The unwinder of libgcc calls this when an exception is thrown. It reads only the field dlfo_eh_frame.
int _dl_find_object(void* address, dl_find_object* result) noexcept {  // NOLINT(bugprone-reserved-identifier)
  ObjectSearch search{.address = reinterpret_cast<std::uintptr_t>(address)};
  if (dl_iterate_phdr(VisitObject, &search) == 0) return -1;
  *result = {};
  result->dlfo_eh_frame = reinterpret_cast<void*>(search.unwind_table);  // NOLINT(performance-no-int-to-ptr)
  return 0;
}

// Like glibc's, this function takes every byte from the kernel, and aborts if there is none.
void arc4random_buf(void* buffer, std::size_t size) noexcept {
  for (std::size_t done = 0; done < size; done += kMaxEntropyBytes) {
    if (getentropy(static_cast<char*>(buffer) + done, std::min(size - done, kMaxEntropyBytes)) != 0) std::abort();
  }
}

std::uint32_t arc4random() noexcept {
  std::uint32_t number = 0;
  arc4random_buf(&number, sizeof(number));
  return number;
}

// Debian 13's OpenSSL calls this. It differs from strtol only in that it also reads binary numbers that begin with 0b.
long __isoc23_strtol(const char* text, char** end, int base) noexcept {  // NOLINT(bugprone-reserved-identifier)
  return std::strtol(text, end, base);
}

}  // extern "C"
