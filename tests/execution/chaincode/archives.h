// Gzipped tar archives, good ones and others.
#pragma once

#include <archive.h>
#include <archive_entry.h>

#include <string>
#include <vector>

namespace grapevine::chaincode::testing {

struct Entry {
  std::string name;
  std::string content{};
  unsigned type = AE_IFREG;
  std::string link{};  // where a symbolic link leads
};

inline std::string MakeArchive(const std::vector<Entry>& entries) {
  constexpr std::size_t kMaxBytes = 1 << 20;
  std::string bytes(kMaxBytes, '\0');
  std::size_t used = 0;
  archive* const writer = archive_write_new();
  archive_write_add_filter_gzip(writer);
  archive_write_set_filter_option(writer, "gzip", "timestamp", nullptr);  // the same bytes at any time
  archive_write_set_format_ustar(writer);
  archive_write_open_memory(writer, bytes.data(), bytes.size(), &used);
  for (const Entry& entry : entries) {
    archive_entry* const header = archive_entry_new();
    archive_entry_set_pathname(header, entry.name.c_str());
    archive_entry_set_size(header, static_cast<la_int64_t>(entry.content.size()));
    archive_entry_set_filetype(header, entry.type);
    archive_entry_set_perm(header, 0644);
    if (!entry.link.empty()) archive_entry_set_symlink(header, entry.link.c_str());
    archive_write_header(writer, header);
    archive_write_data(writer, entry.content.data(), entry.content.size());
    archive_entry_free(header);
  }
  archive_write_close(writer);
  archive_write_free(writer);
  bytes.resize(used);
  return bytes;
}

// A package of a service.
inline std::string MakePackage(const std::string& label, const std::string& connection) {
  return MakeArchive(
      {{.name = "metadata.json", .content = R"({"type":"ccaas","label":")" + label + "\"}"},
       {.name = "code.tar.gz", .content = MakeArchive({{.name = "connection.json", .content = connection}})}});
}

}  // namespace grapevine::chaincode::testing
