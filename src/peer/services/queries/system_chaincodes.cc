#include "services/queries/system_chaincodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "endorsement/access.h"
#include "peer/endorser.pb.h"
#include "services/queries/channel_change.h"
#include "services/queries/channel_functions.h"
#include "services/queries/state_functions.h"
#include "services/turns.h"
#include "validation/chaincode_definitions.h"
#include "validation/known_identities.h"

namespace grapevine::services {

using base::Result;
using endorsement::ErrorResponse;

namespace {

// More rich queries of `_state` at a time are refused, so that they leave workers for other proposals.
constexpr int kMaxRichStateQueries = 2;

// The endorser simulates `_lifecycle` itself.
bool NeedsNoSimulation(base::ByteView name) {
  return endorsement::IsSystemChaincode(name) && name != validation::kLifecycleNamespace;
}

// Arguments are bytes, messages are text.
std::string Printable(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c < ' ' || c > '~'; }, '?');
  return text;
}

protos::Response ResponseOf(Result<std::string> payload) {
  return payload ? endorsement::SuccessResponse(std::move(*payload)) : ErrorResponse(payload.error().message);
}

// Drops an answer that is too large on the worker, so that no such answers pile up before the event loop.
protos::Response ResponseWithin(endorsement::AnswerRoom& room, Result<std::string> payload) {
  if (payload && payload->size() > room.bytes) room.needed_bytes = payload->size();
  return room.needed_bytes > 0 ? protos::Response() : ResponseOf(std::move(payload));
}

// The configuration may be another one than that of the proposal's channel. It runs on a worker.
Result<void> CheckReadAccess(const msp::ChannelConfig& config, const std::string& resource,
                             const msp::SignedData& request) {
  return endorsement::CheckAccess(config, resource, validation::SignersOfRequest(config.msp_manager(), request));
}

}  // namespace

// Answers one query from a channel's world state. The channel may close meanwhile.
class SystemChaincodes::Reading {
 public:
  // It runs on a worker, and checks the client against `config`.
  using Query = std::function<protos::Response(const committer::StateView& state, const msp::ChannelConfig& config,
                                               std::uint64_t config_number)>;

  // The query waits until the stored blocks are validated if `needs_current` is set, and then for one of `turns` unless
  // that is null.
  static base::Handle Start(const committer::ChannelViews& channels, const std::string& name, bool needs_current,
                            std::shared_ptr<Turns> turns, Query query, Respond done) {
    auto reading = std::make_unique<Reading>(channels, name, std::move(turns), std::move(query), std::move(done));
    reading->Begin(needs_current);
    return base::Handle([reading = std::move(reading)]() mutable { reading.reset(); });
  }

  Reading(const committer::ChannelViews& channels, std::string name, std::shared_ptr<Turns> turns, Query query,
          Respond done)
      : channels_(channels),
        name_(std::move(name)),
        turns_(std::move(turns)),
        query_(std::move(query)),
        done_(std::move(done)) {}

 private:
  void Begin(bool needs_current) {
    committer::ChannelView& channel = *channels_.Find(name_);
    if (!needs_current && !channel.is_disputed()) return AwaitTurn(channel, needs_current);
    auto waiting = channel.AwaitHeight(channel.current_height(), [this, needs_current](const Result<void>& reached) {
      const committer::ChannelView* const now = channels_.Find(name_);
      if (reached && now != nullptr) return AwaitTurn(*now, needs_current);
      End(ErrorResponse(reached ? kLeft : reached.error().message, kUnavailable));
    });
    if (!waiting) return AwaitTurn(channel, needs_current);
    pending_ = std::move(*waiting);
  }

