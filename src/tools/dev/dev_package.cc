#include "dev/dev_package.h"

#include <filesystem>

#include "client/package_archive.h"
#include "os/read_file.h"

namespace grapevine::tools {

using base::Result;

Result<std::string> MakeDevPackage(const std::string& label, const std::string& source, const std::string& output) {
  PackedFiles code = {{"location", source + "\n" + output + "\n"}};
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(source + "/META-INF/statedb", error);
  for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    if (entry->path().extension() != ".json" || entry->path().filename().string().starts_with('.')) continue;
    GRAPEVINE_ASSIGN(code[entry->path().lexically_relative(source)], runtime::ReadTextFile(entry->path(), "an index"));
  }
  GRAPEVINE_ASSIGN(auto&& packed, PackArchive(code));
  return PackArchive({{"metadata.json", fmt::format(R"({{"type":"grapevine-dev","label":"{}"}})", label)},
                      {"code.tar.gz", std::move(packed)}});
}

}  // namespace grapevine::tools
