#include "privatedata/gathering/gatherer.h"

namespace grapevine::privatedata {

base::Result<void> Gatherer::LookAgain(CommittedChain& chain, const std::string& tx_id) {
  const auto gathered = LookAgain(chain, tx_id, {});
  return gathered ? base::Result<void>() : std::unexpected(gathered.error());
}

}  // namespace grapevine::privatedata
