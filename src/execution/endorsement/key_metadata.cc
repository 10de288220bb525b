#include "endorsement/key_metadata.h"

#include <map>

#include "wire/field_reader.h"

namespace grapevine::endorsement {

std::vector<std::pair<std::string, std::string>> MetadataEntries(base::ByteView metadata) {
  std::map<std::string, std::string> entries;
  for (wire::FieldReader reader(metadata); reader.Next();) {
    if (!reader.field().IsBytes(2)) continue;
    std::pair<std::string, std::string> entry;
    for (wire::FieldReader parts(reader.field().bytes); parts.Next();) {
      if (parts.field().IsBytes(1)) entry.first = parts.field().bytes;
      if (parts.field().IsBytes(2)) entry.second = parts.field().bytes;
    }
    entries.insert_or_assign(std::move(entry.first), std::move(entry.second));
  }
  return {entries.begin(), entries.end()};
}

std::optional<std::string> FindPolicy(base::ByteView metadata) {
  for (auto& [name, value] : MetadataEntries(metadata)) {
    if (name == kPolicyEntry) return std::move(value);
  }
  return std::nullopt;
}

}  // namespace grapevine::endorsement
