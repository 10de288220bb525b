// The files of a stranger's project: the input is a list of files, each after a line "=== PATH". Whatever they say,
// the text that `grapevine dev init` writes is YAML, and no folder of an organisation is absolute.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <string_view>

#include "project/compose.h"
#include "project/configtx.h"
#include "project/crypto_config.h"
#include "project/find_network.h"
#include "project/plan_text.h"
#include "project/yaml_tree.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace project = grapevine::tools::project;
  constexpr std::string_view kMark = "=== ";
  std::map<std::string, std::string> texts;
  std::string path = "configtx.yaml";
  for (const std::string& line : project::SplitAt({reinterpret_cast<const char*>(data), size}, "\n")) {
    if (!line.starts_with(kMark)) {
      texts[path] += line + '\n';
    } else if (!line.contains("..") && !line.contains(" /")) {
      path = line.substr(kMark.size());
    }
  }
  project::ProjectFiles files{.paths = {}, .read = [&](const std::string& name) {
                                return grapevine::base::Result<std::string>(texts.at(name));
                              }};
  for (const auto& entry : texts) files.paths.insert(entry.first);
  // The search reads only the files that fit a network, so each reader also gets the last file directly.
  if (files.paths.contains(path)) {
    static_cast<void>(files.Parse(path, project::ReadConfigtx));
    static_cast<void>(files.Parse(path, project::ReadCryptoConfig));
    static_cast<void>(project::ReadCompose(files, {{path}}));
    for (const char* name : {"fuzz.sh", "fuzz.js", "README.md"}) {
      texts.emplace(name, texts.at(path));
      files.paths.insert(name);
    }
  }
  const auto network = project::FindNetwork(files);
  if (!network) return 0;
  for (const project::FoundOrganization& organization : network->organizations) {
    if (organization.folder.starts_with('/')) std::abort();
  }
  const std::string text = project::PlanText(*network);
  const auto tree = project::ReadYamlTree(text, "grapevine-dev.yaml");
  if (text.size() <= project::kMaxYamlBytes &&
      (!tree || (*tree)["organizations"].children.size() != network->organizations.size())) {
    std::abort();
  }
  return 0;
}
