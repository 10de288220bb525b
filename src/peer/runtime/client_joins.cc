#include "runtime/client_joins.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "committer/committer.h"
#include "node/incarnation.h"
#include "runtime/real_peer.h"

namespace grapevine::runtime {

using base::Result;

namespace {

// The channel is joined; what comes after can only be late.
constexpr base::Duration kServedSoon = std::chrono::seconds(30);
// What is wrong with a snapshot's folder shows sooner, but for its content.
constexpr base::Duration kFolderChecked = std::chrono::seconds(2);

}  // namespace

committer::Committer* FindBeginning(RealPeer& peer, const std::string& channel) {
  node::Channel* const joined = peer.FindChannel(channel);
  committer::Committer* const committer = joined == nullptr ? nullptr : joined->committer();
  if (committer == nullptr || committer->height() > 0) return nullptr;
  const committer::CommitterStatus status = committer->status();
  return status.is_trouble() || status.state == committer::CommitterState::kNotValidated ? nullptr : committer;
}

std::vector<std::string> ClientJoins::Channels() const {
  std::vector<std::string> names = peer_.Channels();
  std::ranges::copy(peer_.OpeningChannels(), std::back_inserter(names));
  std::ranges::sort(names);
  return names;
}

void ClientJoins::Join(base::Bytes block, Done done) {
  peer_.JoinChannel(std::move(block),
                    lifetime_.Guard([this, done = std::move(done)](Result<std::string> joined) mutable {
                      if (!joined) return done(std::unexpected(std::move(joined.error())));
                      WaitUntilServed(*joined, std::move(done));
                    }));
}

// Services hear of what is validated before observers that register later.
void ClientJoins::WaitUntilServed(const std::string& channel, Done done) {
  committer::Committer* const committer = FindBeginning(peer_, channel);
  if (committer == nullptr) return done({});
  const std::uint64_t id = Wait(std::move(done), kServedSoon);
  waiting_.at(id).growth = committer->OnGrowth([this, id] { End(id, {}); });
}

void ClientJoins::JoinBySnapshot(std::string folder, Done done) {
  joining_snapshot_ = folder;
  const std::uint64_t id = Wait(std::move(done), kFolderChecked);
  auto finish = lifetime_.Guard([this, id](const Result<std::string>& joined) {
    if (!joined) log_.Error("no channel is joined by '{}': {}", joining_snapshot_, joined.error().message);
    joining_snapshot_.clear();
    End(id, joined ? Result<void>() : std::unexpected(joined.error()));
  });
  peer_.JoinBySnapshot(std::move(folder), std::move(finish));
}

std::uint64_t ClientJoins::Wait(Done done, base::Duration limit) {
  const std::uint64_t id = next_id_++;
  waiting_[id] = {
      .done = std::move(done), .time_limit = executor_.After(limit, [this, id] { End(id, {}); }), .growth = {}};
  return id;
}

void ClientJoins::End(std::uint64_t id, Result<void> result) {
  auto ended = waiting_.extract(id);
  if (ended) ended.mapped().done(std::move(result));
}

}  // namespace grapevine::runtime
