#include "dev/first_calls.h"

#include <charconv>

#include "dev/adopted_lifecycle.h"
#include "dev/dev_files.h"
#include "os/read_file.h"
#include "validation/validation_code.h"

namespace grapevine::tools {

using base::Result;

namespace {

Result<void> SubmitFirstCall(const DevWorld& world, const DevDefinition& chaincode, std::size_t index) {
  const DevCall& call = chaincode.calls[index];
  const DevNode& peer = world.plan.PeerFor(call.msp_id, world.plan.channel(chaincode.channel));
  const auto client =
      PeerClient::Connect(world.waiter, world.workers,
                          DevProfile(world.layout, world.plan, peer, world.plan.organization(call.msp_id), call.user));
  if (!client) return std::unexpected(client.error());
  GRAPEVINE_ASSIGN(const auto& committed, (*client)->Submit({.channel = chaincode.channel,
                                                             .chaincode = chaincode.name,
                                                             .arguments = call.arguments,
                                                             .is_init = chaincode.is_init_required && index == 0}));
  if (committed.code == 0) return {};
  return base::Fail(base::ErrorCode::kInvalid, "it is invalid in block {}: {}", committed.block,
                    validation::CodeName(static_cast<std::uint8_t>(committed.code)));
}

// The file has the number of calls that were made.
std::string FirstCallsFile(const DevWorld& world, const DevDefinition& chaincode) {
  return fmt::format("{}/{}/{}.calls", world.layout.definitions(), chaincode.channel, chaincode.name);
}

}  // namespace

Result<void> SkipInheritedFirstCalls(const DevWorld& world, const std::string& channel, const AdoptedLifecycle& real) {
  for (const DevDefinition& chaincode : world.plan.chaincodes) {
    if (chaincode.calls.empty() || chaincode.channel != channel ||
        !real.FindCommitted(chaincode.name).value_or(std::nullopt))
      continue;
    world.Say(fmt::format("The snapshot has chaincode {} already, so its first calls are left out", chaincode.name));
    GRAPEVINE_TRY(PutFile(FirstCallsFile(world, chaincode), fmt::format("{}\n", chaincode.calls.size())));
  }
  return {};
}

Result<void> MakeFirstCalls(const DevWorld& world, DevNodes& nodes, const DevDefinition& chaincode) {
  const std::string file = FirstCallsFile(world, chaincode);
  const std::string text = runtime::ReadTextFile(file, "the number of first calls").value_or("0");
  std::size_t made = 0;
  std::from_chars(text.data(), text.data() + text.size(), made);
  for (; made < chaincode.calls.size(); ++made) {
    const std::string call =
        fmt::format("call {} of chaincode {} ({})", made + 1, chaincode.name, chaincode.calls[made].arguments.front());
    const base::Handle notes = NoteWhileWaiting(world.waiter.loop(), [&] { world.Say("Waiting for " + call); });
    const base::Handle hurry = nodes.Hurry();
    if (auto done = SubmitFirstCall(world, chaincode, made); !done) {
      return base::Fail(
          done.error().code,
          "{}: {} has failed: {}; if an interrupted start has made it already, --fresh begins a new chain",
          chaincode.place, call, done.error().message);
    }
    GRAPEVINE_TRY(PutFile(file, fmt::format("{}\n", made + 1)));
  }
  return {};
}

}  // namespace grapevine::tools
