#include "datafolder/left_out_channels.h"

#include "ledger/chain_start.h"

namespace grapevine::datafolder {

using base::Result;

namespace {

// A channel's name may end in ".new", as the draft of a file does, but cannot have an underscore.
constexpr base::ByteView kLeftOutSuffix = "_reason";

std::string LeftOutFileOf(const std::string& channel) { return channel + std::string(kLeftOutSuffix); }

}  // namespace

Result<void> LeftOutRecords::Record(const Reasons& channels) {
  GRAPEVINE_ASSIGN(const auto& before, ReadAll());
  for (const auto& [channel, reason] : before) {
    if (channels.contains(channel)) continue;
    GRAPEVINE_TRY(files_.Remove(folder_ + "/" + LeftOutFileOf(channel)));
    GRAPEVINE_TRY(files_.SyncFolder(folder_));
  }
  for (const auto& [channel, reason] : channels) {
    const auto known = before.find(channel);
    if (known != before.end() && (known->second.empty() || known->second == reason)) continue;
    GRAPEVINE_TRY(files_.MakeFolder(folder_));
    GRAPEVINE_TRY(ledger::WriteFileOnce(files_, folder_, LeftOutFileOf(channel), reason));
  }
  return {};
}

Result<LeftOutRecords::Reasons> LeftOutRecords::Read() const {
  auto channels = ReadAll();
  if (channels) std::erase_if(*channels, [](const auto& channel) { return channel.second.empty(); });
  return channels;
}

Result<void> LeftOutRecords::Dismiss(const std::string& channel) {
  return ledger::WriteFileOnce(files_, folder_, LeftOutFileOf(channel), {});
}

Result<bool> LeftOutRecords::IsDismissed(const std::string& channel) const {
  GRAPEVINE_ASSIGN(const auto& channels, ReadAll());
  return channels.contains(channel) && channels.at(channel).empty();
}

Result<LeftOutRecords::Reasons> LeftOutRecords::ReadAll() const {
  const auto names = files_.List(folder_);
  if (!names && names.error().code == base::ErrorCode::kNotFound) return Reasons();
  if (!names) return std::unexpected(names.error());
  Reasons channels;
  for (const std::string& name : *names) {
    if (!name.ends_with(kLeftOutSuffix)) continue;
    GRAPEVINE_ASSIGN(const auto& file, files_.OpenForRead(folder_ + "/" + name));
    GRAPEVINE_ASSIGN(const auto& size, file->Size());
    GRAPEVINE_ASSIGN(const auto& reason, file->ReadAt(0, size));
    channels[name.substr(0, name.size() - kLeftOutSuffix.size())] = base::ByteView(reason);
  }
  return channels;
}

}  // namespace grapevine::datafolder
