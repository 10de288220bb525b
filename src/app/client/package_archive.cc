#include "app/client/package_archive.h"

#include <archive.h>
#include <archive_entry.h>

#include <memory>

namespace grapevine::app {

base::Result<std::string> PackArchive(const PackedFiles& files, int owner) {
  std::string packed;
  const std::unique_ptr<archive, decltype(&archive_write_free)> writer(archive_write_new(), &archive_write_free);
  const auto append = [](archive*, void* text, const void* bytes, std::size_t size) {
    static_cast<std::string*>(text)->append(static_cast<const char*>(bytes), size);
    return static_cast<la_ssize_t>(size);
  };
  archive_write_set_format_gnutar(writer.get());
  archive_write_add_filter_gzip(writer.get());
  archive_write_set_filter_option(writer.get(), "gzip", "timestamp", nullptr);
  archive_write_set_bytes_in_last_block(writer.get(), 1);
  bool is_written = archive_write_open(writer.get(), &packed, nullptr, append, nullptr) == ARCHIVE_OK;
  for (const auto& [path, content] : files) {
    const std::unique_ptr<archive_entry, decltype(&archive_entry_free)> entry(archive_entry_new(), &archive_entry_free);
    archive_entry_set_pathname(entry.get(), path.c_str());
    archive_entry_set_mode(entry.get(), path.ends_with('/') ? AE_IFDIR | 0755 : AE_IFREG | 0644);
    archive_entry_set_uid(entry.get(), owner);
    archive_entry_set_gid(entry.get(), owner);
    archive_entry_set_size(entry.get(), static_cast<la_int64_t>(content.size()));
    is_written = is_written && archive_write_header(writer.get(), entry.get()) >= ARCHIVE_WARN &&
                 archive_write_data(writer.get(), content.data(), content.size()) >= 0;
  }
  if (is_written && archive_write_close(writer.get()) == ARCHIVE_OK) return packed;
  return base::Fail(base::ErrorCode::kInternal, "the package cannot be made: error {}", archive_errno(writer.get()));
}

}  // namespace grapevine::app
