// Reads the settings of an organisation's peers: keys of core.yaml, and whole files (docs/internals/simulation.md).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "scenario/reader.h"
#include "scenario/yaml_value.h"

namespace grapevine::scenario {

// These fields of an organisation can be read only when its size and its supply are known.
struct SettingsFields {
  std::optional<YamlValue> core;
  std::optional<YamlValue> peer_core;
  std::optional<YamlValue> anchors;
  bool names_supply = false;
};

// Returns whether a file has the section `peer`, or only other sections of a core.yaml.
bool HasCoreSections(const base::YamlNode& root);

// Changes the organisation's default keys and anchor peers, and adds what a peer would log about the files to
// `warnings`. Throws base::YamlError for settings with which a peer would not start.
void ReadSettings(const SettingsFields& fields, const LoadFile& load, Organization& organization,
                  std::vector<std::string>& warnings);

}  // namespace grapevine::scenario
