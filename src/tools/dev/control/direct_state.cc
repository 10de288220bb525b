#include "dev/control/direct_state.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <utility>

#include "chaincode/definition.h"
#include "client/decoding/transaction_decoder.h"
#include "client/decoding/transaction_report.h"
#include "client/printable.h"
#include "crypto/hash.h"
#include "dev/calls/remedies.h"
#include "dev/control/cut_blocks.h"
#include "dev/dev_authorities.h"
#include "endorsement/collections.h"
#include "endorsement/read_write_set_builder.h"
#include "endorsement/stored_values.h"
#include "node/channel.h"
#include "privatestore/reading/committed_values.h"
#include "privatestore/sets/collection_policy.h"
#include "state/couch_rules.h"
#include "testnet/transactions.h"
#include "validation/chaincode_definitions.h"
#include "validation/validation_code.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::json;

namespace {

constexpr base::Duration kLoadStepTimeout = std::chrono::minutes(5);
constexpr base::Duration kPauseOfLoad = std::chrono::milliseconds(1);
// All peers of the process write a block at the same time, and each needs some 250 bytes for an entry.
constexpr std::size_t kMaxLoadedTogether = 100'000;
constexpr std::size_t kLoadNonceBytes = 24;
// The terminal and the web UI show this in the place of a function.
constexpr char kLoadFunction[] = "grapevine:LoadState";

// A chaincode in a channel, which need not be one of the plan.
struct StateOwner {
  std::string channel;
  std::string chaincode;
  std::vector<std::size_t> peers{};  // There is at least one.
  protos::CollectionConfigPackage collections{};
};

struct CollectionHolders {
  std::string config;                // This package lets a peer keep a set without sending it to others.
  std::vector<std::size_t> peers{};  // There is at least one.
};

Result<StateOwner> FindStateOwner(const DevWorld& world, const DevNodes& nodes, const std::string& channel,
                                  const std::string& name) {
  StateOwner owner{channel, name};
  if (std::ranges::count(world.plan.channels, channel, &DevChannel::name) > 0) {
    owner.peers = nodes.PeersIn(channel);
  } else {
    for (std::size_t i = 0; i < world.plan.peers.size(); ++i) owner.peers.push_back(i);
  }
  std::erase_if(owner.peers, [&](std::size_t i) { return nodes.FindCommitter(i, channel) == nullptr; });
  if (owner.peers.empty()) return Fail(ErrorCode::kNotFound, "no peer is in channel '{}'", Printable(channel));
  const committer::ValidatedBlocks blocks = nodes.FindCommitter(owner.peers.front(), channel)->blocks();
  const auto read = [&](const std::string& key) {
    return endorsement::ValueOf(blocks.Get(validation::kLifecycleNamespace, key));
  };
  GRAPEVINE_ASSIGN(const auto& defined, chaincode::ReadDefinition(read, name));
  if (!defined)
    return Fail(ErrorCode::kNotFound, "no chaincode '{}' is defined in channel '{}'", Printable(name), channel);
  owner.collections = defined->parameters.collections;
  return owner;
}

Result<CollectionHolders> FindCollectionHolders(const DevWorld& world, const StateOwner& owner,
                                                const std::string& name) {
  protos::CollectionConfigPackage package;
  protos::StaticCollectionConfig& config = *package.add_config()->mutable_static_collection_config();
  if (name.starts_with(validation::kImplicitCollectionPrefix))
    config = endorsement::ImplicitCollection(name.substr(validation::kImplicitCollectionPrefix.size()), "", {});
  for (const protos::CollectionConfig& one : owner.collections.config()) {
    if (one.static_collection_config().name() == name) config = one.static_collection_config();
  }
  config.set_required_peer_count(0);
  config.set_maximum_peer_count(0);
  CollectionHolders holders{package.SerializeAsString(), owner.peers};
  const auto terms = privatestore::ReadCollection(holders.config, name);
  if (!terms) {
    return Fail(ErrorCode::kNotFound, "chaincode {} has no collection '{}': `grapevine chaincode status` lists them",
                owner.chaincode, Printable(name));
  }
  std::erase_if(holders.peers, [&](std::size_t i) { return !terms->IsMember(world.plan.peers[i].msp_id); });
  if (!holders.peers.empty()) return holders;
  return Fail(ErrorCode::kNotFound, "no member of collection '{}' has a peer in the channel", Printable(name));
}

// A peer can leave the channel whenever the loop runs, so the result must not be kept.
Result<node::Channel*> FindServingChannel(const DevNodes& nodes, std::size_t peer, const std::string& channel) {
  if (nodes.FindCommitter(peer, channel) != nullptr) {
    node::Channel* const joined = nodes.peer(peer).FindChannel(channel);
    if (joined->private_data() != nullptr) return joined;
  }
  return Fail(ErrorCode::kUnavailable, "a peer no longer serves channel {}", channel);
}

// Collects and checks the transactions of one load, and then commits them.
class StateLoad {
 public:
  struct Transaction {
    std::string id;
    ordering::Message message;
    std::vector<endorsement::PrivateSet> private_sets;
  };

