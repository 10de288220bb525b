// Reads a snapshot, whose signable metadata, state metadata and state data are the input's parts. Errors name the
// snapshot, and altered, shortened or extended files are refused.
#include "committer/snapshot_reader.h"
#include "crypto/hash.h"
#include "simulation/simulated_disk.h"
#include "target.h"
#include "wire/field_writer.h"

namespace grapevine::fuzz {

std::vector<std::string> Seeds() {
  const std::string record =
      wire::FieldWriter().Bytes(1, "key").Bytes(2, "value").Bytes(3, "policy").Bytes(4, "\1\7\1\2").Take();
  const std::string item = static_cast<char>(record.size()) + record;
  const std::string metadata = "\1\2\1x\1\1y\2";
  const std::string data = "\1" + item + item + item;
  committer::SnapshotInfo info;
  for (const std::string pair : {"public_state", "txids"}) {
    info.files[pair + ".metadata"] = crypto::Sha256(metadata).ToHex();
    info.files[pair + ".data"] = crypto::Sha256(data).ToHex();
  }
  return {JoinParts({SignableText(info), metadata, data}), JoinParts({"", metadata, data})};
}

bool Fuzz(std::string_view input) {
  simulation::SimulatedDisk disk;
  Require(disk.MakeFolder("/from") && disk.MakeFolder("/to"), "the disk works");
  const auto file = [&](const std::string& name) { return disk.OpenForAppend("/from/" + name).value(); };
  const auto append = [&](const std::string& name, base::ByteView content) {
    Require(file(name)->Append(content), "the disk works");
  };
  const std::string signable = TakePart(input);
  const std::string metadata = TakePart(input);
  const std::string data = TakePart(input);
  append(committer::kSignableFile, signable);
  append(committer::kAdditionalFile, "{\n    \"snapshot_hash\": \"" + crypto::Sha256(signable).ToHex() +
                                         "\",\n    \"last_block_commit_hash\": \"\"\n}");
  for (const std::string pair : {"public_state", "txids"}) {
    append(pair + ".metadata", metadata);
    append(pair + ".data", data);
  }
  const auto succeeds = [](const auto& result) {
    Require(result || result.error().message.contains("/from"), "an error names the snapshot");
    return result.has_value();
  };
  const committer::SnapshotSource snapshot{&disk, "/from"};
  const auto info = ReadSnapshotInfo(snapshot);
  const bool is_copied = succeeds(info) && succeeds(CopySnapshot(snapshot, *info, disk, "/to", {}));
  Require(!is_copied || info->files.at("public_state.data") == crypto::Sha256(data).ToHex(),
          "an altered file is not copied");
  succeeds(ReadSnapshotConfig(snapshot, "mychannel"));
  const auto visit = [&](const std::string& name_space, base::ByteView key, const state::StoredValue& value) {
    Require(metadata.contains(name_space) && data.contains(key) && !value.value.empty(),
            "a record comes from the files");
    return base::Result<void>();
  };
  const auto is_readable = [&] { return succeeds(ReadSnapshotState(snapshot, "public_state", visit)); };
  if (!is_readable()) return false;
  append("public_state.data", "x");
  Require(!is_readable(), "an extended file is refused");
  Require(file("public_state.data")->Truncate(data.size() - 1) && !is_readable(), "a shortened file is refused");
  return is_copied || signable.empty();
}

}  // namespace grapevine::fuzz
