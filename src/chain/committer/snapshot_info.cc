#include "committer/snapshot_info.h"

#include <nlohmann/json.hpp>

#include "base/bytes.h"
#include "crypto/hash.h"

namespace grapevine::committer {

using nlohmann::ordered_json;

namespace {

constexpr int kIndentation = 4;

const char* DatabaseName(state::StateDatabase database) {
  return database == state::StateDatabase::kCouchDb ? "CouchDB" : "SimpleKeyValueDB";
}

std::string FromHexText(const nlohmann::json& text) { return base::FromHex(text.get<std::string>()).value_or(""); }

}  // namespace

std::string SignableText(const SnapshotInfo& info) {
  return ordered_json{{"channel_name", info.channel},
                      {"last_block_number", info.last_block},
                      {"last_block_hash", base::ToHex(info.last_block_hash)},
                      {"previous_block_hash", base::ToHex(info.previous_block_hash)},
                      {"snapshot_files_raw_hashes", info.files},
                      {"state_db_type", DatabaseName(info.database)}}
      .dump(kIndentation);
}

std::string SnapshotHash(const SnapshotInfo& info) { return crypto::Sha256(SignableText(info)).ToHex(); }

std::string AdditionalText(const SnapshotInfo& info) {
  return ordered_json{{"snapshot_hash", SnapshotHash(info)}, {"last_block_commit_hash", base::ToHex(info.commit_hash)}}
      .dump(kIndentation);
}

std::optional<SnapshotInfo> ParseSnapshotInfo(base::ByteView signable, base::ByteView additional) {
  // ordered_json copies members recursively while it parses, so deep nesting would overflow the stack.
  const auto said = nlohmann::json::parse(signable, nullptr, /*allow_exceptions=*/false);
  const auto added = nlohmann::json::parse(additional, nullptr, /*allow_exceptions=*/false);
  if (!said.is_object() || !added.is_object()) return std::nullopt;
  SnapshotInfo info;
  try {
    info.channel = said.at("channel_name");
    if (!said.at("last_block_number").is_number_unsigned()) return std::nullopt;
    info.last_block = said.at("last_block_number");
    info.last_block_hash = FromHexText(said.at("last_block_hash"));
    info.previous_block_hash = FromHexText(said.at("previous_block_hash"));
    info.files = said.at("snapshot_files_raw_hashes");
    if (said.at("state_db_type") == DatabaseName(state::StateDatabase::kCouchDb)) {
      info.database = state::StateDatabase::kCouchDb;
    }
    info.commit_hash = FromHexText(added.at("last_block_commit_hash"));
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
  if (signable != SignableText(info) || additional != AdditionalText(info)) return std::nullopt;
  return info;
}

}  // namespace grapevine::committer
