// What the source and the settings of a project's applications say about the network. Pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "project/evidence.h"
#include "project/found_network.h"
#include "project/project_files.h"

namespace grapevine::tools::project {

inline constexpr std::size_t kMaxSourceFiles = 10'000;
inline constexpr std::size_t kMaxSourceBytes = 64 << 20;
inline constexpr std::size_t kMaxCandidates = 2000;  // of each kind

struct NameCandidate : Candidate {
  // A value of a key such as `channel` may mean something else, so it only confirms what another source says.
  bool is_weak = false;
};

struct ApplicationEvidence {
  std::vector<NameCandidate> channels;
  std::vector<NameCandidate> chaincodes;
  std::vector<Candidate> paths;           // of keys and connection profiles, with * for each unknown part
  std::vector<Candidate> unread_options;  // those of Fabric's programs, in source that is no shell script
  std::vector<Candidate> ca_keys;         // under which it looks for a CA in a connection profile
  std::vector<Candidate> affiliations;    // with which it may register users
  bool uses_ca = false;
};

// Files above a limit are named in `notes`.
ApplicationEvidence ReadApplications(const ProjectFiles& files, const std::set<std::string>& chaincode_folders,
                                     Notes& notes);

// Tells by its name whether a file may be a connection profile.
bool IsProfileName(const std::string& path);
bool IsSourceFile(const std::string& path);

}  // namespace grapevine::tools::project
