#include "launching/service_package.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace grapevine::runtime {

namespace {

constexpr std::size_t kTarRecordBytes = 512;
constexpr std::size_t kMaxServiceText = 300;  // This keeps the package within one stored block of deflate.

std::string UstarEntry(const std::string& name, const std::string& content) {
  std::string entry(kTarRecordBytes, '\0');
  const auto put = [&](std::size_t offset, const std::string& text) { entry.replace(offset, text.size(), text); };
  put(0, name);
  put(100, "0000644");                               // mode
  put(108, "0000000");                               // user
  put(116, "0000000");                               // group
  put(124, fmt::format("{:011o}", content.size()));  // size
  put(136, "00000000000");                           // time
  put(148, "        0");                             // blank checksum, and the type of a regular file
  put(257, "ustar");
  put(263, "00");
  unsigned checksum = 0;
  for (const char byte : entry) checksum += static_cast<unsigned char>(byte);
  put(148, fmt::format("{:06o}", checksum) + '\0');
  entry += content;
  entry.resize((entry.size() + kTarRecordBytes - 1) / kTarRecordBytes * kTarRecordBytes);
  return entry;
}

std::uint32_t GzipChecksum(std::string_view bytes) {
  std::uint32_t crc = ~0U;
  for (const char byte : bytes) {
    crc ^= static_cast<unsigned char>(byte);
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1U) ^ ((crc & 1U) * 0xedb88320U);
  }
  return ~crc;
}

// Ends a tar archive, and wraps it in gzip's format without compression.
std::string StoredTarGzip(std::string entries) {
  using namespace std::string_literals;
  entries.append(2 * kTarRecordBytes, '\0');
  std::string file = "\x1f\x8b\x08\0\0\0\0\0\0\xff\x01"s;  // the header, and the mark of a final stored block
  const auto append = [&](std::size_t number, int bytes) {
    for (; bytes > 0; --bytes, number >>= 8U) file += static_cast<char>(number & 0xffU);
  };
  append(entries.size(), 2);
  append(~entries.size(), 2);
  file += entries;
  append(GzipChecksum(entries), 4);
  append(entries.size(), 4);
  return file;
}

}  // namespace

base::Result<std::string> MakeServicePackage(const std::string& label, const std::string& address) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\\'; };
  for (const std::string& text : {label, address}) {
    if (text.size() <= kMaxServiceText && std::ranges::all_of(text, is_plain)) continue;
    return base::Fail(base::ErrorCode::kInvalid,
                      "'{}' must have at most {} ASCII characters, without blanks, quotes or backslashes", text,
                      kMaxServiceText);
  }
  const std::string connection = fmt::format(R"({{"address":"{}","dial_timeout":"10s"}})", address);
  const std::string metadata = fmt::format(R"({{"type":"ccaas","label":"{}"}})", label);
  return StoredTarGzip(UstarEntry("metadata.json", metadata) +
                       UstarEntry("code.tar.gz", StoredTarGzip(UstarEntry("connection.json", connection))));
}

}  // namespace grapevine::runtime
