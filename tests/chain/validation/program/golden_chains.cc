// golden_chains DIR...: validates recorded chains again (tests/data/validation/README.md has the layout) and prints the
// first difference of each. Ends with status 1 if there is one.
#include <exception>
#include <iostream>

#include "validation/golden_folder.h"

int main(int argc, char** argv) {
  if (argc < 2) {
    std::cerr << "usage: golden_chains DIR...: folders with index.json and blocks/N.block\n";
    return 2;
  }
  int status = 0;
  for (int i = 1; i < argc; ++i) {
    std::string difference;
    try {
      difference = grapevine::validation::testing::GoldenFolder(argv[i]).ValidateAll();
    } catch (const std::exception& error) {
      difference = error.what();
    }
    std::cout << argv[i] << ": " << (difference.empty() ? "the same" : difference) << "\n";
    if (!difference.empty()) status = 1;
  }
  return status;
}
