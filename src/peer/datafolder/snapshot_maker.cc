#include "datafolder/snapshot_maker.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "committer/snapshot_writer.h"
#include "datafolder/block_numbers_file.h"
#include "datafolder/data_folder.h"
#include "node/channel.h"
#include "node/settings/config_channel.h"
#include "os/folder_draft.h"
#include "os/posix_files.h"

namespace grapevine::datafolder {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr char kRequestedDraft[] = "requested";

std::string DraftFolder(const std::string& root, const std::string& channel, const std::string& draft,
                        const char* place = "temp") {
  return fmt::format("{}/{}/{}/{}{}", root, place, channel, draft, runtime::kDraftEnd);
}

std::string CompletedFolder(const std::string& root, const std::string& channel, std::uint64_t last_block) {
  return fmt::format("{}/completed/{}/{}", root, channel, last_block);
}

}  // namespace

Result<MadeSnapshot> MakeSnapshot(const committer::ValidatedBlocks& blocks, const SnapshotOrder& order,
                                  const std::stop_token& stop) {
  const auto target = [&](std::uint64_t last_block) {
    return order.folder.empty() ? CompletedFolder(order.root, order.channel, last_block) : order.folder;
  };
  if (const std::string folder = target(blocks.height() - 1); runtime::IsTaken(folder)) {
    return Fail(ErrorCode::kInvalid, "'{}' exists already{}", folder,
                order.folder.empty() ? ": there is no newer block" : ": name another folder");
  }
  runtime::PosixFileSystem files;
  const auto draft =
      runtime::FolderDraft::Make(files, order.folder.empty() ? DraftFolder(order.root, order.channel, order.draft)
                                                             : order.folder + runtime::kDraftEnd);
  if (!draft) return base::Wrap(draft.error(), "no snapshot is made");
  auto info = committer::WriteSnapshot(files, (*draft)->path(), order.channel, order.database, blocks, stop);
  if (!info) return base::Wrap(info.error(), "no snapshot is made");
  std::string folder = target(info->last_block);
  auto finished = files.MakeFolder(std::filesystem::path(folder).parent_path());
  if (finished) finished = (*draft)->Finish(folder);
  if (!finished) return base::Wrap(finished.error(), "no snapshot is made");
  return MadeSnapshot{.folder = std::move(folder), .info = std::move(*info)};
}

SnapshotStore::SnapshotStore(base::FileSystem& files, const config::Configuration& configuration)
    : files_(files),
      root_(config::SnapshotsFolder(configuration)),
      requests_(SnapshotRequestsFolder(configuration.data_folder)),
      database_(node::StateDatabaseOf(configuration)) {}

void SnapshotStore::RemoveDrafts(const std::string& channel) {
  for (const char* place : {"temp", "completed"}) {  // earlier releases have their drafts in the latter
    for (const char* draft : {"", kRequestedDraft}) {
      const std::string folder = DraftFolder(root_, channel, draft, place);
      // Making a draft and dropping it removes the old one, unless it is in use.
      if (files_.List(folder)) static_cast<void>(runtime::FolderDraft::Make(files_, folder));
    }
  }
}

Result<std::set<std::uint64_t>> SnapshotStore::ReadRequests(const std::string& channel) {
  RemoveDrafts(channel);
  return ReadBlockNumbers(files_, requests_, channel);
}

Result<void> SnapshotStore::WriteRequests(const std::string& channel, const std::set<std::uint64_t>& blocks) {
  return WriteBlockNumbers(files_, requests_, channel, blocks);
}

bool SnapshotStore::Has(const std::string& channel, std::uint64_t block) {
  return runtime::IsTaken(CompletedFolder(root_, channel, block));
}

Result<void> SnapshotStore::Make(const std::string& channel, const committer::ValidatedBlocks& blocks) {
  const auto made = MakeSnapshot(
      blocks, {.channel = channel, .database = database_, .folder = {}, .root = root_, .draft = kRequestedDraft},
      stop_.get_token());
  return made ? Result<void>() : std::unexpected(made.error());
}

}  // namespace grapevine::datafolder
