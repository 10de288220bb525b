// `grapevine state get`, `list` and `query`.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <limits>
#include <nlohmann/json.hpp>

#include "app/ledger_source.h"
#include "app/subcommands.h"
#include "base/base64.h"
#include "client/printable.h"
#include "dev/calls/shown_text.h"
#include "host/admin_protocol.h"

namespace grapevine::app {

using base::Result;
using nlohmann::json;

namespace {

struct StateOptions {
  LedgerTarget target;
  std::string key;  // the text that the user typed; for `list` the beginning of the keys
  bool history = false;
  std::string start;
  std::optional<std::size_t> limit;
};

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
  const auto key = ParseTypedKey(options.key);
  if (!key) return std::unexpected(key.error());
  LedgerSource source(options.target);
  const auto target = source.WithChannel();
  if (!target) return std::unexpected(target.error());
  const json request = {
      {"channel", target->channel}, {"chaincode", target->chaincode}, {"key", *key}, {"history", options.history}};
  const auto print = [&](const json& state) { PrintKey(state, out); };
  return PrintAnswer(*target, source.Call(kAdminState, request), out, print, PrintableJson);
}

void PrintStateEntry(const json& entry, std::ostream& out) {
  constexpr std::size_t kShownValueBytes = 200;
  const std::string value = entry.value("value", base::DecodeBase64(entry.value("valueBase64", "")).value_or(""));
  fmt::print(out, "{}\t{}\n", Printable(TypedKey(entry.value("key", ""))), ShownValue(value, kShownValueBytes));
}

// Prints the keys as their parts arrive, so that a large state needs no memory unless JSON is wanted.
Result<void> ListState(const StateOptions& options, CommandContext& context) {
  constexpr std::size_t kRemoteKeyLimit = 10'000;
  std::ostream& out = context.out;
  const auto prefix = ParseTypedKey(options.key);
  const auto start = prefix ? ParseTypedKey(options.start) : prefix;
  if (!start) return std::unexpected(start.error());
  LedgerSource source(options.target);
  const auto target = source.WithChannel();
  if (!target) return std::unexpected(target.error());
  json all = {{"channel", target->channel}, {"chaincode", target->chaincode}, {"keys", json::array()}};
  json request = {
      {"channel", target->channel}, {"chaincode", target->chaincode}, {"prefix", *prefix}, {"start", *start}};
  std::size_t left = options.limit.value_or(source.is_remote() ? kRemoteKeyLimit : SIZE_MAX);
  while (out.flush() && !all.contains("next") && !request["start"].is_null()) {
    auto part = source.Call(kAdminKeys, request);
    if (!part) return std::unexpected(part.error());
    for (json& entry : (*part)["keys"]) {
      if (left-- == 0) {
        all["next"] = TypedKey(entry.value("key", ""));
        fmt::print(context.err, "not finished: continue with --start and the key {}\n",
                   Printable(all.value("next", "")));
        break;
      }
      target->json ? all["keys"].push_back(std::move(entry)) : PrintStateEntry(entry, out);
    }
    request["start"] = (*part)["next"];
  }
  if (target->json) fmt::print(out, "{}\n", PrintableJson(all));
  return {};
}

void AddStateList(CLI::App& state, CommandContext& context) {
  CLI::App* list = state.add_subcommand("list", "List the keys of a chaincode with their values");
  const auto kept = std::make_shared<StateOptions>();
  StateOptions& options = *kept;
  context.OnRun(*list, [kept, &context] { return ListState(*kept, context); });
  AddLedgerOptions(*list, options.target);
  AddChannelOption(*list, options.target);
  list->add_option("CHAINCODE", options.target.chaincode, "Name of the chaincode")->required();
  list->add_option("PREFIX", options.key, "Only keys that begin so, written as for `state get`");
  list->add_option("--limit", options.limit, "Stop after this many keys (default: 10000 over the network, else all)");
  list->add_option("--start", options.start, "Continue with this key")->type_name("KEY");
  list->footer(
      "Each line has a key, a tab and the beginning of the value; --json has whole values. Private data is not shown.\n"
      "Examples:\n"
      "  grapevine state list basic\n"
      "  grapevine state list -c mychannel basic '\\0owner~asset\\0Tom\\0' --json");
}

struct StateQueryOptions {
  LedgerTarget target;
  std::string query;
  std::string bookmark;
  std::size_t limit = 100;
  std::uint64_t max_documents = 1'000'000;
};

void PrintQueryPlan(const json& plan, std::size_t rows, std::ostream& out) {
  const auto line = [&](const char* name, const std::string& text) {
    fmt::print(out, "{:<16}{}\n", name, Printable(text));
  };
  line("rows", std::to_string(rows));
  line("documents read", plan.at("documentsRead").dump());
  line("index", plan.value("index", "none") + (plan.value("scan", false) ? "; the query scans all documents" : ""));
  if (!plan.value("keepsIndexes", true)) line("note", "indexes need CouchDB's rules, and the chaincode at this peer");
  if (plan.contains("sortLacksIndex")) line("warning", "CouchDB refuses this sort without an index");
  if (plan.contains("suggestedIndex")) {
    line("suggested index", plan.value("suggestedIndex", ""));
    line("", "save it as a .json file in the chaincode's META-INF/statedb/couchdb/indexes");
  }
  if (plan.contains("bookmark")) line("not finished", "continue with --bookmark " + plan.value("bookmark", ""));
}

Result<void> QueryState(const StateQueryOptions& options, CommandContext& context) try {
  LedgerSource source(options.target);
  const auto target = source.WithChannel();
  if (!target) return std::unexpected(target.error());
  json request = {{"channel", target->channel}, {"chaincode", target->chaincode}, {"query", options.query}};
  json answer = {{"bookmark", options.bookmark}};
  json entries = json::array();
  std::size_t rows = 0;
  std::uint64_t documents = 0;
  while (context.out && answer.contains("bookmark") && rows < options.limit && documents < options.max_documents) {
    request.update({{"bookmark", answer["bookmark"]}, {"limit", options.limit - rows}});
    auto part = source.Call(kAdminQuery, request);
    if (!part) return std::unexpected(part.error());
    answer = std::move(*part);
    rows += answer["entries"].size();
    documents += answer.value("documentsRead", std::uint64_t{0});
    for (const json& entry : answer["entries"])
      target->json ? entries.push_back(entry) : PrintStateEntry(entry, context.out);
    context.out.flush();
  }
  answer["entries"] = std::move(entries);
  answer["documentsRead"] = documents;
  target->json ? fmt::print(context.out, "{}\n", PrintableJson(answer)) : PrintQueryPlan(answer, rows, context.err);
  return {};
} catch (const json::exception& error) {
  return base::Fail(base::ErrorCode::kInvalid, "the peer's answer cannot be read: {}", error.what());
}

void AddStateQuery(CLI::App& state, CommandContext& context) {
  CLI::App* query = state.add_subcommand("query", "Run a rich query, and show its index and the documents read");
  const auto options = std::make_shared<StateQueryOptions>();
  const CLI::Range positive(1, std::numeric_limits<int>::max(), "POSITIVE");
  context.OnRun(*query, [options, &context] { return QueryState(*options, context); });
  AddLedgerOptions(*query, options->target);
  AddChannelOption(*query, options->target);
  query->add_option("CHAINCODE", options->target.chaincode, "Name of the chaincode")->required();
  query->add_option("QUERY", options->query, "The JSON that a chaincode would pass to GetQueryResult")->required();
  query->add_option("--limit", options->limit, "Stop after this many rows (default: 100)")->check(positive);
  query->add_option("--max-documents", options->max_documents, "Stop after reading about this many (default: 1000000)")
      ->check(positive);
  query->add_option("--bookmark", options->bookmark, "Continue where the same query has stopped");
  query->footer(
      "Rows are printed as by `state list`, and the plan goes to standard error. Private data is not searched.\n"
      "Example:\n"
      R"(  grapevine state query basic '{"selector":{"owner":"Tom"}}')");
}

}  // namespace

void AddStateCommand(CLI::App& app, CommandContext& context) {
  CLI::App* state = app.add_subcommand("state", "Inspect the world state of a running peer");
  state->require_subcommand(1);
  CLI::App* get = state->add_subcommand("get", "Show the value of a key, and the transaction that wrote it");
  StateOptions& options = context.OnRun(*get, Get);
  AddLedgerOptions(*get, options.target);
  AddChannelOption(*get, options.target);
  get->add_option("CHAINCODE", options.target.chaincode, "Name of the chaincode")->required();
  get->add_option("KEY", options.key, "Key; \\0 in it stands for a zero byte, and \\\\ for a backslash")->required();
  get->add_flag("--history", options.history, "All values that it had, with their transactions");
  get->footer(
      "A composite key begins with \\0, and \\0 ends its type and each of its parts.\n"
      "A value that is not text is shown in base64. Private data is not shown.\n"
      "Examples:\n"
      "  grapevine state get -c mychannel basic asset1\n"
      "  grapevine state get -c mychannel basic asset1 --history --json\n"
      "  grapevine state get -c mychannel basic '\\0owner~asset\\0Tom\\0asset1\\0'");
  AddStateList(*state, context);
  AddStateQuery(*state, context);
}

}  // namespace grapevine::app
