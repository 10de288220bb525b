// The sinks of released programs wait for all private data of a height, and then check a query's collection.
#include "endorsement/private_set_sink.h"

#include <utility>

namespace grapevine::endorsement {

base::Result<std::optional<base::Handle>> PrivateSetSink::AwaitSets(const std::string& channel, const NeededSets& sets,
                                                                    Awaited done) {
  const std::uint64_t height = sets.last.block + 1;
  const auto check = [this, channel, height, sets] {
    return sets.is_query ? CheckComplete(channel, height, sets.chaincode, sets.collection) : base::Result<void>();
  };
  auto waiting = AwaitCommitted(channel, height, [check, done = std::move(done)] { done(check()); });
  if (waiting) return waiting;
  if (auto complete = check(); !complete) return std::unexpected(complete.error());
  return std::nullopt;
}

}  // namespace grapevine::endorsement
