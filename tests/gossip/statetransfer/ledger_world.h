// A TransferWorld whose node has a ledger, and a log that the test reads.
#pragma once

#include "ledger/ledger.h"
#include "simulation/simulated_block.h"
#include "simulation/simulated_disk.h"
#include "statetransfer/transfer_world.h"
#include "support/kept_log.h"

namespace grapevine::statetransfer {

class LedgerTransferWorld : public TransferWorld {
 protected:
  // Opens the ledger at the first call.
  void GrowLedger(std::uint64_t height) {
    if (ledger_ == nullptr) {
      ledger_ = ledger::Ledger::Open(node_->host().environment(), disk_, *index_, {"chain", kChannel, {}, {}}).value();
    }
    for (std::uint64_t number = ledger_->height(); number < height; ++number) {
      const base::Bytes block =
          simulation::MakeBlock(authority_, node_->identity(), kChannel, number, previous_hash_, {"x"});
      previous_hash_ = msp::ParseBlock(block)->header.Hash().ToString();
      ledger_->Commit(block, [](const base::Result<void>&) {}).Detach();
    }
    EXPECT_TRUE(RunUntil([&] { return ledger_->height() == height; }, 1s));
  }

  base::Environment LoggingEnvironment() {
    base::Environment environment = node_->host().environment();
    environment.log = log_.logger();
    return environment;
  }

  std::uint64_t Counted(const std::string& name) {
    return node_->host().metrics().CounterValue("gossip_statetransfer_" + name, {{"channel", kChannel}});
  }

  testing::KeptLog log_;
  simulation::SimulatedDisk disk_;
  std::unique_ptr<base::KeyValueIndex> index_ = disk_.OpenIndex("index").value();
  std::unique_ptr<ledger::Ledger> ledger_;
  std::string previous_hash_;
};

}  // namespace grapevine::statetransfer
