// Ignore files and lists of sources: any text is read, and a last line that names a path decides about it.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "dev/sources/source_files.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  grapevine::tools::SourceList().Add(text);
  grapevine::tools::IgnoreRules rules;
  rules.Add("/a", text);
  static_cast<void>(rules.Excludes("/a/b/c/d.js", false));
  if (rules.Excludes("/b", true)) std::abort();
  rules.Add("/a", "!b/c");
  if (rules.Excludes("/a/b/c", true)) std::abort();
  return 0;
}