  StateLoad(const DevWorld& world, DevNodes& nodes, StateOwner owner)
      : world_(world), nodes_(nodes), owner_(std::move(owner)) {}

  Result<void> Add(const StateFileEntry& entry) {
    if (world_.plan.has_couchdb_rules) {
      GRAPEVINE_TRY(state::CheckCouchDb(entry.key, entry.value));
    }
    if (entry.collection.empty()) {
      writes_.Write(owner_.chaincode, entry.key, entry.value);
      return {};
    }
    if (!holders_.contains(entry.collection)) {
      GRAPEVINE_ASSIGN(auto&& holders, FindCollectionHolders(world_, owner_, entry.collection));
      holders_.emplace(entry.collection, std::move(holders));
    }
    writes_.WritePrivate(owner_.chaincode, entry.collection, entry.key, entry.value, false);
    return {};
  }

  // Signs the entries that were added since the last call. It fails if they are too large for the orderer.
  Result<Transaction> Seal() {
    auto sets = std::exchange(writes_, {}).Build();
    const testnet::Member& client =
        world_.keys.organizations.at(world_.plan.peers[owner_.peers.front()].msp_id).admin();
    common::SignatureHeader creator;
    creator.set_creator(client.SerializedIdentity().ToString());
    creator.set_nonce(DeviceRandomBytes(kLoadNonceBytes));
    testnet::TransactionRequest request{
        .channel = owner_.channel,
        .time = world_.waiter.loop().WallNow(),
        .client = &client,
        .endorsers = {},
        .nonce_label = {},
        .invocation = {
            .chaincode = owner_.chaincode, .arguments = {kLoadFunction}, .results = std::move(sets.results)}};
    for (const std::size_t i : owner_.peers) request.endorsers.push_back(&world_.keys.Of(world_.plan.peers[i]));
    auto message = ordering::ParseMessage(testnet::MakeTransaction(creator, request));
    if (!message) return Fail(ErrorCode::kInternal, "{}", message.error().info);
    GRAPEVINE_ASSIGN(const auto& chain, FindChain());
    if (message->size() > chain->max_message_bytes()) {
      return Fail(ErrorCode::kInvalid,
                  "a transaction would have {} bytes, and the channel's AbsoluteMaxBytes is {}; divide the file",
                  message->size(), chain->max_message_bytes());
    }
    return Transaction{testnet::MakeTransactionId(creator.nonce(), creator.creator()), std::move(*message),
                       std::move(sets.private_sets)};
  }

