#include "dev/check/uses.h"

#include <algorithm>
#include <filesystem>
#include <span>

#include "base/ascii.h"
#include "client/printable.h"
#include "dev/dev_files.h"
#include "project/names.h"
#include "project/project_files.h"

namespace grapevine::app::check {

namespace {

using project::ContainsAny;
using TextViews = std::span<const std::string_view>;

constexpr int kMaxLoggedVariables = 3;  // through which a time may pass on its way to a log

// Tells whether a line belongs to a call such as console.log, or declares a variable that only such calls use.
bool IsOnlyLogged(TextViews lines, std::size_t at, int variables = kMaxLoggedVariables) {
  if (at >= lines.size() || variables < 0 || ContainsAny(lines[at], {"; ", "await "})) return false;
  std::size_t first = at;
  while (first > 0 && (lines[first - 1].ends_with(',') || lines[first - 1].ends_with('('))) --first;
  std::string_view line = base::Trim(lines[first]);
  for (const std::string_view word : {"defer ", "func() { ", "const ", "let ", "var "})
    line.remove_prefix(line.starts_with(word) ? word.size() : 0);
  const std::string name(line.substr(0, line.find_first_of(" (")));
  if (name.contains('.') && line.starts_with(name + "(")) {
    return ContainsAny(base::ToLower(name), {"console.", "log.", "logger.", "logrus.", "fmt."}) &&
           ContainsAny(base::ToLower(name.substr(name.rfind('.'))),
                       {".log", ".print", ".info", ".debug", ".warn", ".error"});
  }
  const bool declares = line != base::Trim(lines[first]) || line.starts_with(name + " :=");
  if (!declares || !std::ranges::all_of(name, project::IsWordLetter) || line.contains("tub.")) return false;
  const auto is_name = [&](const std::string& word) { return (word + ".").starts_with(name + "."); };
  const auto indentation = [&](std::size_t i) { return lines[i].find_first_not_of(" \t\r"); };
  bool is_logged = false;
  for (std::size_t i = at + 1; i < lines.size() && indentation(i) >= indentation(first); ++i) {
    if (std::ranges::none_of(project::SplitAt(lines[i], " \t\r()[]{},;:+-*/%<>=!&|?"), is_name)) continue;
    if (is_logged = IsOnlyLogged(lines, i, variables - 1); !is_logged) break;
  }
  return is_logged;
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
  const std::string text = ReadPlainFile(place.substr(0, place.rfind(':')), "a source file").value_or("");
  const std::size_t line = base::ParseNumber<std::size_t>(place.substr(place.rfind(':') + 1)).value_or(0);
  return IsOnlyLogged(project::LinesOf(text), line - 1) ? "" : place;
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
    if (fields.size() < 3) continue;
    const auto add = [&](FindingKind kind, const char* cause, const std::string& deed, const char* remedy) {
      if (std::ranges::any_of(uses, [&](const Use& one) { return one.finding.kind == kind; })) return;
      const std::filesystem::path place = FindOwnPlace(fields[0], TextViews(fields).subspan(2));
      if (place.empty() || (is_at_start && kind != kMissingFile)) return;
      const std::string brief = Printable(deed + " at " + place.lexically_proximate(source).string());
      const std::string text = fmt::format("it {}. {}", brief, remedy);
      uses.push_back({{kind, brief, text}, fmt::format("{}: {}", cause, text), is_at_start});
    };
    if (fields[0] == "clock") add(kReadsClock, "the clock", "read the clock", "Use the transaction's timestamp");
    if (fields[0] == "random") add(kReadsRandom, "chance", "drew random numbers", "Let the client pass them");
    if (fields[0] == "connection")
      add(kOpensConnection, "a service", "opened a connection", "Let the client pass the data");
    // A file that is missing here, too, makes no difference to Fabric.
    const std::filesystem::path file = (source / fields[1]).lexically_normal();
    const auto is_in = [&](const std::string& folder) { return project::IsWithin(file.native(), folder); };
    const bool is_go = chaincode.language == "go";
    if (chaincode.is_service || (!is_go && is_in(source)) || is_in(temporary_folder) || is_in("/proc")) continue;
    if (std::error_code ignored; !std::filesystem::is_regular_file(file, ignored)) continue;
    add(kMissingFile, "a file", "read " + file.lexically_proximate(source).string(),
        is_go ? "Fabric's image has only the program: embed the file (//go:embed)"
              : "Fabric's package would lack that file: move it into the chaincode's folder");
  }
  return uses;
}

}  // namespace grapevine::app::check
