#include "launching/docker/tar_writer.h"

#include <archive.h>
#include <archive_entry.h>

#include <memory>
#include <utility>

namespace grapevine::runtime {

base::Result<std::string> WriteTar(std::vector<TarFile> files, bool is_gzipped, int owner) {
  constexpr std::size_t kRoomForHeaders = 64 << 10;
  std::string tar;
  const auto append = [](::archive* /*writer*/, void* to, const void* data, std::size_t size) {
    static_cast<std::string*>(to)->append(static_cast<const char*>(data), size);
    return static_cast<la_ssize_t>(size);
  };
  const std::unique_ptr<::archive, int (*)(::archive*)> writer(archive_write_new(), archive_write_free);
  archive_write_set_format_gnutar(writer.get());
  archive_write_set_bytes_in_last_block(writer.get(), 1);
  if (is_gzipped) {
    archive_write_add_filter_gzip(writer.get());
    archive_write_set_filter_option(writer.get(), "gzip", "timestamp", nullptr);
  }
  bool is_good = archive_write_open(writer.get(), &tar, nullptr, append, nullptr) == ARCHIVE_OK;
  for (TarFile& file : files) {
    std::size_t size = 0;
    for (const std::string& piece : file.pieces) size += piece.size();
    if (size > kRoomForHeaders) tar.reserve(tar.size() + size + kRoomForHeaders);
    const std::unique_ptr<::archive_entry, void (*)(::archive_entry*)> entry(archive_entry_new(), archive_entry_free);
    archive_entry_set_pathname(entry.get(), file.name.c_str());
    archive_entry_set_mode(entry.get(), file.name.ends_with('/') ? AE_IFDIR | 0755 : AE_IFREG | 0644);
    archive_entry_set_uid(entry.get(), owner);
    archive_entry_set_gid(entry.get(), owner);
    archive_entry_set_size(entry.get(), static_cast<la_int64_t>(size));
    is_good = is_good && archive_write_header(writer.get(), entry.get()) >= ARCHIVE_WARN;
    for (std::string& piece : file.pieces) {
      const std::string written = std::move(piece);  // its memory is given back at once
      is_good = is_good && archive_write_data(writer.get(), written.data(), written.size()) >= 0;
    }
  }
  if (is_good && archive_write_close(writer.get()) == ARCHIVE_OK) return tar;
  const char* const reason = archive_error_string(writer.get());
  return base::Fail(base::ErrorCode::kInternal, "cannot write an archive: {}", reason == nullptr ? "" : reason);
}

}  // namespace grapevine::runtime
