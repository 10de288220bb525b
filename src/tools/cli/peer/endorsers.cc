#include "cli/peer/endorsers.h"

#include <fmt/format.h>

#include <utility>

#include "base/grpc_methods.h"
#include "cli/peer/connection_profile.h"
#include "cli/peer/go_format.h"
#include "client/user_files.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

Result<std::vector<PeerTarget>> EndorsersOfFlags(const PeerSession& session) {
  const ParsedCommand& flags = session.flags();
  const std::vector<std::string> addresses = flags.Strings("peerAddresses");
  std::vector<std::string> roots = flags.Strings("tlsRootCertFiles");
  if (session.has_peer_tls() && roots.size() != addresses.size()) {
    return Fail(ErrorCode::kInvalid,
                "number of peer addresses ({}) does not match the number of TLS root cert files ({})", addresses.size(),
                roots.size());
  }
  roots.resize(addresses.size());
  std::vector<PeerTarget> targets;
  for (std::size_t i = 0; i < addresses.size(); ++i)
    targets.push_back({.address = addresses[i], .root_file = roots[i]});
  return targets;
}

Result<std::vector<PeerTarget>> ChooseEndorsers(const PeerSession& session, bool has_transient_data) {
  const std::string path = session.flags().String("connectionProfile");
  if (path.empty()) return EndorsersOfFlags(session);
  auto text = ReadUserFile(path, runtime::kTextFile);
  if (!text) return base::Wrap(text.error(), "error reading connection profile");
  GRAPEVINE_ASSIGN(auto&& profile,
                   ReadConnectionProfile(std::move(*text), session.channel(), session.flags().String("targetPeer")));
  if (!profile.chosen.empty()) return std::move(profile.chosen);
  if (session.channel().empty()) {
    return Fail(ErrorCode::kInvalid,
                "--targetPeer must be specified for channel-less operation using connection profile");
  }
  // Only `peer chaincode` goes on with the other flags.
  if (session.flags().path().contains("lifecycle")) {
    return Fail(ErrorCode::kInvalid, "'{}' has no endorsing peer of channel {}", path, session.channel());
  }
  auto targets = EndorsersOfFlags(session);
  if (!targets || !has_transient_data) return targets;
  for (const PeerTarget& target : *targets) {
    if (profile.Names(session.AddressOf(target))) continue;
    return Fail(ErrorCode::kInvalid,
                "'{}' lists no peer for channel {} and none at {}, so the transient data is not sent there; add the "
                "channel's peers to the profile, or leave --connectionProfile out",
                path, session.channel(), session.AddressOf(target));
  }
  return targets;
}

}  // namespace

std::vector<PeerFlag> WithEndorserFlags(std::vector<PeerFlag> flags) {
  flags.insert(
      flags.end(),
      {{"peerAddresses", 0, FlagKind::kStrings, "host:port of a peer, in place of CORE_PEER_ADDRESS"},
       {"tlsRootCertFiles", 0, FlagKind::kStrings, "PEM file with the TLS authority, one for each of --peerAddresses"},
       {"connectionProfile", 0, FlagKind::kString, "Connection profile that names the peers"}});
  return flags;
}

Result<Endorsers> Endorsers::Connect(PeerSession& session, Count count, bool has_transient_data) {
  const std::string_view command = session.flags().command().name;
  auto targets = ChooseEndorsers(session, has_transient_data);
  if (targets && count == Count::kOne && targets->size() > 1) {
    targets = Fail(ErrorCode::kInvalid, "'{}' command supports one peer. {} peers provided", command, targets->size());
  }
  if (!targets) return base::Wrap(targets.error(), "failed to validate peer connection parameters");
  Endorsers endorsers(session);
  for (const PeerTarget& target : *targets) {
    auto peer = session.DialPeer(target, "endorser");
    if (!peer) return base::Wrap(peer.error(), "error getting endorser client for {}", command);
    endorsers.peers_.push_back(std::move(*peer));
  }
  return endorsers;
}

Result<Endorsed> Endorsers::ProposeTo(std::size_t count, const ChaincodeRequest& request) const {
  Endorsed endorsed;
  GRAPEVINE_ASSIGN(endorsed.transaction_id, session_->user().MakeProposal(request, {}, endorsed.proposal));
  const base::Bytes proposal(endorsed.proposal.SerializeAsString());
  std::vector<base::UnaryResult> results(count);
  std::size_t answered = 0;
  std::vector<base::Handle> calls;
  for (std::size_t i = 0; i < count; ++i) {
    calls.push_back(
        peers_[i]->connection().Unary(methods::kProcessProposal, proposal, {}, [&, i](base::UnaryResult result) {
          results[i] = std::move(result);
          ++answered;
        }));
  }
  // An installation takes as long as its build. Keepalive ends the wait for a peer that is gone.
  GRAPEVINE_TRY(session_->waiter().Until([&] { return answered == count; }, Waiter::kForever, "the peers"));
  for (std::size_t i = 0; i < count; ++i) {
    if (!results[i].status.ok()) return Fail(ErrorCode::kUnavailable, "{}", GoText(results[i].status));
    if (!endorsed.responses.emplace_back().ParseFromString(results[i].response.ToString())) {
      return Fail(ErrorCode::kInvalid, "the answer of {} cannot be read", peers_[i]->address());
    }
  }
  return endorsed;
}

Result<Endorsed> Endorsers::Propose(const ChaincodeRequest& request) const { return ProposeTo(peers_.size(), request); }

Result<protos::Response> Endorsers::Ask(const ChaincodeRequest& request, std::string_view refusal) const {
  auto endorsed = ProposeTo(1, request);
  if (!endorsed) return base::Wrap(endorsed.error(), "failed to endorse proposal");
  protos::Response& response = *endorsed->responses.front().mutable_response();
  if (response.status() == common::SUCCESS) return std::move(response);
  return Fail(ErrorCode::kInvalid, "{}", fmt::format(fmt::runtime(refusal), response.status(), response.message()));
}

Result<protos::Response> AskOnePeer(PeerSession& session, const ChaincodeRequest& request, std::string_view refusal) {
  GRAPEVINE_ASSIGN(const auto& peer, Endorsers::Connect(session, Endorsers::Count::kOne));
  return peer.Ask(request, refusal);
}

}  // namespace grapevine::tools
