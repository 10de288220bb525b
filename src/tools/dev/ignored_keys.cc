#include "dev/ignored_keys.h"

#include <filesystem>
#include <string>
#include <vector>

namespace grapevine::tools {
namespace {

base::Result<void> IgnoreInFolder(const DevLayout& layout, const std::string& folder,
                                  const std::vector<std::string>& names) {
  const std::string path = folder + "/.gitignore";
  GRAPEVINE_TRY(CheckInside(layout, path));
  const auto present = ReadPlainFile(path, "the files that git ignores");
  if (!present && present.error().code != base::ErrorCode::kNotFound) return std::unexpected(present.error());
  std::string text = present.value_or("# `grapevine dev` writes these files.\n/.gitignore\n");
  for (const std::string& name : names) {
    std::string line = "/";
    for (const char letter : name) {
      if (std::string_view("*?[\\ ").contains(letter)) line += '\\';
      line += letter;
    }
    if (!("\n" + text).contains("\n" + line + "\n")) text += (text.ends_with('\n') ? "" : "\n") + line + "\n";
  }
  return PutFiles(layout, {{path, text}});
}

}  // namespace

base::Result<void> IgnoreOrganization(const DevLayout& layout, const DevOrganization& organization) {
  const std::string profile = "connection-" + organization.label();
  return IgnoreInFolder(layout, layout.Organization(organization),
                        {"ca/", "tlsca/", "msp/", "peers/", "orderers/", "users/", profile + ".json", profile + ".yaml",
                         "fabric-ca-client-config.yaml"});
}

base::Result<void> IgnoreCopiedKeys(const DevLayout& layout, DevFiles& copied) {
  std::erase_if(copied, [](const auto& file) { return file.first.ends_with("/.gitignore"); });
  for (const auto& [name, content] : copied) {
    if (!IsPrivateKey(content)) continue;
    const std::filesystem::path key = name;
    std::filesystem::path folder = key.parent_path();
    // Applications take the first file of these folders.
    const bool is_listed = folder.filename() == "keystore" || folder.filename() == "ca" || folder.filename() == "tlsca";
    if (is_listed && folder != layout.root) folder = folder.parent_path();
    GRAPEVINE_TRY(IgnoreInFolder(layout, folder, {key.lexically_relative(folder).string()}));
  }
  return {};
}

}  // namespace grapevine::tools
