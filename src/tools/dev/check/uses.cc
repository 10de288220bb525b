#include "dev/check/uses.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <span>

#include "base/ascii.h"
#include "client/printable.h"
#include "dev/dev_files.h"
#include "project/names.h"
#include "project/project_files.h"

namespace grapevine::tools::check {

namespace {

using project::ContainsAny;
using TextViews = std::span<const std::string_view>;

constexpr int kMaxLoggedVariables = 3;  // through which a time may pass on its way to a log
constexpr std::size_t kMaxShownHints = 5;

// Tells whether a line belongs to a call such as console.log, or passes a time to a variable or function that only such
// calls use. `holder` is the variable that has the time, or empty if the line reads the clock.
bool IsOnlyLogged(TextViews lines, std::size_t at, const std::string& holder = {}, int variables = kMaxLoggedVariables);

std::size_t IndentationOf(std::string_view line) { return line.find_first_not_of(" \t\r"); }

bool MentionsVariable(std::string_view code, const std::string& name) {
  const auto is_name = [&](const std::string& word) { return (word + ".").starts_with(name + "."); };
  return std::ranges::any_of(project::SplitAt(code, " \t\r()[]{},;:+-*/%<>=!&|?"), is_name);
}

// The variable's scope is the lines from `from` on that are indented by at least `depth`.
bool IsVariableOnlyLogged(TextViews lines, std::size_t from, std::size_t depth, const std::string& name,
                          int variables) {
  bool is_logged = false;
  for (std::size_t i = from; i < lines.size() && IndentationOf(lines[i]) >= depth; ++i) {
    if (!MentionsVariable(lines[i], name)) continue;
    if (is_logged = IsOnlyLogged(lines, i, name, variables - 1); !is_logged) break;
  }
  return is_logged;
}

// Returns the rest of the line from the parameters on, if the line begins the function or method `name`.
std::string_view ParametersOf(std::string_view line, const std::string& name, bool is_method) {
  line = base::Trim(line.substr(0, line.find(" //")));
  // The brace tells a declaration from a call if there is no keyword.
  const bool has_keyword = line.starts_with("func ") || line.starts_with("function ");
  if (has_keyword ? line.ends_with(';') : !line.ends_with('{')) return {};
  if (is_method && line.starts_with("func (")) line = base::Trim(line.substr(line.find(')') + 1));
  for (const std::string_view word : {"export ", "public ", "private ", "protected ", "static ", "async "})
    line.remove_prefix(line.starts_with(word) ? word.size() : 0);
  const std::string_view head = line.substr(0, line.find('('));
  const bool is_it = is_method
                         ? head == name || head == name + " = "
                         : head == "func " + name || head == "function " + name || head == "const " + name + " = ";
  return is_it && head != line ? line.substr(head.size() + 1) : "";
}

// Follows a time into the file's only function or method of that name. An argument that is more than the time may have
// other effects.
bool IsArgumentOnlyLogged(TextViews lines, std::string_view call, const std::string& holder, int variables) {
  const std::string callee(call.substr(0, call.find('(')));
  const auto declared = [&](std::string_view line) {
    return ParametersOf(line, callee.substr(callee.find('.') + 1), callee.contains('.'));
  };
  const auto is_head = [&](std::string_view line) { return !declared(line).empty(); };
  if (std::ranges::count_if(lines, is_head) != 1) return false;
  const auto head = std::ranges::find_if(lines, is_head);
  call.remove_prefix(callee.size() + 1);
  const auto arguments = project::FieldsOf(call.substr(0, call.rfind(')')), ',');
  const auto parameters = project::FieldsOf(declared(*head), ',');
  const auto body = static_cast<std::size_t>(head - lines.begin()) + 1;
  bool is_logged = false;
  for (std::size_t i = 0; i < arguments.size() && arguments.size() == parameters.size(); ++i) {
    const std::string_view argument = base::Trim(arguments[i]);
    if (holder.empty() ? !ContainsAny(argument, {"time.", "Date"}) : !MentionsVariable(argument, holder)) continue;
    const bool is_time = argument == holder || argument.starts_with("time.") || argument.starts_with("Date.") ||
                         argument.starts_with("new Date");
    const std::vector<std::string> words = project::SplitAt(parameters[i], " ?:)");
    is_logged = is_time && !words.empty() &&
                IsVariableOnlyLogged(lines, body, IndentationOf(*head) + 1, words.front(), variables);
    if (!is_logged) break;
  }
  return is_logged;
}

bool IsOnlyLogged(TextViews lines, std::size_t at, const std::string& holder, int variables) {
  if (at >= lines.size() || variables < 0 || lines[at].contains("; ")) return false;
  std::size_t first = at;
  while (first > 0 && (lines[first - 1].ends_with(',') || lines[first - 1].ends_with('('))) --first;
  std::string_view line = base::Trim(lines[first]);
  for (const std::string_view word : {"defer ", "func() { ", "const ", "let ", "var ", "await "})
    line.remove_prefix(line.starts_with(word) ? word.size() : 0);
  const std::string name(line.substr(0, line.find_first_of(" (")));
  if ((first == at ? line : lines[at]).contains("await ")) return false;
  const bool is_awaited = lines[first].contains("await ");  // An awaited "log" may well be written to the state.
  if (line.starts_with(name + "(")) {
    const bool logs = ContainsAny(base::ToLower(name), {"console.", "log.", "logger.", "logrus.", "fmt."}) &&
                      ContainsAny(base::ToLower(name.substr(name.rfind('.'))),
                                  {".log", ".print", ".info", ".debug", ".warn", ".error"});
    return (logs && !is_awaited) || (first == at && IsArgumentOnlyLogged(lines, line, holder, variables));
  }
  const bool declares = line != base::Trim(lines[first]) || line.starts_with(name + " :=");
  if (is_awaited || !declares || !std::ranges::all_of(name, project::IsWordLetter) || line.contains("tub."))
    return false;
  return IsVariableOnlyLogged(lines, at + 1, IndentationOf(lines[first]), name, variables);
}

// Returns the innermost frame of the chaincode's own code, or nothing if the use serves a log or only a library.
std::string FindOwnPlace(std::string_view kind, TextViews frames) {
  std::string place;
  for (const std::string_view frame : frames) {
    if (frame.starts_with('/') && place.empty()) place = frame;
    if (!frame.starts_with('/') && ContainsAny(frame, {"log", "winston", "pino/", "bunyan", "/zap"})) return {};
    if (!place.empty()) continue;
    if (ContainsAny(frame, {"hyperledger/fabric-", "fabric-shim", "fabric-contract", "internal/modules"})) return {};
    if (kind != "connection" && ContainsAny(frame, {"net.", "http", "context.", "tls", "grpc", "undici"})) return {};
  }
  if (kind != "clock" || place.empty()) return place;
  // A function that only returns the time leaves the question to its caller.
  for (auto frame = std::ranges::find(frames, std::string_view(place));
       frame != frames.end() && frame->starts_with('/'); ++frame) {
    const std::string text = ReadPlainFile(std::string(frame->substr(0, frame->rfind(':'))), "a source").value_or("");
    const auto lines = project::LinesOf(text);
    const std::size_t at = base::ParseNumber<std::size_t>(frame->substr(frame->rfind(':') + 1)).value_or(0) - 1;
    if (IsOnlyLogged(lines, at)) return {};
    if (at >= lines.size() || !ContainsAny(lines[at], {"  return Date.", "  return new Date", "\treturn time."})) break;
  }
  return place;
}

}  // namespace

std::vector<Use> FindUses(std::string_view list, std::size_t start_bytes, const BuiltChaincode& chaincode,
                          const std::string& temporary_folder) {
  using enum FindingKind;
  const std::filesystem::path source = chaincode.source;
  std::vector<Use> uses;
  for (const std::string_view line : project::LinesOf(list)) {
    const bool is_at_start = line.data() < list.data() + start_bytes;
    const std::vector<std::string_view> fields = project::FieldsOf(line, '\t');
    if (fields.size() < 3 || fields[0] == "hint") continue;
    const auto add = [&](FindingKind kind, const char* cause, const std::string& deed, const char* remedy) {
      const auto is_known = [&](const std::string& muted) {
        return std::ranges::any_of(
            uses, [&](const Use& one) { return one.finding.kind == kind && one.muted_place == muted; });
      };
      if (is_known("")) return;
      const std::filesystem::path place = FindOwnPlace(fields[0], TextViews(fields).subspan(2));
      if ((place.empty() && kind != kReturnedError) || (is_at_start && kind != kMissingFile)) return;
      const std::string shown = place.empty() ? "an unknown line" : place.lexically_proximate(source).string();
      // Releases did not see the generation of keys, so it only explains a difference.
      const bool is_muted =
          fields[0] == "key" || std::ranges::count(chaincode.accepted, NameOfFinding(kind) + (":" + shown)) > 0;
      if (is_known(shown)) return;
      const std::string brief = Printable(deed + " at " + shown);
      const std::string text = fmt::format("it {}. {}", brief, remedy);
      const auto first_muted = std::ranges::find_if(uses, [](const Use& one) { return !one.muted_place.empty(); });
      uses.insert(first_muted,
                  {{kind, brief, text}, fmt::format("{}: {}", cause, text), is_at_start, is_muted ? shown : ""});
    };
    if (fields[0] == "clock") add(kReadsClock, "the clock", "read the clock", "Use the transaction's timestamp");
    if (fields[0] == "random") add(kReadsRandom, "chance", "drew random numbers", "Let the client pass them");
    if (fields[0] == "key") add(kReadsRandom, "chance", "generated a key", "Let the client pass it");
    if (fields[0] == "returned")
      add(kReturnedError, "an error", "returned an error that arose",
          "Throw it, or the writes before it are committed");
    if (fields[0] == "connection")
      add(kOpensConnection, "a service", "opened a connection", "Let the client pass the data");
    // A file that is missing here, too, makes no difference to Fabric.
    const std::filesystem::path file = (source / fields[1]).lexically_normal();
    const auto is_in = [&](const std::string& folder) { return project::IsWithin(file.native(), folder); };
    const bool is_go = chaincode.language == "go";
    if (chaincode.is_service || is_in(temporary_folder) || is_in("/proc")) continue;
    if (!is_go && is_in(source) && !IsLeftOutOfPackage(chaincode, file)) continue;
    if (std::error_code ignored; !std::filesystem::is_regular_file(file, ignored)) continue;
    add(kMissingFile, "a file", "read " + file.lexically_proximate(source).string(),
        is_go           ? "Fabric's image has only the program: embed the file (//go:embed)"
        : is_in(source) ? "Its package leaves that file out: name it as `!PATH` in .grapevineignore"
                        : "Fabric's package would lack that file: move it into the chaincode's folder");
  }
  return uses;
}

Hints FindHints(std::string_view list, const BuiltChaincode& chaincode) {
  Hints hints;
  for (const std::string_view line : project::LinesOf(list)) {
    const std::vector<std::string_view> fields = project::FieldsOf(line, '\t');
    if (fields.size() < 3 || fields[0] != "hint") continue;
    std::vector<std::string>& places = hints[std::string(fields[1])];
    if (places.size() > kMaxShownHints) continue;
    const auto add = [&](const std::filesystem::path& place) {
      if (place.is_absolute()) project::AddOnce(places, place.lexically_proximate(chaincode.source).string());
    };
    const TextViews frames = TextViews(fields).subspan(2);
    // Chaincodes often reach the ledger through a helper function, so the callers of an access are named, too.
    if (fields[1] == "access") {
      std::ranges::for_each(frames, add);
    } else if (!line.contains("\tslices.Sorted")) {
      add(FindOwnPlace("clock", frames));
    }
  }
  return hints;
}

std::string DescribeHints(const Hints& hints, std::initializer_list<const char*> topics) {
  std::vector<std::string> places;
  for (const char* topic : topics) {
    if (!hints.contains(topic)) continue;
    for (const std::string& place : hints.at(topic)) project::AddOnce(places, Printable(place));
  }
  const char* const more = places.size() > kMaxShownHints ? " and more" : "";
  places.resize(std::min(places.size(), kMaxShownHints));
  return places.empty() ? "" : fmt::format(". Lines to check: {}{}", fmt::join(places, ", "), more);
}

}  // namespace grapevine::tools::check