  void AwaitTurn(const committer::ChannelView& channel, bool needs_current) {
    if (turns_ == nullptr) return Read(channel);
    turn_ = turns_->Take([this, needs_current, was_rebuilding = channel.is_rebuilding()] {
      const committer::ChannelView* const now = channels_.Find(name_);
      if (now == nullptr) return End(ErrorResponse(kLeft, kUnavailable));
      if (now->is_disputed()) return End(ErrorResponse(now->NotCurrent().message, kUnavailable));
      if (was_rebuilding || !now->is_rebuilding()) return Read(*now);
      // The state may now be older than the one that was awaited.
      turn_.Reset();
      Begin(needs_current);
    });
  }

  void Read(const committer::ChannelView& channel) {
    const msp::ChannelConfigPtr config = channel.config();
    pending_ = channel.ReadState([query = query_, config, number = channel.config_number()](
                                     const committer::StateView& state) { return query(state, *config, number); },
                                 [this, config](protos::Response response) {
                                   const committer::ChannelView* const now = channels_.Find(name_);
                                   if (now == nullptr) return End(ErrorResponse(kLeft, kUnavailable));
                                   // A configuration block that came meanwhile may have revoked the client, and the
                                   // state may already be newer.
                                   if (now->config()->sequence() != config->sequence()) return Read(*now);
                                   End(std::move(response));
                                 });
  }

  // The callback may destroy this object. The next turn begins in a later event, when the answer has been counted.
  void End(protos::Response response) {
    turn_.Reset();
    std::exchange(done_, nullptr)(std::move(response));
  }

  static constexpr const char* kLeft = "the peer leaves the channel";

  const committer::ChannelViews& channels_;
  const std::string name_;
  const std::shared_ptr<Turns> turns_;
  const Query query_;
  Respond done_;
  base::Handle turn_;
  base::Handle pending_;
};

SystemChaincodes::SystemChaincodes(const base::Environment& environment, endorsement::Endorser& endorser,
                                   const committer::ChannelViews& channels, msp::MspPtr own, ChannelControl* control,
                                   std::size_t max_reads)
    : environment_(environment),
      endorser_(endorser),
      channels_(channels),
      own_(std::move(own)),
      control_(control),
      reads_(max_reads == 0 ? nullptr : std::make_shared<Turns>(environment.executor, max_reads)) {
  for (const validation::SystemName& system : validation::kSystemNames) {
    if (NeedsNoSimulation(system.name)) endorser_.AddSystemChaincode(std::string(system.name), *this);
  }
}

SystemChaincodes::~SystemChaincodes() {
  for (const validation::SystemName& system : validation::kSystemNames) {
    if (NeedsNoSimulation(system.name)) endorser_.RemoveSystemChaincode(std::string(system.name));
  }
}

std::optional<std::string> SystemChaincodes::DescribeUnready(const std::string& channel) const {
  if (control_ == nullptr || channels_.Find(channel) != nullptr) return std::nullopt;
  if (!std::ranges::binary_search(control_->Channels(), channel)) return std::nullopt;
  return fmt::format(
      "channel '{}' is not served here yet: try again, or ask another peer; `grapevine node status` says why", channel);
}

// The checks come in the order in which Fabric's peers make them.
base::Handle SystemChaincodes::Invoke(const endorsement::Proposal& proposal, Room room, Respond done) {
  const auto& arguments = proposal.input.args();
  const std::string function = arguments.empty() ? "" : Printable(arguments[0]);
  const bool is_cscc = proposal.chaincode == "cscc";
  if (!is_cscc && proposal.chaincode != "qscc") return AskState(proposal, function, std::move(room), std::move(done));
  const ChannelChange* const change = is_cscc ? FindChannelChange(function) : nullptr;
  const bool lists_channels = is_cscc && function == "GetChannels";
  if (arguments.size() < 2 && !lists_channels && (change == nullptr || change->check != nullptr)) {
    return Refuse(std::move(done), fmt::format("Incorrect number of arguments, {}", arguments.size()));
  }
  if (proposal.invoked_chaincode != proposal.chaincode) {
    return Refuse(std::move(done),
                  endorsement::RejectIndirectCall(proposal.chaincode, proposal.invoked_chaincode).message());
  }
  if (lists_channels) return ListChannels(proposal, std::move(done));
  return change != nullptr ? ChangeChannels(proposal, *change, std::move(done))
                           : AskChannel(proposal, function, std::move(room), std::move(done));
}