  // Returns the number of the block.
  Result<std::uint64_t> Commit(Transaction transaction) {
    const std::string& id = transaction.id;
    for (endorsement::PrivateSet& set : transaction.private_sets) {
      if (auto kept = GiveToMembers(id, set); !kept) return base::Wrap(kept.error(), "collection {}", set.collection);
    }
    GRAPEVINE_TRY(Order(std::move(transaction.message)));
    if (auto committed = AwaitCommits(world_, nodes_, kLoadStepTimeout); !committed)
      return base::Wrap(committed.error(), "transaction {} is ordered", id);
    GRAPEVINE_ASSIGN(const auto& joined, FindServingChannel(nodes_, owner_.peers.front(), owner_.channel));
    const auto place = joined->committer()->blocks().FindValidated(id);
    if (!place) return base::Wrap(place.error(), "transaction {} is ordered", id);
    const auto code = static_cast<std::uint8_t>(place->validation_code);
    if (code == 0) return place->block;
    return Fail(ErrorCode::kInvalid, "transaction {} is invalid although all peers have signed it, {}: {}", id,
                validation::CodeName(code), validation::DescribeOutcome(code));
  }

 private:
  // The orderer can leave the channel whenever the loop runs, so the result must not be kept.
  Result<ordering::Chain*> FindChain() const {
    if (ordering::Chain* const chain = nodes_.orderer()->FindChain(owner_.channel)) return chain;
    return Fail(ErrorCode::kUnavailable, "the orderer has left channel {}", owner_.channel);
  }

  // Moves the values out of `set`.
  Result<void> GiveToMembers(const std::string& id, endorsement::PrivateSet& set) {
    const CollectionHolders& holders = holders_.at(set.collection);
    const privatedata::EndorsedSet endorsed{set.chaincode, set.collection, base::Bytes(std::move(set.rwset)),
                                            base::Bytes(holders.config)};
    for (const std::size_t i : holders.peers) {
      GRAPEVINE_ASSIGN(const auto& joined, FindServingChannel(nodes_, i, owner_.channel));
      const auto keep = [&](auto done) {
        return joined->private_data()->Distribute(id, nodes_.height(owner_.channel), {endorsed}, std::move(done));
      };
      GRAPEVINE_TRY(world_.waiter.For<void>(keep, kLoadStepTimeout, world_.plan.peers[i].name));
    }
    return {};
  }

  Result<void> Order(ordering::Message message) {
    GRAPEVINE_ASSIGN(const auto& chain, FindChain());
    const base::Handle hurry = nodes_.Hurry();
    const auto order = [&](auto done) {
      chain->Order(std::move(message), std::move(done));
      return base::Handle();
    };
    GRAPEVINE_ASSIGN(const auto& answer, world_.waiter.For<ordering::Answer>(order, kLoadStepTimeout, "the orderer"));
    if (answer.ok()) return {};
    return Fail(ErrorCode::kInvalid, "the orderer refuses the transaction: {}", answer.info);
  }

  const DevWorld& world_;
  DevNodes& nodes_;
  const StateOwner owner_;
  endorsement::ReadWriteSetBuilder writes_;
  std::map<std::string, CollectionHolders> holders_;
};

Result<json> ScanPrivateKeys(const committer::StateView& held, const KeysQuestion& question,
                             const std::string& collection) {
  json answer = {{"keys", json::array()}};
  json& keys = answer["keys"];
  std::size_t bytes = 0;
  const auto add = [&](base::ByteView key, base::ByteView value) {
    if (!key.starts_with(question.prefix)) return false;
    if (keys.size() >= question.max_keys || bytes >= question.max_bytes) {
      answer["next"] = key;
      return false;
    }
    AddBytes(value, "value", keys.emplace_back(json{{"key", key}}));
    bytes += key.size() + value.size();
    return true;
  };
  GRAPEVINE_TRY(held.ScanPrivate(question.chaincode, collection, std::max(question.prefix, question.start), {}, add));
  for (json& entry : keys) {
    GRAPEVINE_ASSIGN(const auto& hashed, held.Get(state::HashedNamespace(question.chaincode, collection),
                                                  crypto::Sha256(entry.value("key", "")).view()));
    if (!hashed) continue;
    entry["block"] = hashed->version.block;
    entry["transaction"] = hashed->version.transaction;
    AddKeyPolicy(hashed->metadata, entry);
  }
  return answer;
}

}  // namespace

