// Which files a chaincode of a development network is made of, and what counts as their change.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "client/temporary_folder.h"
#include "dev/chaincode_choice.h"
#include "dev/dev_files.h"
#include "dev/sources/source_changes.h"
#include "dev/sources/source_watch.h"
#include "os/event_loop.h"

namespace grapevine::tools {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(IgnoreRulesTest, PatternsMeanWhatTheyMeanToGit) {
  const std::tuple<const char*, const char*, bool> cases[] = {
      {"*.out", "a/b.out", true}, {"/b", "a/b", false},         {"/b", "b", true},       {"a/b", "x/a/b", false},
      {"a/*", "a/b", true},       {"a/*/c", "a/b/b/c", false},  {"a/**/c", "a/c", true}, {"a/**/c", "a/b/b/c", true},
      {"**/b/c", "b/c", true},    {"a/**", "a", false},         {"a/**", "a/b/c", true}, {"b/", "b", false},
      {"*\n!b", "b", false},      {"!b\n*", "b", true},         {"#b", "#b", false},     {"\\#b", "#b", true},
      {"\\!b", "!b", true},       {"b  \r\n", "b", true},       {"b\\ ", "b ", true},    {"[a-c]?", "b1", true},
      {"*", ".b", true},          {"\n/\n!\n \n!/", "b", false}};
  for (const auto& [text, path, is_excluded] : cases) {
    IgnoreRules rules;
    rules.Add("/top", text);
    EXPECT_EQ(rules.Excludes(std::string("/top/") + path, false), is_excluded) << text << " for " << path;
    EXPECT_FALSE(rules.Excludes(std::string("/topmost/") + path, false)) << text;
  }
}

class SourceFilesTest : public ::testing::Test {
 protected:
  void Put(const std::string& path, const std::string& content = "text") const {
    ASSERT_TRUE(PutFile(root_ + "/" + path, content));
  }
  // An @ in the lines stands for the test's folder.
  void Follow(std::string lines) {
    for (std::size_t at = 0; (at = lines.find('@', at)) != std::string::npos; at += root_.size())
      lines.replace(at, 1, root_);
    SourceList list;
    list.Add(lines);
    files_.Follow(std::move(list));
  }
  std::set<std::string> Changed() {
    files_.ReadNext(kMaxSourceFiles);
    std::set<std::string> paths;
    for (const std::string& path : changes_.TakeChanged()) paths.insert(path.substr(root_.size() + 1));
    return paths;
  }

