// YAML as people write it. Libraries that include this link yaml-cpp.
#pragma once

#include <yaml-cpp/yaml.h>

#include <set>
#include <string>

namespace grapevine::base {

struct YamlDocument {
  YAML::Node root;
  std::set<int> repeated;  // where the values begin that stand in several places by an alias (YAML::Mark::pos)
};

// The first document of `text`, with what its merge keys stand for in their place (<<: *defaults, or a list of them):
// what a map says itself goes before what it merges, and an earlier merged one before a later one, as in Fabric 3.
// Throws YAML::Exception with the place: the text is no YAML, or a merge key has something else than maps.
YamlDocument LoadYaml(const std::string& text);

}  // namespace grapevine::base
