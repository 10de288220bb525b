#include "app/invalid_transaction.h"

#include <filesystem>
#include <nlohmann/json.hpp>

#include "app/command_context.h"
#include "client/printable.h"
#include "client/remote_ledger.h"
#include "host/admin_protocol.h"
#include "host/conflict_explainer.h"
#include "host/moved_socket.h"
#include "host/policy_explainer.h"
#include "host/transaction_report.h"

namespace grapevine::app {

using nlohmann::json;

namespace {

base::Result<json> AskAboutTransaction(PeerClient& peer, const ChosenClient& chosen, const std::string& channel,
                                       const std::string& id) {
  if (std::error_code error; std::filesystem::exists(ResolveAdminSocket(chosen.admin_socket), error)) {
    const NodeTarget target{.socket = chosen.admin_socket, .config = {}};
    auto found = CallNode(target, kAdminTransaction, CompactJson({{"channel", channel}, {"id", id}}));
    if (found) return found;
  }
  GRAPEVINE_ASSIGN(const auto& ledger, RemoteLedger::Open(peer, channel));
  return DescribeTransaction(*ledger, channel, id, false, {ledger.get(), DeliveredPrivateSets(peer, channel)});
}

}  // namespace

std::string DescribeInvalid(PeerClient& peer, const ChosenClient& chosen, const std::string& channel,
                            const std::string& id, std::uint8_t code) {
  std::string reason = validation::DescribeOutcome(code);
  if (IsPolicyFailure(code) || IsConflict(code)) {
    const json found = AskAboutTransaction(peer, chosen, channel, id).value_or(json::object());
    reason = found.value("policyFailure", json::object()).value("text", reason);
    if (!found.value("conflicts", json::array()).empty()) reason += "; " + found["conflicts"][0].value("text", "");
  }
  return fmt::format("{}: {}", validation::CodeName(code), reason);
}

}  // namespace grapevine::app
