#include "admin/admin_service.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>
#include <utility>

#include "admin/admin_call.h"
#include "admin/admin_protocol.h"
#include "admin/admin_report.h"
#include "admin/private_data_report.h"
#include "admin/relay_report.h"
#include "admin/stalled_siblings.h"
#include "base/access_table.h"
#include "base/ascii.h"
#include "base/base64.h"
#include "client/decoding/conflict_explainer.h"
#include "client/decoding/state_report.h"
#include "client/decoding/transaction_report.h"
#include "datafolder/snapshot_maker.h"
#include "msp/block.h"
#include "node/channels/channel_table.h"
#include "node/settings/config_channel.h"
#include "rpc/server.h"
#include "runtime/fabric_erasure_watch.h"
#include "services/queries/direct_query.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr std::size_t kMaxReads = 16;

// The number of the block that a user asks for.
Result<std::uint64_t> FindPosition(const ledger::Ledger& ledger, const std::string& position) {
  if (ledger.height() == ledger.first_block()) {
    return Fail(ErrorCode::kNotFound, "the ledger has no block yet: it begins with block {}", ledger.first_block());
  }
  if (position == "oldest") return ledger.first_block();
  if (position == "newest") return ledger.height() - 1;
  if (position == "config") {
    if (ledger.config_block()) return ledger.config_block()->number;
    return Fail(ErrorCode::kNotFound, "the ledger has no configuration block");
  }
  const auto number = base::ParseNumber<std::uint64_t>(position);
  if (!number)
    return Fail(ErrorCode::kInvalid, "'{}' is not a block: expected oldest, newest, config or a number", position);
  if (*number < ledger.first_block() || *number >= ledger.height()) {
    return Fail(ErrorCode::kNotFound, "block {} is not here: the ledger has blocks {} to {}", *number,
                ledger.first_block(), ledger.height() - 1);
  }
  return *number;
}

// What to know after joining by a block that does not have the own organisation; else empty.
std::string DescribeAbsence(const runtime::RealPeer& peer, const std::string& channel) {
  const std::string& organization = peer.configuration().organization;
  const auto config = peer.FindConfig(channel);
  if (config == nullptr || config->application_organizations().contains(organization)) return {};
  return fmt::format(
      "the organisation '{}' (peer.localMspId) is not in the channel according to this block: its organisations are "
      "{}; if it was added later, the ordering service has the blocks that say so",
      organization, fmt::join(config->application_organizations() | std::views::keys, ", "));
}

// Describes a snapshot in the format of kAdminSnapshot.
json DescribeSnapshot(const datafolder::MadeSnapshot& made) {
  return {{"channel", made.info.channel},
          {"folder", made.folder},
          {"lastBlock", made.info.last_block},
          {"snapshotHash", committer::SnapshotHash(made.info)},
          {"commitHash", base::ToHex(made.info.commit_hash)}};
}

Result<node::Channel*> FindPrivateChannel(runtime::RealPeer& peer, const std::string& channel) {
  if (peer.FindLedger(channel) == nullptr) return std::unexpected(NotInChannel(peer, channel));
  node::Channel* joined = peer.FindChannel(channel);
  if (joined != nullptr && joined->keeps_private_data() && joined->committer() != nullptr) return joined;
  return base::Fail(ErrorCode::kUnavailable, "this peer keeps no committed private data of the channel");
}

}  // namespace

Result<std::unique_ptr<AdminService>> AdminService::Listen(base::IoLoop& loop, runtime::RealPeer& peer,
                                                           const std::string& socket, std::string version) {
  rpc::ServerOptions options;
  options.listen_address = "unix:" + socket;
  options.limits.max_send_message_bytes = kMaxAdminAnswer;
  options.listener = base::Listener::kAdminSocket;
  auto server = rpc::GrpcServer::Listen(loop, std::move(options));
  if (!server) {
    return base::Wrap(server.error(), "the socket for the command line (grapevine.admin.socket) '{}'", socket);
  }
  return std::unique_ptr<AdminService>(new AdminService(loop, peer, std::move(version), std::move(*server)));
}

