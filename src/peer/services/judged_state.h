// The interfaces through which released programs read the world state, or give the services a state of their own. The
// services themselves read follower::JudgedState. The definitions are in src/compat/services.
#pragma once

#include <concepts>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "follower/key_history.h"
#include "services/judged_channel.h"

namespace grapevine::services {

// The world state with the history of its keys. It is either a view of a follower::JudgedState, which it borrows, or a
// derived class that overrides Get, Scan, ExpiringAt, ReadHistory and ReadPrivate. All calls may block on the disk.
class StateView : public state::StateReader {
 public:
  // The conversions are implicit, so that a job may take either type.
  StateView(const follower::JudgedState& state) : state_(&state) {}
  operator const follower::JudgedState&() const { return *state_; }
  StateView(const StateView& other);
  StateView& operator=(const StateView& other);

  base::Result<std::optional<state::StoredValue>> Get(base::ByteView name_space, base::ByteView key) const override;
  base::Result<void> Scan(
      base::ByteView name_space, base::ByteView start, base::ByteView end,
      const std::function<bool(base::ByteView key, const state::StoredValue&)>& visit) const override;
  base::Result<std::vector<state::ExpiringKey>> ExpiringAt(std::uint64_t block) const override;
  // A long history is cut short.
  virtual base::Result<validation::KeyHistory> ReadHistory(base::ByteView chaincode, base::ByteView key) const;
  // Returns nothing if there is no such key; kUnavailable if there is one and this peer lacks its present value.
  virtual base::Result<std::optional<std::string>> ReadPrivate(base::ByteView chaincode, base::ByteView collection,
                                                               base::ByteView key) const;
  // Lists the private keys whose values this peer holds, ascending, from `start` on and before `end`. It fails with
  // kUnavailable in a derived class that does not override it.
  virtual base::Result<std::vector<std::string>> ListPrivate(base::ByteView chaincode, base::ByteView collection,
                                                             base::ByteView start, base::ByteView end) const;

  // These call the functions of follower::JudgedState. A derived class has no blocks for them.
  std::uint64_t height() const { return state_->height(); }
  std::uint64_t first_block() const { return state_->first_block(); }
  auto beginning() const { return state_->beginning(); }
  auto Freeze() const { return state_->Freeze(); }
  auto Read(std::uint64_t number) const { return state_->Read(number); }
  auto ReadBlock(std::uint64_t number) const { return state_->Read(number); }
  auto ReadByHash(base::ByteView header_hash) const { return state_->ReadByHash(header_hash); }
  auto ReadByTransactionId(base::ByteView id) const { return state_->ReadByTransactionId(id); }
  auto FindTransaction(base::ByteView id) const { return state_->FindTransaction(id); }
  auto HasTransaction(base::ByteView id) const { return state_->HasTransaction(id); }
  auto VersionsOf(const auto&... arguments) const { return state_->VersionsOf(arguments...); }
  auto ReadChanges(const auto&... arguments) const { return state_->ReadChanges(arguments...); }
  auto Chaincodes() const { return state_->Chaincodes(); }
  auto CollectionsFor(const auto&... arguments) const { return state_->CollectionsFor(arguments...); }
  auto KeyOf(const auto&... arguments) const { return state_->KeyOf(arguments...); }
  auto KeysOf(const auto&... arguments) const { return state_->KeysOf(arguments...); }
  bool IsPublic(std::uint64_t number) const { return state_->IsPublic(number); }
  auto ScanPrivate(const auto&... arguments) const { return state_->ScanPrivate(arguments...); }

 protected:
  StateView();

 private:
  std::unique_ptr<const follower::JudgedState> adapter_;  // reads from the derived class; null in a view
  const follower::JudgedState* state_;
};

// Reads the world state and returns a serialised answer. It runs on a worker.
using StateJob = std::move_only_function<base::Result<base::Bytes>(const StateView& state)>;

// The world state of a JudgedChannel, which lives as long as the channel. One executor.
class JudgedState {
 public:
  virtual ~JudgedState() = default;
  // Runs `job` on the state after the validated blocks, or after a few more. `done` runs as an event of its own;
  // destroying the handle suppresses it. kUnavailable while the state is not open.
  virtual base::Handle ReadState(StateJob job, Done<base::Bytes> done) = 0;
};

// node::FollowedChannel hides this ReadState behind the channel's, which takes any job.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Woverloaded-virtual"

// Offers the state of a channel that has one as a JudgedState. It borrows the channel.
class ChannelState : public JudgedState {
 public:
  explicit ChannelState(const JudgedChannel& channel) : owner_(channel) {}
  base::Handle ReadState(StateJob job, Done<base::Bytes> done) override {
    return owner_.ReadState(std::move(job), std::move(done));
  }

 private:
  const JudgedChannel& owner_;
};

#pragma GCC diagnostic pop

// A borrowed pointer to the source of a channel's state: a JudgedState, a JudgedChannel that has a state, or null.
class StateSource {
 public:
  StateSource(std::nullptr_t = nullptr) {}
  template <typename Source>
    requires std::derived_from<Source, JudgedChannel> || std::derived_from<Source, JudgedState>
  StateSource(Source* source) {
    if constexpr (std::derived_from<Source, JudgedChannel>) channel_ = source;
    if constexpr (std::derived_from<Source, JudgedState>) state_ = source;
  }

  operator JudgedChannel*() const { return channel_; }
  operator JudgedState*() const { return state_; }
  explicit operator bool() const { return channel_ != nullptr || state_ != nullptr; }
  bool operator==(std::nullptr_t) const { return !static_cast<bool>(*this); }

 private:
  JudgedChannel* channel_ = nullptr;
  JudgedState* state_ = nullptr;
};

// Returns a channel whose ReadState reads the blocks of `channel` and the state of `source`, which it borrows. Returns
// null if no adapter is needed, because neither argument is a program's own implementation.
std::unique_ptr<JudgedChannel> AdaptChannel(const base::Environment& environment, JudgedChannel& channel,
                                            StateSource source);

}  // namespace grapevine::services
