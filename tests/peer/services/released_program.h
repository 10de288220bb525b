// What programs do that were written against the installed headers of 1fe1f001. This file compiles with those, too.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/applications/followed_channel.h"
#include "node/blocks/ledger_writer.h"
#include "node/judged_chain.h"
#include "services/judged_state.h"

namespace grapevine::released {

inline std::unique_ptr<node::LedgerWriter> MakeWriter(const base::Environment& environment, ledger::Ledger& ledger,
                                                      std::vector<std::uint64_t>& written) {
  return std::make_unique<node::LedgerWriter>(
      environment, ledger,
      node::LedgerWriterConfig{
          .channel = "mychannel", .first_retry = std::chrono::minutes(1), .last_retry = std::chrono::minutes(1)},
      [&written](std::uint64_t number, const base::Bytes&) { written.push_back(number); });
}

inline services::StateJob CountChanges(const std::string& chaincode, const std::string& key) {
  return [=](const services::StateView& state) -> base::Result<base::Bytes> {
    const auto history = state.ReadHistory(chaincode, key);
    if (!history) return std::unexpected(history.error());
    return base::Bytes(std::to_string(history->changes.size()));
  };
}

inline services::StateJob ReadPrivate(const std::string& chaincode, const std::string& collection,
                                      const std::string& key) {
  return [=](const services::StateView& state) -> base::Result<base::Bytes> {
    const base::Result<std::optional<std::string>> value = state.ReadPrivate(chaincode, collection, key);
    if (!value) return std::unexpected(value.error());
    return base::Bytes(value->value_or("no such key"));
  };
}

inline services::StateJob ListPrivate(const std::string& chaincode, const std::string& collection,
                                      const std::string& end) {
  return [=](const services::StateView& state) -> base::Result<base::Bytes> {
    const auto keys = state.ListPrivate(chaincode, collection, "", end);
    if (!keys) return std::unexpected(keys.error());
    std::string text;
    for (const std::string& key : *keys) text += key + ";";
    return base::Bytes(std::move(text));
  };
}

inline std::unique_ptr<privatedata::CommittedChain> MakeChain(const follower::Follower& follower) {
  return std::make_unique<node::JudgedChain>(follower.blocks(), follower.first_block());
}

}  // namespace grapevine::released