AdminService::AdminService(base::IoLoop& loop, runtime::RealPeer& peer, std::string version,
                           std::unique_ptr<rpc::GrpcServer> server)
    : peer_(peer), version_(std::move(version)), server_(std::move(server)), feed_(loop, peer) {
  Serve(kAdminStatus, &AdminService::Status);
  Serve(kAdminChannels, &AdminService::Channels);
  Serve(kAdminGetInfo, &AdminService::GetInfo);
  Serve(kAdminJoin, &AdminService::Join);
  Serve(kAdminJoinBySnapshot, &AdminService::JoinBySnapshot);
  Serve(kAdminLeave, &AdminService::Leave);
  Serve(kAdminDismissDispute, &AdminService::DismissDispute);
  Serve(kAdminFetch, &AdminService::Fetch);
  Serve(kAdminPeers, &AdminService::Peers);
  Serve(kAdminTransaction, &AdminService::Transaction);
  served_.push_back(server_->ServeUnary(kAdminTransactions, [this](auto call) { feed_.Serve(std::move(call)); }));
  Serve(kAdminState, &AdminService::State);
  Serve(kAdminKeys, &AdminService::Keys);
  Serve(kAdminQuery, &AdminService::Query);
  Serve(kAdminPrivateData, &AdminService::PrivateData);
  Serve(kAdminPrivateLoss, &AdminService::PrivateLoss);
  Serve(kAdminAcceptLoss, &AdminService::AcceptLoss);
  Serve(kAdminSnapshot, &AdminService::Snapshot);
  Serve(kAdminRelay, &AdminService::Relay);
}

AdminService::~AdminService() { stop_.request_stop(); }

void AdminService::SetRenewal(const Result<void>& taken) {
  renewal_failure_ = taken ? std::string() : taken.error().message;
}

void AdminService::Serve(const char* method, void (AdminService::*handler)(const CallPtr& call)) {
  served_.push_back(server_->ServeUnary(
      method, [this, handler](std::unique_ptr<base::UnaryCall> call) { (this->*handler)(std::move(call)); }));
}

void AdminService::Status(const CallPtr& call) {
  json status = DescribePeer(peer_);
  status["version"] = version_;
  status["pid"] = getpid();
  if (!renewal_failure_.empty()) status["renewalFailure"] = renewal_failure_;
  if (stalled_ != nullptr) {
    for (json& channel : status["channels"]) {
      for (const std::string& line : stalled_->Warnings(channel.value("channel", "")))
        channel["warnings"].push_back(line);
    }
  }
  Answer(*call, status);
}

void AdminService::Channels(const CallPtr& call) {
  auto channels = peer_.Channels();
  for (const auto& [name, reason] : peer_.StoppedChannels()) channels.push_back(name);
  for (const std::string& name : peer_.OpeningChannels()) channels.push_back(name);
  json answer = {{"channels", std::move(channels)}};
  if (!peer_.PausedChannels().empty()) answer["paused"] = peer_.PausedChannels();
  Answer(*call, answer);
}

void AdminService::Read(const CallPtr& call, const std::string& channel, std::uint64_t number,
                        std::move_only_function<void(const base::Bytes& block)> use) {
  if (reads_.size() >= kMaxReads) {
    return Refuse(*call, {ErrorCode::kExhausted, "too many requests at a time: try again"});
  }
  const std::uint64_t id = next_read_++;
  reads_[id] =
      peer_.ReadBlock(channel, number, [this, id, call, use = std::move(use)](Result<base::Bytes> block) mutable {
        if (block) {
          use(*block);
        } else {
          Refuse(*call, block.error());
        }
        reads_.erase(id);
      });
}

void AdminService::GetInfo(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  ledger::Ledger* ledger = peer_.FindLedger(channel);
  if (ledger == nullptr) return Refuse(*call, NotInChannel(peer_, channel));
  // A ledger that was joined by snapshot may have no block yet.
  if (ledger->height() == ledger->first_block()) {
    json info = DescribeChannel(peer_, channel);
    node::Channel* joined = peer_.FindChannel(channel);
    if (joined != nullptr && joined->committer() != nullptr) {
      const committer::ValidatedBlocks blocks = joined->committer()->blocks();
      if (blocks.beginning() != nullptr)
        info["previousBlockHash"] = base::EncodePaddedBase64(blocks.beginning()->previous_block_hash);
    }
    return Answer(*call, info);
  }
  Read(call, channel, ledger->height() - 1, [this, call, channel](const base::Bytes& block) {
    const auto view = msp::ParseBlock(block);
    if (!view) return Refuse(*call, view.error());
    if (peer_.FindLedger(channel) == nullptr) return Refuse(*call, NotInChannel(peer_, channel));
    json info = DescribeChannel(peer_, channel);
    // Height and hashes all come from this block, even if a newer one has been committed meanwhile.
    info["height"] = view->header.number + 1;
    info["currentBlockHash"] = base::EncodePaddedBase64(view->header.Hash().view());
    info["previousBlockHash"] = base::EncodePaddedBase64(view->header.previous_hash);
    Answer(*call, info);
  });
}

