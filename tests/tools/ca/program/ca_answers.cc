// ca_answers FOLDER...: sends the certificate authority the requests that Fabric's has answered
// (tests/data/ca/README.md has the layout), and prints each difference. Ends with status 1 if there is one.
#include <fmt/format.h>

#include <exception>
#include <map>
#include <string>
#include <vector>

#include "ca/recorded_client.h"

namespace {

using grapevine::ca::RecordedClient;
using nlohmann::json;

json AskOrExplain(RecordedClient& client, const json& recorded) try {
  return client.Ask(recorded);
} catch (const std::exception& error) {
  return error.what();
}

bool Check(const std::string& folder) try {
  const json index = grapevine::ca::ReadRecordedIndex(folder);
  std::map<std::string, RecordedClient> clients;
  int equal = 0;
  int flaws = 0;
  int different = 0;
  for (const json& recorded : index.at("cases")) {
    const std::string server = recorded.at("server");
    const json seen = AskOrExplain(clients.try_emplace(server, folder, index, server).first->second, recorded);
    const json expected = grapevine::ca::WithSortedLists(recorded.at("expect"));
    const bool is_flaw = recorded.contains("flaw");
    ++(seen == expected ? equal : is_flaw ? flaws : different);
    if (seen == expected) continue;
    fmt::print("{} {}{}\n  expected {}\n  got      {}\n", recorded.value("n", 0), recorded.value("what", ""),
               is_flaw ? " (a flaw, which may differ)" : "", expected.dump(),
               seen.dump(-1, ' ', false, json::error_handler_t::replace));
  }
  fmt::print("{}: {} as recorded, {} without Fabric's flaw, {} different\n", folder, equal, flaws, different);
  return different == 0 && equal > 0;
} catch (const std::exception& error) {
  fmt::print("{}: {}\n", folder, error.what());
  return false;
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> folders(argv + 1, argv + argc);
  if (folders.empty()) {
    fmt::print(stderr, "usage: ca_answers FOLDER...: folders in the layout of tests/data/ca\n");
    return 2;
  }
  bool is_equal = true;
  for (const std::string& folder : folders) is_equal = Check(folder) && is_equal;
  return is_equal ? 0 : 1;
}
