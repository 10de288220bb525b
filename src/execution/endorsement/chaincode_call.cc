#include "endorsement/chaincode_call.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "endorsement/access.h"
#include "endorsement/disabled_calls.h"
#include "endorsement/interest.h"
#include "endorsement/invocation.h"
#include "endorsement/lifecycle.h"
#include "validation/chaincode_definitions.h"
#include "validation/known_identities.h"
#include "wire/decode.h"

namespace grapevine::endorsement {

using base::ErrorCode;
using base::Fail;
using base::Result;
using chaincode::Message;

namespace {

// Returns the change of a called chaincode's collections that the scope's state may lack.
std::optional<CollectionChange> FindMissedChange(const EndorserContext& context, const Scope& scope,
                                                 const std::string& chaincode) {
  const std::string& name = scope.config->channel_id();
  const committer::ChannelView* const channel = context.channels.Find(name);
  const std::uint64_t height = scope.simulation->state().height();
  if (channel == nullptr) return std::nullopt;
  if (channel->collections_height(chaincode) > height) return CollectionChange{name, chaincode};
  // A channel forgets whose collections a block has changed when it shows that block.
  if (std::min(scope.collections_height, channel->height()) > height) return CollectionChange{name, {}};
  return std::nullopt;
}

}  // namespace

ChaincodeCall::ChaincodeCall(const EndorserContext& context, std::shared_ptr<const Proposal> proposal,
                             std::shared_ptr<Scope> scope, chaincode::Responder respond)
    : context_(context), proposal_(std::move(proposal)), scope_(std::move(scope)), respond_(std::move(respond)) {}

ChaincodeCall::~ChaincodeCall() = default;

void ChaincodeCall::Start(const std::string& request) {
  auto spec = wire::Decode<protos::ChaincodeSpec>(request);
  if (!spec) return respond_(base::Wrap(spec.error(), "unmarshal failed"));
  if (!spec->has_chaincode_id()) return respond_(Fail(ErrorCode::kInvalid, "panic during execution"));  // Fabric's text
  input_ = std::move(*spec->mutable_input());
  input_.clear_decorations();
  // name:version/channel, of which the version says nothing.
  const std::string& target = spec->chaincode_id().name();
  const std::size_t slash = target.find('/');
  const std::string name = target.substr(0, slash);
  chaincode_ = name.substr(0, name.find(':'));
  const std::string channel = slash == std::string::npos ? "" : target.substr(slash + 1);
  channel.empty() || channel == scope_->config->channel_id() ? CheckAccess() : OpenChannel(channel);
}

// Nothing of what happens there becomes part of the transaction.
void ChaincodeCall::OpenChannel(const std::string& name) {
  committer::ChannelView* const channel = context_.channels.Find(name);
  if (channel == nullptr) {
    return respond_(Fail(ErrorCode::kNotFound, "Failed to get policy manager for channel [{}]", name));
  }
  const auto opened = std::make_shared<Result<std::shared_ptr<Scope>>>();
  const msp::ChannelConfigPtr config = channel->config();
  const std::uint64_t collections_height = channel->collections_height({});
  pending_ = channel->OpenState(
      [opened, config, proposal = proposal_, max_set_bytes = context_.config.keys.max_set_bytes,
       &workers = context_.environment.workers](Result<std::shared_ptr<const committer::StateView>> state) {
        if (!state) {
          *opened = std::unexpected(state.error());
          return;
        }
        *opened = std::make_shared<Scope>(
            workers, config, std::make_shared<Simulation>(std::move(*state), proposal->transaction_id, max_set_bytes));
        (**opened)->signers = validation::SignersOfRequest(config->msp_manager(), proposal->request);
      },
      [this, opened, name, config, collections_height] {
        if (!*opened) {
          if (opened->error().code == ErrorCode::kUnavailable) scope_->SetUnavailable(opened->error().message);
          return respond_(std::unexpected(opened->error()));
        }
        // A configuration block that came during the wait may have revoked the client.
        const committer::ChannelView* const now = context_.channels.Find(name);
        if (now == nullptr || now->config()->sequence() != config->sequence()) return OpenChannel(name);
        (**opened)->caller = scope_;
        (**opened)->collections_height = collections_height;
        (**opened)->record = scope_->record;
        scope_ = std::move(**opened);
        CheckAccess();
      });
}

void ChaincodeCall::CheckAccess() {
  if (IsSystemChaincode(chaincode_)) return CallSystemChaincode();
  // The signers are known already, so only the roles of a few identities remain to be checked.
  const auto allowed = endorsement::CheckAccess(*scope_->config, "peer/ChaincodeToChaincode", scope_->signers);
  if (!allowed) return respond_(std::unexpected(allowed.error()));
  invocation_ =
      std::make_unique<Invocation>(context_, proposal_, scope_, chaincode_, input_, [this](Result<Message> message) {
        if (message) return respond_(message->SerializeAsString());
        respond_(base::Wrap(message.error(), "execute failed"));
      });
  if (auto change = FindMissedChange(context_, *scope_, chaincode_)) invocation_->RefuseCollections(std::move(*change));
  invocation_->Start(std::nullopt);
}

void ChaincodeCall::CallSystemChaincode() {
  if (const auto enabled = CheckEnabled(context_.config, chaincode_, input_); !enabled) {
    return respond_(base::Wrap(enabled.error(), "execute failed"));
  }
  if (chaincode_ == validation::kLifecycleNamespace) return CallLifecycle();
  if (chaincode_ == "qscc" || chaincode_ == "cscc") {
    return RespondWith(RejectIndirectCall(chaincode_, proposal_->invoked_chaincode));
  }
  respond_(Fail(ErrorCode::kNotFound, "execute failed: could not launch chaincode {0}.syscc: it does not run here",
                chaincode_));
}

void ChaincodeCall::CallLifecycle() {
  pending_ = scope_->jobs.Run(
      [simulation = scope_->simulation, config = scope_->config, signers = scope_->signers, own = context_.parts.msp,
       proposal = proposal_, input = std::move(input_)]() -> protos::Response {
        const auto allowed = CheckLifecycleCall(input, *own, proposal->request, config.get(), signers);
        if (!allowed) return ErrorResponse(allowed.error().message);
        if (IsAboutPackages(input.args(0))) return ErrorResponse("chaincodes cannot ask about packages");
        return InvokeLifecycle(input, *simulation, *config, own->id());
      },
      [this](const protos::Response& response) { RespondWith(response); });
}

void ChaincodeCall::RespondWith(const protos::Response& response) {
  Message message;
  message.set_type(Message::COMPLETED);
  message.set_payload(response.SerializeAsString());
  message.set_txid(proposal_->transaction_id);
  message.set_channel_id(scope_->config->channel_id());
  respond_(message.SerializeAsString());
}

}  // namespace grapevine::endorsement