// The channel of the header counts: the chaincodes that are asked about live in it.
base::Handle SystemChaincodes::AskState(const endorsement::Proposal& proposal, const std::string& function, Room room,
                                        Respond done) {
  const StateFunction* const query = FindStateFunction(proposal.chaincode, function);
  if (query == nullptr) {
    return Refuse(std::move(done), fmt::format("this peer does not answer '{}' of {}", function, proposal.chaincode),
                  kUnimplemented);
  }
  if (channels_.Find(proposal.channel) == nullptr)
    return Refuse(std::move(done), proposal.chaincode + " is asked in a channel");
  std::vector arguments(proposal.input.args().begin() + 1, proposal.input.args().end());
  const std::size_t expected = std::clamp(arguments.size(), query->min_arguments, query->max_arguments);
  if (arguments.size() != expected) {
    return Refuse(std::move(done), fmt::format("{} of {} takes {} arguments, not {}", function, proposal.chaincode,
                                               expected, arguments.size()));
  }
  std::shared_ptr<const endorsement::PackageIndexes> indexes;
  std::shared_ptr<const void> slot;
  if (function == kRichQueryFunction) {
    if (rich_queries_.use_count() > kMaxRichStateQueries) {
      return Refuse(std::move(done), "too many rich queries of _state at a time: try again", kUnavailable);
    }
    slot = std::make_shared<std::shared_ptr<const int>>(rich_queries_);
    indexes = endorser_.FindIndexes(proposal.channel, arguments[0]);
  }
  return Reading::Start(
      channels_, proposal.channel, /*needs_current=*/true, slot == nullptr ? reads_ : nullptr,
      [query, indexes, slot, room = std::move(room), arguments = std::move(arguments), request = proposal.request](
          const committer::StateView& state, const msp::ChannelConfig& config, std::uint64_t) {
        if (const auto allowed = CheckReadAccess(config, query->resource, request); !allowed) {
          return ErrorResponse("Failed to authorize invocation due to failed ACL check: " + allowed.error().message);
        }
        Result<std::string> answer =
            query->answer({.state = state, .arguments = arguments, .room = *room, .indexes = indexes});
        // Few rich queries run at a time, and their answers are small, so they are not worth a second search.
        return slot != nullptr ? ResponseOf(std::move(answer)) : ResponseWithin(*room, std::move(answer));
      },
      std::move(done));
}