runtime::Peer::Joined AdminService::AnswerJoined(const CallPtr& call, bool is_snapshot) {
  return lifetime_.Guard([this, call, is_snapshot](Result<std::string> joined) {
    if (!joined) return Refuse(*call, joined.error());
    json answer = {{"channel", *joined}, {"height", peer_.FindLedger(*joined)->height()}};
    std::string notice = DescribeAbsence(peer_, *joined);
    if (notice.empty() && is_snapshot) notice = node::kShortHistoryNotice;
    if (!notice.empty()) answer["notice"] = notice;
    Answer(*call, answer);
  });
}

void AdminService::Join(const CallPtr& call) {
  peer_.JoinChannel(call->request(), AnswerJoined(call, /*is_snapshot=*/false));
}

void AdminService::JoinBySnapshot(const CallPtr& call) {
  peer_.JoinBySnapshot(TextOf(*call, "folder"), AnswerJoined(call, /*is_snapshot=*/true));
}

void AdminService::Leave(const CallPtr& call) {
  peer_.LeaveChannel(TextOf(*call, "channel"), lifetime_.Guard([call](const Result<void>& left) {
    if (!left) return Refuse(*call, left.error());
    Answer(*call, json::object());
  }));
}

void AdminService::DismissDispute(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  node::Channel* joined = peer_.FindChannel(channel);
  if (joined == nullptr) return Refuse(*call, NotInChannel(peer_, channel));
  Answer(*call, json{{"dismissed", joined->DismissDispute()}});
}

void AdminService::Fetch(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  ledger::Ledger* ledger = peer_.FindLedger(channel);
  if (ledger == nullptr) return Refuse(*call, NotInChannel(peer_, channel));
  const auto number = FindPosition(*ledger, TextOf(*call, "position"));
  if (!number) return Refuse(*call, number.error());
  Read(call, channel, *number, [call](const base::Bytes& block) { call->Respond({.status = {}, .response = block}); });
}

void AdminService::Peers(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  if (!channel.empty() && peer_.FindLedger(channel) == nullptr) return Refuse(*call, NotInChannel(peer_, channel));
  Answer(*call, DescribePeers(peer_, channel));
}

void AdminService::AnswerFromState(const CallPtr& call, const std::string& channel, Describe describe) {
  if (peer_.FindLedger(channel) == nullptr) return Refuse(*call, NotInChannel(peer_, channel));
  node::Channel* joined = peer_.FindChannel(channel);
  if (joined == nullptr || joined->committer() == nullptr) {
    return Refuse(*call, {ErrorCode::kUnavailable,
                          "this peer does not validate transactions: grapevine.validation.enabled is false"});
  }
  const committer::Committer& committer = *joined->committer();
  if (committer.height() == 0) {
    return Refuse(*call, {ErrorCode::kUnavailable, fmt::format("no transaction of channel '{}' is validated yet: {}",
                                                               channel, committer.status().reason)});
  }
  if (reads_.size() >= kMaxReads) {
    return Refuse(*call, {ErrorCode::kExhausted, "too many requests at a time: try again"});
  }
  const std::uint64_t id = next_read_++;
  reads_[id] = committer.Read(std::move(describe), [this, id, call](const Result<json>& description) {
    if (description) {
      Answer(*call, *description);
    } else {
      Refuse(*call, description.error());
    }
    reads_.erase(id);
  });
}

void AdminService::Transaction(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  const bool is_whole = EntryOf(*call, "whole") == json(true);
  node::Channel* const joined = peer_.FindChannel(channel);
  ConflictSources sources;
  if (joined != nullptr && joined->private_data() != nullptr)
    sources.private_sets = StoredPrivateSets(joined->private_data()->reader());
  AnswerFromState(call, channel,
                  [channel, is_whole, sources, id = TextOf(*call, "id")](const committer::ValidatedBlocks& blocks) {
                    return DescribeTransaction(blocks, channel, id, is_whole, sources);
                  });
}

void AdminService::State(const CallPtr& call) {
  StateQuestion question{.channel = TextOf(*call, "channel"),
                         .chaincode = TextOf(*call, "chaincode"),
                         .key = TextOf(*call, "key"),
                         .with_history = EntryOf(*call, "history") == json(true)};
  const std::string channel = question.channel;
  AnswerFromState(call, channel, [question = std::move(question)](const committer::ValidatedBlocks& blocks) {
    return DescribeKey(blocks, question);
  });
}

