// `grapevine state get`.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "app/admin_protocol.h"
#include "app/printable.h"
#include "app/subcommands.h"
#include "wire/field_reader.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

struct StateOptions {
  NodeTarget target;
  std::string channel;
  std::string chaincode;
  std::string key;  // the text that the user typed
  bool history = false;
};

// Keys may have zero bytes, which nobody can type.
Result<std::string> ReadKey(const std::string& typed) {
  std::string key;
  for (std::size_t i = 0; i < typed.size(); ++i) {
    if (typed[i] != '\\') {
      key += typed[i];
      continue;
    }
    const char next = ++i < typed.size() ? typed[i] : ' ';
    if (next != '0' && next != '\\') {
      return Fail(ErrorCode::kInvalid,
                  "in a key \\0 stands for a zero byte and \\\\ for a backslash, which must not be alone");
    }
    key += next == '0' ? '\0' : '\\';
  }
  if (!wire::IsUtf8(key)) return Fail(ErrorCode::kInvalid, "keys are UTF-8");
  return key;
}

std::string ValueOf(const json& entry) {
  if (entry.contains("value")) return Printable(entry.value("value", ""));
  return "(base64) " + entry.value("valueBase64", "");
}

std::string PlaceOf(const json& entry) {
  return fmt::format("block {}, transaction {}", entry.value("block", std::uint64_t{0}),
                     entry.value("transaction", std::uint64_t{0}));
}

void PrintKey(const json& state, std::ostream& out) {
  if (state.value("exists", false)) {
    fmt::print(out, "value    {}\nversion  {}\n", ValueOf(state), PlaceOf(state));
  } else {
    fmt::print(out, "deleted\n");
  }
  if (!state.contains("history")) return;
  fmt::print(out, "history, newest first:\n");
  for (const json& change : state["history"]) {
    fmt::print(out, "  {}  {}  {}\n    {}\n", change.value("time", ""), PlaceOf(change),
               Printable(change.value("id", "")),
               change.value("deleted", false) ? "deleted" : "value " + ValueOf(change));
  }
  if (state.contains("snapshotBlock")) {
    fmt::print(out, "  (older changes are left out; the ledger begins with the snapshot of block {})\n",
               state.value("snapshotBlock", std::uint64_t{0}));
  } else if (!state.value("historyComplete", true)) {
    fmt::print(out, "  (older changes are left out)\n");
  }
}

Result<void> Get(const StateOptions& options, std::ostream& out) {
  const auto key = ReadKey(options.key);
  if (!key) return std::unexpected(key.error());
  const json request = {
      {"channel", options.channel}, {"chaincode", options.chaincode}, {"key", *key}, {"history", options.history}};
  const auto print = [&](const json& state) { PrintKey(state, out); };
  return PrintAnswer(options.target, CallNode(options.target, kAdminState, CompactJson(request)), out, print,
                     PrintableJson);
}

}  // namespace

void AddStateCommand(CLI::App& app, CommandContext& context) {
  CLI::App* state = app.add_subcommand("state", "Inspect the world state of a running peer");
  state->require_subcommand(1);
  CLI::App* get = state->add_subcommand("get", "Show the value of a key, and the transaction that wrote it");
  StateOptions& options = context.OnRun(*get, Get);
  AddTargetOptions(*get, options.target);
  get->add_option("-c,--channelID", options.channel, "Name of the channel")->required()->type_name("CHANNEL");
  get->add_option("CHAINCODE", options.chaincode, "Name of the chaincode")->required();
  get->add_option("KEY", options.key, "Key; \\0 in it stands for a zero byte, and \\\\ for a backslash")->required();
  get->add_flag("--history", options.history, "All values that it had, with their transactions");
  get->footer(
      "A composite key begins with \\0, and \\0 ends its type and each of its parts.\n"
      "A value that is not text is shown in base64. Private data is not shown.\n"
      "Examples:\n"
      "  grapevine state get -c mychannel basic asset1\n"
      "  grapevine state get -c mychannel basic asset1 --history --json\n"
      "  grapevine state get -c mychannel basic '\\0owner~asset\\0Tom\\0asset1\\0'");
}

}  // namespace grapevine::app