// The channel of the arguments counts, not the header's.
base::Handle SystemChaincodes::AskChannel(const endorsement::Proposal& proposal, const std::string& function, Room room,
                                          Respond done) {
  const auto& arguments = proposal.input.args();
  const bool is_qscc = proposal.chaincode == "qscc";
  const std::string resource = proposal.chaincode + "/" + function;
  const ChannelFunction query = FindChannelFunction(resource);
  if (is_qscc && function != "GetChainInfo" && arguments.size() < 3) {
    return Refuse(std::move(done), "missing 3rd argument for " + function);
  }
  if (!is_qscc && query == nullptr)
    return Refuse(std::move(done), fmt::format("Requested function {} not found.", function));
  if (auto why = DescribeUnready(arguments[1])) return Refuse(std::move(done), std::move(*why), kUnavailable);
  const std::string name = Printable(arguments[1]);
  const std::string denied = fmt::format("access denied for [{}][{}]: ", function, name);
  committer::ChannelView* const channel = channels_.Find(arguments[1]);
  if (channel == nullptr) {
    return Refuse(std::move(done), is_qscc
                                       ? "Invalid chain ID, " + name
                                       : denied + fmt::format("Failed to get policy manager for channel [{}]", name));
  }
  if (query == nullptr) return Refuse(std::move(done), fmt::format("{}[Unmapped policy for {}]", denied, resource));
  // Validated blocks never change, so qscc answers at any height. cscc waits for the newest configuration.
  const bool needs_current = !is_qscc && (!channel->is_config_validated() || channel->first_catch_up());
  // A new ledger may lack a block or a transaction that this peer has reported before.
  const std::string too_early = channel->first_catch_up() ? channel->NotCurrent().message : "";
  return Reading::Start(
      channels_, arguments[1], needs_current, function == "GetChainInfo" ? nullptr : reads_,
      [query, room = std::move(room), resource, denied, is_qscc, too_early,
       argument = arguments.size() > 2 ? arguments[2] : "", request = proposal.request](
          const committer::StateView& state, const msp::ChannelConfig& config, std::uint64_t number) {
        const auto allowed = CheckReadAccess(config, resource, request);
        if (!allowed)
          return ErrorResponse(denied + (is_qscc ? "[" + allowed.error().message + "]" : allowed.error().message));
        Result<std::string> answer = query({.state = state, .argument = argument, .config_number = number});
        if (!answer && answer.error().code == base::ErrorCode::kNotFound && !too_early.empty())
          return ErrorResponse(too_early, kUnavailable);
        return ResponseWithin(*room, std::move(answer));
      },
      std::move(done));
}

// Members of the peer's own organisation may ask.
base::Handle SystemChaincodes::ListChannels(const endorsement::Proposal& proposal, Respond done) {
  protos::ChannelQueryResponse list;
  for (const std::string& name : control_ != nullptr ? control_->Channels() : channels_.Names()) {
    list.add_channels()->set_channel_id(name);
  }
  return environment_.workers.Run(
      base::WorkKind::kVerify,
      [own = own_, identity = proposal.request.identity, payload = list.SerializeAsString()] {
        const auto member = endorsement::FindMember(*own, identity);
        const Result<void> allowed = member ? (*member)->validation() : std::unexpected(member.error());
        if (!allowed) return ErrorResponse("access denied for [GetChannels]: " + allowed.error().message);
        return endorsement::SuccessResponse(payload);
      },
      std::move(done));
}

// Administrators of the peer's own organisation may ask.
base::Handle SystemChaincodes::ChangeChannels(const endorsement::Proposal& proposal, const ChannelChange& change,
                                              Respond done) {
  if (control_ == nullptr) {
    return Refuse(std::move(done), fmt::format("this peer does not answer '{}' of cscc", change.function),
                  kUnimplemented);
  }
  std::string argument;
  if (change.check != nullptr) {
    argument = proposal.input.args(1);
    if (const auto good = change.check(argument); !good) return Refuse(std::move(done), good.error().message);
  }
  auto wait = std::make_unique<base::Lifetime>();  // the client's wait: the change goes on without it
  base::Handle job = environment_.workers.Run(
      base::WorkKind::kVerify,
      [own = own_, identity = proposal.request.identity] { return endorsement::CheckAdmin(*own, identity); },
      [control = control_, &change, argument = std::move(argument),
       done = wait->Guard(std::move(done))](const Result<void>& allowed) mutable {
        if (!allowed) {
          return done(ErrorResponse(fmt::format("access denied for [{}]{}: [{}]", change.function,
                                                change.describe(argument), allowed.error().message)));
        }
        change.make(*control, argument, [respond = std::move(done)](Result<std::string> payload) mutable {
          respond(ResponseOf(std::move(payload)));
        });
      });
  return base::Handle([job = std::move(job), wait = std::move(wait)] {});
}

base::Handle SystemChaincodes::Refuse(Respond done, std::string message, int status) const {
  return environment_.executor.After(
      {}, [done = std::move(done), response = ErrorResponse(std::move(message), status)]() mutable {
        done(std::move(response));
      });
}

}  // namespace grapevine::services