Result<json> LoadDevState(const DevWorld& world, DevNodes& nodes, const std::string& channel,
                          const std::string& chaincode, StateFileEntries entries) {
  GRAPEVINE_ASSIGN(auto&& owner, FindStateOwner(world, nodes, channel, chaincode));
  StateLoad load(world, nodes, std::move(owner));
  const std::size_t count = entries.size();
  std::size_t deleted = 0;
  std::vector<StateLoad::Transaction> transactions;
  for (std::size_t i = 0; i < count; ++i) {
    if (auto added = load.Add(entries.front()); !added)
      return base::Wrap(added.error(), "{}", NameStateEntry(i, entries.front().key));
    if (entries.front().value.empty()) ++deleted;
    entries.pop_front();
    if (!entries.empty() && (i + 1) % kMaxLoadedTogether != 0) continue;
    GRAPEVINE_ASSIGN(auto&& sealed, load.Seal());
    transactions.push_back(std::move(sealed));
    if (entries.empty()) break;
    // The loop answers calls and pings meanwhile.
    const auto pause = [&](auto done) {
      return world.waiter.loop().After(kPauseOfLoad, [done = std::move(done)]() mutable { done(Result<void>()); });
    };
    GRAPEVINE_TRY(world.waiter.For<void>(pause, kLoadStepTimeout, "the loop"));
  }
  json answer = {{"written", count - deleted}, {"deleted", deleted}};
  for (std::size_t i = 0; i < transactions.size(); ++i) {
    answer["id"] = transactions[i].id;
    const auto block = load.Commit(std::move(transactions[i]));
    if (!block && i == 0) return std::unexpected(block.error());
    if (!block) return base::Wrap(block.error(), "after {} entries were loaded", i * kMaxLoadedTogether);
    answer["block"] = *block;
  }
  return answer;
}

Result<json> DescribePrivateKeys(const DevWorld& world, const DevNodes& nodes, const KeysQuestion& question,
                                 const std::string& collection, const std::string& organization) {
  // A client may have learnt of a commit from another peer.
  GRAPEVINE_TRY(AwaitCommits(world, nodes));
  const auto owner = FindStateOwner(world, nodes, question.channel, question.chaincode);
  GRAPEVINE_ASSIGN(auto&& holders,
                   owner ? FindCollectionHolders(world, *owner, collection) : std::unexpected(owner.error()));
  if (!organization.empty()) {
    GRAPEVINE_ASSIGN(const auto& named, FindDevOrganization(world.plan, organization));
    std::erase_if(holders.peers, [&](std::size_t i) { return world.plan.peers[i].msp_id != named->msp_id; });
    if (holders.peers.empty())
      return Fail(ErrorCode::kNotFound, "no peer of {} is a member of collection {}", named->msp_id, collection);
  }
  GRAPEVINE_ASSIGN(const auto& joined, FindServingChannel(nodes, holders.peers.front(), question.channel));
  const committer::Committer& committer = *joined->committer();
  const auto sets = joined->private_data()->reader().PinnedAt(committer.shown().height);
  GRAPEVINE_ASSIGN(const auto& held, privatestore::HeldState(committer.shown_blocks(), sets).Freeze());
  auto keys = ScanPrivateKeys(*held, question, collection);
  if (const auto remedy = keys ? "" : FindRemedy(keys.error().message); !remedy.empty())
    return Fail(keys.error().code, "{}; {}", keys.error().message, remedy);
  return keys;
}

Result<protos::CollectionConfigPackage> ReadCommittedCollections(const DevWorld& world, const DevNodes& nodes,
                                                                 const std::string& channel,
                                                                 const std::string& chaincode) {
  GRAPEVINE_ASSIGN(auto&& owner, FindStateOwner(world, nodes, channel, chaincode));
  return std::move(owner.collections);
}

}  // namespace grapevine::tools
