#include "endorsement/private_wait.h"

#include <cstdint>
#include <utility>

#include "endorsement/admission.h"

namespace grapevine::endorsement {

NeededSets SetsOfQuery(const Scope& scope, std::string chaincode, std::string collection) {
  return {.chaincode = std::move(chaincode),
          .collection = std::move(collection),
          .first = {},
          .last = {scope.simulation->state().height() - 1, UINT64_MAX},
          .is_query = true};
}

void ReadWhenStored(const EndorserContext& context, const Scope& scope, const NeededSets& sets, base::Handle& wait,
                    const PrivateSetSink::Awaited& begin) {
  if (!context.executes()) return begin({});
  auto waiting = context.parts.private_sets->AwaitSets(scope.config->channel_id(), sets, begin);
  if (!waiting) return begin(std::unexpected(waiting.error()));
  if (!*waiting) return begin({});
  wait = std::move(**waiting);
  if (const auto call = scope.FindCall()) call->EndTurn();
}

}  // namespace grapevine::endorsement
