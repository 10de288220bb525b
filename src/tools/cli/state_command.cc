// `grapevine state get`, `list`, `query` and `load`.
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cerrno>
#include <cstring>
#include <limits>
#include <nlohmann/json.hpp>

#include "admin/admin_protocol.h"
#include "base/base64.h"
#include "cli/ledger_source.h"
#include "cli/subcommands.h"
#include "client/printable.h"
#include "committer/key_history.h"
#include "dev/calls/shown_text.h"
#include "dev/control/state_file.h"
#include "dev/dev_protocol.h"
#include "dev/running_networks.h"
#include "os/read_file.h"

namespace grapevine::tools {

using base::Result;
using nlohmann::json;

namespace {

struct StateOptions {
  LedgerTarget target;
  std::string key;  // the text that the user typed; for `list` the beginning of the keys
  bool history = false;
  std::string start;
  std::optional<std::size_t> limit;
  std::string collection;
  std::string file;
};

// Fails unless the options and variables choose a peer of a development network. `feature` is what needs that.
Result<void> RequireDevPeer(const StateOptions& options, const LedgerSource& source, const char* feature) {
  if (!source.planned_channels().empty()) return {};
  const auto network = FindRunningNetwork(options.target.folder);
  if (network) {
    GRAPEVINE_TRY(FindDevOrganization(network->plan, options.target.organization));
  }
  return base::Fail(
      base::ErrorCode::kInvalid, "{} works only in a development network: {}", feature,
      network ? "name it with --folder, and leave out the options that name a peer or user" : network.error().message);
}

Result<NodeTarget> ChooseStateTarget(const StateOptions& options, LedgerSource& source) {
  const auto allowed = options.collection.empty() ? Result<void>() : RequireDevPeer(options, source, "--collection");
  return allowed ? source.WithChannel() : std::unexpected(allowed.error());
}

Result<json> AskDevNetwork(const StateOptions& options, const char* method, const std::string& request) {
  GRAPEVINE_ASSIGN(const auto& answer, CallRunningNetwork(options.target.folder, method, request));
  json parsed = json::parse(answer, nullptr, false);
  if (!parsed.is_object()) return base::Fail(base::ErrorCode::kInvalid, "the network's answer cannot be read");
  return parsed;
}

Result<json> AskForPrivateKeys(const StateOptions& options, json request) {
  request.update({{"collection", options.collection}, {"organization", options.target.organization}});
  return AskDevNetwork(options, kDevPrivateKeys, CompactJson(request));
}

Result<json> AskForPrivateKey(const StateOptions& options, const std::string& channel, const std::string& key) {
  const std::string& chaincode = options.target.chaincode;
  GRAPEVINE_ASSIGN(auto&& part,
                   AskForPrivateKeys(options, {{"channel", channel}, {"chaincode", chaincode}, {"prefix", key}}));
  json first = part["keys"][0];
  if (first["key"] != key) {
    return base::Fail(base::ErrorCode::kNotFound, "the peer holds no key '{}' in collection {} of chaincode {}",
                      Printable(options.key), options.collection, chaincode);
  }
  first.update({{"channel", channel}, {"chaincode", chaincode}, {"collection", options.collection}, {"exists", true}});
  return first;
}

CLI::Option* AddCollectionOption(CLI::App& command, StateOptions& options) {
  return command.add_option("--collection", options.collection, "A private data collection, in a development network")
      ->type_name("NAME");
}

std::string ValueOf(const json& entry) {
  if (entry.contains("value")) return Printable(entry.value("value", ""));
  return "(base64) " + entry.value("valueBase64", "");
}

std::string PlaceOf(const json& entry) {
  return fmt::format("block {}, transaction {}", entry.value("block", std::uint64_t{0}),
                     entry.value("transaction", std::uint64_t{0}));
}

std::string StateBytesOf(const json& entry) {
  return entry.value("value", base::DecodeBase64(entry.value("valueBase64", "")).value_or(""));
}

// Returns whether the history has ended at a bound of the peer's answer, and not at the ledger's first block.
bool IsHistoryCut(const json& state) {
  if (state.value("historyComplete", true)) return false;
  std::size_t bytes = 0;
  for (const json& change : state["history"]) bytes += StateBytesOf(change).size();
  const committer::KeyHistoryLimits limits;
  return state["history"].size() >= limits.max_changes || bytes > limits.max_value_bytes;
}

void PrintKey(const json& state, std::ostream& out) {
  if (state.value("exists", false)) {
    fmt::print(out, "value    {}\nversion  {}\n", ValueOf(state), PlaceOf(state));
    if (state.contains("policy")) fmt::print(out, "policy   {}\n", Printable(state.value("policy", "")));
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
  if (state.contains("snapshotBlock") && !IsHistoryCut(state)) {
    fmt::print(out, "  (older changes are left out; the ledger begins with the snapshot of block {})\n",
               state.value("snapshotBlock", std::uint64_t{0}));
  } else if (!state.value("historyComplete", true)) {
    fmt::print(out, "  (older changes are left out)\n");
  }
}

Result<void> Get(const StateOptions& options, std::ostream& out) {
  GRAPEVINE_ASSIGN(const auto& key, ParseTypedKey(options.key));
  LedgerSource source(options.target);
  GRAPEVINE_ASSIGN(const auto& target, ChooseStateTarget(options, source));
  const json request = {
      {"channel", target.channel}, {"chaincode", target.chaincode}, {"key", key}, {"history", options.history}};
  const auto print = [&](const json& state) { PrintKey(state, out); };
  const auto answer =
      options.collection.empty() ? source.Call(kAdminState, request) : AskForPrivateKey(options, target.channel, key);
  GRAPEVINE_TRY(PrintAnswer(target, answer, out, print, PrintableJson));
  if (!IsHistoryCut(*answer)) return {};
  return base::Fail(base::ErrorCode::kExhausted,
                    "the history is too long for one answer, and only its newest {} changes are shown; `grapevine "
                    "channel tail --chaincode {} --no-wait` prints all writes",
                    answer->at("history").size(), target.chaincode);
}

// Prints rows as they arrive, so that a large state needs no memory. In JSON they are the list `name` of an object.
// That object stays open unless Finish is called, so the output of a failed command is no valid JSON.
class StateRows {
 public:
  StateRows(std::ostream& out, bool is_json, const char* name) : out_(out), is_json_(is_json), name_(name) {}

  void Print(const json& entry) {
    if (!is_json_) {
      fmt::print(out_, "{}\t{}\n", Printable(TypedKey(entry.value("key", ""))),
                 ShownValue(StateBytesOf(entry), kShownValueBytes));
      return;
    }
    std::string text = count_++ == 0 ? fmt::format("{{\n  \"{}\": [\n    ", name_) : ",\n    ";
    for (const char one : PrintableJson(entry)) {
      text += one;
      if (one == '\n') text += "    ";
    }
    out_ << text;
  }

  // Ends the JSON with the members of `rest`, which must have at least one.
  void Finish(const json& rest) {
    if (!is_json_) return;
    out_ << (count_ == 0 ? fmt::format("{{\n  \"{}\": [],", name_) : "\n  ],") << PrintableJson(rest).substr(1) << '\n';
  }

 private:
  static constexpr std::size_t kShownValueBytes = 200;

  std::ostream& out_;
  bool is_json_;
  const char* name_;
  std::size_t count_ = 0;
};

Result<void> ListState(const StateOptions& options, CommandContext& context) {
  std::ostream& out = context.out;
  const auto prefix = ParseTypedKey(options.key);
  GRAPEVINE_ASSIGN(const auto& start, prefix ? ParseTypedKey(options.start) : prefix);
  LedgerSource source(options.target);
  GRAPEVINE_ASSIGN(const auto& target, ChooseStateTarget(options, source));
  StateRows rows(out, target.json, "keys");
  json rest = {{"channel", target.channel}, {"chaincode", target.chaincode}};
  json request = {{"channel", target.channel}, {"chaincode", target.chaincode}, {"prefix", *prefix}, {"start", start}};
  if (!options.collection.empty()) rest["collection"] = options.collection;
  std::size_t left = options.limit.value_or(SIZE_MAX);
  while (out.flush() && !rest.contains("next") && !request["start"].is_null()) {
    GRAPEVINE_ASSIGN(auto&& part, options.collection.empty() ? source.Call(kAdminKeys, request)
                                                             : AskForPrivateKeys(options, request));
    for (json& entry : part["keys"]) {
      if (left-- == 0) {
        rest["next"] = TypedKey(entry.value("key", ""));
        fmt::print(context.err, "not finished: continue with --start and the key {}\n",
                   Printable(rest.value("next", "")));
        break;
      }
      entry.erase("policy");  // Only `state get` shows it, as for public keys.
      rows.Print(entry);
    }
    request["start"] = part["next"];
  }
  rows.Finish(rest);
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
  list->add_option("--limit", options.limit, "Stop after this many keys (default: all)");
  list->add_option("--start", options.start, "Continue with this key")->type_name("KEY");
  AddCollectionOption(*list, options);
  list->footer(
      "Each line has a key, a tab and the beginning of the value; --json has whole values.\n"
      "Examples:\n"
      "  grapevine state list basic\n"
      "  grapevine state list -c mychannel basic '\\0owner~asset\\0Tom\\0' --json");
}

// Standard input may be a socket, which /dev/stdin cannot open.
Result<std::string> ReadStateFile(const std::string& path) {
  const int file = path == "-" ? dup(STDIN_FILENO) : open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return base::Fail(base::ErrorCode::kIo, "{}", std::strerror(errno));
  const base::Handle closing([file] { close(file); });
  auto text = runtime::ReadToEnd(file, {kMaxStateFileBytes, "state files"});
  if (text) return std::move(*text);
  if (text.error() != EFBIG) return base::Fail(base::ErrorCode::kIo, "{}", std::strerror(text.error()));
  return base::Fail(base::ErrorCode::kInvalid, "it has more than {} MB: divide it", kMaxStateFileBytes >> 20);
}

Result<void> LoadStateFile(const StateOptions& options, CommandContext& context) {
  LedgerSource source(options.target);
  GRAPEVINE_TRY(RequireDevPeer(options, source, "`state load`"));
  GRAPEVINE_ASSIGN(const auto& target, source.WithChannel());
  GRAPEVINE_TRY(CheckOwnNetwork(target.folder));
  NameGuessedNetwork(target.folder, context.err);
  const json head = {{"channel", target.channel}, {"chaincode", target.chaincode}, {"collection", options.collection}};
  const auto text = ReadStateFile(options.file);
  const auto answer =
      text ? AskDevNetwork(options, kDevLoadState, CompactJson(head) + '\n' + *text) : std::unexpected(text.error());
  const std::string name = options.file == "-" ? "standard input" : options.file;
  if (!answer) return base::Wrap(answer.error(), "{}", name);
  if (answer->contains("warning")) fmt::print(context.err, "Warning: {}: {}\n", name, answer->value("warning", ""));
  return PrintAnswer(target, answer, context.out, [&](const json& loaded) {
    fmt::print(context.out, "Keys of {}: {} written, {} deleted{}\n", target.chaincode, loaded.value("written", 0),
               loaded.value("deleted", 0), loaded.contains("block") ? ", in block " + loaded["block"].dump() : "");
  });
}

void AddStateLoad(CLI::App& state, CommandContext& context) {
  CLI::App* load = state.add_subcommand("load", "Write the keys of a JSON file, in a development network");
  const auto options = std::make_shared<StateOptions>();
  context.OnRun(*load, [options, &context] { return LoadStateFile(*options, context); });
  AddLedgerOptions(*load, options->target);
  // The options that name other peers are hidden, and get a refusal with its reason.
  for (CLI::Option* option : load->get_options()) {
    if (!option->check_lname("folder") && !option->check_lname("json") && !option->check_lname("help"))
      load->get_option("--folder")->remove_excludes(option->group(""));
  }
  AddChannelOption(*load, options->target);
  load->add_option("CHAINCODE", options->target.chaincode, "Name of the chaincode")->required();
  load->add_option("FILE", options->file,
                   "An object of keys and values, or what `state list`, `query` or `get` prints with --json; - is "
                   "standard input")
      ->required();
  AddCollectionOption(*load, *options);
  load->footer(
      "A string is stored as its text, null deletes the key, and other values are stored as JSON. Other keys stay.\n"
      "Examples:\n"
      "  grapevine state load basic assets.json\n"
      R"(  echo '{"asset1": 250}' | grapevine state load basic - --collection prices)");
}

struct StateQueryOptions {
  LedgerTarget target;
  std::string query;
  std::string bookmark;
  std::size_t limit = SIZE_MAX;
  std::uint64_t max_documents = UINT64_MAX;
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
  GRAPEVINE_ASSIGN(const auto& target, source.WithChannel());
  json request = {{"channel", target.channel}, {"chaincode", target.chaincode}, {"query", options.query}};
  json answer = {{"bookmark", options.bookmark}};
  StateRows printed(context.out, target.json, "entries");
  std::size_t rows = 0;
  std::uint64_t documents = 0;
  while (context.out && answer.contains("bookmark") && rows < options.limit && documents < options.max_documents) {
    request.update({{"bookmark", answer["bookmark"]}, {"limit", options.limit - rows}});
    GRAPEVINE_ASSIGN(answer, source.Call(kAdminQuery, request));
    rows += answer["entries"].size();
    documents += answer.value("documentsRead", std::uint64_t{0});
    for (const json& entry : answer["entries"]) printed.Print(entry);
    context.out.flush();
  }
  answer.erase("entries");
  answer["documentsRead"] = documents;
  printed.Finish(answer);
  if (!target.json) PrintQueryPlan(answer, rows, context.err);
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
  query->add_option("--limit", options->limit, "Stop after this many rows (default: all)")->check(positive);
  query->add_option("--max-documents", options->max_documents, "Stop after reading about this many (default: all)")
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
  get->add_flag("--history", options.history, "The values that it had, with their transactions");
  AddCollectionOption(*get, options)->excludes("--history");
  get->footer(
      "A composite key begins with \\0, and \\0 ends its type and each of its parts.\n"
      "A value that is not text is shown in base64.\n"
      "Examples:\n"
      "  grapevine state get -c mychannel basic asset1\n"
      "  grapevine state get -c mychannel basic asset1 --history --json\n"
      "  grapevine state get -c mychannel basic '\\0owner~asset\\0Tom\\0asset1\\0'");
  AddStateList(*state, context);
  AddStateQuery(*state, context);
  AddStateLoad(*state, context);
}

}  // namespace grapevine::tools
