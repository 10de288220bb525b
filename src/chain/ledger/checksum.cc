#include "ledger/checksum.h"

#include <array>
#include <bit>
#include <cstring>
#include <string>

#include "ledger/varint.h"

#if defined(__aarch64__)
#include <sys/auxv.h>
#endif

namespace grapevine::ledger {
namespace {

constexpr auto kCrc32cTable = [] {
  constexpr std::uint32_t kPolynomial = 0x82f63b78;
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t byte = 0; byte < table.size(); ++byte) {
    table[byte] = byte;
    for (int bit = 0; bit < 8; ++bit) table[byte] = table[byte] >> 1 ^ (table[byte] & 1) * kPolynomial;
  }
  return table;
}();

bool HasCrcInstruction() {
#if defined(__x86_64__)
  return __builtin_cpu_supports("sse4.2");
#elif defined(__aarch64__)
  return std::endian::native == std::endian::little && (getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
#else
  return false;
#endif
}

}  // namespace

std::uint32_t Crc32c(base::ByteView bytes) {
  static const bool has_instruction = HasCrcInstruction();
  std::uint64_t crc = UINT32_MAX;
  const char* next = bytes.data();
  const char* const end = next + bytes.size();
  for (std::uint64_t word = 0; has_instruction && end - next >= 8; next += 8) {
    std::memcpy(&word, next, sizeof(word));
#if defined(__x86_64__)
    asm volatile("crc32q %1, %0" : "+r"(crc) : "r"(word));
#elif defined(__aarch64__)
    asm volatile(".arch_extension crc\ncrc32cx %w0, %w0, %x1" : "+r"(crc) : "r"(word));
#endif
  }
  for (; next != end; ++next) crc = crc >> 8 ^ kCrc32cTable[(crc ^ static_cast<unsigned char>(*next)) & 0xff];
  return ~static_cast<std::uint32_t>(crc);
}

// The block's checksum is made of those of its parts, so that each byte is read only once.
BlockChecksums ChecksumsOf(const BlockView& block) {
  BlockChecksums checksums;
  std::string parts;
  const auto add = [&parts](base::ByteView part) {
    const std::uint32_t checksum = Crc32c(part);
    AppendVarint(parts, checksum);
    return checksum;
  };
  AppendVarint(parts, block.header.number);
  AppendVarint(parts, block.transactions.size());
  add(block.header.data_hash);
  add(block.header.previous_hash);
  checksums.transactions.reserve(block.transactions.size());
  for (const base::ByteView transaction : block.transactions) checksums.transactions.push_back(add(transaction));
  for (const base::ByteView item : block.metadata) add(item);
  checksums.block = Crc32c(parts);
  return checksums;
}

}  // namespace grapevine::ledger
