#include "services/gateway/private_answers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <string>

#include "endorsement/system_chaincode.h"
#include "ledger/varint.h"
#include "services/gateway/peer_choice.h"
#include "state/read_write_set.h"
#include "validation/chaincode_definitions.h"

namespace grapevine::services {

namespace {

// Any use of a collection, also of an implicit one, reads the key of the chaincode's definition with this end.
constexpr base::ByteView kCollectionsKeyEnd = "/Collections";

// A transaction that writes has made no such query.
bool MayHaveQueriedCollection(base::ByteView payload) {
  const base::ByteView encoded = ledger::BytesField(ledger::BytesField(payload, 2), 1);
  if (!encoded.contains(kCollectionsKeyEnd)) return false;
  const auto results = state::ParseReadWriteSet(encoded);
  if (!results) return true;
  const auto writes = [](const auto& set) { return !set.writes.empty() || !set.metadata_writes.empty(); };
  const auto is_collections = [](const state::KeyRead& read) { return read.key.ends_with(kCollectionsKeyEnd); };
  bool uses_collection = false;
  for (const state::NamespaceSet& name_space : results->namespaces) {
    if (writes(name_space) || std::ranges::any_of(name_space.collections, writes)) return false;
    if (name_space.name == validation::kLifecycleNamespace)
      uses_collection = std::ranges::any_of(name_space.reads, is_collections);
  }
  return uses_collection;
}

bool IsOwnOrNamed(const std::string& organization, const ChannelPeers& peers, const ProposalRequest& request) {
  return organization == peers.self.member->organization || request.Names(organization);
}

base::Status Discarded(const Member& peer, bool is_own_or_named) {
  const std::string remedy =
      is_own_or_named
          ? fmt::format("no Grapevine peer of {} that runs the chaincode has answered", peer.organization)
          : "run the chaincode at a peer of this organisation, or name a member of the collection in the call";
  return {.code = base::StatusCode::kUnavailable,
          .message =
              fmt::format("the answer of {} is discarded, because it may lack private data: {}", peer.endpoint, remedy),
          .details = {}};
}

}  // namespace

bool RunsAtGrapevine(const std::string& organization, const ChannelPeers& peers) {
  const auto runs_it = [&](const RankedPeer& peer) {
    return peer.has_chaincode && peer.member->organization == organization && IsGrapevine(*peer.member);
  };
  return runs_it(peers.self) || std::ranges::any_of(peers.Of(organization), runs_it);
}

bool CanVouchFor(const Member& peer, const ChannelPeers& peers, const ProposalRequest& request) {
  if (endorsement::IsSystemChaincode(request.chaincode)) return true;
  return IsOwnOrNamed(peer.organization, peers, request) &&
         (IsGrapevine(peer) || !RunsAtGrapevine(peer.organization, peers));
}

void DiscardIfUnvouched(EndorserAnswer& answer, const Member& peer, const ChannelPeers& peers,
                        const ProposalRequest& request) {
  if (CanVouchFor(peer, peers, request) || !MayHaveQueriedCollection(answer.payload)) return;
  answer = {.status = Discarded(peer, IsOwnOrNamed(peer.organization, peers, request)),
            .refusal = endorsement::QueryRefusal::kUnvouched};
}

base::Status CheckPreparedAnswer(base::ByteView response, const Member& sibling, const ChannelPeers& peers,
                                 const ProposalRequest& request) {
  if (endorsement::IsSystemChaincode(request.chaincode)) return {};
  const bool is_own_or_named = !request.organizations.empty() || peers.self.has_chaincode ||
                               std::ranges::any_of(peers.Of(sibling.organization), &RankedPeer::has_chaincode);
  if (is_own_or_named && CanVouchFor(sibling, peers, request)) return {};
  // The path leads through envelope, payload, transaction, action, the action's payload and the endorsed action.
  base::ByteView payload = response;
  for (const std::uint32_t field : {1U, 1U, 2U, 1U, 2U, 2U, 1U}) payload = ledger::BytesField(payload, field);
  return MayHaveQueriedCollection(payload) ? Discarded(sibling, is_own_or_named) : base::Status();
}

}  // namespace grapevine::services
