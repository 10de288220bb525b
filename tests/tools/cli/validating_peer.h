// A real peer that validates a recorded chain, and the commands that ask it.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "admin/admin_service.h"
#include "cli/command_line.h"
#include "cli/commands.h"
#include "runtime/peer_world.h"

namespace grapevine::tools {

class ValidatingPeer : public ::testing::Test {
 protected:
  // Takes the place of the one before. `name` is its data folder.
  void Start(const std::string& name) {
    admin_.reset();
    peer_.reset();
    auto options = world_.Options(0, 0, name);
    options.configuration.relay_enabled = true;
    // The recorded network is gone: nobody is looked for where it was, and its private data is not awaited.
    options.configuration.private_data.pull_retry_threshold = {};
    options.hooks.configuration = [](const std::string&, node::AppliedConfiguration& applied) {
      applied.join.anchor_peers.clear();
      applied.orderers = {};
    };
    peer_ = world_.Start(std::move(options));
    admin_ = AdminService::Listen(world_.manual_time, *peer_, Socket(), "1.2.3").value();
  }
  void Read(const std::string& chain) {
    chain_ = testing::TestData() / "validation" / chain;
    index_ = nlohmann::json::parse(ContentOf(chain_ / "index.json"));
    height_ = index_["blocks"].size();
  }
  // Gives it the blocks of the chain up to `height`, and waits until they are validated.
  void Offer(std::uint64_t first, std::uint64_t height) {
    for (std::uint64_t number = first; number < height; ++number) {
      world_.Offer(*peer_, number, ContentOf(chain_ / "blocks" / (std::to_string(number) + ".block")));
    }
    const committer::Committer* committer = peer_->FindChannel("mychannel")->committer();
    ASSERT_TRUE(world_.AdvanceUntil([&] { return committer->height() == height; }))
        << committer->height() << ": " << committer->status().reason;
  }
  void Follow(const std::string& chain) {
    Read(chain);
    Start("peer");
    const auto joined = world_.Join(*peer_, ContentOf(chain_ / "genesis.block"));
    ASSERT_TRUE(joined) << joined.error().message;
    Offer(1, height_);
  }
  std::string Socket() const { return (world_.folder / "admin.sock").string(); }

  // In a thread of its own, while the peer runs in this one.
  Outcome Run(std::vector<std::string> arguments) {
    arguments.insert(arguments.end(), {"--socket", Socket()});
    std::optional<Outcome> outcome;
    const auto command = world_.workers.Run(
        base::WorkKind::kResolve,
        [arguments] {
          std::ostringstream out;
          std::ostringstream err;
          const int status = RunCommandLine({.version = "", .commit = ""}, arguments, out, err);
          return Outcome{.status = status, .out = out.str(), .err = err.str()};
        },
        [&](Outcome ended) { outcome = std::move(ended); });
    EXPECT_TRUE(world_.loop.RunUntil([&] { return outcome.has_value(); }, test::kDeadline));
    return outcome.value_or(Outcome{.status = -1, .out = "", .err = "no end"});
  }
  nlohmann::json RunJson(std::vector<std::string> arguments) {
    arguments.emplace_back("--json");
    const Outcome outcome = Run(std::move(arguments));
    EXPECT_EQ(outcome.status, 0) << outcome.err;
    return nlohmann::json::parse(outcome.out, nullptr, false);
  }
  const nlohmann::json& Recorded(std::size_t block, std::size_t transaction) const {
    return index_["blocks"][block]["transactions"][transaction];
  }
  std::string IdOf(std::size_t block, std::size_t transaction) const { return Recorded(block, transaction)["tx_id"]; }

  test::PeerWorld world_;
  std::unique_ptr<runtime::RealPeer> peer_;
  std::unique_ptr<AdminService> admin_;
  std::filesystem::path chain_;
  nlohmann::json index_;
  std::uint64_t height_ = 0;
};

}  // namespace grapevine::tools
