#include "runtime/private_store_upkeep.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/backoff.h"
#include "base/damage_mark.h"
#include "privatestore/store/committed_store.h"

namespace grapevine::runtime {

using base::Result;

namespace {

constexpr base::Duration kUpkeepPause = std::chrono::seconds(1);
// Each attempt may read the whole store, so the pauses between failed ones grow up to this.
constexpr base::Duration kLongestUpkeepPause = std::chrono::minutes(10);

bool HasSetAsideFiles(const OnDemandIndex& store) {
  std::error_code error;
  return std::filesystem::exists(store.set_aside_folder(), error) || error;
}

// Returns whether the channel has compared the store with its blocks since this damage, and has all its sets.
bool LacksNoPrivateData(const privatestore::CommittedStore& store, const std::string& mark) {
  if (!store.progress() || store.progress()->damage != mark || store.progress()->lost_to > 0) return false;
  return std::ranges::all_of(store.uses(), [](const auto& use) { return use.second.missing == 0; });
}

// Removals from before the damage count too, because nothing tells whether they had left the old files.
bool HasPurgedOrExpired(const base::KeyValueIndex& index, const std::string& channel,
                        const privatestore::CommittedStore& store) {
  bool has_removed = std::ranges::any_of(store.uses(), [&](const auto& use) {
    return use.second.purged + use.second.expired > 0 || store.ReadUnrecordedEnd(use.first, 0).value_or(0) > 0;
  });
  // Only this record shows the expiry of a part of a set.
  const auto scanned = index.Scan(channel + '\0' + privatestore::kRemovedKind, [&](base::ByteView, base::ByteView) {
    has_removed = true;
    return false;
  });
  return scanned && has_removed;
}

// Returns whether the files are gone, which the operator may also have seen to. The store `is_sound` if no search for
// damage is under way.
bool RemoveReplacedFiles(datafolder::DataFolder& data, const std::vector<std::string>& relayed, const std::string& mark,
                         bool is_sound) {
  OnDemandIndex& index = data.private_data();
  if (!HasSetAsideFiles(index)) return true;
  const auto channels = data.Channels();
  if (!index.IsOpen() || !channels) return false;
  bool is_replaced = is_sound;
  for (const std::string& channel : *channels) {
    privatestore::CommittedStore store(index, channel);
    const bool is_loaded = store.Load().has_value();
    if (is_loaded && HasPurgedOrExpired(index, channel, store)) return index.RemoveSetAside(mark).has_value();
    if (std::ranges::count(relayed, channel) == 0 && !(is_loaded && LacksNoPrivateData(store, mark)))
      is_replaced = false;
  }
  return is_replaced && index.RemoveSetAside(mark);
}

}  // namespace

PrivateStoreUpkeep::PrivateStoreUpkeep(base::Environment environment, Parts parts)
    : environment_(std::move(environment)), parts_(std::move(parts)) {}

void PrivateStoreUpkeep::Start(bool in_background) {
  in_background ? Open() : Scan(OpenStore(parts_.data.private_data(), parts_.stop));
}

void PrivateStoreUpkeep::Check() {
  has_new_error_ = true;
  if (!std::exchange(is_checking_, true)) check_ = environment_.executor.After(kUpkeepPause, [this] { Open(); });
}

Result<PrivateStoreUpkeep::Opened> PrivateStoreUpkeep::OpenStore(OnDemandIndex& store, const std::stop_token& stop) {
  GRAPEVINE_ASSIGN(auto&& damage, store.OpenExisting(stop));
  GRAPEVINE_ASSIGN(auto&& mark, store.Get(base::kDamageMark));
  return Opened{.mark = mark.value_or(""), .damage = std::move(damage), .has_set_aside = HasSetAsideFiles(store)};
}

void PrivateStoreUpkeep::Open() {
  has_new_error_ = false;
  check_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [store = &parts_.data.private_data(), stop = parts_.stop] { return OpenStore(*store, stop); },
      [this](const Result<Opened>& opened) { Scan(opened); });
}

void PrivateStoreUpkeep::Scan(const Result<Opened>& opened) {
  if (!opened) return Retry(opened.error());
  if (std::exchange(mark_, opened->mark) != opened->mark && !opened->damage.empty()) {
    environment_.log.Warn("the store of private data was repaired, sets may be missing: {}", opened->damage);
    parts_.on_recovered();
  }
  has_set_aside_ = opened->has_set_aside;
  ReleaseSetAside();
  check_ = environment_.workers.Run(
      base::WorkKind::kDisk,
      [store = &parts_.data.private_data(), stop = parts_.stop] { return store->FindDamage(stop); },
      [this](const Result<std::string>& damage) {
        if (!damage) return Retry(damage.error());
        if (!damage->empty()) return Open();
        if (std::exchange(failures_, 0) > 0) environment_.log.Info("all private data can be read again");
        is_checking_ = false;
        if (has_new_error_) return Check();
        if (parts_.scrub_interval > base::Duration())
          check_ = environment_.executor.After(parts_.scrub_interval, [this] {
            is_checking_ = true;
            Open();
          });
      });
}

void PrivateStoreUpkeep::Retry(const base::Error& error) {
  failure_ = fmt::format(
      "private data cannot be read: {}; nothing was deleted: free or repair the disk, and the peer tries again",
      error.message);
  environment_.log.Error("{}", failure_);
  const base::Duration pause = base::DoublingPause(failures_++, kUpkeepPause, kLongestUpkeepPause);
  check_ = environment_.executor.After(pause, [this] { Open(); });
}

void PrivateStoreUpkeep::ReleaseSetAside() {
  if (!has_set_aside_) return release_.Reset();
  release_ = environment_.executor.After(kUpkeepPause, [this] {
    release_ = environment_.workers.Run(
        base::WorkKind::kDisk,
        [data = &parts_.data, relayed = parts_.relayed_channels(), mark = mark_, is_sound = !is_checking_] {
          return RemoveReplacedFiles(*data, relayed, mark, is_sound);
        },
        [this](bool is_removed) {
          has_set_aside_ = !is_removed;
          if (is_removed) environment_.log.Info("the damaged files of the store of private data are removed");
          ReleaseSetAside();
        });
  });
}

std::vector<std::string> PrivateStoreUpkeep::troubles() const {
  std::vector<std::string> troubles;
  const OnDemandIndex& store = parts_.data.private_data();
  if (store.is_repairing()) troubles.emplace_back("the store of private data is damaged, and is being recovered");
  if (failures_ > 0) troubles.push_back(failure_);
  if (has_set_aside_) {
    troubles.push_back(fmt::format(
        "'{}' has damaged files; the peer removes them once no channel lacks private data (see `grapevine privatedata "
        "status`), or at a purge or expiry; all intact records were copied, so you may remove that folder sooner",
        store.set_aside_folder()));
  }
  return troubles;
}

}  // namespace grapevine::runtime