  const std::unique_ptr<TemporaryFolder> folder_ = TemporaryFolder::Make("test").value();
  const std::string root_ = FullPath(folder_->path());
  SourceChanges changes_;
  SourceFiles files_{
      {.reads = [](const std::string&) {}, .written = [this](const SourceWrite& write) { changes_.Written(write); }}};
};

TEST_F(SourceFilesTest, AnIgnoreFileMayHaveAByteOrderMark) {
  Put(".gitignore", "\xef\xbb\xbfx");
  Put(".grapevineignore", std::string("\xff\xfey\0", 4));
  EXPECT_EQ(ReadIgnoreFiles(root_), "x\ny");
}

TEST_F(SourceFilesTest, EveryFileCountsUnlessItIsIgnored) {
  Put(".git/HEAD");
  Put(".gitignore", "dist/\n*.gen\n");
  Put("cc/.grapevineignore", "!api.gen\n/notes\n");
  Follow("below * @/cc\nskip @/cc/test\nused @/cc/dist/used.js\n");
  for (const char* path : {"dist/a.js", "a.gen", "notes", "test/a.js", "node_modules/a/a.js", ".a.js.swp", "a.js~",
                           ".idea/a.xml", "run.log", "../beside.js"}) {
    Put(std::string("cc/") + path);
  }
  EXPECT_THAT(Changed(), IsEmpty());
  for (const std::string path : {"rates.csv", ".babelrc", "api.gen", "build/a.go", "src/test/notes", "dist/used.js"}) {
    Put("cc/" + path);
    EXPECT_THAT(Changed(), ElementsAre("cc/" + path));
  }
  std::filesystem::rename(root_ + "/cc/src", root_ + "/cc/lib");
  EXPECT_THAT(Changed(), ElementsAre("cc/lib/test/notes", "cc/src/test/notes"));
}

TEST_F(SourceFilesTest, AFolderThatItsRepositoryIgnoresIsWatched) {
  Put(".git/HEAD");
  Put(".gitignore", "*\n");
  Put("cc/a.js");
  Follow("below * @/cc\n");
  Put("cc/a.js", "other");
  EXPECT_THAT(Changed(), ElementsAre("cc/a.js"));
}

TEST_F(SourceFilesTest, OnlyOtherContentIsAChange) {
  Put("cc/a.go");
  Put("cc/a.txt");
  Put("library/b.go");
  Follow("below * @/cc\n");
  Follow("below *.go @/cc\nbelow *.go @/library\n");
  std::filesystem::remove_all(root_ + "/cc");
  files_.ReadNext(kMaxSourceFiles);
  Put("cc/a.go");
  EXPECT_THAT(Changed(), IsEmpty());
  Put("library/b.go", "txet");
  EXPECT_THAT(Changed(), ElementsAre("library/b.go"));
}

TEST_F(SourceFilesTest, LinksAreFollowedOnce) {
  Put("cc/a.js");
  Put("shared/b.js");
  std::filesystem::create_directory_symlink("../shared", root_ + "/cc/shared");
  std::filesystem::create_directory_symlink("../cc", root_ + "/shared/back");
  std::filesystem::create_directory_symlink("..", root_ + "/cc/up");
  Follow("below * @/cc\n");
  Put("shared/b.js", "other");
  Put("beside.js");
  EXPECT_THAT(Changed(), ElementsAre("shared/b.js"));
}

TEST_F(SourceFilesTest, OldOutputThatTheFirstBuildRemovesIsNoEdit) {
  for (const char* path : {"cc/target/old.jar", "cc/targets.txt", "out/other"}) Put(path);
  runtime::EventLoop loop;
  SourceWatch watch(loop, root_ + "/cc", root_ + "/out", "");
  watch.BeginBuild();
  Put("out/sources", fmt::format("below * {0}/cc\nskip {0}/cc/target\n", root_));
  std::filesystem::remove(root_ + "/cc/target/old.jar");
  Put("cc/targets.txt", "edited");
  watch.EndBuild();
  EXPECT_THAT(watch.BeginBuild(), ElementsAre(root_ + "/cc/targets.txt"));
}

TEST_F(SourceFilesTest, WhatIsWrittenBeforeTheListIsReadIsNoticed) {
  for (const char* path : {"cc/index.js", "out/other"}) Put(path);
  runtime::EventLoop loop;
  SourceWatch watch(loop, root_ + "/cc", root_ + "/out", "");
  watch.BeginBuild();
  const std::string list = root_ + "/out/sources";
  Put("out/sources", fmt::format("below * {0}/cc\nbelow * {0}/model\n", root_));
  // The file system's clock may not have ticked yet when the next files are written.
  std::filesystem::last_write_time(list, std::filesystem::last_write_time(list) - std::chrono::seconds(1));
  Put("model/built.js");
  Put("model/saved.ts");
  watch.EndBuild();
  EXPECT_THAT(watch.BeginBuild(), ElementsAre(root_ + "/model/saved.ts"));
  Put("model/built.js", "built again");
  watch.EndBuild();
  EXPECT_FALSE(watch.has_changed());
}

TEST(SourceChangesTest, WhatABuildWritesNeedsNoBuildButAnEditDuringItDoes) {
  SourceChanges changes;
  changes.BeginBuild();
  changes.Written({.path = "new", .after = 1});
  changes.Written({.path = "same", .before = 1, .after = 1});
  changes.Written({.path = "program", .before = 1, .after = 2, .is_input = false});
  EXPECT_THAT(changes.EndBuild(), IsEmpty());
  EXPECT_FALSE(changes.needs_build());

  changes.Written({.path = "new", .before = 1, .after = 2});
  EXPECT_THAT(changes.BeginBuild(), ElementsAre("new"));
  changes.Written({.path = "same", .before = 1, .after = 2});
  changes.Written({.path = "new", .before = 2, .after = 3});
  changes.EndBuild();
  EXPECT_THAT(changes.BeginBuild(), ElementsAre("new"));
  EXPECT_THAT(changes.TakeChanged(), ElementsAre("new", "program", "same"));
}

TEST(SourceChangesTest, AFileThatIsSavedTwiceOrAddedDuringABuildIsNoOutput) {
  SourceChanges changes;
  changes.Written({.path = "a.js", .before = 1, .after = 2});
  changes.BeginBuild();
  changes.Written({.path = "a.js", .before = 2, .after = 2});
  changes.Written({.path = "b.go", .after = 1});
  changes.EndBuild();
  EXPECT_THAT(changes.BeginBuild(), ElementsAre("b.go"));
  changes.Written({.path = "a.js", .before = 2, .after = 3});
  changes.EndBuild();
  EXPECT_THAT(changes.BeginBuild(), ElementsAre("a.js"));
}

TEST(SourceChangesTest, AScriptThatIsAddedDuringARebuildIsBuiltButNotForEver) {
  SourceChanges changes;
  changes.Written({.path = "index.js", .before = 1, .after = 2});
  for (int build = 1; build <= kBuildsUntilOutput; ++build) {
    changes.BeginBuild();
    changes.Written({.path = std::to_string(build) + ".js", .after = 1});
    changes.EndBuild();
    EXPECT_EQ(changes.needs_build(), build < kBuildsUntilOutput);
  }
}

TEST(SourceChangesTest, ABuildThatStampsAFileDoesNotStartItselfForEver) {
  SourceChanges changes;
  for (std::size_t build = 1; build <= 5; ++build) {
    changes.BeginBuild();
    changes.Written({.path = "stamp", .before = build, .after = build + 1});
    EXPECT_EQ(changes.EndBuild().size(), std::cmp_equal(build, kBuildsUntilOutput) ? 1U : 0U);
    EXPECT_EQ(changes.needs_build(), std::cmp_less(build, kBuildsUntilOutput));
  }
}

TEST(SourceChangesTest, AnEditorMaySaveDuringManyBuildsInARow) {
  SourceChanges changes;
  changes.Written({.path = "index.js", .before = 0, .after = 1});
  for (std::size_t build = 1; std::cmp_less_equal(build, kBuildsUntilEditedIsOutput); ++build) {
    changes.BeginBuild();
    for (const char* path : {"index.js", "main.go"})
      changes.Written({.path = path, .before = build, .after = build + 1});
    EXPECT_EQ(changes.EndBuild().size(), std::cmp_equal(build, kBuildsUntilEditedIsOutput) ? 2U : 0U);
  }
  EXPECT_FALSE(changes.needs_build());
}

TEST(ChaincodeChoiceTest, APolicyThatNoMembersCanSatisfyIsRefused) {
  const auto choose = [](const std::string& policy) {
    DevPlan plan = TestNetworkPlan({"A", "B"}, {"c"});
    const auto chosen = ChooseChaincodes({.chaincodes = {"cc="}, .policies = {policy}}, plan);
    return chosen ? "" : chosen.error().message;
  };
  EXPECT_THAT(choose("AND('A.peer', OR('X.peer', 'b.peer'))"), ::testing::HasSubstr("channel c has no X, b, but A, B"));
  EXPECT_EQ(choose("OutOf(2, 'A.peer', 'X.peer', 'B.member')"), "");
}

}  // namespace
}  // namespace grapevine::tools
