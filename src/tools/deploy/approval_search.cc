#include "deploy/approval_search.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "client/decoding/transaction_report.h"
#include "client/remote_blocks.h"
#include "crypto/hash.h"
#include "msp/serialized_identity.h"
#include "peer/collection.pb.h"
#include "validation/chaincode_definitions.h"
#include "validation/transaction.h"

namespace grapevine::tools {

namespace {

constexpr std::size_t kDefinitionDigestBytes = 16;
// Blocks arrive oldest first, so the search asks for ranges. Each is twice as long as the one before.
constexpr std::uint64_t kFirstSearchedRange = 8;
constexpr std::uint64_t kMaxSearchedRange = 512;

// Returns the definition as peers store it, which gives empty fields their defaults.
ChaincodeTerms StoredTermsOf(const ::lifecycle::ApproveChaincodeDefinitionForMyOrgArgs& sent) {
  ChaincodeTerms terms = DefaultTerms(sent.name());
  terms.set_sequence(sent.sequence());
  terms.set_version(sent.version());
  terms.set_init_required(sent.init_required());
  if (!sent.endorsement_plugin().empty()) terms.set_endorsement_plugin(sent.endorsement_plugin());
  if (!sent.validation_plugin().empty()) terms.set_validation_plugin(sent.validation_plugin());
  if (!sent.validation_parameter().empty()) terms.set_validation_parameter(sent.validation_parameter());
  protos::CollectionConfigPackage collections;
  collections.ParseFromString(sent.collections());
  terms.set_collections(collections.SerializeAsString());
  return terms;
}

}  // namespace

std::string DefinitionDigest(const ChaincodeTerms& terms) {
  return base::ToHex(crypto::Sha256(terms.SerializeAsString()).view().substr(0, kDefinitionDigestBytes));
}

std::set<std::string> ListPossibleApprovers(const LifecycleClient::Readiness& readiness) {
  std::set<std::string> msp_ids;
  for (const auto& [msp_id, has_approved] : readiness.approvals) {
    if (has_approved || !readiness.reports_mismatches || readiness.mismatches.contains(msp_id)) msp_ids.insert(msp_id);
  }
  return msp_ids;
}

bool CollectApprovals(const ledger::BlockView& block, const std::string& name, std::int64_t sequence,
                      ApprovalsById& approvals) {
  const base::ByteView codes =
      block.metadata.size() > ledger::kTransactionsFilterSlot ? block.metadata[ledger::kTransactionsFilterSlot] : "";
  bool commits_earlier = false;
  for (std::size_t i = 0; i < std::min(block.transactions.size(), codes.size()); ++i) {
    if (codes[i] != 0) continue;
    const validation::Transaction transaction = validation::ParseTransaction(block.transactions[i]);
    if (!transaction.chaincode || transaction.chaincode->name != validation::kLifecycleNamespace) continue;
    const std::vector<std::string> words = ArgumentsOf(transaction);
    ::lifecycle::ApproveChaincodeDefinitionForMyOrgArgs sent;  // A commit has the same fields, but no source.
    if (words.size() != 2 || !sent.ParseFromString(words[1]) || sent.name() != name) continue;
    if (words[0] == "CommitChaincodeDefinition" && sent.sequence() < sequence) commits_earlier = true;
    const auto creator = msp::ParseSerializedIdentity(transaction.creator);
    if (words[0] != "ApproveChaincodeDefinitionForMyOrg" || sent.sequence() != sequence || !creator) continue;
    approvals[creator->msp_id] = {StoredTermsOf(sent), sent.source().local_package().package_id()};
  }
  return commits_earlier;
}

base::Result<void> ApprovalSearch::Search(PeerClient& peer, const std::set<std::string>& wanted, base::Duration limit,
                                          ApprovalsById& found) {
  const runtime::EventLoop& loop = peer.connection().waiter().loop();
  const base::SteadyTime deadline = loop.Now() + limit;
  const RemoteBlocks blocks(peer, channel_);
  GRAPEVINE_ASSIGN(const auto& info, blocks.ReadInfo());
  GRAPEVINE_ASSIGN(const auto& first, height_ == 0 ? blocks.FindFirstBlock() : height_);
  const bool lacks_blocks = std::exchange(height_, info.height) < first;
  std::uint64_t size = kFirstSearchedRange;
  for (std::uint64_t end = info.height; end > first; size = std::min(2 * size, kMaxSearchedRange)) {
    const std::uint64_t begin = end - std::min(size, end - first);
    ApprovalsById in_range;
    bool is_last = false;
    const auto visit = [&](const RemoteBlock& block) -> base::Result<bool> {
      if (CollectApprovals(block.view, name_, sequence_, in_range)) is_last = true;
      if (loop.Now() < deadline) return true;
      return base::Fail(base::ErrorCode::kTimeout, "only the newest {} blocks were read in {} s", info.height - end,
                        limit / std::chrono::seconds(1));
    };
    GRAPEVINE_TRY(blocks.ReadRange({.first = begin, .last = end - 1}, visit));
    found.merge(in_range);
    if (is_last || std::ranges::all_of(wanted, [&](const std::string& id) { return found.contains(id); })) return {};
    end = begin;
  }
  if (!lacks_blocks) return {};
  return base::Fail(base::ErrorCode::kNotFound, "the peer has no blocks before {}", first);
}

base::Result<void> ApprovalSearch::Update(PeerClient& peer, const std::set<std::string>& wanted, base::Duration limit) {
  if (wanted.empty()) return {};
  const std::uint64_t known_height = height_;
  ApprovalsById found;
  auto searched = Search(peer, wanted, limit, found);
  if (!searched && searched.error().code == base::ErrorCode::kUnavailable) {
    height_ = known_height;
    return searched;
  }
  // The blocks that were not read may have replaced what is known.
  if (searched) found.merge(approvals_);
  if (!searched) gap_ = searched.error().message;
  approvals_ = std::move(found);
  return {};
}

}  // namespace grapevine::tools
