#include "chaincode/archive.h"

#include <archive.h>
#include <archive_entry.h>

#include <algorithm>
#include <memory>

namespace grapevine::chaincode {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kGzipHeaderBytes = 10;
constexpr std::size_t kUnpackedPartBytes = std::size_t{64} << 10;
constexpr base::ByteView kGzipMagic = "\x1f\x8b\x08";

struct Closer {
  void operator()(::archive* archive) const { archive_read_free(archive); }
};

std::unexpected<base::Error> Damaged(::archive* archive) {
  const char* const reason = archive_error_string(archive);
  return Fail(ErrorCode::kInvalid, "the archive is damaged: {}", reason == nullptr ? "it ends too early" : reason);
}

ArchiveEntry Describe(::archive_entry* entry) {
  const char* name = archive_entry_pathname_utf8(entry);
  if (name == nullptr) name = archive_entry_pathname(entry);
  ArchiveEntry described{
      .name = name == nullptr ? "" : name, .kind = ArchiveEntry::Kind::kOther, .mode = archive_entry_perm(entry)};
  const bool is_link = archive_entry_hardlink(entry) != nullptr || archive_entry_symlink(entry) != nullptr;
  if (!is_link && archive_entry_filetype(entry) == AE_IFREG) described.kind = ArchiveEntry::Kind::kFile;
  if (!is_link && archive_entry_filetype(entry) == AE_IFDIR) described.kind = ArchiveEntry::Kind::kFolder;
  return described;
}

Result<std::unique_ptr<::archive, Closer>> OpenGzippedTar(base::ByteView bytes) {
  GRAPEVINE_TRY(CheckGzip(bytes));
  std::unique_ptr<::archive, Closer> archive(archive_read_new());
  archive_read_support_filter_gzip(archive.get());
  archive_read_support_format_tar(archive.get());
  if (archive_read_open_memory(archive.get(), bytes.data(), bytes.size()) != ARCHIVE_OK) return Damaged(archive.get());
  return archive;
}

}  // namespace

Result<void> CheckGzip(base::ByteView bytes) {
  if (bytes.empty()) return Fail(ErrorCode::kInvalid, "EOF");
  if (bytes.size() < kGzipHeaderBytes) return Fail(ErrorCode::kInvalid, "unexpected EOF");
  if (!bytes.starts_with(kGzipMagic)) return Fail(ErrorCode::kInvalid, "gzip: invalid header");
  return {};
}

Result<std::string> ReadEntry(const ArchiveEntry& entry, const ReadContent& take, std::size_t max_bytes) {
  auto content = take(max_bytes + 1);
  if (!content || content->size() <= max_bytes) return content;
  return Fail(ErrorCode::kInvalid, "'{}' unpacks to more than {} bytes", entry.name, max_bytes);
}

Result<void> ReadArchive(base::ByteView bytes, std::size_t max_bytes,
                         const std::function<Result<void>(const ArchiveEntry&, const ReadContent&)>& visit) {
  GRAPEVINE_ASSIGN(const auto& archive, OpenGzippedTar(bytes));
  std::size_t unpacked = 0;
  std::string part(kUnpackedPartBytes, '\0');
  // Holes come as zeros. Without `content` the bytes are skipped.
  const auto take = [&](std::size_t wanted, std::string* content) -> Result<void> {
    while (wanted > 0) {
      const la_ssize_t count = archive_read_data(archive.get(), part.data(), std::min(wanted, part.size()));
      if (count < 0) return Damaged(archive.get());
      if (count == 0) break;
      const auto size = static_cast<std::size_t>(count);
      unpacked += size;
      if (unpacked > max_bytes)
        return Fail(ErrorCode::kInvalid, "the archive unpacks to more than {} bytes", max_bytes);
      if (content != nullptr) content->append(part, 0, size);
      wanted -= size;
    }
    return {};
  };
  ::archive_entry* entry = nullptr;
  for (;;) {
    const int status = archive_read_next_header(archive.get(), &entry);
    if (status == ARCHIVE_EOF) return {};
    if (status != ARCHIVE_OK && status != ARCHIVE_WARN) return Damaged(archive.get());
    const auto visited = visit(Describe(entry), [&](std::size_t wanted) -> Result<std::string> {
      std::string content;
      // Growing would copy a package's code. The header's size is only a claim, so the archive's own size bounds it.
      content.reserve(std::min({wanted, static_cast<std::size_t>(archive_entry_size(entry)), 2 * bytes.size()}));
      GRAPEVINE_TRY(take(wanted, &content));
      return content;
    });
    if (!visited) return visited;
    GRAPEVINE_TRY(take(std::string::npos, nullptr));
  }
}

Result<std::size_t> MeasureArchive(base::ByteView bytes) {
  GRAPEVINE_ASSIGN(const auto& archive, OpenGzippedTar(bytes));
  for (::archive_entry* entry = nullptr;;) {
    const int status = archive_read_next_header(archive.get(), &entry);
    if (status == ARCHIVE_EOF) return static_cast<std::size_t>(archive_filter_bytes(archive.get(), 0));
    if (status != ARCHIVE_OK && status != ARCHIVE_WARN) return Damaged(archive.get());
  }
}

}  // namespace grapevine::chaincode
