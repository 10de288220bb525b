#include "cli/peer/peer_program.h"

#include <fmt/ostream.h>
#include <sys/utsname.h>

#include <utility>

#include "cli/peer/command_help.h"
#include "cli/peer/commands.h"
#include "cli/peer/peer_session.h"
#include "client/printable.h"

namespace grapevine::tools {
namespace {

// Scripts and tools compare the version with releases of Fabric, so `peer` names the one that it follows.
constexpr const char* kFabricRelease = "3.1.6";

base::Result<void> RunPeerVersion(PeerSession& session) {
  if (!session.arguments().empty()) return base::Fail(base::ErrorCode::kInvalid, "trailing args detected");
  utsname system{};
  uname(&system);
  const std::string_view machine = system.machine;
  const ProgramInfo& program = session.program();
  fmt::print(
      session.out(),
      "peer:\n Version: v{}\n Commit SHA: {}\n Go version: none (Grapevine {})\n OS/Arch: linux/{}\n Chaincode:\n"
      "  Base Docker Label: org.hyperledger.fabric\n  Docker Namespace: hyperledger\n\n",
      kFabricRelease, program.commit.empty() ? "development build" : program.commit, program.version,
      machine == "x86_64" ? "amd64" : (machine == "aarch64" ? "arm64" : machine));
  if (!program.is_optimised) session.log().Write(base::LogLevel::kWarn, "main", "version", kNotOptimised);
  return {};
}

std::vector<PeerCommand> BothLists(std::vector<PeerCommand> first, const std::vector<PeerCommand>& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

// Fabric's command line fails for an unknown word at the top only; below, it shows the help.
int ShowPeerHelp(const ParsedCommand& parsed, bool is_top, std::ostream& out, std::ostream& err) {
  if (parsed.command().run == nullptr && !parsed.arguments().empty()) {
    fmt::print(err, "Error: unknown command \"{}\" for \"{}\"\n", Printable(parsed.arguments().front()), parsed.path());
    if (is_top) {
      err << "Run 'peer --help' for usage.\n";
      return 1;
    }
  }
  out << PeerHelp(parsed);
  return 0;
}

base::Result<void> RunParsedCommand(const ProgramInfo& program, const ParsedCommand& parsed, std::ostream& out,
                                    std::ostream& err) {
  GRAPEVINE_TRY(parsed.CheckRequired());
  PeerSession session(program, parsed, out, err);
  if (auto loaded = parsed.command().has_user ? session.LoadUser() : base::Result<void>(); !loaded) {
    return base::Fail(loaded.error().code, "Cannot run peer because {}", loaded.error().message);
  }
  GRAPEVINE_TRY(parsed.command().run(session));
  if (!out.flush()) return base::Fail(base::ErrorCode::kIo, "the standard output cannot be written");
  return {};
}

}  // namespace

PeerCommand PeerCommandTree() {
  std::vector<PeerFlag> chaincode_flags = OrdererFlags();
  chaincode_flags.push_back({"transient", 0, FlagKind::kString, R"(Private input, as '{"key":"BASE64"}')"});
  const PeerCommand lifecycle{.name = "chaincode",
                              .summary = "Package, install, approve and commit chaincodes",
                              .flags = OrdererFlags(),
                              .commands = BothLists(PackageCommands(), DefinitionCommands())};
  return {
      .name = "peer",
      .summary = "Grapevine with the command line of Hyperledger Fabric's peer (docs/reference/fabric-commands.md)",
      .flags = {{"help", 'h', FlagKind::kBool, "Show this help"}, {"logging-level"}},
      .commands = {
          {.name = "chaincode", .summary = "Call a chaincode", .flags = chaincode_flags, .commands = InvokeCommands()},
          {.name = "channel",
           .summary = "Join, read and configure channels",
           .flags = OrdererFlags(),
           .commands = BothLists(JoinCommands(), BlockCommands())},
          {.name = "lifecycle", .summary = "Deploy chaincodes", .commands = {lifecycle}},
          {.name = "node", .summary = "Run a peer, or change the data of a stopped one", .is_unparsed = true},
          {.name = "snapshot", .summary = "Request snapshots of a channel", .commands = SnapshotCommands()},
          {.name = "version", .summary = "Show the version", .run = RunPeerVersion, .has_user = false}}};
}

int RunPeerProgram(const ProgramInfo& program, std::vector<std::string> words, std::ostream& out, std::ostream& err) {
  if (!words.empty() && words.front() == "help") {
    words.erase(words.begin());
    words.emplace_back("--help");
  }
  const PeerCommand root = PeerCommandTree();
  const auto parsed = ParsedCommand::Parse(root, std::move(words));
  if (parsed && parsed->command().name == "node") {
    std::vector<std::string> arguments = parsed->arguments();
    arguments.insert(arguments.begin(), "node");
    ProgramInfo as_peer = program;
    as_peer.fabric_release = kFabricRelease;
    return RunCommandLine(as_peer, std::move(arguments), out, err);
  }
  if (parsed && (parsed->command().run == nullptr || parsed->Bool("help"))) {
    return ShowPeerHelp(*parsed, &parsed->command() == &root, out, err);
  }
  const auto done = parsed ? RunParsedCommand(program, *parsed, out, err) : std::unexpected(parsed.error());
  if (!done) fmt::print(err, "Error: {}\n", done.error().message);
  return done ? 0 : 1;
}

}  // namespace grapevine::tools
