// Every scenario that comes with the program, once and at a small size.
#include "scenario/library.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "scenario/reader.h"
#include "scenario/run.h"

namespace grapevine::scenario {
namespace {

class LibraryTest : public ::testing::TestWithParam<LibraryScenario> {};

TEST_P(LibraryTest, IsAsExpected) {
  constexpr std::size_t kPeers = 4;
  constexpr std::size_t kBlocks = 30;
  auto read = ReadScenario(std::string(GetParam().text), std::string(GetParam().name));
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_TRUE(read->question.contains('?'));
  EXPECT_TRUE(read->answer.contains('{'));
  for (Organization& organization : read->organizations) organization.peers = std::min(organization.peers, kPeers);
  read->load.blocks = std::min(read->load.blocks, kBlocks);
  const Outcome outcome = scenario::Run(*read, 1);
  for (const Violation& violation : outcome.violations) {
    const FigureKind& kind = *FindFigure(violation.expectation.figure);
    ADD_FAILURE() << kind.name << " is " << FigureText(kind.unit, violation.found) << " at " << violation.found.where;
  }
}

std::string NameOf(const ::testing::TestParamInfo<LibraryScenario>& info) {
  std::string name(info.param.name);
  std::ranges::replace(name, '-', '_');
  return name;
}

INSTANTIATE_TEST_SUITE_P(All, LibraryTest, ::testing::ValuesIn(Library().begin(), Library().end()), NameOf);

}  // namespace
}  // namespace grapevine::scenario
