// Finds the approvals of a chaincode's sequence in a peer's blocks. A peer's lifecycle only tells whether another
// organisation's approval equals a given definition, but the transaction has the definition and the package.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "client/lifecycle_client.h"
#include "ledger/block.h"

namespace grapevine::tools {

using ApprovalsById = std::map<std::string, LifecycleClient::Approved>;  // The keys are MSP ids.

// Returns 32 hexadecimal digits that name a definition, with its sequence.
std::string DefinitionDigest(const ChaincodeTerms& terms);

// Returns the organisations that have approved any definition. If the peer cannot tell, it returns all of them.
std::set<std::string> ListPossibleApprovers(const LifecycleClient::Readiness& readiness);

// Puts the block's valid approvals of this sequence into `approvals`. Returns true if the block commits an earlier
// sequence, so that no older block can have one.
bool CollectApprovals(const ledger::BlockView& block, const std::string& name, std::int64_t sequence,
                      ApprovalsById& approvals);

// Reads from the newest block backwards, and remembers what it has read. Calls block as those of PeerClient.
class ApprovalSearch {
 public:
  static constexpr std::chrono::seconds kDefaultLimit{20};

  ApprovalSearch(std::string channel, std::string name, std::int64_t sequence)
      : channel_(std::move(channel)), name_(std::move(name)), sequence_(sequence) {}

  // Reads the blocks that have come since the last call, until it has an approval of each of `wanted`, or for `limit`.
  // Only a peer that is unavailable is an error, which changes nothing here; any other failure leaves a gap.
  base::Result<void> Update(PeerClient& peer, const std::set<std::string>& wanted, base::Duration limit);

  // Returns the newest approval of each organisation, as far as it was found.
  const ApprovalsById& approvals() const { return approvals_; }
  // Returns why blocks that may have a wanted approval were not read, or an empty text.
  const std::string& gap() const { return gap_; }

 private:
  base::Result<void> Search(PeerClient& peer, const std::set<std::string>& wanted, base::Duration limit,
                            ApprovalsById& found);

  std::string channel_;
  std::string name_;
  std::int64_t sequence_;
  std::uint64_t height_ = 0;  // No block below it is read again.
  ApprovalsById approvals_;
  std::string gap_;
};

}  // namespace grapevine::tools
