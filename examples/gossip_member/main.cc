// Joins the gossip of a Fabric channel, without a ledger, and prints its members, their heights and chaincodes, its
// leader and its newest blocks.
// docs/reference/embedding.md explains the arguments.
#include <cstdio>

#include "embedding/gossip_member.h"
#include "os/event_loop.h"
#include "os/worker_pool.h"

int main(int argc, char** argv) {
  if (argc != 6) return std::fputs("gossip_member MSP_ID PEER_FOLDER CONFIG_BLOCK LISTEN BOOTSTRAP\n", stderr), 2;
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  grapevine::runtime::EventLoop loop;               // All callbacks run here.
  grapevine::runtime::WorkerPool workers(loop, 2);  // These threads sign and verify.

  grapevine::embedding::GossipMemberOptions options{.msp_id = argv[1],
                                                    .peer_folder = argv[2],
                                                    .config_block_file = argv[3],
                                                    .address = argv[4],
                                                    .bootstrap = {argv[5]},
                                                    .is_listed = true};
  options.on_members = [](const auto& members) {
    fmt::print("members:");
    for (const auto& peer : members) fmt::print(" {} ({})", peer.endpoint, peer.organization);
    fmt::print("\n");
  };
  options.on_states = [](const auto& members) {
    for (const auto& member : members) {
      fmt::print("{}: height {}, chaincodes:", member.peer.endpoint, member.properties.ledger_height);
      for (const auto& chaincode : member.properties.chaincodes) fmt::print(" {:?}", chaincode.name);
      fmt::print("\n");
    }
  };
  options.on_leader = [](const auto* leader) { fmt::print("leader: {}\n", leader ? leader->endpoint : "none"); };
  options.on_block = [](std::uint64_t number, const auto& block) {
    fmt::print("block {}: {} transactions\n", number, block.view()->transactions.size());
  };
  options.on_left = [&](const auto&) { loop.Stop(); };  // The log has the reason.

  const auto member = grapevine::embedding::GossipMember::Open(loop, workers, options);
  if (member) {
    loop.Run();
  } else {
    fmt::print(stderr, "error: {}\n", member.error().message);
  }
  return 1;
}
