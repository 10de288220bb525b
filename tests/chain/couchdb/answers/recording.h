// Reads a folder of requests and of what Fabric's peers with CouchDB answered (tests/data/couchdb/README.md).
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "couchdb/answers/peer.h"

namespace grapevine::couchdb_answers {

struct Answer {
  int status = 0;
  std::string message;
  std::string payload;
  std::vector<std::string> rwset;  // the lines of the chaincode's namespace
};

struct Request {
  std::string place;  // file and line
  std::string name;
  Arguments arguments;
  std::optional<Answer> answer;  // nothing: it only brings data
  bool is_committed = false;
};

// The requests to one chaincode, in their order.
struct Session {
  Deployment deployment;
  bool is_sample = false;
  std::vector<Request> requests;
};

// Throws, with file and line, if the folder cannot be read.
std::vector<Session> ReadRecording(const std::filesystem::path& folder);

}  // namespace grapevine::couchdb_answers
