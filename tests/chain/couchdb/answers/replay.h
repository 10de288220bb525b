// Sends the requests of a recording to a node again.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "couchdb/answers/recording.h"

namespace grapevine::couchdb_answers {

struct Verdicts {
  std::size_t equal = 0;
  std::map<std::string, std::size_t> excluded;  // by rule
  std::vector<std::string> differences;         // a line for each request
};

// Adds the verdict on each request that has an answer.
void Replay(const Session& session, Verdicts& verdicts);

}  // namespace grapevine::couchdb_answers
