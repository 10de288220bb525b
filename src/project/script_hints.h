// Names that stand literally in a project's scripts and README: channels, chaincodes and their options.
//
// No other file says them. Scripts are not interpreted: a word with a variable in it is ignored, and so are conditions
// and the order of calls. Each hint is therefore only a guess. Pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "project/project_files.h"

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

// A call such as `./addOrg3.sh up -c NAME`, with which the test network and its copies add an organisation.
struct AdditionHint {
  HintPlace place;
  std::string script;   // without its folder and ".sh"
  std::string channel;  // empty if the call names none
};

struct ScriptHints {
  // The lists of channels and chaincodes begin with the most likely hint.
  std::vector<ChannelHint> channels;
  std::vector<ChaincodeHint> chaincodes;
  std::vector<AdditionHint> additions;
  std::set<std::string> profiles;  // those that configtxgen is called with
  bool has_couchdb = false;        // the test network is started with -s couchdb
};

// Reads the scripts within `root`, the network's folder, and those in the folders above it. Other scripts and the
// project's own *.md files rank lower.
ScriptHints ReadScriptHints(const ProjectFiles& files, const std::string& root);

}  // namespace grapevine::app::project
