// The judged channel and its state in the forms that released programs use.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "follower/key_history.h"
#include "services/judged_channel.h"

namespace grapevine::services {

using JudgedState = follower::JudgedChannel;

// A view of the follower::JudgedState that a job of JudgedChannel::ReadState gets. It is valid during the job.
class StateView final : public state::StateReader {
 public:
  // The conversions are implicit, so that a job may take either type.
  StateView(const follower::JudgedState& state) : state_(state) {}
  operator const follower::JudgedState&() const { return state_; }

  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override {
    return state_.Get(name_space, key);
  }
  base::Result<void> Scan(
      base::ByteView name_space, base::ByteView start, base::ByteView end,
      const std::function<bool(base::ByteView key, const state::StoredValue&)>& visit) const override {
    return state_.Scan(name_space, start, end, visit);
  }
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t block) const override {
    return state_.ExpiringAt(block);
  }
  base::Result<validation::KeyHistory> ReadHistory(base::ByteView chaincode, base::ByteView key) const {
    return follower::ReadKeyHistory(state_, chaincode, key);
  }
  // Returns nothing if there is no such key; kUnavailable if there is one and this peer lacks its present value.
  base::Result<std::optional<std::string>> ReadPrivate(base::ByteView chaincode, base::ByteView collection,
                                                       base::ByteView key) const;
  // Lists the private keys whose values this peer holds, ascending, from `start` on and before `end`.
  base::Result<std::vector<std::string>> ListPrivate(base::ByteView chaincode, base::ByteView collection,
                                                     base::ByteView start, base::ByteView end) const;

 private:
  const follower::JudgedState& state_;
};

// Reads the world state and returns a serialised answer. It runs on a worker.
using StateJob = std::move_only_function<base::Result<base::Bytes>(const StateView& state)>;

}  // namespace grapevine::services
