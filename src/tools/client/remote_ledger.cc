#include "client/remote_ledger.h"

#include <algorithm>
#include <charconv>
#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "client/lifecycle_client.h"
#include "ledger/block.h"
#include "ledger/varint.h"
#include "orderer/ab.pb.h"
#include "peer/events.pb.h"
#include "state/json_object.h"
#include "wire/field_reader.h"

namespace grapevine::app {

using base::ByteView;
using base::ErrorCode;
using base::Result;
using nlohmann::json;

namespace {

constexpr char kRemoteKeysAtOnce[] = "100";
constexpr base::Duration kRemoteScanTime = std::chrono::seconds(2);
// The size of blocks is unknown beforehand. So a batch is sized by the one before, and abandoned if that was far off.
constexpr std::size_t kUsualBatchBytes = 1UL << 20;
constexpr std::size_t kMaxRangeBytes = 4UL << 20;
constexpr std::size_t kMaxBatchGrowth = 64;
// A range arrives oldest first. With short ranges, a batch that is abandoned has the blocks that a scan needs next.
constexpr std::uint64_t kMaxBlocksPerSeek = 16;
constexpr base::Duration kMaxBatchTime = std::chrono::seconds(4);

struct DeliveredBatch final : base::StreamHandler {
  void OnMessage(base::Bytes message) override {
    wire::FieldReader fields(message);
    if (bytes > kMaxRangeBytes || !fields.Next() ||
        fields.field().IsVarint(protos::DeliverResponse::kStatusFieldNumber))
      return;
    bytes += message.size();
    blocks.push_back(message.Slice(fields.field().bytes));
  }
  void OnSent(std::size_t /*count*/) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& /*status*/) override { has_ended = true; }

  std::vector<base::Bytes> blocks;
  std::size_t bytes = 0;
  bool has_ended = false;
};

// Asks in one round trip for up to `size` of `numbers`, from `newest` back, and sets `size` for the next batch. Returns
// what has arrived. The caller asks `qscc` for the rest, which also explains a failure.
std::vector<base::Bytes> DeliverBatch(PeerClient& peer, const char* method, const std::string& channel,
                                      const std::set<std::uint64_t>& numbers, std::uint64_t newest, std::size_t& size) {
  if (size == 0 || !numbers.contains(newest)) return {};
  DeliveredBatch batch;
  ClientConnection& connection = peer.connection();
  const auto stream = connection.connection().Open(method, {});
  stream->SetHandler(batch);
  stream->Read(2 * size + 1);  // A status follows each range.
  for (auto next = std::reverse_iterator(numbers.upper_bound(newest)); next != numbers.rend() && size > 0;) {
    ::orderer::SeekInfo seek;
    seek.set_behavior(::orderer::SeekInfo::FAIL_IF_NOT_READY);
    seek.mutable_stop()->mutable_specified()->set_number(*next);
    const std::size_t left = size - std::min<std::size_t>(size, kMaxBlocksPerSeek);
    for (std::uint64_t number = *next; next != numbers.rend() && *next == number && size > left; ++next, --size)
      seek.mutable_start()->mutable_specified()->set_number(number--);
    auto request = peer.user().MakeEnvelope(common::DELIVER_SEEK_INFO, channel, seek.SerializeAsString(),
                                            connection.certificate_hash());
    if (request) stream->Send(base::Bytes(std::move(*request)));
  }
  stream->HalfClose();
  const auto has_begun = [&] { return batch.has_ended || batch.bytes > 0; };
  if (!connection.waiter().Until(has_begun, PeerClient::kCallTimeout, "a block")) return {};
  const auto is_over = [&] { return batch.has_ended || batch.bytes > kMaxRangeBytes; };
  const std::size_t growth = connection.waiter().Until(is_over, kMaxBatchTime, "blocks") ? kMaxBatchGrowth : 1;
  size = std::min(batch.blocks.size() * growth, 1 + batch.blocks.size() * kUsualBatchBytes / (batch.bytes + 1));
  return std::move(batch.blocks);
}

state::Version VersionOfEntry(const json& entry) {
  return {entry.at("block").get<std::uint64_t>(), entry.at("transaction").get<std::uint64_t>()};
}

}  // namespace

RemoteLedger::RemoteLedger(PeerClient& peer, std::string channel, std::uint64_t height)
    : peer_(peer), channel_(std::move(channel)), opened_(peer.connection().waiter().loop().Now()), height_(height) {}

Result<std::unique_ptr<RemoteLedger>> RemoteLedger::Open(PeerClient& peer, std::string channel, std::uint64_t height) {
  if (height == 0) {
    const auto info = peer.Propose({.channel = channel, .chaincode = "qscc", .arguments = {"GetChainInfo", channel}});
    if (!info) return std::unexpected(info.error());
    height = ledger::VarintField(*info, 1);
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
       DeliverBatch(peer_, "/protos.Deliver/DeliverFiltered", channel_, expected_, number, filtered_batch_)) {
    protos::FilteredBlock block;
    if (block.ParseFromString(bytes.ToString()) && std::ranges::none_of(block.filtered_transactions(), is_wanted))
      expected_.erase(block.number());
  }
  return expected_.contains(number);
}

Result<base::Bytes> RemoteLedger::Read(std::uint64_t number) const {
  if (!fetched_.contains(number) && batch_ > 0 && expected_.contains(number)) {
    fetched_.clear();
    for (const auto& block : DeliverBatch(peer_, "/protos.Deliver/Deliver", channel_, expected_, number, batch_))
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
  constexpr ByteView kFirstBlock = "First available block = [";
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
  const bool quotes_hash = ByteView(function) == "GetBlockByHash" && message.contains("contains invalid UTF-8");
  if (quotes_hash || message.contains("no such transaction ID") || message.contains("no such block hash"))
    answer.error().code = ErrorCode::kNotFound;
  if (const std::size_t found = message.find(kFirstBlock); found != std::string::npos) {
    std::from_chars(message.data() + found + kFirstBlock.size(), message.data() + message.size(), first_block_);
  }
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
  const auto asked = AskState(peer_, channel_, {"GetHistory", std::string(chaincode), std::string(key)}, read);
  if (!asked) return std::unexpected(asked.error());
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

}  // namespace grapevine::app
