#include "dev/check/conditions.h"

#include <algorithm>
#include <array>
#include <ctime>

#include "crypto/hash.h"
#include "dev/check/clock_script.h"
#include "dev/dev_files.h"
#include "runtime/configuration_file.h"

namespace grapevine::tools::check {

namespace {

// English and Swedish differ in numbers, dates and the order of letters, and most other languages differ from English.
const char* ChooseOtherLocale() {
  const auto environment = runtime::ReadProcessEnvironment();
  for (const char* name : {"LC_ALL", "LC_MESSAGES", "LANG"}) {
    const std::string own = runtime::ReadVariable(environment, name);
    if (!own.empty()) return own.starts_with("en") || own.starts_with('C') || own == "POSIX" ? "sv_SE" : "en_US";
  }
  return "sv_SE";
}

}  // namespace

// The two zones are 25 hours apart and have no summer time, so they never have the same date.
TimeZone ZoneWithAnotherDate(base::WallTime time, std::chrono::seconds own) {
  const TimeZone east{.name = "Pacific/Kiritimati", .offset = std::chrono::hours(14)};
  const TimeZone west{.name = "Pacific/Pago_Pago", .offset = std::chrono::hours(-11)};
  const auto day = [time](std::chrono::seconds offset) { return std::chrono::floor<std::chrono::days>(time + offset); };
  return day(east.offset) != day(own) ? east : west;
}

std::vector<std::string> ConditionArguments(const Conditions& conditions, base::WallTime time,
                                            const std::string& empty_folder) {
  std::vector<std::string> arguments;
  const auto set = [&](std::initializer_list<const char*> names, const std::string& value) {
    for (const char* name : names) arguments.push_back(name + ("=" + value));
  };
  const std::time_t seconds = std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
  set({"GRAPEVINE_CHECK_SHIFT"}, std::to_string(kDateShift.count()));
  if (conditions.is_clock_stopped) set({"GRAPEVINE_CHECK_STOPPED"}, std::to_string(seconds));
  if (conditions.has_other_zone) {
    std::tm local{};
    localtime_r(&seconds, &local);
    const TimeZone zone = ZoneWithAnotherDate(time, std::chrono::seconds(local.tm_gmtoff));
    set({"TZ"}, zone.name);
    set({"GRAPEVINE_CHECK_ZONE"}, std::to_string(zone.offset.count()));
  }
  if (conditions.has_other_locale) set({"GRAPEVINE_CHECK_LOCALE"}, ChooseOtherLocale());
  if (conditions.has_other_host) set({"GRAPEVINE_CHECK_HOST", "HOSTNAME"}, "another-host");
  if (conditions.has_empty_folder) set({"GRAPEVINE_CHECK_FOLDER", "TMPDIR"}, empty_folder);
  // A key may be private, long or binary, so the process gets its hash.
  if (!conditions.traced_access.empty())
    set({"GRAPEVINE_CHECK_ACCESS"}, base::ToHex(crypto::Sha256(conditions.traced_access).view()));
  return arguments;
}

// Some of these variables are needed to find the language's runtime, and the others are conditions of their own.
bool IsKeptVariable(std::string_view name) {
  constexpr std::array kNames = {"PATH", "HOME", "JAVA_HOME", "LD_LIBRARY_PATH", "TZ", "LANG", "HOSTNAME", "TMPDIR"};
  constexpr std::array kPrefixes = {"CORE_CHAINCODE_", "LC_", "ASDF_", "MISE_", "NODENV_", "VOLTA_"};
  return std::ranges::count(kNames, name) > 0 ||
         std::ranges::any_of(kPrefixes, [&](const char* prefix) { return name.starts_with(prefix); });
}

base::Result<void> WriteClockScript(const DevLayout& layout) {
  constexpr std::filesystem::perms kMode{0755};
  for (const char* program : {"compile", "check"}) {
    const std::string path = layout.builder() + "/bin/" + program;
    GRAPEVINE_TRY(PutFile(path, kClockScript, kMode));
    std::error_code ignored;  // a copy of the folder may have lost the mode
    std::filesystem::permissions(path, kMode, ignored);
  }
  return PutFile(layout.builder() + "/conditions.cjs", kConditionsScript);
}

}  // namespace grapevine::tools::check
