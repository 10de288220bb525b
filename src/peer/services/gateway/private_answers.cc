#include "services/gateway/private_answers.h"

#include <fmt/format.h>

#include <algorithm>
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

}  // namespace

bool CanVouchFor(const Member& peer, const ChannelPeers& peers, const ProposalRequest& request) {
  if (endorsement::IsSystemChaincode(request.chaincode)) return true;
  if (!IsOwnOrNamed(peer.organization, peers, request)) return false;
  const auto is_better = [&](const RankedPeer& other) {
    return other.has_chaincode && other.member->organization == peer.organization && IsGrapevine(*other.member);
  };
  return IsGrapevine(peer) || (!is_better(peers.self) && std::ranges::none_of(peers.Of(peer.organization), is_better));
}

void DiscardIfUnvouched(EndorserAnswer& answer, const Member& peer, const ChannelPeers& peers,
                        const ProposalRequest& request) {
  if (CanVouchFor(peer, peers, request) || !MayHaveQueriedCollection(answer.payload)) return;
  const std::string remedy =
      IsOwnOrNamed(peer.organization, peers, request)
          ? fmt::format("no Grapevine peer of {} that runs the chaincode has answered", peer.organization)
          : "run the chaincode at a peer of this organisation, or name a member of the collection in the call";
  answer = {.status = {.code = base::StatusCode::kUnavailable,
                       .message = fmt::format("the answer of {} is discarded, because it may lack private data: {}",
                                              peer.endpoint, remedy),
                       .details = {}},
            .refusal = endorsement::QueryRefusal::kUnvouched};
}

}  // namespace grapevine::services
