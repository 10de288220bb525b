// `grapevine tx`.
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "admin/admin_protocol.h"
#include "cli/ledger_source.h"
#include "cli/subcommands.h"
#include "client/decoding/transaction_decoder.h"
#include "client/printable.h"
#include "dev/calls/call.h"
#include "dev/dev_protocol.h"
#include "dev/running_networks.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

struct TransactionOptions {
  LedgerTarget target;
  std::string id;
  bool is_whole = false;
};

// "Org1MSP, CN=peer0.org1.example.com"
std::string NameOf(const json& identity) {
  const std::string organization = identity.value("mspId", "");
  return organization.empty() ? "unknown"
                              : Printable(fmt::format("{}, {}", organization, identity.value("subject", "")));
}

void PrintFact(std::ostream& out, const char* name, const std::string& text) {
  if (!text.empty()) fmt::print(out, "{:<10} {}\n", name, Printable(text));
}

void PrintDecodedUpdate(const json& update, std::ostream& out) {
  for (const json& signer : update["signers"]) PrintFact(out, "signer", NameOf(signer));
  PrintFact(out, "note", update.value("note", ""));
  for (const json& change : update["changes"]) {
    PrintFact(out, "change", change.value("path", ""));
    for (const json& text : change["removed"]) PrintFact(out, "", "- " + text.get<std::string>());
    for (const json& text : change["added"]) PrintFact(out, "", "+ " + text.get<std::string>());
  }
  if (update.contains("leftOut")) PrintFact(out, "left out", update["leftOut"].dump() + " changes");
}

void PrintPolicyFailure(const json& failure, std::ostream& out) {
  PrintFact(out, "failed",
            failure.value("kind", "") == "changedKey" ? failure.value("text", "") : failure.value("failed", ""));
  PrintFact(out, "requires", failure.value("policy", ""));
  PrintFact(out, "could sign",
            fmt::format("{}", fmt::join(failure.value("couldEndorse", std::vector<std::string>()), ", ")));
  for (const std::string& endorser : failure.value("ignored", std::vector<std::string>()))
    PrintFact(out, "ignored", endorser);
  PrintFact(out, "note", failure.value("note", ""));
}

void PrintTransaction(const json& transaction, std::ostream& out) {
  const bool valid = transaction.value("valid", false);
  fmt::print(out, "{}: {} ({})\n", valid ? "valid" : "invalid", transaction.value("reason", ""),
             transaction.value("codeName", ""));
  if (transaction.contains("policyFailure")) PrintPolicyFailure(transaction["policyFailure"], out);
  for (const json& conflict : transaction.value("conflicts", json::array())) {
    PrintFact(out, "conflict", conflict.value("text", ""));
    PrintFact(out, "changed by", conflict.value("changedBy", json::object()).value("id", ""));
  }
  PrintFact(out, "note", transaction.value("conflictNote", ""));
  fmt::print(out, "where      block {}, transaction {} of channel {}\n", transaction.value("block", std::uint64_t{0}),
             transaction.value("transaction", std::uint64_t{0}), Printable(transaction.value("channel", "")));
  if (const std::string time = transaction.value("time", ""); !time.empty()) {
    fmt::print(out, "when       {}, by the clock of its creator\n", time);
  }
  fmt::print(out, "creator    {}\n", NameOf(transaction["creator"]));
  if (transaction.value("configuration", false)) {
    fmt::print(out, "content    a configuration of the channel\n");
    if (transaction.contains("update")) PrintDecodedUpdate(transaction["update"], out);
    return;
  }
  for (const json& endorser : transaction["endorsers"]) fmt::print(out, "endorser   {}\n", NameOf(endorser));
  if (!transaction.contains("chaincode")) return;
  fmt::print(
      out, "chaincode  {}\n",
      Printable(fmt::format("{} {}", transaction.value("chaincode", ""), transaction.value("chaincodeVersion", ""))));
  fmt::print(out, "function   {}\n", Printable(transaction.value("function", "")));
  PrintFact(out, "argument", transaction.value("undecoded", ""));
  if (!transaction.contains("definition")) return;
  const json& definition = transaction["definition"];
  PrintFact(out, "definition",
            DefinitionTitle(definition) + (definition["initRequired"] == true ? ", needs Init" : ""));
  PrintFact(out, "policy", definition.value("policy", ""));
  for (const json& collection : definition["collections"]) PrintFact(out, "collection", CompactJson(collection));
  PrintFact(out, "package", definition.value("packageId", ""));
}

