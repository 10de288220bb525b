#include "app/dev/dev_package.h"

#include <archive.h>
#include <archive_entry.h>

#include <filesystem>
#include <map>
#include <memory>

#include "runtime/platform/read_file.h"

namespace grapevine::app {

using base::Result;

namespace {

using PackedFiles = std::map<std::string, std::string>;  // content by path

Result<std::string> Pack(const PackedFiles& files) {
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
    archive_entry_set_mode(entry.get(), AE_IFREG | 0644);
    archive_entry_set_size(entry.get(), static_cast<la_int64_t>(content.size()));
    is_written = is_written && archive_write_header(writer.get(), entry.get()) >= ARCHIVE_WARN &&
                 archive_write_data(writer.get(), content.data(), content.size()) >= 0;
  }
  if (is_written && archive_write_close(writer.get()) == ARCHIVE_OK) return packed;
  return base::Fail(base::ErrorCode::kInternal, "the package cannot be made: error {}", archive_errno(writer.get()));
}

}  // namespace

Result<std::string> MakeDevPackage(const std::string& label, const std::string& source, const std::string& output) {
  PackedFiles code = {{"location", source + "\n" + output + "\n"}};
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(source + "/META-INF/statedb", error);
  for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    if (entry->path().extension() != ".json" || entry->path().filename().string().starts_with('.')) continue;
    auto index = runtime::ReadFile(entry->path(), "an index");
    if (!index) return index;
    code[entry->path().lexically_relative(source)] = std::move(*index);
  }
  auto packed = Pack(code);
  if (!packed) return packed;
  return Pack({{"metadata.json", fmt::format(R"({{"type":"grapevine-dev","label":"{}"}})", label)},
               {"code.tar.gz", std::move(*packed)}});
}

}  // namespace grapevine::app
