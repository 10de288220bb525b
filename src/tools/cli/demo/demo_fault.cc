#include <optional>
#include <string_view>

#include "base/ascii.h"
#include "cli/demo/demo.h"

namespace grapevine::tools {

using base::ErrorCode;

namespace {

constexpr std::string_view kLeader = "leader";

// Seconds with an optional fraction, as milliseconds; nothing if it is not a number.
std::optional<base::Duration> ParseSeconds(std::string_view text) {
  const double seconds = base::ParseNumber<double>(text).value_or(-1);
  if (!(seconds >= 0 && seconds < 86400)) return std::nullopt;
  return std::chrono::milliseconds(static_cast<std::int64_t>(seconds * 1000));
}

}  // namespace

base::Result<DemoFault> ParseDemoFault(const std::string& text) {
  const auto wrong = [&](const char* what) {
    return base::Fail(ErrorCode::kInvalid,
                      "'{}': {}; write PEER@SECONDS or PEER@SECONDS+DURATION, as 3@2 or 3@2+4.5; "
                      "leader1 is the leader of the first organisation",
                      text, what);
  };
  const std::size_t at = text.find('@');
  if (at == std::string::npos) return wrong("there is no @");
  const std::string_view view = text;
  DemoFault fault;
  const bool names_leader = view.starts_with(kLeader);
  const auto number = base::ParseNumber<std::size_t>(view.substr(0, at).substr(names_leader ? kLeader.size() : 0));
  if (!number) return wrong("the peer is not a number");
  if (names_leader && *number == 0) return wrong("organisations are numbered from 1");
  (names_leader ? fault.leader_of : fault.peer) = *number;
  const std::size_t plus = view.find('+', at);
  const auto begins = ParseSeconds(view.substr(at + 1, plus == std::string_view::npos ? plus : plus - at - 1));
  if (!begins) return wrong("the time is not a number of seconds");
  fault.at = *begins;
  if (plus != std::string_view::npos) {
    const auto lasts = ParseSeconds(view.substr(plus + 1));
    if (!lasts || *lasts <= base::Duration::zero()) return wrong("the duration is not a number of seconds above zero");
    fault.lasts = *lasts;
  }
  return fault;
}

}  // namespace grapevine::tools
