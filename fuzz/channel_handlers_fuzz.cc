// Runs the handlers of state transfer, private data and the comparison of commit hashes in a validating peer. Another
// member of the channel asks and answers as an honest peer would, except where the input changes its messages.
#include "carried_set.h"
#include "choices.h"
#include "ledger/transaction_id.h"
#include "simulation/adversary.h"
#include "simulation/node_peer.h"
#include "simulation/simulated_block.h"
#include "support/private_sets.h"
#include "target.h"
#include "testnet/block_maker.h"
#include "testnet/chaincode_definition.h"

namespace grapevine::fuzz {

namespace {

using namespace std::chrono_literals;
using testing::kChaincode;
using testing::kCollection;
using testing::kOrg1;
using testing::kOrg2;

constexpr char kChannel[] = "mychannel";
constexpr char kSecret[] = "a value that only the first organisation may have";
constexpr std::uint64_t kHeight = 4;  // Block 1 defines the collection, and blocks 2 and 3 write to it.
constexpr int kSteps = 24;

struct ValidatingPeer {
  explicit ValidatingPeer(const base::Bytes& genesis) {
    authority.SetReaders(kChannel, {kOrg1, kOrg2});
    node::AppliedConfiguration configuration;
    configuration.join.organizations = {kOrg1, kOrg2};
    Require(peer.Start() &&
                peer.Join({.name = kChannel, .genesis = genesis, .configuration = configuration, .validates = true}),
            "the peer starts");
    Await([this] { return peer.Find(kChannel) != nullptr; }, "the peer joins");
  }

  static simulation::NodePeerOptions Options() {
    simulation::NodePeerOptions options{.name = "peer", .organization = kOrg1};
    options.channel.state = {.enabled = true, .check_interval = 1s, .response_timeout = 1s};
    options.channel.agreement = {.answer_timeout = 1s, .delay = 500ms, .recheck_interval = 2s};
    return options;
  }
  node::Channel& channel() { return *peer.Find(kChannel); }
  void Await(const std::function<bool()>& reached, const char* property) {
    Require(world.scheduler().RunUntil(reached, 10s), property);
  }

  // Delivers the missing blocks as an orderer would. Returns all blocks with the peer's codes and commit hashes.
  std::vector<base::Bytes> Complete(const std::vector<base::Bytes>& blocks) {
    for (std::uint64_t i = peer.height(kChannel); i < kHeight; ++i) {
      channel().blocks().Offer(i, blocks[i], ledger::BlockOrigin::kOrderer, [](const auto&) {}).Detach();
    }
    Await([this] { return channel().committer()->height() == kHeight; }, "the peer commits the orderer's blocks");
    std::vector<base::Bytes> read;
    const base::Handle reading =
        channel().ReadBlocks(0, kHeight - 1, SIZE_MAX, [&](const auto& result) { read = result.value(); });
    Await([&] { return read.size() == kHeight; }, "the peer serves its blocks");
    return read;
  }

  simulation::World world{1};
  simulation::Authority authority{1};
  const base::Bytes orderer = authority.Issue(simulation::kOrdererMspId, "orderer");
  simulation::NodePeer peer{world, authority, Options()};
};

std::vector<base::Bytes> MakeChain() {
  using wire::FieldWriter;
  const testnet::Network network({.organizations = 1, .peers = 1});
  testnet::BlockMaker maker(network, testnet::LoopbackChannel(network, 17050));
  const std::string write =
      FieldWriter().Bytes(1, crypto::Sha256("key").view()).Bytes(3, crypto::Sha256(kSecret).view()).Take();
  const std::string hashes = FieldWriter()
                                 .Bytes(1, kCollection)
                                 .Bytes(2, FieldWriter().Bytes(2, write).Take())
                                 .Bytes(3, crypto::Sha256(testing::PrivateSet(kSecret)).view())
                                 .Take();
  const std::string results = FieldWriter().Bytes(2, FieldWriter().Bytes(1, kChaincode).Bytes(3, hashes).Take()).Take();
  const testnet::Invocation put{.chaincode = kChaincode, .arguments = {"put"}, .results = results};
  const auto definition = testnet::CommitDefinition(kChaincode, {kOrg1}, testing::ConfigsFor({kOrg1}, kCollection));
  std::vector blocks = {base::Bytes(maker.genesis())};
  ValidatingPeer honest(blocks[0]);
  for (const testnet::Invocation& invocation : {definition, put, put}) {
    const std::string block = maker.Invoke({invocation});
    const auto view = ledger::ParseBlock(block).value();
    blocks.push_back(simulation::MakeBlock(honest.authority, honest.orderer, kChannel, blocks.size(),
                                           view.header.previous_hash, {std::string(view.transactions[0])}));
  }
  return honest.Complete(blocks);
}

class Exchange : ValidatingPeer {
 public:
  Exchange(Choices choices, const std::vector<base::Bytes>& chain)
      : ValidatingPeer(chain[0]), choices_(choices), chain_(chain) {}

