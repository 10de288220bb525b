#include "rpc/resolver.h"

namespace grapevine::rpc {
namespace {

void Tell(Resolver::Found& found, const Resolver::Addresses& addresses) {
  if (auto call = std::exchange(found, nullptr)) call(addresses);
}

}  // namespace

base::Handle Resolver::LookUp(const HostPort& name, Found found) {
  const auto waiter = std::make_shared<Found>(std::move(found));
  const Key key(name.host, name.port);
  const auto [entry, is_new] = questions_.try_emplace(key);
  Question& question = entry->second;
  if (!question.addresses.empty()) {
    loop_.Post([waiter, addresses = question.addresses] { Tell(*waiter, addresses); });
  } else {
    question.waiting.push_back(waiter);
  }
  if (is_new) {
    question.pending = workers_.Run(
        base::WorkKind::kResolve, [name] { return Resolve(name); },
        [this, key](const Addresses& addresses) { Answer(key, addresses); });
  }
  return base::Handle([waiter] { *waiter = nullptr; });
}

void Resolver::Answer(const Key& key, const Addresses& addresses) {
  const auto asked = questions_.find(key);
  const auto waiting = std::exchange(asked->second.waiting, {});
  if (addresses) {
    asked->second.addresses = *addresses;
    asked->second.pending = loop_.After(kRemembered, [this, key] {
      const Key forgotten = key;  // NOLINT(performance-unnecessary-copy-initialization): the timer's handle goes
      questions_.erase(forgotten);
    });
  } else {
    questions_.erase(asked);
  }
  // The last that happens here: one of them may destroy this object.
  for (const auto& found : waiting) Tell(*found, addresses);
}

}  // namespace grapevine::rpc
