#include "endorsement/package_indexes.h"

#include <utility>

#include "chaincode/index_files.h"

namespace grapevine::endorsement {

PackageIndexes ReadPackageIndexes(base::ByteView package) {
  PackageIndexes indexes;
  const auto files = chaincode::ReadIndexFiles(package);
  if (!files) return indexes;
  for (const auto& [place, text] : *files) {
    auto index = query::ParseIndex(text);
    if (!index) continue;
    auto& others = indexes[place.first];
    std::erase_if(others, [&](const query::Index& other) {  // is replaced
      return other.design == index->design && other.name == index->name;
    });
    others.push_back(std::move(*index));
  }
  return indexes;
}

}  // namespace grapevine::endorsement
