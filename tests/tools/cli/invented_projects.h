// Projects in memory, and what `grapevine dev init` writes for them.
#pragma once

#include <filesystem>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include "cli/commands.h"
#include "cli/init_command.h"
#include "dev/plan_file.h"
#include "project/find_network.h"
#include "project/plan_text.h"

namespace grapevine::tools::project {

using Texts = std::map<std::string, std::string>;

inline const std::filesystem::path kExampleProjects = testing::TestData() / "projects";
inline const char kGoModule[] = "require github.com/hyperledger/fabric-contract-api-go v1.2.2\n";
inline const char kGoMain[] = "package main\nfunc main() { chaincode.Start() }\n";
inline const char kNodePackage[] = R"({"scripts": {"start": "fabric-chaincode-node start"}})";

inline Texts FilesOfExample(const std::string& name, Texts changes = {}) {
  const std::filesystem::path folder = kExampleProjects / name / "project";
  const auto files = ListProject(folder);
  for (const std::string& path : files.value().paths) changes.emplace(path, ContentOf(folder / path));
  return changes;
}

inline Texts Replaced(Texts texts, const std::string& path, const std::string& old_text, const std::string& new_text) {
  std::string& text = texts.at(path);
  text.replace(text.find(old_text), old_text.size(), new_text);
  return texts;
}

inline ProjectFiles InMemory(const Texts& texts) {
  ProjectFiles files{.paths = {},
                     .read = [texts](const std::string& path) { return base::Result<std::string>(texts.at(path)); }};
  for (const auto& entry : texts) files.paths.insert(entry.first);
  return files;
}

// Returns the file that is written for a project, or the error.
inline std::string WrittenFor(const Texts& texts, const std::string& source = "") {
  const auto network = FindNetwork(InMemory(texts), source);
  return network ? PlanText(*network) : network.error().message;
}

inline DevPlan PlanFor(const Texts& texts) {
  const std::string text = WrittenFor(texts);
  const auto plan = ParsePlanFile(text, kPlanFileName);
  if (!plan) throw std::runtime_error(plan.error().message + "\n" + text);
  return *plan;
}

// Returns "NAME@CHANNEL=PATH" for each chaincode that is started.
inline std::vector<std::string> ChaincodesFor(const Texts& texts) {
  std::vector<std::string> chaincodes;
  for (const auto& one : PlanFor(texts).chaincodes)
    chaincodes.push_back(one.name + "@" + one.channel + "=" + one.source);
  return chaincodes;
}

}  // namespace grapevine::tools::project
