// The commands of `peer chaincode`.
#include <fmt/ostream.h>
#include <fmt/ranges.h>

#include <span>
#include <utility>

#include "cli/peer/chaincode_input.h"
#include "cli/peer/commands.h"
#include "cli/peer/go_format.h"
#include "cli/peer/submission.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<ChaincodeRequest> RequestOfFlags(const PeerSession& session) {
  constexpr std::int32_t kGolang = 1;  // Fabric's command line says so of every chaincode
  GRAPEVINE_ASSIGN(auto&& arguments, ParseChaincodeArguments(session.flags().String("ctor")));
  GRAPEVINE_ASSIGN(auto&& transient, ParseTransientMap(session.flags().String("transient")));
  return ChaincodeRequest{.channel = session.channel(),
                          .chaincode = session.flags().String("name"),
                          .arguments = std::move(arguments),
                          .transient = std::move(transient),
                          .is_init = session.flags().Bool("isInit"),
                          .type = kGolang};
}

// Fails unless the first peer endorses.
Result<Endorsed> EndorseRequest(const PeerSession& session, const Endorsers& endorsers,
                                const ChaincodeRequest& request) {
  const std::string_view command = session.flags().command().name;
  auto endorsed = endorsers.Propose(request);
  if (!endorsed) return base::Wrap(endorsed.error(), "error endorsing {}", command);
  const protos::ProposalResponse& first = endorsed->responses.front();
  if (first.has_endorsement()) return endorsed;
  return Fail(ErrorCode::kInvalid, "endorsement failure during {}. response: {}", command, GoText(first.response()));
}

Result<void> RunInvoke(PeerSession& session) {
  GRAPEVINE_ASSIGN(const auto& request, RequestOfFlags(session));
  GRAPEVINE_ASSIGN(const auto& endorsers,
                   Endorsers::Connect(session, Endorsers::Count::kSeveral, !request.transient.empty()));
  GRAPEVINE_ASSIGN(const auto& orderers, Orderers::Connect(session, endorsers, "chaincodeCmd"));
  GRAPEVINE_ASSIGN(const auto& endorsed, EndorseRequest(session, endorsers, request));
  GRAPEVINE_TRY(SubmitEndorsed(session, endorsed, endorsers, orderers));
  protos::ProposalResponsePayload payload;
  protos::ChaincodeAction action;
  if (!payload.ParseFromString(endorsed.responses.front().payload()) || !action.ParseFromString(payload.extension())) {
    return Fail(ErrorCode::kInvalid, "transaction {} is submitted, but its result cannot be read",
                endorsed.transaction_id);
  }
  session.log().Info("chaincodeCmd", "chaincodeInvokeOrQuery",
                     "Chaincode invoke successful. result: " + GoText(action.response()));
  return {};
}

Result<void> RunQuery(PeerSession& session) {
  const bool is_hex = session.flags().Bool("hex");
  if (is_hex && session.flags().Bool("raw"))
    return Fail(ErrorCode::kInvalid, "options --raw (-r) and --hex (-x) are not compatible");
  GRAPEVINE_ASSIGN(const auto& request, RequestOfFlags(session));
  GRAPEVINE_ASSIGN(const auto& endorsers,
                   Endorsers::Connect(session, Endorsers::Count::kOne, !request.transient.empty()));
  GRAPEVINE_ASSIGN(const auto& endorsed, EndorseRequest(session, endorsers, request));
  const std::string& payload = endorsed.responses.front().response().payload();
  if (is_hex) {
    const std::span bytes(reinterpret_cast<const unsigned char*>(payload.data()), payload.size());
    fmt::print(session.out(), "{:02x}\n", fmt::join(bytes, ""));
  } else {
    session.out() << payload << '\n';
  }
  return {};
}

Result<void> RefuseOldLifecycle(PeerSession& session) {
  return Fail(ErrorCode::kInvalid,
              "`{}` belongs to the lifecycle of Fabric 1, which is not supported; use `peer lifecycle chaincode`",
              session.flags().path());
}

}  // namespace

std::vector<PeerCommand> InvokeCommands() {
  const PeerFlag name = kChaincodeNameFlag.Required("must supply value for chaincode name parameter");
  const PeerFlag input{"ctor", 'c', FlagKind::kString, R"(Function and arguments, as '{"Args":["Get","a"]}')", "{}"};
  const PeerFlag init{"isInit", 'I', FlagKind::kBool, "This is the first call of a chaincode with --init-required"};
  const PeerFlag raw{"raw", 'r', FlagKind::kBool, "Print the result's bytes as they are, which is the default"};
  const PeerFlag hex{"hex", 'x', FlagKind::kBool, "Print the result in hexadecimal"};
  std::vector<PeerCommand> commands = {
      {"invoke", "Have a transaction endorsed, and send it to the orderer", "",
       WithWaitFlags(WithEndorserFlags({kUpperChannelFlag, name, input, init}), false), RunInvoke},
      {"query", "Print a chaincode's answer without changing the ledger", "",
       WithEndorserFlags({kUpperChannelFlag, name, input, raw, hex}), RunQuery}};
  for (const char* old : {"install", "instantiate", "list", "package", "signpackage", "upgrade"}) {
    commands.push_back({.name = old, .run = RefuseOldLifecycle, .has_user = false, .is_unparsed = true});
  }
  return commands;
}

}  // namespace grapevine::tools