void AdminService::Keys(const CallPtr& call) {
  const KeysQuestion question{.channel = TextOf(*call, "channel"),
                              .chaincode = TextOf(*call, "chaincode"),
                              .prefix = TextOf(*call, "prefix"),
                              .start = TextOf(*call, "start")};
  AnswerFromState(call, question.channel,
                  [question](const committer::ValidatedBlocks& blocks) { return DescribeKeys(blocks, question); });
}

void AdminService::Query(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  services::DirectQuery query{
      .chaincode = TextOf(*call, "chaincode"), .text = TextOf(*call, "query"), .bookmark = TextOf(*call, "bookmark")};
  if (const json limit = EntryOf(*call, "limit"); limit.is_number_unsigned()) {
    query.max_rows = std::clamp<std::size_t>(limit.get<std::size_t>(), 1, services::kMaxDirectQueryRows);
  }
  if (const auto* chaincodes = peer_.FindChaincodes(channel)) query.indexes = chaincodes->FindIndexes(query.chaincode);
  AnswerFromState(call, channel, [query](const committer::ValidatedBlocks& blocks) {
    return services::RunDirectQuery(blocks, query);
  });
}

void AdminService::PrivateData(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  node::Channel* joined = peer_.FindChannel(channel);
  if (joined != nullptr && !joined->keeps_private_data()) {
    return Refuse(*call, {ErrorCode::kUnavailable, "this peer keeps no private data"});
  }
  PrivateDataFacts facts;
  if (joined != nullptr) facts = FindPrivateDataFacts(*joined, peer_.node()->gossip(), channel);
  if (joined != nullptr && peer_.fabric_erasure() != nullptr) {
    facts.is_unerased_at_fabric = peer_.fabric_erasure()->IsPending(channel, *joined);
  }
  AnswerFromState(call, channel,
                  [facts = std::move(facts)](const committer::ValidatedBlocks&) { return DescribePrivateData(facts); });
}

void AdminService::PrivateLoss(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  const auto joined = FindPrivateChannel(peer_, channel);
  if (!joined) return Refuse(*call, joined.error());
  AnswerFromState(call, channel,
                  [facts = FindPrivateDataFacts(**joined, peer_.node()->gossip(), channel),
                   name = privatestore::CollectionName(TextOf(*call, "chaincode"), TextOf(*call, "collection"))](
                      const committer::ValidatedBlocks&) { return DescribePrivateLoss(facts, name); });
}

void AdminService::AcceptLoss(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  const auto joined = FindPrivateChannel(peer_, channel);
  if (!joined) return Refuse(*call, joined.error());
  const auto block = base::ParseNumber<std::uint64_t>(TextOf(*call, "through"));
  const privatestore::CollectionName collection(TextOf(*call, "chaincode"), TextOf(*call, "collection"));
  privatedata::PrivateData& data = *(*joined)->private_data();
  // The data of a block that waits as usual is only late.
  const bool is_prolonged = data.IsProlongedBy(collection);
  const std::uint64_t height = is_prolonged ? data.gathered_to() : (*joined)->committer()->shown().height;
  if (!block || *block >= height) {
    return Refuse(*call, {ErrorCode::kInvalid, fmt::format("only losses below the {} height {} can be accepted",
                                                           is_prolonged ? "validated" : "shown", height)});
  }
  data.AcceptLoss(collection, *block + 1, [call](const Result<void>& done) {
    done ? Answer(*call, json::object()) : Refuse(*call, done.error());
  });
}

void AdminService::Snapshot(const CallPtr& call) {
  datafolder::SnapshotOrder order{.channel = TextOf(*call, "channel"),
                                  .database = node::StateDatabaseOf(peer_.configuration()),
                                  .folder = TextOf(*call, "folder"),
                                  .root = config::SnapshotsFolder(peer_.configuration())};
  const std::string channel = order.channel;
  AnswerFromState(
      call, channel,
      [order = std::move(order), stop = stop_.get_token()](const committer::ValidatedBlocks& blocks) -> Result<json> {
        GRAPEVINE_ASSIGN(const auto& made, datafolder::MakeSnapshot(blocks, order, stop));
        return DescribeSnapshot(made);
      });
}

void AdminService::Relay(const CallPtr& call) {
  const std::string channel = TextOf(*call, "channel");
  if (!channel.empty() && peer_.FindLedger(channel) == nullptr) return Refuse(*call, NotInChannel(peer_, channel));
  Answer(*call, DescribeRelay(peer_, channel, TextOf(*call, "caCertsFile")));
}

}  // namespace grapevine::tools
