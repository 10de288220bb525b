// Names that stand literally in a project's scripts and README: channels, chaincodes and their options.
//
// No other file says them. Scripts are not interpreted: a word with a variable in it is ignored, and so are conditions
// and the order of calls. Each hint is therefore only a guess. Pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "app/project/project_files.h"

namespace grapevine::app::project {

struct HintPlace {
  std::string file;
  int line = 0;
  int rank = 0;  // hints of lower rank are more likely to be meant

  // Tells whether the script seems to belong to another network than the one that was found.
  bool is_distant() const;
  std::string Text() const { return file + ":" + std::to_string(line); }
};

struct ChannelHint {
  HintPlace place;
  std::string name;
  std::string profile;  // empty if the same command names none
};

// Any field but the name may be empty.
struct ChaincodeHint {
  HintPlace place;
  std::string name;
  std::string path{};  // as written
  std::string channel{};
  std::string policy{};
  std::string collections{};  // as written
  std::vector<std::string> init_call{};
};

struct ScriptHints {
  // Both lists begin with the most likely hint.
  std::vector<ChannelHint> channels;
  std::vector<ChaincodeHint> chaincodes;
  std::set<std::string> profiles;  // those that configtxgen is called with
  bool adds_org3 = false;          // addOrg3.sh of the test network is called
  bool has_couchdb = false;        // the test network is started with -s couchdb
};

// Reads the scripts within `root`, the network's folder, and those in the folders above it. Other scripts and the
// project's own *.md files rank lower.
ScriptHints ReadScriptHints(const ProjectFiles& files, const std::string& root);

}  // namespace grapevine::app::project
