#include "endorsement/client_shares.h"

#include <algorithm>

namespace grapevine::endorsement {

namespace {

// A host, an identity and a connection may hold so many times the memory that is free.
constexpr std::array<std::size_t, 3> kShareMultiples = {8, 4, 1};

}  // namespace

void ClientShares::Client::Add(Part part, const Use& use) {
  for (Client* client = this; client != nullptr; client = client->group) {
    client->uses[std::to_underlying(part)].held += use.held;
    client->uses[std::to_underlying(part)].untaken += use.untaken;
  }
}

void ClientShares::Client::Remove(Part part, const Use& use) {
  for (Client* client = this; client != nullptr; client = client->group) {
    client->uses[std::to_underlying(part)].held -= use.held;
    client->uses[std::to_underlying(part)].untaken -= use.untaken;
  }
}

bool ClientShares::Client::IsWithinShare(Part part, std::size_t Use::* measure, std::size_t free_bytes,
                                         std::size_t left_out) const {
  for (const Client* client = this; client != nullptr; client = client->group) {
    if (client->uses[std::to_underlying(part)].*measure - left_out > client->multiple * free_bytes) return false;
  }
  return true;
}

ClientShares::Client& ClientShares::Join(const base::ClientPath& path) {
  const base::SteadyTime now = executor_.Now();
  if (now >= next_sweep_) {
    next_sweep_ = now + base::FairQueue::kClientMemory;
    // A group has all calls of its members, so it is never forgotten before them.
    std::erase_if(clients_, [&](const auto& entry) {
      return entry.second.calls == 0 && entry.second.last_call + base::FairQueue::kClientMemory <= now;
    });
  }
  Client& connection = Find(path, path.size());
  for (Client* client = &connection; client != nullptr; client = client->group) {
    ++client->calls;
    client->last_call = now;
  }
  return connection;
}

void ClientShares::Leave(Client& client) {
  for (Client* member = &client; member != nullptr; member = member->group) --member->calls;
}

ClientShares::Client& ClientShares::Find(base::ClientPath path, std::size_t levels) {
  std::fill(path.begin() + levels, path.end(), 0);
  const auto [entry, is_new] = clients_.try_emplace({levels, path});
  if (is_new) {
    entry->second.multiple = kShareMultiples[levels - 1];
    if (levels > 1) entry->second.group = &Find(path, levels - 1);
  }
  return entry->second;
}

}  // namespace grapevine::endorsement
