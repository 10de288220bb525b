#include "ordering/ledger_folder.h"

#include <array>
#include <string_view>

#include "ledger/channel_name.h"

namespace grapevine::ordering {

using base::Result;

namespace {

constexpr std::string_view kRemovalSuffix = ".remove";

}  // namespace

Result<std::vector<ledger::OpenedLedger>> LedgerFolder::OpenAll() const {
  GRAPEVINE_ASSIGN(const auto& removals, NamesIn(RemovalsFolder()));
  for (const std::string& mark : removals) {
    if (!mark.ends_with(kRemovalSuffix)) continue;
    const std::string channel = mark.substr(0, mark.size() - kRemovalSuffix.size());
    if (!ledger::CheckChannelName(channel)) continue;
    GRAPEVINE_TRY(Erase(channel));
  }
  GRAPEVINE_ASSIGN(const auto& channels, NamesIn(ChainsFolder()));
  std::vector<ledger::OpenedLedger> ledgers;
  for (const std::string& channel : channels) {
    if (!ledger::CheckChannelName(channel)) continue;
    auto opened = ledger::OpenLedger(*files_, *index_, StoreOf(channel));
    if (!opened) return base::Wrap(opened.error(), "channel {}", channel);
    if (opened->store->height() > opened->store->first_block()) ledgers.push_back(std::move(*opened));
  }
  return ledgers;
}

Result<ledger::OpenedLedger> LedgerFolder::Create(const std::string& channel, const msp::Block& first) const {
  GRAPEVINE_TRY(Erase(channel));
  const msp::BlockHeader& header = first.view()->header;
  ledger::BlockStoreConfig config = StoreOf(channel);
  if (header.number > 0)
    config.start = {.first_block = header.number, .previous_hash = std::string(header.previous_hash)};
  GRAPEVINE_ASSIGN(auto&& store, ledger::BlockStore::Open(*files_, *index_, std::move(config)));
  if (const auto outcome = store->Append(std::array{first}); outcome.error) {
    store.reset();
    (void)Erase(channel);  // The block may have been stored after all.
    return std::unexpected(*outcome.error);
  }
  return ledger::OpenedLedger{.store = std::move(store),
                              .config_block = ledger::ConfigBlock{.number = header.number, .block = first.bytes()}};
}

Result<void> LedgerFolder::Remove(const std::string& channel) const {
  auto marked = files_->MakeFolder(RemovalsFolder());
  if (marked) marked = ledger::WriteFileOnce(*files_, RemovalsFolder(), channel + std::string(kRemovalSuffix), "");
  return marked ? Erase(channel) : marked;
}

// A folder that does not exist is empty.
Result<std::vector<std::string>> LedgerFolder::NamesIn(const std::string& folder) const {
  auto names = files_->List(folder);
  if (!names && names.error().code == base::ErrorCode::kNotFound) return {};
  return names;
}

// Deletes the channel's keys in the index, its files, and last the mark of its removal.
Result<void> LedgerFolder::Erase(const std::string& channel) const {
  base::IndexBatch keys;
  auto scanned = index_->Scan(channel + '\0', [&](base::ByteView key, base::ByteView) {
    keys.Delete(std::string(key));
    return true;
  });
  if (!scanned) return scanned;
  if (!keys.changes.empty()) {
    GRAPEVINE_TRY(index_->Write(keys, true));
  }
  const std::string folder = StoreOf(channel).folder;
  GRAPEVINE_ASSIGN(const auto& names, NamesIn(folder));
  for (const std::string& name : names) {
    GRAPEVINE_TRY(files_->Remove(folder + "/" + name));
  }
  if (!names.empty()) {
    GRAPEVINE_TRY(files_->SyncFolder(folder));
    (void)files_->Remove(folder);  // An empty folder is no channel, so it may stay.
  }
  const auto unmarked = files_->Remove(RemovalsFolder() + "/" + channel + std::string(kRemovalSuffix));
  if (!unmarked && unmarked.error().code != base::ErrorCode::kNotFound) return unmarked;
  // An interrupted removal may have deleted the mark without a sync. A power failure would bring that mark back, and
  // the next start would erase the channel even if it has been joined again.
  const auto synced = files_->SyncFolder(RemovalsFolder());
  return !synced && synced.error().code == base::ErrorCode::kNotFound ? Result<void>() : synced;
}

ledger::BlockStoreConfig LedgerFolder::StoreOf(const std::string& channel) const {
  return {.folder = ChainsFolder() + "/" + channel, .channel = channel, .limits = {}, .start = {}};
}

}  // namespace grapevine::ordering
