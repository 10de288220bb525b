// The house rules, checked on the whole source tree; and the checker, checked on snippets that break them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>
#include <utility>

#include "style/lexer.h"
#include "style/links.h"
#include "style/rules.h"
#include "style/tree.h"
#include "support/paths.h"

namespace grapevine::style {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

struct SourceFile {
  std::string path;  // relative to the source folder
  std::string text;
};

bool IsSource(const std::filesystem::path& path) {
  const std::string extension = path.extension().string();
  return extension == ".h" || extension == ".cc" || extension == ".go" || extension == ".sh" || extension == ".py" ||
         extension == ".js" || extension == ".mjs" || extension == ".java";
}

const Pages& AllPages() {
  static const Pages pages = [] {
    Pages found;
    for (const std::string& path : ProjectPaths(testing::SourceFolder())) {
      found[path] = path.ends_with(".md") ? AnchorsOf(TextOf(testing::SourceFolder() / path)) : Anchors();
    }
    return found;
  }();
  return pages;
}

const std::vector<SourceFile>& AllSources() {
  static const std::vector<SourceFile> sources = [] {
    std::vector<SourceFile> found;
    for (const auto& [path, anchors] : AllPages()) {
      if (IsSource(path)) found.push_back({path, TextOf(testing::SourceFolder() / path)});
    }
    return found;
  }();
  return sources;
}

std::string Report(Findings (*check)(std::string_view, std::string_view), std::string_view below) {
  std::string report;
  for (const SourceFile& file : AllSources()) {
    // The rules for src/simulator/simulation hold for testing/simulation, too.
    const bool is_testing = file.path.starts_with("testing/");
    const std::string path = is_testing ? "src/simulator" + file.path.substr(file.path.find('/')) : file.path;
    if (!path.starts_with(below) || (below == "src/" && path.ends_with(".js"))) continue;
    for (const std::string& finding : check(path, file.text)) report += finding + "\n";
  }
  return report;
}

// --- the source tree ------------------------------------------------------------------------------------------------

TEST(SourceTree, IsFound) { EXPECT_GT(AllSources().size(), 20U) << "no sources below " << testing::SourceFolder(); }
TEST(SourceTree, NothingSleeps) { EXPECT_EQ(Report(CheckSleeping, ""), ""); }
TEST(SourceTree, PureLibrariesReachTheOutsideThroughBase) { EXPECT_EQ(Report(CheckOutside, "src/"), ""); }
TEST(SourceTree, FunctionsAndFilesAreShort) { EXPECT_EQ(Report(CheckLengths, "src/"), ""); }
TEST(SourceTree, CommentsCanBeReadAlone) { EXPECT_EQ(Report(CheckComments, "src/"), ""); }

TEST(SourceTree, TestsWaitForEvents) {
  // These files and folders have to use a clock, some only in one way. Each must still need its entry.
  using Exemption = std::pair<std::string_view, std::string_view>;  // the path's beginning, and the problem
  const Exemption exempt[] = {
      {"tests/cluster/load.js", "real time"},       // gRPC takes a deadline as a time of day.
      {"tests/comparison/clock.go", ""},            // Faults have durations, and outages are measured.
      {"tests/comparison/chaincode.js", "sleeps"},  // One of its functions outlasts a client's deadline.
      {"tests/dev/check/go/main.go", "real time"},  // Reading the clock is one of these chaincodes' mistakes.
      {"tests/dev/check/node/index.js", "real time"},
      {"tests/dev/faulty/", "real time"},
      {"tests/interop/", "real time"},               // The results say how long things took.
      {"tests/interop/network/waiting.sh", ""},      // It has the polling helper and the durations of faults.
      {"tests/interop/bank/audit.go", "sleeps"},     // It has the polling helper of the Go application.
      {"tests/interop/bank/listener.go", "sleeps"},  // Applications reconnect after a pause.
      {"tests/interop/clients/checkpoints.mjs", "sleeps"},
      {"tests/interop/clients/common.mjs", "sleeps"},  // It has the deadline of each check.
      {"tests/interop/bank/load.go", "polls"},         // These send or sample at a fixed rate.
      {"tests/interop/bank/samples.go", "polls"},
      {"tests/interop/fabric_comm.cc", "sleeps"},
      {"tests/interop/network/chaincode/labload/main.go", "sleeps"},
      {"tests/interop/crossing_dials.cc", "sleeps"},  // These delay on purpose: starts, answers and packets.
      {"tests/interop/network/chaincode/labcc/more.go", "sleeps"},
      {"tests/interop/network/line.py", "sleeps"},
      {"tests/page/clicks.js", ""},                      // The browser runs in virtual time.
      {"tests/processes/kill_test.cc", ""},              // It kills the peer at random moments.
      {"tests/platform/os/event_loop_test.cc", ""},      // It tests the real clock and timers.
      {"tests/peer/token/peer_test.cc", "runs timers"},  // A token's thread reconnects by the real clock.
      {"tests/style/", ""},                              // It has examples of what is forbidden.
  };
  std::set<Exemption> needed;
  std::string report;
  for (const SourceFile& file : AllSources()) {
    if (!file.path.starts_with("tests/") && !file.path.contains("/test/")) continue;
    for (const std::string& finding : CheckTiming(file.path, file.text)) {
      const auto* const entry = std::ranges::find_if(exempt, [&](const Exemption& exemption) {
        return file.path.starts_with(exemption.first) && finding.contains(exemption.second);
      });
      if (entry == std::end(exempt)) {
        report += finding + "\n";
      } else {
        needed.insert(*entry);
      }
    }
  }
  EXPECT_EQ(report, "");
  EXPECT_THAT(needed, ::testing::UnorderedElementsAreArray(exempt));
}

TEST(SourceTree, ChecksCanFail) {
  const auto check = [](std::string_view path, std::string_view source) {
    return path.starts_with("tests/style/") ? Findings() : CheckIneffectiveChecks(path, source);
  };
  EXPECT_EQ(Report(check, ""), "");
}

// std::exit frees OpenSSL's state without stopping the workers that use it, so the program crashes now and then.
TEST(SourceTree, ExamplesDoNotRunExitHandlersBesideWorkers) {
  const auto check = [](std::string_view path, std::string_view source) {
    const bool is_unsafe = source.contains("WorkerPool") && source.contains("std::exit(");
    return is_unsafe ? Findings{std::string(path) + ": call std::_Exit instead of std::exit"} : Findings();
  };
  EXPECT_EQ(Report(check, "examples/"), "");
}

// Returns the string literals of a source, each on a line. Adjacent literals are joined.
std::string LiteralsOf(std::string_view source) {
  std::string literals;
  for (const Token& token : Lex(source)) {
    if (token.kind == TokenKind::kLiteral && token.text.starts_with('"')) {
      literals += token.text.substr(1, token.text.size() - 2);
    } else if (!literals.ends_with('\n')) {
      literals += '\n';
    }
  }
  return literals;
}

// The remedies of `grapevine dev` and the page of a network look for phrases that are not in base/error_texts.h.
TEST(SourceTree, WritesThePhrasesThatItLooksFor) {
  const std::string remedies = "src/tools/dev/calls/remedies.cc";
  std::string written;
  for (const SourceFile& file : AllSources()) {
    const bool is_cpp = file.path.ends_with(".cc") || file.path.ends_with(".h");
    if (is_cpp && file.path.starts_with("src/") && file.path != remedies) written += LiteralsOf(file.text);
  }
  std::vector<std::string> phrases = {"\ncall: \n", "\nis over: \n", "\ndelivery\n", "\nPASSED"};
  const std::string table = TextOf(testing::SourceFolder() / remedies);
  const std::vector<Token> tokens = Lex(table);
  for (std::size_t i = 0; i + 3 < tokens.size(); ++i) {
    if (tokens[i].text != "{" || tokens[i + 1].kind != TokenKind::kLiteral) continue;
    const std::string_view part = tokens[i + 1].text;
    // Chaincodes' libraries write the first three. The tests of the policies' explanations have the fourth.
    if (part.contains("schema") || part.contains("ttribute") || part == "\"open \"" || part.contains("_FAILURE: "))
      continue;
    for (const std::string_view text : {part, tokens[i + 3].text})
      phrases.emplace_back(text.substr(1, text.size() - 2));
  }
  EXPECT_GT(phrases.size(), 40U);
  for (const std::string& phrase : phrases) EXPECT_TRUE(written.contains(phrase)) << phrase;
}

TEST(SourceTree, LinksAndCitationsLeadSomewhere) {
  std::string report;
  for (const auto& [path, anchors] : AllPages()) {
    if (!path.ends_with(".md")) continue;
    const std::string text = TextOf(testing::SourceFolder() / path);
    for (const std::string& finding : CheckPageLinks(path, text, AllPages())) report += finding + "\n";
    for (const std::string& finding : CheckQuotedPaths(path, text, AllPages())) report += finding + "\n";
  }
  for (const SourceFile& file : AllSources()) {
    if (file.path.starts_with("tests/style/")) continue;
    for (const std::string& finding : CheckCitations(file.path, file.text, AllPages())) report += finding + "\n";
  }
  EXPECT_EQ(report, "");
}

TEST(PackagedManual, HasNoDeadLink) {
  std::string name = (std::filesystem::temp_directory_path() / "grapevine manual-XXXXXX").string();
  ASSERT_NE(::mkdtemp(name.data()), nullptr);
  const std::filesystem::path root = name;
  const std::string command = "'" + testing::SourceFolder().string() + "/packaging/copy_manual.sh' '" + name + "'";
  EXPECT_EQ(std::system(command.c_str()), 0);
  Pages packaged;
  for (const std::string& path : ProjectPaths(root)) {
    if (AllPages().contains(path)) packaged[path] = AllPages().at(path);
  }
  for (const auto& [path, anchors] : packaged) {
    if (!path.ends_with(".md")) continue;
    EXPECT_THAT(CheckPageLinks(path, TextOf(root / path), packaged), IsEmpty());
  }
  EXPECT_THAT(TextOf(root / "README.md"), HasSubstr("](docs/README.md)"));
  EXPECT_THAT(TextOf(root / "ARCHITECTURE.md"), HasSubstr("gossip (`src/gossip/README.md` in the sources)"));
  remove_all(root);
}

TEST(PackagedManual, OfNpmLinksToNoOtherFile) {
  const std::string text = TextOf(testing::SourceFolder() / "packaging/npm/README.md");
  ASSERT_FALSE(text.empty());
  EXPECT_THAT(CheckPageLinks("README.md", text, {{"README.md", AnchorsOf(text)}}), IsEmpty());
}

TEST(SourceTree, IsFormatted) {
  if (std::system("command -v clang-format-22 > /dev/null") != 0) GTEST_SKIP() << "clang-format-22 is not installed";
  std::string command = "cd '" + testing::SourceFolder().string() + "' && printf '%s\\0'";
  for (const SourceFile& file : AllSources()) {
    if (file.path.ends_with(".h") || file.path.ends_with(".cc")) command += " '" + file.path + "'";
  }
  command += " | xargs -0 -P 4 -n 16 clang-format-22 --dry-run -Werror 2>&1";
  std::FILE* pipe = popen(command.c_str(), "r");
  ASSERT_NE(pipe, nullptr);
  std::string unformatted;
  char line[4096];
  while (std::fgets(line, sizeof line, pipe) != nullptr) {
    if (std::string_view(line).find("error:") != std::string_view::npos) unformatted += line;
  }
  EXPECT_EQ(pclose(pipe), 0);
  EXPECT_EQ(unformatted, "") << "run clang-format-22 -i on these files";
}

TEST(ProjectPaths, LeaveOutWhatIsIgnoredOrBuilt) {
  std::string name = (std::filesystem::temp_directory_path() / "grapevine-style-XXXXXX").string();
  ASSERT_NE(::mkdtemp(name.data()), nullptr);
  const std::filesystem::path root = name;
  for (const char* file : {".git/HEAD", "a/build", "a/node_modules/x/README.md", "a/top", "a/x.pyc", "build/x.h",
                           "out/CMakeCache.txt", "top"}) {
    create_directories((root / file).parent_path());
    std::ofstream(root / file) << "text";
  }
  std::ofstream(root / ".gitignore") << "# a\nbuild/\n\n*.pyc\nnode_modules/\n/top\n";
  EXPECT_THAT(ProjectPaths(root), ElementsAre(".gitignore", "a", "a/build", "a/top"));
  remove_all(root);
}

// --- the lexer ------------------------------------------------------------------------------------------------------

std::vector<std::string> Texts(std::string_view source) {
  std::vector<std::string> texts;
  for (const Token& token : Lex(source)) texts.emplace_back(token.text);
  return texts;
}

TEST(Lexer, DropsCommentsAndKeepsStringsWhole) {
  EXPECT_THAT(Texts("a /* b \n c */ d // e\nf"), ElementsAre("a", "d", "f"));
  EXPECT_THAT(Texts("f(\"x \\\" sleep_for(1)\", 'q', '\\'');"),
              ElementsAre("f", "(", "\"x \\\" sleep_for(1)\"", ",", "'q'", ",", "'\\''", ")", ";"));
  EXPECT_THAT(Texts("R\"x(a \" ) b)x\" 1'000 c::d->e"),
              ElementsAre("R\"x(a \" ) b)x\"", "1'000", "c", "::", "d", "->", "e"));
}

TEST(Lexer, CountsLinesAndKnowsDirectives) {
  const auto tokens = Lex("#include \"comm/a.h\"\n#define X \\\n  y\n\nz");
  ASSERT_THAT(tokens, SizeIs(8));
  EXPECT_EQ(tokens[2].kind, TokenKind::kInclude);
  EXPECT_EQ(tokens[2].text, "\"comm/a.h\"");
  EXPECT_TRUE(tokens[6].in_directive);  // y
  EXPECT_EQ(tokens[7].line, 5);
  EXPECT_FALSE(tokens[7].in_directive);
}

// --- the rules ------------------------------------------------------------------------------------------------------

TEST(Sleeping, IsFoundInEveryForm) {
  for (const char* bad : {"std::this_thread::sleep_for(1s);", "using std::this_thread::sleep_until;", "::usleep(10);",
                          "nanosleep(&t, nullptr);", "sleep(1);", "::sleep(1);", "return sleep(1);",
                          "poll(nullptr, 0, 100);", "::select(0, nullptr, nullptr, nullptr, &timeout);"}) {
    EXPECT_THAT(CheckSleeping("tests/gossip/comm/x_test.cc", bad), SizeIs(1)) << bad;
  }
  EXPECT_THAT(CheckSleeping("tests/interop/x.sh", "run\nwhile true; do sleep 1; done\n"),
              ElementsAre("tests/interop/x.sh:2: sleeps"));
  EXPECT_THAT(CheckSleeping("tests/platform/rpc/x.go", "time.Sleep(time.Second)"), SizeIs(1));
}

TEST(Sleeping, IsNotFoundInWordsAboutIt) {
  for (const char* good : {"// sleep_for(1s)", "Log(\"sleep(1)\");", "loop.sleep(1);", "void sleep(int seconds);",
                           "int sleep = 1;", "poll(fds, 2, timeout);", "Executor::poll(0);"}) {
    EXPECT_THAT(CheckSleeping("src/peer/runtime/x.cc", good), IsEmpty()) << good;
  }
  EXPECT_THAT(CheckSleeping("scripts/x.sh", "# no sleep here\nasleep 1\nno-sleep\n"), IsEmpty());
}

TEST(Timing, IsFoundInEveryLanguage) {
  const auto expect = [](const char* path, const char* problem, std::initializer_list<const char*> lines) {
    for (const char* bad : lines) EXPECT_THAT(CheckTiming(path, bad), ElementsAre(HasSubstr(problem))) << bad;
  };
  const char* const cpp = "tests/peer/runtime/x_test.cc";
  expect(cpp, "sleeps", {"loop_.RunUntil([] { return false; }, 1ms);", "world_.loop.After(60ms, [&] { x = true; });"});
  expect(cpp, "real time",
         {"seen.wait_for(100ms);", "cv.wait_until(lock, end);", "std::chrono::steady_clock::now()",
          "EXPECT_LT(loop.Now() - start, 1s);", "return loop.WallNow() >= end;"});
  expect(cpp, "runs timers",
         {"NetworkWatch watch(world_.loop, peer);", "Peer::Open({.loop = loop_,", "world.peer_loop = &world.loop;",
          "base::IoLoop* peer_loop = &loop;"});
  expect(cpp, "fixed port", {"testnet::LoopbackChannel(world_.network, 17050)"});
  expect(cpp, "polls",
         {"  while (!IsDone()) continue;", "while (!done) {}", "while (!done) std::this_thread::yield();"});
  expect(cpp, "retries",
         {"for (int trial = 0; trial < 20; ++trial) {", "for (int i = 0; i < 60 && !holds(); ++i) Step();",
          "if (!written) written = Write();"});
  expect("tests/x.sh", "sleeps", {"read -rt 0.1 <> <(:)", "read -r -t 1 _ <> fifo", "timeout 1 tail -f /dev/null"});
  expect("tests/x.sh", "real time", {"[ $SECONDS -lt 5 ]", "start=$(date +%s)"});
  expect("tests/x.sh", "polls", {"until ready; do :; done", "f() { while ! ready; do :; done; }"});
  expect("tests/x.sh", "retries", {"curl --retry 3", "for attempt in 1 2 3; do"});
  expect("tests/x.js", "sleeps", {"await new Promise((go) => setTimeout(go, 20));", "Atomics.wait(cell, 0, 0, 9);"});
  expect("tests/x.mjs", "real time", {"const start = Date.now();", "performance.now()"});
  expect("tests/x.js", "polls", {"while ((await ask()).behind);", "while (!(await ready())) {"});
  expect("tests/x.js", "retries",
         {"for (let attempt = 0; attempt < 3; ++attempt) {", "return again(call, retries - 1);"});
  expect("tests/x.sh", "sleeps", {"  pause 5", "start && pause \"$1\"", "let_time_pass 1"});
  expect("tests/x.go", "sleeps", {"\t<-time.After(delay)", "<-time.NewTimer(delay).C"});
  expect("tests/x.go", "real time", {"start := time.Now()"});
  expect("tests/x.go", "polls", {"for range time.Tick(delay) {", "ticker := time.NewTicker(delay)"});
  expect("tests/x.go", "retries", {"for attempt := 0; attempt < 3; attempt++ {"});
  expect("tests/X.java", "sleeps", {"Thread.sleep(10);", "SECONDS.sleep(1);", "LockSupport.parkNanos(10);"});
  expect("tests/X.java", "real time", {"long start = System.nanoTime();"});
  expect("tests/X.java", "retries", {"for (int attempt = 0; attempt < 3; ++attempt) {"});
  expect("tests/x.py", "sleeps", {"time.sleep(1)", "await asyncio.sleep(1)"});
  expect("tests/x.py", "real time", {"start = time.monotonic()"});
  expect("tests/x.py", "retries", {"for attempt in range(3):"});
  EXPECT_THAT(CheckTiming("tests/x.js", "a();\n\nsetInterval(a);\n"), ElementsAre(HasSubstr("tests/x.js:3: ")));
}

TEST(Timing, IsNotFoundInSimulatedTimeDeadlinesOrComments) {
  for (const char* good :
       {"scheduler.RunUntil([] { return false; }, 1s);", "manual_time.After(1s, task);", "loop_.After({}, task);",
        "loop_.RunUntil([&] { return done; }, 60s);", "Load(loop.WallNow());", "RunOneTurn(world_.loop);",
        "// cv.wait_for(1s)", "while (Read(line)) lines.push_back(line);",
        "for (int i = 0; i < 9 && !HasFailure(); ++i) {"}) {
    EXPECT_THAT(CheckTiming("tests/peer/runtime/x_test.cc", good), IsEmpty()) << good;
  }
  EXPECT_THAT(CheckTiming("tests/gossip/comm/x_test.cc", "for (int trial = 0; trial < 20; ++trial) {"), IsEmpty());
  EXPECT_THAT(CheckTiming("tests/x.sh", "read -r -t 60 line < fifo\n# until then\nrun  # SECONDS\n"), IsEmpty());
  EXPECT_THAT(CheckTiming("tests/x.sh", "grapevine node pause \"$1\"\ninvoke -pause 10s\n"), IsEmpty());
  EXPECT_THAT(CheckTiming("tests/x.go", "\tcase <-time.After(timeout):\n// <-time.After(delay)\n"), IsEmpty());
  EXPECT_THAT(CheckTiming("tests/x.py", "run()  # time.sleep(1)\n"), IsEmpty());
}

TEST(IneffectiveChecks, AreFound) {
  for (const char* bad : {"! status_says x", "  ! grep -q a b", "run; ! grep a b", "if a; then ! b; fi",
                          "[ -x a ] || { echo skipped; exit 0; }"}) {
    EXPECT_THAT(CheckIneffectiveChecks("tests/x.sh", bad), SizeIs(1)) << bad;
  }
  for (const char* good : {"! grep a b || fail", "if ! grep a b; then", "not() { ! \"$@\"; }", "f() { a; ! b; }",
                           "[ ! -e a ]", "echo skipped; exit 77"}) {
    EXPECT_THAT(CheckIneffectiveChecks("tests/x.sh", good), IsEmpty()) << good;
  }
  EXPECT_THAT(CheckIneffectiveChecks("tests/x.js", "  assert.rejects(a);\n  await assert.rejects(b);"), SizeIs(1));
  EXPECT_THAT(CheckIneffectiveChecks("tests/x.cc", "EXPECT_TRUE(a || true);\nEXPECT_TRUE(Put(a, true));"), SizeIs(1));
}

TEST(Outside, IsFoundInPureLibraries) {
  for (const char* bad : {"std::thread t;",
                          "std::mutex m;",
                          "std::condition_variable c;",
                          "#include <thread>\n",
                          "#include <fstream>\n",
                          "auto t = std::chrono::steady_clock::now();",
                          "system_clock::now()",
                          "time(nullptr)",
                          "std::time(nullptr)",
                          "int s = socket(AF_INET, 0, 0);",
                          "::connect(s, a, n);",
                          "int f = ::open(p, 0);",
                          "std::ifstream in(p);",
                          "std::filesystem::exists(p)",
                          "std::random_device d;",
                          "getenv(\"HOME\")",
                          "fopen(p, \"r\")",
                          "rand()",
                          "std::clock()",
                          "std::uniform_int_distribution<int> d;"}) {
    EXPECT_THAT(CheckOutside("src/gossip/comm/x.cc", bad), SizeIs(1)) << bad;
    EXPECT_THAT(CheckOutside("src/peer/runtime/x.cc", bad), IsEmpty()) << bad;
  }
}

TEST(Outside, OfCryptoAndLedgerAreThreadsAndFilesOnly) {
  EXPECT_THAT(CheckOutside("src/chain/ledger/x.cc", "std::ofstream out(p);"), SizeIs(1));
  EXPECT_THAT(CheckOutside("src/common/crypto/x.cc", "std::lock_guard lock(m);"), SizeIs(1));
  EXPECT_THAT(CheckOutside("src/common/crypto/x.cc", "time(nullptr)"), IsEmpty());
}

TEST(Outside, IsNotFoundInNamesOfOurOwn) {
  for (const char* good :
       {"transport.connect(peer);", "base::SteadyTime time() const;", "message.time(1);", "// std::thread",
        "Log(\"open(file)\");", "Store::open(name);", "std::optional<File> open(int);", "Connection& connect(int);",
        "time()", "Host::Host(int seed) : random(seed) {}"}) {
    EXPECT_THAT(CheckOutside("src/gossip/comm/x.cc", good), IsEmpty()) << good;
  }
}

TEST(Links, LeadToHeadingsAndMarks) {
  const Pages pages = {
      {"docs", {}},
      {"LICENSE", {}},
      {"docs/a.md", AnchorsOf("# A page: `x_y`, [z](b.md)\n```\n# no heading\n```\n<a id=\"r4\"></a>R4\n")}};
  EXPECT_THAT(pages.at("docs/a.md"), ElementsAre("a-page-x_y-z", "r4"));
  EXPECT_THAT(CheckPageLinks("docs/a.md", "[1](#r4) [2](../LICENSE) [3](https://b.example/c.md) [4](../docs/)", pages),
              IsEmpty());
  EXPECT_THAT(CheckPageLinks("docs/a.md", "\n[1](b.md) [2](a.md#r5)", pages),
              ElementsAre("docs/a.md:2: there is no docs/b.md", "docs/a.md:2: docs/a.md has no heading #r5"));
  EXPECT_THAT(CheckCitations("src/x.h", "// As promised (docs/a.md#r4).\n// docs/a.md\n", pages), IsEmpty());
  EXPECT_THAT(CheckCitations("src/x.h", "// (docs/a.md#no-heading)\n", pages), SizeIs(1));
}

TEST(Links, PathsInBackticksExist) {
  const Pages pages = {
      {"src", {}}, {"src/peer/node", {}}, {"src/peer/node/node.h", {}}, {"docs", {}}, {"docs/x/a.cc", {}}};
  EXPECT_THAT(CheckQuotedPaths("docs/a.md",
                               "`src/peer/node/` `node/node.h` `x/a.cc` `msp/signcerts` `src/*.cc` `build/x`", pages),
              IsEmpty());
  EXPECT_THAT(CheckQuotedPaths("docs/a.md", "`src/gone --all`\n`node/gone.cc`", pages),
              ElementsAre("docs/a.md:1: there is no src/gone", "docs/a.md:2: there is no node/gone.cc"));
}

TEST(Comments, AreFoundIfTheyBeginWithoutASubject) {
  for (const char* bad : {"// Of the ledger.", "int a;\n  // The same, sorted.\n", "// Likewise: the hash."}) {
    EXPECT_THAT(CheckComments("src/x.h", bad), SizeIs(1)) << bad;
  }
  for (const char* good : {"// Offers a block.", "// Returns the height.\n// For tests only.", "//\n", "// Format."}) {
    EXPECT_THAT(CheckComments("src/x.h", good), IsEmpty()) << good;
  }
}

std::string Lines(int count) {
  std::string lines;
  for (int i = 0; i < count; ++i) lines += "  if (a[i]) { x(); }\n";
  return lines;
}

TEST(Lengths, OfFunctionsAreBounded) {
  const auto function = [](int lines) { return "namespace n {\nint F(int a) {\n" + Lines(lines - 2) + "}\n}\n"; };
  EXPECT_THAT(CheckLengths("src/gossip/comm/x.cc", function(kMaxFunctionLines)), IsEmpty());
  EXPECT_THAT(CheckLengths("src/gossip/comm/x.cc", function(kMaxFunctionLines + 1)),
              ElementsAre("src/gossip/comm/x.cc:2: function of 71 lines, more than 70"));
  EXPECT_THAT(CheckLengths("src/gossip/comm/x.cc", "class A {\n void F() {\n" + Lines(70) + "}\n};\n"), SizeIs(1));
  EXPECT_THAT(CheckLengths("src/gossip/comm/x.cc", "A::A(int b) : b_{b}, c_(b) {\n" + Lines(70) + "}\n"), SizeIs(1));
}

TEST(Lengths, OfClassesNamespacesAndTablesAreNot) {
  EXPECT_THAT(CheckLengths("src/gossip/comm/x.cc", "namespace n {\nclass A {\n" + std::string(100, '\n') + "};\n}\n"),
              IsEmpty());
  EXPECT_THAT(CheckLengths("src/gossip/comm/x.cc", "const T t = {\n" + std::string(100, '\n') + "};\n"), IsEmpty());
}

TEST(Lengths, OfFilesAreBounded) {
  EXPECT_THAT(CheckLengths("src/gossip/comm/x.cc", std::string(kMaxFileLines, '\n')), IsEmpty());
  EXPECT_THAT(CheckLengths("src/gossip/comm/x.cc", std::string(kMaxFileLines + 1, '\n')), SizeIs(1));
}

}  // namespace
}  // namespace grapevine::style
