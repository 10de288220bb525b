// The keys of Fabric 3.1's sample core.yaml, from tests/data/config/fabric_keys.tsv.
#pragma once

#include <sstream>
#include <string>
#include <vector>

#include "config/source.h"
#include "support/paths.h"
#include "support/whole_file.h"

namespace grapevine::config {

struct FabricKey {
  std::string name;
  std::string expected_class;
  std::string sample;
  std::string other;
};

inline std::vector<FabricKey> FabricKeys() {
  std::istringstream file(testing::WholeFile(testing::TestData() / "config/fabric_keys.tsv"));
  std::vector<FabricKey> keys;
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) continue;
    std::istringstream columns(line);
    FabricKey& key = keys.emplace_back();
    for (std::string* column : {&key.name, &key.expected_class, &key.sample, &key.other}) {
      std::getline(columns, *column, '\t');
    }
  }
  return keys;
}

inline ConfigValues FabricSample() {
  std::string text;
  for (const FabricKey& key : FabricKeys()) text += key.name + ": " + key.sample + "\n";
  return ReadCoreYaml(text).value();
}

}  // namespace grapevine::config
