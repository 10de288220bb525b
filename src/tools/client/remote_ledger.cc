#include "client/remote_ledger.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/error_texts.h"
#include "client/lifecycle_client.h"
#include "ledger/block.h"
#include "peer/events.pb.h"
#include "state/json_object.h"

namespace grapevine::tools {

using base::ByteView;
using base::ErrorCode;
using base::Result;
using nlohmann::json;

namespace {

constexpr char kRemoteKeysAtOnce[] = "100";
constexpr base::Duration kRemoteScanTime = std::chrono::seconds(2);

state::Version VersionOfEntry(const json& entry) {
  return {entry.at("block").get<std::uint64_t>(), entry.at("transaction").get<std::uint64_t>()};
}

}  // namespace

RemoteLedger::RemoteLedger(PeerClient& peer, std::string channel, std::uint64_t height)
    : peer_(peer), channel_(std::move(channel)), opened_(peer.connection().waiter().loop().Now()), height_(height) {}

Result<std::unique_ptr<RemoteLedger>> RemoteLedger::Open(PeerClient& peer, std::string channel, std::uint64_t height) {
  if (height == 0) {
    GRAPEVINE_ASSIGN(const auto& info, RemoteBlocks(peer, channel).ReadInfo());
    height = info.height;
  }
  return std::unique_ptr<RemoteLedger>(new RemoteLedger(peer, std::move(channel), height));
}

bool RemoteLedger::is_overdue() const { return peer_.connection().waiter().loop().Now() > opened_ + kRemoteScanTime; }

bool RemoteLedger::Approach(std::uint64_t number, std::uint64_t oldest, Wanted wanted) {
  if (number >= filtered_from_ || expected_.contains(number)) return expected_.contains(number);
  const bool filters = wanted != Wanted::kAll && filtered_batch_ > 0;
  if (filters) oldest = filtered_from_ = number - std::min<std::uint64_t>(number - oldest, filtered_batch_ - 1);
  for (std::uint64_t each = oldest; each <= number; ++each) expected_.insert(each);
  if (!filters) return true;
  const auto is_wanted = [wanted](const protos::FilteredTransaction& one) {
    if (one.tx_validation_code() != 0) return wanted == Wanted::kInvalid;
    return wanted == Wanted::kEvents && one.transaction_actions().chaincode_actions_size() > 0;
  };
  for (const base::Bytes& bytes :
       RemoteBlocks(peer_, channel_).ReadBatch(expected_, number, /*is_filtered=*/true, filtered_batch_)) {
    protos::FilteredBlock block;
    if (block.ParseFromString(bytes.ToString()) && std::ranges::none_of(block.filtered_transactions(), is_wanted))
      expected_.erase(block.number());
  }
  return expected_.contains(number);
}

Result<base::Bytes> RemoteLedger::Read(std::uint64_t number) const {
  if (!fetched_.contains(number) && batch_ > 0 && expected_.contains(number)) {
    fetched_.clear();
    for (const auto& block : RemoteBlocks(peer_, channel_).ReadBatch(expected_, number, /*is_filtered=*/false, batch_))
      Keep(block);
    // Deliver refuses a range that begins before a snapshot, and does not say so.
    if (batch_ == 0 && first_block_ == 0 && !AskBlock("GetBlockByNumber", "0") && first_block_ > 0) {
      expected_.erase(expected_.begin(), expected_.lower_bound(first_block_));
      batch_ = 1;
    }
  }
  if (fetched_.contains(number)) return fetched_.at(number);
  return AskBlock("GetBlockByNumber", std::to_string(number));
}

// A block that is found by a hash or an id may be newer than the known height.
void RemoteLedger::Keep(const base::Bytes& block) const {
  const auto view = ledger::ParseBlock(block);
  if (!view) return;
  fetched_[view->header.number] = block;
  height_ = std::max(height_, view->header.number + 1);
}

// Peers have one status for all errors, so their messages are matched.
Result<base::Bytes> RemoteLedger::AskBlock(const char* function, ByteView argument) const {
  fetched_.clear();
  auto answer = peer_.Propose(
      {.channel = channel_, .chaincode = "qscc", .arguments = {function, channel_, std::string(argument)}});
  if (answer) {
    base::Bytes block(std::move(*answer));
    Keep(block);
    return block;
  }
  const std::string& message = answer.error().message;
  // Fabric's peer quotes an unknown hash as raw bytes, and then cannot encode its answer.
  const bool quotes_hash = ByteView(function) == "GetBlockByHash" && message.contains(texts::kAnswerIsNotText);
  const auto lacks = [&](const char* key) { return message.contains(std::string(texts::kNotInIndex) + key); };
  if (quotes_hash || lacks(texts::kTransactionId) || lacks(texts::kBlockHash))
    answer.error().code = ErrorCode::kNotFound;
  first_block_ = std::max(first_block_, FirstBlockInRefusal(answer.error()));
  return std::unexpected(answer.error());
}

Result<ledger::TransactionLocation> RemoteLedger::FindTransaction(ByteView id) const {
  constexpr std::size_t kWholeIdCharacters = 64;
  auto found = FindValidated(id);
  if (found || found.error().code != ErrorCode::kNotFound || id.size() >= kWholeIdCharacters) return found;
  return base::Fail(ErrorCode::kInvalid, "only whole transaction ids are searched over the network");
}

Result<std::vector<std::string>> RemoteLedger::Chaincodes() const { return LifecycleClient(peer_, channel_).Defined(); }

Result<std::optional<state::StoredValue>> RemoteLedger::Get(ByteView name_space, ByteView key) const {
  std::optional<state::StoredValue> value;
  const auto scanned = Scan(name_space, key, std::string(key) + '\0', [&](ByteView, const state::StoredValue& stored) {
    value = stored;
    return false;
  });
  if (!scanned) return std::unexpected(scanned.error());
  return value;
}

Result<void> RemoteLedger::Scan(ByteView name_space, ByteView start, ByteView end,
                                const std::function<bool(ByteView key, const state::StoredValue&)>& visit) const {
  std::string next(start);
  const auto read = [&](const json& part) {
    next.clear();
    for (const json& entry : part.at("entries")) {
      state::StoredValue stored;
      stored.value = BytesOfEntry(entry);
      stored.version = VersionOfEntry(entry);
      stored.metadata = base::DecodeBase64(entry.value("metadataBase64", "")).value_or("");
      if (!visit(entry.value("key", ""), stored)) return;
    }
    next = part.value("next", "");
  };
  while (true) {
    auto asked = AskState(peer_, channel_,
                          {"GetRange", std::string(name_space), next, std::string(end), kRemoteKeysAtOnce}, read);
    if (!asked || next.empty()) return asked;
  }
}

Result<validation::KeyHistory> RemoteLedger::ReadHistory(ByteView chaincode, ByteView key) const {
  validation::KeyHistory history;
  const auto read = [&](const json& answer) {
    history.is_complete = answer.value("historyComplete", false);
    for (const json& entry : answer.at("history")) {
      history.changes.push_back({VersionOfEntry(entry), entry.value("id", ""), {}, {}});
      if (entry.contains("seconds")) history.changes.back().seconds = entry["seconds"].get<std::int64_t>();
      if (!entry.value("deleted", false)) history.changes.back().value = BytesOfEntry(entry);
    }
  };
  GRAPEVINE_TRY(AskState(peer_, channel_, {"GetHistory", std::string(chaincode), std::string(key)}, read));
  return history;
}

Result<void> AskState(PeerClient& peer, const std::string& channel, std::vector<std::string> arguments,
                      const std::function<void(json&)>& read) {
  static constexpr std::size_t kMaxAnswerDepth = 64;  // Copying and printing JSON is recursive.
  const auto text = peer.Propose({.channel = channel, .chaincode = "_state", .arguments = std::move(arguments)});
  if (!text && text.error().message.contains("chaincode _state")) {
    return base::Fail(ErrorCode::kInvalid,
                      "the peer does not offer its world state, as Grapevine's peers do, so no key was looked up");
  }
  if (!text) return std::unexpected(text.error());
  // The parser's own callback could bound the depth, but takes quadratic time for a list of objects.
  if (!state::ReadJsonObject(*text, [](const state::JsonToken& token) { return token.depth < kMaxAnswerDepth; }))
    return base::Fail(ErrorCode::kInvalid, "the peer's answer cannot be read: it is no JSON object, or too deep");
  try {
    json answer = json::parse(*text);
    read(answer);
    return {};
  } catch (const json::exception& error) {
    return base::Fail(base::ErrorCode::kInvalid, "the peer's answer cannot be read: {}", error.what());
  }
}

std::string BytesOfEntry(const json& entry) {
  return entry.value("value", base::DecodeBase64(entry.value("valueBase64", "")).value_or(""));
}

}  // namespace grapevine::tools
