// Organisations that have peers of both programs (docs/protocol/mixed.md#the-model).
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/random.h"
#include "scenario/scenario.h"
#include "scenario/yaml_value.h"

namespace grapevine::scenario {

Program ProgramOf(const Organization& organization, std::size_t peer);

// Reads an organisation's fields `fabric` and `leader`, after its other ones. Throws base::YamlError.
void ReadMix(const std::optional<YamlValue>& fabric, const std::optional<YamlValue>& leader,
             Organization& organization);

// Returns those fields for an organisation of the swarm, each with its comma, or nothing. It may add to `settings`.
std::string DrawMix(base::Random& random, std::size_t peers, const std::string& supply,
                    std::vector<std::string>& settings);

}  // namespace grapevine::scenario