  // Returns whether all three handlers have achieved what they do with an honest peer.
  bool Run() {
    other_.Send(peer, wire::NewMessage(wire::MembershipRequest{other_.Signed(wire::NewMessage(other_.Alive(1, 1)))}));
    for (int step = 1; step <= kSteps; ++step) {
      world.scheduler().RunFor(400ms);
      for (const auto& heard : other_.overheard()) Answer(wire::DecodeMessage(heard.envelope.payload()).value());
      other_.Forget();
      if (step % 8 == 1)
        other_.Send(peer, other_.Signed(wire::NewMessage(other_.StateInfo(kChannel, 1, step, Vary(kHeight)))));
      if (step % 8 == 7) Ask();
    }
    const std::vector<base::Bytes> stored = Complete(chain_);
    for (std::uint64_t i = 1; i < kHeight; ++i) {
      const auto own = ledger::ParseBlock(stored[i]).value();
      const auto right = ledger::ParseBlock(chain_[i]).value();
      Require(own.transactions == right.transactions && own.metadata.at(2) == right.metadata.at(2) &&
                  own.metadata.at(4) == right.metadata.at(4),
              "transactions, codes and commit hashes are those of an undisturbed peer");
    }
    Require(channel().committer()->first_disputed() == UINT64_MAX, "one peer cannot outvote another");
    int held = 0;
    const auto check = [&](const privatestore::SetPlace& /*place*/, base::ByteView rwset) {
      Require(rwset == set_.view(), "only the committed private data is held");
      ++held;
      return true;
    };
    Require(channel().private_data()->reader().ForEachHeld(0, kHeight, check), "private data can be read");
    return held == 2 && channel().status().agreement && got_blocks_ && got_secret_ == is_member_;
  }

 private:
  bool Changes() { return choices_.Byte() >= 128; }
  std::uint64_t Vary(std::uint64_t number) { return Changes() ? choices_.Number(number) : number; }
  // Most changes are near the end, where a block has its codes and its commit hash.
  base::Bytes Vary(const base::Bytes& original) {
    std::string bytes = original.ToString();
    while (!bytes.empty() && Changes()) {
      const std::size_t distance = choices_.Below(64);
      const std::size_t at = bytes.size() - 1 - (distance + (Changes() ? 64 * choices_.Below(256) : 0)) % bytes.size();
      bytes.replace(at, 1, Changes() ? choices_.Text() : std::string(1, static_cast<char>(choices_.Byte())));
    }
    return base::Bytes(std::move(bytes));
  }
  void Send(wire::Content content, std::uint64_t nonce = 1) {
    const base::Bytes payload = wire::EncodeMessage(wire::NewMessage(std::move(content), kChannel, Vary(nonce)));
    for (std::uint64_t copies = Vary(1) % 3; copies > 0; --copies)
      other_.Send(peer, wire::Envelope::Make(Vary(payload)));
  }

  void Ask() {
    const std::string id = ledger::TransactionId(ledger::ParseBlock(chain_[3]).value().transactions[0]);
    wire::PrivateDataMessage push = testing::PushOf(id, kSecret);
    push.rwset = Vary(set_);
    push.simulation_height = Vary(3);
    Send(std::move(push));
    Send(wire::StateRequest{Vary(1), Vary(3)});
    Send(wire::PrivateDataRequest{{testing::DigestOf(id, Vary(3)), {"", kChaincode, kCollection, Vary(2), Vary(0)}}});
  }

  void Answer(const wire::Message& message) {
    if (const auto* range = message.As<wire::StateRequest>()) {
      wire::StateResponse response;
      for (std::uint64_t i = range->start; i <= range->end && i < kHeight; ++i) {
        response.payloads.push_back({.number = Vary(i), .block = Vary(chain_[i])});
        if (i == 2) response.payloads.back().private_data = {Vary(CarriedSet(kChaincode, kCollection, set_))};
      }
      Send(std::move(response), message.nonce);
    } else if (const auto* request = message.As<wire::PrivateDataRequest>()) {
      wire::PrivateDataResponse response;
      for (const auto& digest : request->digests) response.elements.push_back({digest, {Vary(set_)}});
      Send(std::move(response), message.nonce);
    } else if (const auto* blocks = message.As<wire::StateResponse>()) {
      for (const wire::BlockPayload& block : blocks->payloads) {
        Require(ledger::ParseBlock(block.block).value().header.number == block.number, "a block has its own number");
        Require(is_member_ || block.private_data.empty(), "only members get private data with blocks");
        got_blocks_ = true;
      }
    } else if (const auto* sets = message.As<wire::PrivateDataResponse>()) {
      for (const wire::PrivateDataElement& element : sets->elements) {
        // A peer may get back what it has pushed itself, but block 2 has no push.
        if (element.digest.tx_id.empty() && !element.rwsets.empty()) got_secret_ = true;
        Require(is_member_ || !got_secret_, "only members get committed private data");
      }
    }
  }

  Choices choices_;
  const std::vector<base::Bytes>& chain_;
  const base::Bytes set_{testing::PrivateSet(kSecret)};
  const bool is_member_ = !Changes();
  simulation::Adversary other_{world, authority, "other", authority.Issue(is_member_ ? kOrg1 : kOrg2, "other")};
  bool got_blocks_ = false;
  bool got_secret_ = false;
};

}  // namespace

std::vector<std::string> Seeds() {
  const std::string honest(100, '\0');
  return {honest, '\xff' + honest};
}

bool Fuzz(std::string_view input) {
  static const std::vector<base::Bytes> chain = MakeChain();
  return Exchange({reinterpret_cast<const std::uint8_t*>(input.data()), input.size()}, chain).Run();
}

}  // namespace grapevine::fuzz
