// golden_endorsements DIR...: sends recorded proposals again (tests/data/endorsement/README.md has the layout) and
// prints the first difference of each case. Ends with status 1 if there is one.
#include <cstddef>
#include <exception>
#include <filesystem>
#include <iostream>
#include <string>
#include <vector>

#include "endorsement/recorded_network.h"

namespace {

using grapevine::endorsement::testing::RecordedCase;
using grapevine::endorsement::testing::RecordedFamily;
using grapevine::endorsement::testing::RecordedNetwork;

std::size_t Replay(const std::filesystem::path& folder) {
  std::size_t differing = 0;
  try {
    const RecordedFamily family(folder);
    RecordedNetwork network(family);
    for (const RecordedCase& recorded : family.cases) {
      const std::string difference = network.Replay(recorded);
      if (difference.empty()) continue;
      ++differing;
      std::cout << folder.string() << ": " << recorded.name << ": " << difference << "\n";
    }
    std::cout << folder.string() << ": " << family.cases.size() - differing << " of " << family.cases.size()
              << " cases are the same\n";
  } catch (const std::exception& error) {
    std::cout << folder.string() << ": " << error.what() << "\n";
    return differing + 1;
  }
  return differing;
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> folders(argv + 1, argv + argc);
  if (folders.empty()) {
    std::cerr << "usage: golden_endorsements DIR...: folders with index.json and cases.bin\n";
    return 2;
  }
  std::size_t differing = 0;
  for (const std::string& folder : folders) differing += Replay(std::filesystem::canonical(folder));
  return differing == 0 ? 0 : 1;
}
