// main() of every test program. `--folder=NAME` runs only the tests in the folder of that name, in any group.
#include <gtest/gtest.h>
#include <openssl/crypto.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

#include "base/inspection.h"
#include "support/seeds.h"

namespace grapevine::testing {
namespace {

std::uint64_t iteration = 0;

class IterationCounter : public ::testing::EmptyTestEventListener {
  void OnTestIterationStart(const ::testing::UnitTest&, int number) override {
    iteration = static_cast<std::uint64_t>(number);
  }
};

// Appends each skipped test, with its reason, to a file from which scripts/test.sh reports them.
class SkipRecorder : public ::testing::EmptyTestEventListener {
 public:
  explicit SkipRecorder(const char* path) : file_(path, std::ios::app) {}

 private:
  void OnTestEnd(const ::testing::TestInfo& test) override {
    for (int i = 0; i < test.result()->total_part_count(); ++i) {
      const ::testing::TestPartResult& part = test.result()->GetTestPartResult(i);
      if (!part.skipped()) continue;
      const std::string_view reason = part.message();
      file_ << test.test_suite_name() << '.' << test.name() << ": " << reason.substr(0, reason.find('\n')) << '\n'
            << std::flush;
    }
  }

  std::ofstream file_;
};

// Fails the running test when an invariant does not hold.
class FailingInspector : public base::Inspector {
  void OnViolation(const char* condition, const char* file, int line) override {
    ADD_FAILURE_AT(file, line) << "this invariant does not hold: " << condition;
  }
};

// Returns a filter for the tests that are defined in a folder of that name. It is empty if there is none.
std::string FilterOfFolder(std::string_view folder) {
  std::string filter;
  const ::testing::UnitTest& tests = *::testing::UnitTest::GetInstance();
  for (int s = 0; s < tests.total_test_suite_count(); ++s) {
    const ::testing::TestSuite& suite = *tests.GetTestSuite(s);
    for (int t = 0; t < suite.total_test_count(); ++t) {
      const ::testing::TestInfo& test = *suite.GetTestInfo(t);
      if (std::filesystem::path(test.file()).parent_path().filename() != folder) continue;
      filter += std::string(suite.name()) + "." + test.name() + ":";
    }
  }
  return filter;
}

std::uint64_t FromEnvironment(const char* name, std::uint64_t fallback) {
  const char* text = std::getenv(name);
  return text == nullptr ? fallback : std::strtoull(text, nullptr, 10);
}

}  // namespace

bool Quick() { return std::getenv("GRAPEVINE_QUICK") != nullptr; }

std::vector<std::uint64_t> Seeds(std::size_t count) {
  const std::uint64_t most = FromEnvironment("GRAPEVINE_MAX_SEEDS", count);
  const std::uint64_t wanted = FromEnvironment("GRAPEVINE_SEEDS", std::min<std::uint64_t>(count, most));
  const std::uint64_t first = FromEnvironment("GRAPEVINE_SEED", 1) + iteration * wanted;
  std::vector<std::uint64_t> seeds;
  for (std::uint64_t i = 0; i < wanted; ++i) seeds.push_back(first + i);
  return seeds;
}

}  // namespace grapevine::testing

int main(int argc, char** argv) {
  // The program does this too, for threads that wait for a token.
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  ::testing::InitGoogleTest(&argc, argv);
  constexpr std::string_view kFolderOption = "--folder=";
  if (argc > 1 && std::string_view(argv[1]).starts_with(kFolderOption)) {
    const std::string filter = grapevine::testing::FilterOfFolder(argv[1] + kFolderOption.size());
    if (filter.empty()) {
      std::fprintf(stderr, "no test matches %s\n", argv[1]);
      return 2;
    }
    // A filter that only excludes cases applies to the folder. Any other filter takes the folder's place.
    const std::string given = GTEST_FLAG_GET(filter);
    if (given == "*") GTEST_FLAG_SET(filter, filter);
    if (given.starts_with('-')) GTEST_FLAG_SET(filter, filter + given);
  }
  ::testing::TestEventListeners& listeners = ::testing::UnitTest::GetInstance()->listeners();
  listeners.Append(new grapevine::testing::IterationCounter);
  if (const char* path = std::getenv("GRAPEVINE_SKIPS")) listeners.Append(new grapevine::testing::SkipRecorder(path));
  grapevine::testing::FailingInspector inspector;
  return RUN_ALL_TESTS();
}
