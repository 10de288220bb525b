// Finds the ways in which a test can pass or fail by chance, or pass without checking.
#include <fmt/format.h>

#include <algorithm>
#include <regex>
#include <span>

#include "style/rules.h"

namespace grapevine::style {
namespace {

struct LinePattern {
  std::string_view language;
  std::string_view needle;  // Only lines with this text are matched, because std::regex is slow.
  std::regex expression;
  std::string_view problem;
};

constexpr std::string_view kSleeps = "sleeps; wait for an event, or use test::ManualTimeLoop";
constexpr std::string_view kWallTime = "depends on the real time; wait for an event, or use test::ManualTimeLoop";
constexpr std::string_view kRealLoop = "runs timers in real time; pass a test::ManualTimeLoop";
constexpr std::string_view kPolls = "polls; wait for an event";
constexpr std::string_view kRetries = "retries; make the first attempt succeed";

// The language "real-time C++" has the patterns that are harmless in simulated time.
std::span<const LinePattern> TimingPatterns() {
  using std::regex;
  static const LinePattern kPatterns[] = {
      {"C++", "RunUntil", regex(R"(loop_?(\.|->)RunUntil\(\[[^\]]*\] \{ return false)"), kSleeps},
      {"C++", "After(", regex(R"(loop_?(\.|->)After\((?!\{\}|0s|base::Duration::zero))"), kSleeps},
      {"C++", "_for(", regex(R"(\b(wait|try_lock|try_acquire)_for\()"), kWallTime},
      {"C++", "_until(", regex(R"(\b(wait|try_lock|try_acquire)_until\()"), kWallTime},
      {"C++", "now()", regex(R"((steady|high_resolution)_clock::now\(\))"), kWallTime},
      {"C++", "Now()", regex(R"(loop_?(\.|->)(Now\(\)|WallNow\(\) *[<>]))"), kWallTime},
      {"C++", "yield", regex(R"(while .*(this_thread::yield|sched_yield))"), kPolls},
      {"real-time C++", "while (", regex(R"(^ *while \(([^()]|\(([^()]|\([^()]*\))*\))*\) ?(continue;|;|\{\})$)"),
       kPolls},
      {"real-time C++", "for (",
       regex(R"(for \(int (trial|attempt|retry|tries)\b|for \(.*; \w+ < [^;]* && !(?!Has\w*Failure))"), kRetries},
      {"real-time C++", "if (!", regex(R"(if \(!(\w+)\) \1 = )"), kRetries},
      {"real-time C++", ".loop", regex(R"(^(?!.*Run(OneTurn|Curl)\().*(\bworld_?\.loop\b(?!\.)|\.loop = loop_?\b))"),
       kRealLoop},
      {"real-time C++", "peer_loop = ", regex(R"(peer_loop = &loop_?\b)"), kRealLoop},
      {"real-time C++", "LoopbackChannel(", regex(R"(LoopbackChannel\(world_?\.network, [0-9])"),
       "dials a fixed port; use PeerWorld::UnreachableChannel"},
      {"shell", "read ", regex(R"(\bread .*-\w*t .*<>)"), kSleeps},
      {"shell", "pause ", regex(R"((^|[;&|{(]|\bdo|\bthen|\belse) *pause [0-9$"])"), kSleeps},
      {"shell", "let_time_pass", regex("let_time_pass"), kSleeps},
      {"shell", "timeout ", regex(R"(\btimeout \S+ tail -f /dev/null)"), kSleeps},
      {"shell", "SECONDS", regex(R"(\bSECONDS\b)"), kWallTime},
      {"shell", "date ", regex(R"(\bdate \+%s)"), kWallTime},
      {"shell", "until ", regex(R"((^|[;{]) *until )"), kPolls},
      {"shell", "while ! ", regex(R"((^|[;{]) *while ! )"), kPolls},
      {"shell", "", regex(R"(--retry\b|\bfor \(*(trial|attempt|retry|try)\b)"), kRetries},
      {"JavaScript", "set", regex(R"(\bset(Timeout|Interval)\b)"), kSleeps},
      {"JavaScript", "Atomics", regex(R"(\bAtomics\.wait)"), kSleeps},
      {"JavaScript", ".now()", regex(R"(\b(Date|performance)\.now\(\))"), kWallTime},
      {"JavaScript", "while (", regex(R"(\bwhile \([(!]*await )"), kPolls},
      {"JavaScript", "for (", regex(R"(for \(let (trial|attempt|retry|tries)\b)"), kRetries},
      {"JavaScript", " 1", regex(R"(\b(attempts?|repetitions|retries|tries) [-+] 1\))"), kRetries},
      // In a case of a select statement, a timer is the deadline of another event.
      {"Go", "<-time.", regex(R"(^(?!\s*case\b).*<-time\.(After|Tick|NewTimer)\()"), kSleeps},
      {"Go", "time.", regex(R"(\btime\.(Now|Since)\()"), kWallTime},
      {"Go", "time.", regex(R"(\btime\.NewTicker\(|(range|=) time\.Tick\()"), kPolls},
      {"Go", "for ", regex(R"(\bfor (trial|attempt|retry|tries) :=)"), kRetries},
      {"Java", "(", regex(R"(\.sleep\(|\bpark(Nanos|Until)\()"), kSleeps},
      {"Java", "(", regex(R"(\b(nanoTime|currentTimeMillis|Instant\.now)\()"), kWallTime},
      {"Java", "for (", regex(R"(for \((int|var) (trial|attempt|retry|tries)\b)"), kRetries},
      {"Python", "sleep", regex(R"(\bsleep\()"), kSleeps},
      {"Python", "time.", regex(R"(\btime\.(time|monotonic|perf_counter)(_ns)?\()"), kWallTime},
      {"Python", "for ", regex(R"(\bfor (attempt|retry) in\b)"), kRetries},
  };
  return kPatterns;
}

std::span<const LinePattern> IneffectivePatterns() {
  using std::regex;
  static const LinePattern kPatterns[] = {
      // Before a closing brace the command gives its function's status, and before || or && it is a condition.
      {"shell", "! ", regex(R"((^|;|\bthen|\bdo|\belse) *! (?![^;]*(\|\||&&|; *\})))"),
       "cannot fail: set -e ignores a command that begins with !"},
      {"shell", "skipped", regex(R"(skipped.*\bexit 0)"), "passes without running: exit with status 77"},
      {"JavaScript", "assert.", regex(R"(^ *assert\.(rejects|doesNotReject)\()"), "cannot fail: await it"},
      {"C++", "true)", regex(R"((EXPECT|ASSERT)_TRUE\((.*\|\| )?true\))"), "cannot fail"},
  };
  return kPatterns;
}

bool IsWrittenIn(std::string_view language, std::string_view path) {
  if (language == "shell") return path.ends_with(".sh");
  if (language == "JavaScript") return path.ends_with(".js") || path.ends_with(".mjs");
  if (language == "Go") return path.ends_with(".go");
  if (language == "Java") return path.ends_with(".java");
  if (language == "Python") return path.ends_with(".py");
  if (!path.ends_with(".h") && !path.ends_with(".cc")) return false;
  static constexpr std::string_view kRealTime[] = {
      "tests/orderer/standalone/", "tests/peer/datafolder/", "tests/peer/embedding/", "tests/peer/launching/",
      "tests/peer/operations/",    "tests/peer/runtime/",    "tests/peer/token/",     "tests/platform/",
      "tests/processes/",          "tests/support/",         "tests/tools/"};
  return language == "C++" || std::ranges::any_of(kRealTime, [&](auto folder) { return path.starts_with(folder); });
}

Findings MatchLines(std::span<const LinePattern> patterns, std::string_view path, std::string_view source) {
  Findings findings;
  for (const LinePattern& pattern : patterns) {
    if (!IsWrittenIn(pattern.language, path)) continue;
    for (std::size_t at = source.find(pattern.needle); at < source.size();) {
      const std::size_t begin = at == 0 ? 0 : source.rfind('\n', at - 1) + 1;
      const std::size_t end = std::min(source.find('\n', at), source.size());
      std::string_view line = source.substr(begin, end - begin);
      const bool has_hash_comments = pattern.language == "shell" || pattern.language == "Python";
      line = line.substr(0, line.starts_with('#') ? 0 : line.find(has_hash_comments ? " # " : "// "));
      if (std::regex_search(line.begin(), line.end(), pattern.expression)) {
        const auto number = std::ranges::count(source.substr(0, begin), '\n') + 1;
        findings.push_back(fmt::format("{}:{}: {}", path, number, pattern.problem));
      }
      at = source.find(pattern.needle, end + 1);
    }
  }
  return findings;
}

}  // namespace

Findings CheckTiming(std::string_view path, std::string_view source) {
  return MatchLines(TimingPatterns(), path, source);
}

Findings CheckIneffectiveChecks(std::string_view path, std::string_view source) {
  return MatchLines(IneffectivePatterns(), path, source);
}

}  // namespace grapevine::style
