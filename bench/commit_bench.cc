// A follower that comes late judges the transactions of a whole chain: read from the ledger's files, signatures
// checked, policies, MVCC, commit hashes, the world state in LevelDB, all durable. By the classes of a real node, on
// two cores.
//
//   commit_bench [--transactions 12000] [--block 130] [--value 200] [--keys 100000 1000000]
//
// Each transaction has a client's signature and two endorsements, and writes a key of its own into a state that has so
// many keys already. Beside it, in the same run: what three ECDSA P-256 verifications by OpenSSL cost, on two threads.
// Each step is a process of its own. CPU seconds compare well on a busy machine, rates do not: `cores` tells how much
// of it the follower got. Exit code 1 if a transaction is not valid.
#include <fmt/format.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <exception>
#include <filesystem>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "follower/follower.h"
#include "os/event_loop.h"
#include "os/posix_files.h"
#include "os/worker_pool.h"
#include "state/state_keys.h"
#include "storage/data_folder.h"
#include "testnet/block_maker.h"
#include "validation/chain_judge.h"
#include "wire/field_writer.h"

namespace grapevine::bench {
namespace {

namespace fs = std::filesystem;
using wire::FieldWriter;

constexpr std::size_t kCores = 2;
constexpr std::size_t kSignatures = 3;
constexpr auto kPatience = std::chrono::minutes(10);
const std::string kChannel = "mychannel";
const std::string kChaincode = "testnet";

struct Plan {
  std::size_t transactions = 12'000;
  std::size_t per_block = 130;
  std::size_t value_bytes = 200;
  std::string folder;
};

struct Cost {
  double seconds = 0;
  double cpu_seconds = 0;
  double megabytes = 0;  // most that was resident
};

template <typename T>
T Value(base::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

// A node's ledger and state, without the node.
struct Peer {
  explicit Peer(const std::string& folder) : data(Value(runtime::DataFolder::Open(files, folder))) {
    ledger = Value(data->OpenLedger(environment, kChannel));
  }
  // Jobs that have begun use the ledger and the state.
  ~Peer() { workers.reset(); }
  Peer(const Peer&) = delete;
  Peer& operator=(const Peer&) = delete;

  void RunUntil(const std::function<bool()>& done) {
    if (!loop.RunUntil(done, kPatience)) throw std::runtime_error("it does not come to its end");
  }

  runtime::PosixFileSystem files;
  std::unique_ptr<runtime::DataFolder> data;
  runtime::EventLoop loop;
  std::unique_ptr<runtime::WorkerPool> workers = std::make_unique<runtime::WorkerPool>(loop, kCores);
  base::Random random{1};
  base::Metrics metrics;
  base::Environment environment{loop, *workers, random, metrics, {}};
  std::unique_ptr<ledger::Ledger> ledger;
};

testnet::BlockMaker MakeChain() {
  const testnet::Network network({});
  return {network, testnet::LoopbackChannel(network, 7000)};
}

void StoreChain(const Plan& plan) {
  Peer peer(plan.folder);
  testnet::BlockMaker maker = MakeChain();
  std::vector<base::Handle> commits;
  const auto commit = [&](std::string block) {
    commits.push_back(peer.ledger->Commit(base::Bytes(std::move(block)), [](base::Result<void> done) { Value(done); }));
  };
  commit(maker.genesis());
  for (std::size_t left = plan.transactions; left > 0;) {
    const std::size_t count = std::min(left, plan.per_block);
    commit(maker.Next({.transactions = count, .value_bytes = plan.value_bytes, .endorsements = 2}));
    left -= count;
    peer.RunUntil([&] { return peer.ledger->height() == maker.height(); });
  }
}

double CpuSeconds(const rusage& usage) {
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

// Until LevelDB has sorted in the background what was written: then nothing here uses a processor any more.
void Settle(runtime::EventLoop& loop) {
  const auto cpu_seconds = [] {
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    return CpuSeconds(usage);
  };
  for (double before = -1; cpu_seconds() - before > 0.001;) {
    before = cpu_seconds();
    loop.RunUntil([] { return false; }, std::chrono::seconds(1));
  }
}

// The state after block 0, as if so many keys and the chaincode had been written then.
void StoreState(const Plan& plan, std::size_t keys) {
  constexpr std::size_t kAtOnce = 1000;
  Peer peer(plan.folder);
  Value(peer.data->state(kChannel).Remove());
  const auto index = Value(peer.data->state(kChannel).Open());
  state::StateStore store(*index);
  Value(store.Open());
  base::IndexBatch batch;
  for (std::size_t i = 0; i < keys; ++i) {
    // Those of the chain lie among them.
    const std::string key = fmt::format("key-{}-{}-before", i / plan.per_block, i % plan.per_block);
    std::string value;
    while (value.size() < plan.value_bytes) state::AppendNumber(value, peer.random.Next());
    batch.Put(state::DataPrefix(kChaincode) + key, state::EncodeValue({{}, value, {}}));
    std::string history = state::HistoryPrefix(kChaincode, key);
    state::AppendHistoryVersion(history, {});
    batch.Put(std::move(history), {});
    if (batch.changes.size() < kAtOnce && i + 1 != keys) continue;
    Value(index->Write(batch, false));
    batch.changes.clear();
  }
  validation::ChainJudge judge(store, state::StateDatabase::kLevelDb,
                               [](base::ByteView, std::uint64_t) { return false; }, {});
  state::BlockChanges changes = Value(judge.Judge(base::Bytes(MakeChain().genesis())));
  const std::string policy = FieldWriter().Bytes(2, "/Channel/Application/Endorsement").Take();
  const std::string info = FieldWriter().Bytes(1, "vscc").Bytes(2, policy).Take();
  state::KeyChanges& definition = changes.updates["_lifecycle"].keys;
  definition["namespaces/metadata/" + kChaincode] = {{}, FieldWriter().Bytes(1, "ChaincodeDefinition").Take(), {}};
  definition["namespaces/fields/" + kChaincode + "/ValidationInfo"] = {{}, FieldWriter().Bytes(2, info).Take(), {}};
  Value(store.Write({&changes, 1}, true));
  Settle(peer.loop);
}

void Judge(const Plan& plan) {
  Peer peer(plan.folder);
  follower::Follower follower(peer.environment, *peer.ledger, peer.data->state(kChannel), kChannel, {});
  peer.RunUntil([&] { return follower.height() == peer.ledger->height(); });
  const std::uint64_t valid =
      peer.metrics.CounterValue("ledger_transaction_count", {{"channel", kChannel},
                                                             {"transaction_type", "ENDORSER_TRANSACTION"},
                                                             {"chaincode", kChaincode + ":1"},
                                                             {"validation_code", "VALID"}});
  if (valid != plan.transactions) throw std::runtime_error(fmt::format("only {} transactions are valid", valid));
}

// As many as the transactions have signatures, with nothing around them.
void VerifySignatures(const Plan& plan) {
  const auto good = [](int result) {
    if (result != 1) throw std::runtime_error("OpenSSL fails");
  };
  EVP_PKEY* key = EVP_EC_gen("P-256");
  const std::array<unsigned char, 32> digest{1, 2, 3};
  std::array<unsigned char, 80> signature{};
  std::size_t size = signature.size();
  EVP_PKEY_CTX* signing = EVP_PKEY_CTX_new(key, nullptr);
  good(EVP_PKEY_sign_init(signing));
  good(EVP_PKEY_sign(signing, signature.data(), &size, digest.data(), digest.size()));
  const auto verify = [&] {
    EVP_PKEY_CTX* verifying = EVP_PKEY_CTX_new(key, nullptr);
    good(EVP_PKEY_verify_init(verifying));
    for (std::size_t i = 0; i < plan.transactions * kSignatures / kCores; ++i) {
      good(EVP_PKEY_verify(verifying, signature.data(), size, digest.data(), digest.size()));
    }
    EVP_PKEY_CTX_free(verifying);
  };
  {
    std::vector<std::jthread> threads;
    for (std::size_t i = 0; i < kCores; ++i) threads.emplace_back(verify);
  }
  EVP_PKEY_CTX_free(signing);
  EVP_PKEY_free(key);
}

// What `step` costs in a process of its own.
Cost Measure(const std::function<void()>& step) {
  std::fflush(stdout);
  const auto start = std::chrono::steady_clock::now();
  const pid_t child = fork();
  if (child == 0) {
    try {
      step();
      _exit(0);
    } catch (const std::exception& error) {
      fmt::print(stderr, "commit_bench: {}\n", error.what());
      _exit(1);
    }
  }
  int status = 0;
  rusage usage{};
  if (wait4(child, &status, 0, &usage) != child || status != 0) throw std::runtime_error("a step has failed");
  return {.seconds = std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count(),
          .cpu_seconds = CpuSeconds(usage),
          .megabytes = static_cast<double>(usage.ru_maxrss) / 1024};
}

void Run(const Plan& plan, const std::vector<std::size_t>& keys) {
  Measure([&] { StoreChain(plan); });
  fmt::print("{} transactions that write {} bytes, blocks of {}. CPU: us for each transaction, user and system\n",
             plan.transactions, plan.value_bytes, plan.per_block);
  fmt::print("{:>10}  {:>8}  {:>6}  {:>8}  {:>16}  {:>6}  {:>12}\n", "keys", "per s", "cores", "CPU", "3 verifications",
             "ratio", "resident MiB");
  const auto count = static_cast<double>(plan.transactions);
  for (const std::size_t before : keys) {
    Measure([&] { StoreState(plan, before); });
    const Cost cost = Measure([&] { Judge(plan); });
    const Cost least = Measure([&] { VerifySignatures(plan); });
    fmt::print("{:>10}  {:>8.0f}  {:>6.2f}  {:>8.1f}  {:>16.1f}  {:>6.2f}  {:>12.1f}\n", before, count / cost.seconds,
               cost.cpu_seconds / cost.seconds, cost.cpu_seconds / count * 1e6, least.cpu_seconds / count * 1e6,
               cost.cpu_seconds / least.cpu_seconds, cost.megabytes);
  }
}

}  // namespace
}  // namespace grapevine::bench

int main(int argc, char** argv) {
  grapevine::bench::Plan plan;
  std::vector<std::size_t> keys = {100'000, 1'000'000};
  CLI::App app{"A follower validates the transactions of a chain that is there already"};
  app.add_option("--transactions", plan.transactions, "In the whole chain")->check(CLI::Range(2, 10'000'000));
  app.add_option("--block", plan.per_block, "Transactions of a block")->check(CLI::Range(1, 10'000));
  app.add_option("--value", plan.value_bytes, "Bytes that a transaction writes")->check(CLI::Range(1, 1'000'000));
  app.add_option("--keys", keys, "That the state has before; one run for each")->check(CLI::Range(1, 100'000'000));
  CLI11_PARSE(app, argc, argv);
  plan.folder = (std::filesystem::temp_directory_path() / "commit-bench-XXXXXX").string();
  if (mkdtemp(plan.folder.data()) == nullptr) {
    fmt::print(stderr, "commit_bench: cannot make a folder for the chain\n");
    return 1;
  }
  int code = 0;
  try {
    grapevine::bench::Run(plan, keys);
  } catch (const std::exception& error) {
    fmt::print(stderr, "commit_bench: {}\n", error.what());
    code = 1;
  }
  std::error_code ignored;  // nobody can do anything about it now
  std::filesystem::remove_all(plan.folder, ignored);
  return code;
}