// Looks the transaction up in the first channel that has it. A development network may have channels that its first
// peer is not in.
Result<json> Find(const TransactionOptions& options, LedgerSource& source) {
  std::vector<std::string> channels = {options.target.channel};
  if (options.target.channel.empty()) {
    GRAPEVINE_ASSIGN(const auto& joined, source.Call(kAdminChannels, json::object()));
    channels = joined.value("channels", std::vector<std::string>());
    for (const std::string& planned : source.planned_channels()) {
      if (std::ranges::count(channels, planned) == 0) channels.push_back(planned);
    }
  }
  if (channels.empty()) return Fail(ErrorCode::kNotFound, "the peer is in no channel");
  std::string reasons;
  for (const std::string& channel : channels) {
    auto found =
        source.Call(kAdminTransaction, {{"channel", channel}, {"id", options.id}, {"whole", options.is_whole}});
    if (found) return found;
    if (!reasons.empty()) reasons += "; ";
    reasons += found.error().message;
  }
  return Fail(ErrorCode::kNotFound, "{}", reasons);
}

// Returns what a development network knows of the call, or null.
json FindDevCall(const TransactionOptions& options, const LedgerSource& source) {
  constexpr std::size_t kMinIdCharacters = 8;
  if (options.id.size() < kMinIdCharacters || source.planned_channels().empty()) return {};
  json call =
      json::parse(CallRunningNetwork(options.target.folder, kDevFindCall, options.id).value_or(""), nullptr, false);
  if (!call.is_object() || (!options.target.channel.empty() && call.value("channel", "") != options.target.channel))
    return {};
  return call;
}

void PrintDevCall(const json& call, bool is_in_block, std::ostream& out) {
  const auto row = std::bind_front(PrintFact, std::ref(out));
  if (!is_in_block) {
    fmt::print(out, "{}: {}\n", call.value("state", ""), Printable(call.value("error", "it was not submitted")));
    row("where", "in no block of channel " + call.value("channel", ""));
    for (const char* name : {"creator", "chaincode", "function"}) row(name, call.value(name, ""));
  }
  for (const char* name : {"response", "panic", "remedy"}) row(name, call.value(name, ""));
  for (const std::string& warning : call.value("warnings", std::vector<std::string>())) row("warning", warning);
  const auto print_differences = [&](const char* list, const std::vector<std::string>& names) {
    for (const json& one : call.value(list, json::array())) {
      row("difference", one.value("what", ""));
      row("", names.front() + "  " + one.value("first", ""));
      row("", names.back() + "  " + one.value("second", ""));
    }
  };
  print_differences("differences", call.value("differingPeers", std::vector<std::string>(2)));
  print_differences("checkDifferences", {kFirstExecutionName, kCheckExecutionName});
  row("cause", call.value("cause", ""));
}

// A call that may still reach a block is not found, so that scripts can wait for it.
Result<void> Show(const TransactionOptions& options, std::ostream& out) {
  LedgerSource source(options.target);
  Result<json> found = Find(options, source);
  const bool is_in_block = found.has_value();
  if (const json call = FindDevCall(options, source); call.is_object()) {
    const std::string state = call.value("state", "");
    if (!found && (state == "failed" || state == "answered")) found = json{{"id", call["id"]}, {"valid", false}};
    if (found) (*found)["call"] = call;
  }
  const auto print = [&](const json& transaction) {
    if (options.is_whole) return fmt::print(out, "{}\n", PrintableJson(transaction));
    if (is_in_block) PrintTransaction(transaction, out);
    if (transaction.contains("call")) PrintDevCall(transaction["call"], is_in_block, out);
  };
  return PrintAnswer(options.target, found, out, print, PrintableJson);
}

}  // namespace

void AddTransactionCommand(CLI::App& app, CommandContext& context) {
  CLI::App* transaction = app.add_subcommand("tx", "Show what became of a transaction, and why");
  TransactionOptions& options = context.OnRun(*transaction, Show);
  AddLedgerOptions(*transaction, options.target);
  transaction->add_flag("--whole", options.is_whole, "Print JSON with all arguments, reads and writes");
  transaction->add_option("ID", options.id, "Its id, at least eight characters of that, or BLOCK.TRANSACTION")
      ->required();
  transaction->add_option(kChannelOption, options.target.channel, "Its channel (default: all of the peer)")
      ->type_name("CHANNEL");
  transaction->footer(
      "Of several transactions with one id the first one counts, and is shown.\n"
      "Examples:\n"
      "  grapevine tx 8e3dd2ea9ff3da70862a52621f7c1dc81c2b184cb886a324a3f430ec11efd3f2\n"
      "  grapevine tx 8e3dd2ea9ff3da70862a52621f7c1dc81c2b184cb886a324a3f430ec11efd3f2 -c mychannel --json");
}

}  // namespace grapevine::tools
