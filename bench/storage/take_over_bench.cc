// Appends valid transactions to a stopped Fabric peer's blocks, because ordering a million takes take_over.sh too long.
//   take_over_bench DATA_FOLDER CHANNEL CHAINCODE COUNT CLIENT_MSP_ID USERS_FOLDER [ENDORSER_MSP_ID MSP_FOLDER]...
// The users in that folder of cryptogen sign in turns. Each transaction is endorsed, and writes random bytes to a key
// of its own; the last key is printed. The blocks have codes and commit hashes, and the orderer's signature of an
// earlier block, which no peer checks in its own files.
#include <fmt/format.h>

#include <cstdint>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "crypto/hash.h"
#include "crypto/keys.h"
#include "database/leveldb_index.h"
#include "ledger/block_files.h"
#include "ledger/transaction_codes.h"
#include "ledger/varint.h"
#include "os/posix_files.h"
#include "os/read_file.h"
#include "state/commit_hash.h"
#include "testnet/results.h"
#include "wire/field_writer.h"

namespace grapevine {
namespace {

using wire::FieldWriter;

constexpr std::uint64_t kBlockTransactions = 100;
constexpr std::size_t kValueBytes = 200;
constexpr std::size_t kNonceBytes = 24;
// So few transactions stay in the last file, where a Fabric peer finds them without a new index.
constexpr std::uint64_t kFewTransactions = 10'000;

template <typename T>
T Must(base::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

struct Signer {
  Signer(const std::string& organization, const std::string& folder)
      : identity(FieldWriter().Bytes(1, organization).Bytes(2, OnlyFile(folder + "/signcerts")).Take()),
        key(Must(crypto::PrivateKey::FromPem(OnlyFile(folder + "/keystore")))) {}
  static std::string OnlyFile(const std::string& folder) {
    return Must(runtime::ReadFile(Must(runtime::ListFolder(folder)).at(0), "an MSP"));
  }

  std::string identity;
  crypto::PrivateKey key;
};

struct Plan {
  std::string folder;
  std::string channel;
  std::string chaincode;
  std::uint64_t count = 0;
  std::vector<Signer> clients{};
  std::vector<Signer> endorsers{};
};

// Returns the common.Envelope of a transaction that writes one key.
std::string MakeWrite(const Plan& plan, const Signer& client, const std::string& key, const std::string& value) {
  constexpr std::uint64_t kEndorserTransaction = 3;
  constexpr std::uint64_t kOk = 200;
  const std::string nonce = crypto::Sha256({"nonce", key}).ToString().substr(0, kNonceBytes);
  const std::string creator = FieldWriter().Bytes(1, client.identity).Bytes(2, nonce).Take();
  const std::string id = FieldWriter().Bytes(2, plan.chaincode).Bytes(3, "1").Take();
  const std::string header = FieldWriter()
                                 .Integer(1, kEndorserTransaction)
                                 .Bytes(4, plan.channel)
                                 .Bytes(5, crypto::Sha256({nonce, client.identity}).ToHex())
                                 .Bytes(7, FieldWriter().Bytes(2, id).Take())
                                 .Take();
  const std::string input = FieldWriter().Bytes(1, "put").Bytes(1, key).Bytes(1, value).Take();
  const std::string call = FieldWriter().Bytes(1, FieldWriter().Bytes(2, id).Bytes(3, input).Take()).Take();
  const std::string proposal = FieldWriter().Bytes(1, call).Take();
  const std::string action = FieldWriter()
                                 .Bytes(1, testnet::Encode({{plan.chaincode, {.writes = {{key, value}}}}}))
                                 .Bytes(3, FieldWriter().Integer(1, kOk).Take())
                                 .Bytes(4, id)
                                 .Take();
  const std::string response =
      FieldWriter().Bytes(1, crypto::Sha256({header, creator, proposal}).view()).Bytes(2, action).Take();
  FieldWriter endorsed;
  endorsed.Bytes(1, response);
  for (const Signer& peer : plan.endorsers) {
    endorsed.Bytes(
        2, FieldWriter().Bytes(1, peer.identity).Bytes(2, Must(peer.key.Sign(response + peer.identity))).Take());
  }
  const std::string body = FieldWriter().Bytes(1, proposal).Bytes(2, endorsed.Take()).Take();
  const std::string payload =
      FieldWriter()
          .Bytes(1, FieldWriter().Bytes(1, header).Bytes(2, creator).Take())
          .Bytes(2, FieldWriter().Bytes(1, FieldWriter().Bytes(1, creator).Bytes(2, body).Take()).Take())
          .Take();
  return FieldWriter().Bytes(1, payload).Bytes(2, Must(client.key.Sign(payload))).Take();
}

// The end of the chain.
struct Tip {
  std::uint64_t number = 0;
  std::string hash;
  std::vector<std::string> metadata;
};

Tip ReadTip(base::FileSystem& files, const std::string& path) {
  ledger::RecordReader reader(Must(files.OpenForRead(path)), 0, ledger::BlockFilesLimits().max_record_bytes);
  Tip tip;
  for (auto next = Must(reader.Next()); next.state == ledger::ReadState::kRecord; next = Must(reader.Next())) {
    tip = {next.block.header.number,
           next.block.header.Hash().ToString(),
           {next.block.metadata.begin(), next.block.metadata.end()}};
  }
  return tip;
}

std::string KeyOf(std::uint64_t block, std::uint64_t index) {
  return crypto::Sha256(fmt::format("{} {}", block, index)).ToHex().substr(0, 20);
}

// Returns the record of the next block, which becomes the tip.
std::string MakeRecord(const Plan& plan, Tip& tip) {
  const std::uint64_t number = tip.number + 1;
  std::vector<std::string> transactions;
  state::UpdateBatch updates;
  for (std::uint64_t i = 0; i < kBlockTransactions; ++i) {
    const std::string key = KeyOf(number, i);
    std::string value;
    while (value.size() < kValueBytes) value += crypto::Sha256({key, value}).ToString();
    value.resize(kValueBytes);
    const Signer& client = plan.clients[(number * kBlockTransactions + i) % plan.clients.size()];
    transactions.push_back(MakeWrite(plan, client, key, value));
    updates[plan.chaincode].keys.Set(key, {{number, i}, value, ""});
  }
  const std::string codes(transactions.size(), '\0');
  const std::string commit_hash =
      state::CommitHash(codes, updates, ledger::BytesField(tip.metadata.at(ledger::kCommitHashSlot), 1));
  tip.metadata[ledger::kTransactionsFilterSlot] = codes;
  tip.metadata[ledger::kCommitHashSlot] = FieldWriter().Bytes(1, commit_hash).Take();
  ledger::BlockView block{.has_header = true,
                          .header = {.number = number, .previous_hash = tip.hash, .data_hash = {}},
                          .transactions = {transactions.begin(), transactions.end()},
                          .metadata = {tip.metadata.begin(), tip.metadata.end()}};
  const crypto::Digest data_hash = block.DataHash();
  block.header.data_hash = data_hash.view();
  std::string record;
  ledger::AppendRecord(record, block);
  tip.hash = block.header.Hash().ToString();
  tip.number = number;
  return record;
}

void AppendTransactions(const Plan& plan) {
  runtime::PosixFileSystem files;
  const std::string blocks = plan.folder + "/ledgersData/chains/chains/" + plan.channel;
  std::uint64_t file = Must(ledger::ListBlockFiles(files, blocks)).back();
  Tip tip = ReadTip(files, ledger::BlockFilePath(blocks, file));
  for (std::uint64_t made = 0; made < plan.count; made += kBlockTransactions) {
    const bool is_full =
        std::filesystem::file_size(ledger::BlockFilePath(blocks, file)) > ledger::BlockFilesLimits().max_file_bytes;
    if (is_full && plan.count > kFewTransactions) ++file;
    Must(Must(files.OpenForAppend(ledger::BlockFilePath(blocks, file)))->Append(MakeRecord(plan, tip)));
  }
  if (plan.count > kFewTransactions) std::filesystem::remove_all(plan.folder + "/ledgersData/chains/index");
  // The private data store must not be behind the blocks.
  std::string last;
  ledger::AppendVarint(last, tip.number);
  const auto store = Must(
      runtime::LevelDbIndex::Open(plan.folder + "/ledgersData/pvtdataStore", runtime::LevelDbIndex::Damage::kAsFabric));
  Must(store->Write({{{plan.channel + '\0' + '\1', last}}}, true));
  fmt::print("{}\n", KeyOf(tip.number, kBlockTransactions - 1));
}

}  // namespace
}  // namespace grapevine

int main(int count, char** arguments) try {
  constexpr int kFirstSigner = 5;
  if (count < kFirstSigner + 4 || count % 2 == 0)
    throw std::runtime_error("the head of take_over_bench.cc has the usage");
  grapevine::Plan plan{arguments[1], arguments[2], arguments[3], std::strtoull(arguments[4], nullptr, 10)};
  for (const auto& user : std::filesystem::directory_iterator(arguments[kFirstSigner + 1])) {
    plan.clients.emplace_back(arguments[kFirstSigner], user.path() / "msp");
  }
  if (plan.clients.empty()) throw std::runtime_error("USERS_FOLDER is empty");
  for (int i = kFirstSigner + 2; i < count; i += 2) plan.endorsers.emplace_back(arguments[i], arguments[i + 1]);
  grapevine::AppendTransactions(plan);
  return 0;
} catch (const std::exception& error) {
  fmt::print(stderr, "{}\n", error.what());
  return 1;
}
