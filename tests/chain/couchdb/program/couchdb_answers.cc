// couchdb_answers FOLDER...: sends a node the requests that Fabric's peers with CouchDB have answered
// (tests/data/couchdb/README.md has the layout), and prints the first difference of each. Ends with status 1 if there
// is one.
#include <fmt/format.h>

#include <cstddef>
#include <exception>
#include <string>
#include <vector>

#include "couchdb/answers/replay.h"

namespace {

using namespace grapevine::couchdb_answers;

bool Check(const std::string& folder) {
  Verdicts verdicts;
  try {
    for (const Session& session : ReadRecording(folder)) Replay(session, verdicts);
  } catch (const std::exception& error) {
    fmt::print("{}: {}\n", folder, error.what());
    return false;
  }
  for (const std::string& difference : verdicts.differences) fmt::print("{}\n", difference);
  std::size_t excluded = 0;
  for (const auto& [rule, count] : verdicts.excluded) {
    fmt::print("excluded by docs/develop/rich-queries.md, {}: {}\n", rule, count);
    excluded += count;
  }
  fmt::print("{}: {} as recorded, {} excluded, {} different\n", folder, verdicts.equal, excluded,
             verdicts.differences.size());
  return verdicts.differences.empty();
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> folders(argv + 1, argv + argc);
  if (folders.empty()) {
    fmt::print(stderr, "usage: couchdb_answers FOLDER...: folders in the layout of tests/data/couchdb\n");
    return 2;
  }
  bool is_equal = true;
  for (const std::string& folder : folders) is_equal = Check(folder) && is_equal;
  return is_equal ? 0 : 1;
}
