#include "endorsement/recorded_network.h"

#include <fmt/format.h>

#include <ctime>
#include <iomanip>
#include <set>
#include <sstream>
#include <stdexcept>
#include <utility>

#include "common/common.pb.h"
#include "endorsement/differences.h"
#include "peer/endorser.pb.h"
#include "peer/proposal.pb.h"
#include "peer/transient_store.pb.h"

namespace grapevine::endorsement::testing {

struct RecordedNetwork::Attempt {
  const RecordedCase& recorded;
  const RecordedAnswer& expected;
  RecordedPeer& peer;
  std::string transaction_id;
  PlayedConversation conversation;
  std::optional<base::UnaryResult> result;
  std::vector<base::Handle> running;
};

namespace {

constexpr int kSucceeded = 200;
constexpr int kFirstFailure = 400;

// When the proposal came, by the clock of the recorded peer.
std::optional<base::WallTime> TimeOf(const RecordedCase& recorded) {
  const std::string message = recorded.newer.answer.value("message", "");
  constexpr base::ByteView kPeerTime = "peer time ";
  if (const std::size_t at = message.find(kPeerTime); at != std::string::npos) {
    std::tm time{};
    std::istringstream(message.substr(at + kPeerTime.size())) >> std::get_time(&time, "%Y-%m-%dT%H:%M:%SZ");
    return std::chrono::system_clock::from_time_t(timegm(&time));
  }
  protos::SignedProposal signed_proposal;
  protos::Proposal proposal;
  ::common::Header header;
  ::common::ChannelHeader channel;
  const bool has_header = signed_proposal.ParseFromString(recorded.proposal) &&
                          proposal.ParseFromString(signed_proposal.proposal_bytes()) &&
                          header.ParseFromString(proposal.header()) && channel.ParseFromString(header.channel_header());
  if (!has_header || channel.timestamp().seconds() == 0) return std::nullopt;
  return base::WallTime(std::chrono::seconds(channel.timestamp().seconds()));
}

// Some answers about chaincode definitions have maps, also when chaincodes ask.
bool HasMaps(const RecordedCase& recorded) {
  if (recorded.name == "system-lifecycle") return true;
  const std::string does = recorded.about.value("does", "");
  return recorded.about.value("chaincode", "") == "_lifecycle" &&
         (does.starts_with("Query") || does.starts_with("Check"));
}

}  // namespace

RecordedNetwork::RecordedNetwork(const RecordedFamily& family, base::Random* random) : family_(family) {
  for (const RecordedCase& recorded : family.cases) {
    if (const auto time = TimeOf(recorded)) {
      world_.SetClock(*time);
      break;
    }
  }
  std::set<std::string> organizations;
  for (const auto& [name, chain] : family.chains) {
    channels_[name] = std::make_unique<RecordedChannel>(world_, name, chain);
    channels_[name]->CommitTo(0);
    for (const auto& [organization, unused] : chain.private_data) organizations.insert(organization);
  }
  for (const std::string& organization : organizations) {
    auto& peer = *(peers_[organization] = std::make_unique<RecordedPeer>(world_, family, organization, random));
    for (const auto& [name, channel] : channels_) peer.channels.Open(name, channel->Of(organization));
  }
}

void RecordedNetwork::CommitTo(std::uint64_t block) {
  const std::string name = family_.index["channel"];
  for (const auto& [channel, chain] : family_.chains) {
    channels_[channel]->CommitTo(channel == name ? block : chain.blocks.size() - 1);
  }
}

std::unique_ptr<RecordedNetwork::Attempt> RecordedNetwork::Begin(const RecordedCase& recorded,
                                                                 const RecordedAnswer& expected, bool is_newer) {
  RecordedPeer& peer = *peers_.at(recorded.about["peer"]);
  const std::string message = expected.answer.value("message", "");
  auto attempt = std::make_unique<Attempt>(
      Attempt{.recorded = recorded,
              .expected = expected,
              .peer = peer,
              .transaction_id = recorded.about["tx_id"],
              .conversation = PlayedConversation(expected.messages, recorded.proposal,
                                                 message.ends_with("stream terminated"), HasMaps(recorded)),
              .result = std::nullopt,
              .running = {}});
  services::ProposalService& service = is_newer ? *peer.newer_service : *peer.older_service;
  // The same is still running, and its chaincode silent.
  if (message.ends_with(" exists")) {
    attempt->running.push_back(
        service.Ask(base::Bytes(recorded.proposal), /*is_evaluation=*/false, {}, [](const base::UnaryResult&) {}));
  } else {
    peer.players.Add(attempt->transaction_id, attempt->conversation);
  }
  const auto keep = [&result = attempt->result](base::UnaryResult answer) { result = std::move(answer); };
  std::shared_ptr<AdmittedCall> call;
  if (admission_) {
    call = std::make_shared<AdmittedCall>(*admission_, base::ClientPath{0, 0, attempts_++ % 2},
                                          AdmittedCall::Kind::kNew, recorded.proposal.size());
    attempt->running.emplace_back([call] {});
  }
  attempt->running.push_back(service.Ask(base::Bytes(recorded.proposal), only_evaluates_, call, keep));
  return attempt;
}

std::string RecordedNetwork::End(Attempt& attempt) {
  const base::Gauge& waiting = world_.metrics.GetGauge("grapevine_admission_waiting_calls", "", {{"resource", "turn"}});
  const auto has_result = [&] {
    most_waiting_ = std::max(most_waiting_, waiting.value());
    return attempt.result.has_value();
  };
  const bool is_answered = world_.scheduler.RunUntil(has_result, std::chrono::minutes(10));
  attempt.peer.players.Remove(attempt.transaction_id);
  std::string difference = attempt.conversation.Difference();
  if (difference.empty()) difference = is_answered ? Compare(attempt) : "there is no answer";
  return difference;
}

std::string RecordedNetwork::Replay(const RecordedCase& recorded) {
  CommitTo(recorded.after_block());
  if (const auto time = TimeOf(recorded)) world_.SetClock(*time);
  std::string difference;
  if (!recorded.newer_is_wrong() && !recorded.is_answered_as_older())
    difference = End(*Begin(recorded, recorded.newer, true));
  if (!difference.empty() || !recorded.older) return difference;
  difference = End(*Begin(recorded, *recorded.older, false));
  return difference.empty() ? difference : "as with 2.5.15: " + difference;
}

std::string RecordedNetwork::ReplayTogether(const std::vector<const RecordedCase*>& cases) {
  if (cases.empty()) return {};
  CommitTo(cases.front()->after_block());
  if (const auto time = TimeOf(*cases.front())) world_.SetClock(*time);
  std::vector<std::unique_ptr<Attempt>> attempts;
  for (const RecordedCase* recorded : cases) attempts.push_back(Begin(*recorded, recorded->newer, true));
  for (const auto& attempt : attempts) {
    const std::string difference = End(*attempt);
    if (!difference.empty()) return attempt->recorded.name + ": " + difference;
  }
  return {};
}

base::Handle RecordedNetwork::Sleep(const RecordedCase& recorded,
                                    std::move_only_function<void(base::UnaryResult)> done) {
  CommitTo(recorded.after_block());
  if (const auto time = TimeOf(recorded)) world_.SetClock(*time);
  return peers_.at(recorded.about["peer"])->newer->Process(base::Bytes(recorded.proposal), std::move(done));
}

// ---- Answers

std::string RecordedNetwork::Compare(const Attempt& attempt) {
  const nlohmann::json& answer = attempt.expected.answer;
  const base::UnaryResult& result = *attempt.result;
  if (answer.contains("grpc_code") || !result.status.ok()) {
    const std::string wanted =
        fmt::format("{}: {}", answer.value("grpc_code", 0), NormalText(answer.value("message", "")));
    const std::string got =
        fmt::format("{}: {}", static_cast<int>(result.status.code), NormalText(result.status.message));
    return wanted == got ? "" : fmt::format("recorded is gRPC status {}, here it is {}", wanted, got);
  }
  protos::ProposalResponse wanted;
  protos::ProposalResponse got;
  if (!wanted.ParseFromString(attempt.expected.response)) throw std::runtime_error("a recorded response is malformed");
  if (!got.ParseFromString(result.response.ToString())) return "the response does not decode";
  // An evaluation distributes nothing, so it succeeds where Fabric found too few peers for a private set.
  if (only_evaluates_ && wanted.response().message().contains("failed to distribute private collection")) {
    wanted.mutable_response()->Clear();
    wanted.mutable_response()->set_status(kSucceeded);
  }
  const bool has_maps = HasMaps(attempt.recorded);
  std::string difference =
      FindDifference("response", wanted.response().SerializeAsString(), got.response().SerializeAsString(), has_maps);
  if (difference.empty() && only_evaluates_) {
    if (got.has_endorsement()) return "it is endorsed";
    // The gateway tells a chaincode's error from a peer's by the payload.
    if (wanted.response().status() >= kFirstFailure && wanted.payload().empty() != got.payload().empty()) {
      return "the payload is not there or missing as recorded";
    }
    return attempt.peer.others.Take(attempt.transaction_id).sets.empty() ? "" : "its private sets are distributed";
  }
  if (difference.empty()) difference = FindDifference("payload", wanted.payload(), got.payload(), has_maps);
  if (difference.empty()) {
    difference =
        FindDifference("interest", wanted.interest().SerializeAsString(), got.interest().SerializeAsString(), true);
  }
  if (!difference.empty()) return difference;
  if (wanted.version() != got.version()) return fmt::format("the version is {}", got.version());
  if (wanted.has_endorsement() != got.has_endorsement()) {
    return got.has_endorsement() ? "it is endorsed" : "it is not endorsed";
  }
  const msp::LocalMsp& local = attempt.peer.local;
  const std::string& endorser = got.endorsement().endorser();
  if (got.has_endorsement() && (endorser != local.serialized_identity.view() ||
                                !local.identity->Verify(got.payload() + endorser, got.endorsement().signature()))) {
    return "the signature is wrong";
  }
  return ComparePrivateSets(attempt);
}

std::string RecordedNetwork::ComparePrivateSets(const Attempt& attempt) {
  const GivenPeers::Given given = attempt.peer.others.Take(attempt.transaction_id);
  // Who fails gives nothing to others, where Fabric's peers do.
  const bool has_failed = attempt.expected.answer.value("status", 0) >= kFirstFailure && given.sets.empty();
  if (has_failed) return {};
  transientstore::TxPvtReadWriteSetWithConfigInfo got;
  for (const DistributedSet& set : given.sets) {
    got.set_endorsed_at(given.height);
    auto& of = *got.mutable_pvt_rwset()->mutable_ns_pvt_rwset();
    if (of.empty() || of.rbegin()->namespace_() != set.chaincode) of.Add()->set_namespace_(set.chaincode);
    auto& added = *of.rbegin()->add_collection_pvt_rwset();
    added.set_collection_name(set.collection);
    added.set_rwset(set.rwset);
    (*got.mutable_collection_configs())[set.chaincode].MergeFromString(set.collection_config);
  }
  return FindDifference("private sets", attempt.recorded.private_sets, got.SerializeAsString(), true);
}

}  // namespace grapevine::endorsement::testing
