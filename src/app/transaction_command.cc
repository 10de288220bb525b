// `grapevine tx`.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <vector>

#include "app/peer_choice.h"
#include "app/subcommands.h"
#include "client/printable.h"
#include "host/admin_protocol.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

struct TransactionOptions {
  NodeTarget target;
  std::string id;
};

// "Org1MSP, CN=peer0.org1.example.com"
std::string NameOf(const json& identity) {
  const std::string organization = identity.value("mspId", "");
  return organization.empty() ? "unknown"
                              : Printable(fmt::format("{}, {}", organization, identity.value("subject", "")));
}

void PrintTransaction(const json& transaction, std::ostream& out) {
  const bool valid = transaction.value("valid", false);
  fmt::print(out, "{}: {} ({})\n", valid ? "valid" : "invalid", transaction.value("reason", ""),
             transaction.value("codeName", ""));
  fmt::print(out, "where      block {}, transaction {} of channel {}\n", transaction.value("block", std::uint64_t{0}),
             transaction.value("transaction", std::uint64_t{0}), transaction.value("channel", ""));
  if (const std::string time = transaction.value("time", ""); !time.empty()) {
    fmt::print(out, "when       {}, by the clock of its creator\n", time);
  }
  fmt::print(out, "creator    {}\n", NameOf(transaction["creator"]));
  if (transaction.value("configuration", false)) {
    fmt::print(out, "content    a configuration of the channel\n");
    return;
  }
  for (const json& endorser : transaction["endorsers"]) fmt::print(out, "endorser   {}\n", NameOf(endorser));
  if (!transaction.contains("chaincode")) return;
  fmt::print(
      out, "chaincode  {}\n",
      Printable(fmt::format("{} {}", transaction.value("chaincode", ""), transaction.value("chaincodeVersion", ""))));
  fmt::print(out, "function   {}\n", Printable(transaction.value("function", "")));
}

// Looks the transaction up in the first channel that has it. A development network may have channels that its first
// peer is not in.
Result<json> Find(const TransactionOptions& options) {
  std::vector<std::string> channels = {options.target.channel};
  if (options.target.channel.empty()) {
    const auto joined = CallNode(options.target, kAdminChannels, "{}");
    if (!joined) return joined;
    channels = joined->value("channels", std::vector<std::string>());
    const ChosenPeer peer = ChoosePeer(options.target).value_or(ChosenPeer());
    for (const std::string& planned : peer.planned_channels) {
      if (std::ranges::count(channels, planned) == 0) channels.push_back(planned);
    }
  }
  if (channels.empty()) return Fail(ErrorCode::kNotFound, "the peer is in no channel");
  std::string reasons;
  for (const std::string& channel : channels) {
    NodeTarget target = options.target;
    target.channel = channel;
    auto found = CallNode(target, kAdminTransaction, CompactJson({{"channel", channel}, {"id", options.id}}));
    if (found) return found;
    if (!reasons.empty()) reasons += "; ";
    reasons += found.error().message;
  }
  return Fail(ErrorCode::kNotFound, "{}", reasons);
}

Result<void> Show(const TransactionOptions& options, std::ostream& out) {
  const auto print = [&](const json& found) { PrintTransaction(found, out); };
  return PrintAnswer(options.target, Find(options), out, print, PrintableJson);
}

}  // namespace

void AddTransactionCommand(CLI::App& app, CommandContext& context) {
  CLI::App* transaction = app.add_subcommand("tx", "Show what became of a transaction, and why");
  TransactionOptions& options = context.OnRun(*transaction, Show);
  AddTargetOptions(*transaction, options.target);
  transaction->add_option("ID", options.id, "Id of the transaction, or at least its first eight characters")
      ->required();
  transaction->add_option("-c,--channelID", options.target.channel, "Its channel (default: all of the peer)")
      ->type_name("CHANNEL");
  transaction->footer(
      "Of several transactions with one id the first one counts, and is shown.\n"
      "Examples:\n"
      "  grapevine tx 8e3dd2ea9ff3da70862a52621f7c1dc81c2b184cb886a324a3f430ec11efd3f2\n"
      "  grapevine tx 8e3dd2ea9ff3da70862a52621f7c1dc81c2b184cb886a324a3f430ec11efd3f2 -c mychannel --json");
}

}  // namespace grapevine::app
