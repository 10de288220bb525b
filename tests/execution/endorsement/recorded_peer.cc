#include "endorsement/recorded_peer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "chaincode/connection.h"
#include "chaincode/package.h"
#include "os/read_file.h"
#include "peer/collection.pb.h"

namespace grapevine::endorsement::testing {

namespace {

constexpr char kBuilderValues[] = R"({"a": "127.0.0.1:7001", "b": "127.0.0.1:7002"})";
constexpr char kPackageFolder[] = "packages";

msp::LocalMsp LoadIdentity(const std::filesystem::path& folder, base::WallTime now) {
  const auto msp = runtime::ReadMspFolder(folder.string()).value();
  return msp::LoadLocalMsp(msp, folder.filename(), msp::MspVersion::kV1_4_3, now).value();
}

chaincode::ChaincodeSettings ConfigOf(const RecordedFamily& family) {
  chaincode::ChaincodeSettings config{.keys = {.use_write_batch = true, .use_read_batch = true}};
  // As "4s".
  if (const auto timeout = family.Setting("chaincode.executetimeout")) {
    config.keys.execute_timeout = std::chrono::seconds(std::stoi(*timeout));
  }
  if (const auto writes = family.Setting("chaincode.runtimeParams.maxSizeWriteBatch")) {
    config.keys.max_write_batch = std::stoul(*writes);
  }
  if (const auto reads = family.Setting("chaincode.runtimeParams.maxSizeGetMultipleKeys")) {
    config.keys.max_read_batch = std::stoul(*reads);
  }
  return config;
}

}  // namespace

// ---- Private data

base::Handle GivenPeers::Distribute(const std::string& /*channel*/, const std::string& transaction_id,
                                    std::uint64_t height, std::vector<DistributedSet> sets,
                                    std::move_only_function<void(base::Result<void>)> done) {
  constexpr int kPeers = 3;
  base::Result<void> result;
  for (const DistributedSet& set : sets) {
    protos::CollectionConfigPackage package;
    package.ParseFromString(set.collection_config);
    const int required = package.config(0).static_collection_config().required_peer_count();
    if (required <= kPeers) continue;
    result = base::Fail(base::ErrorCode::kUnavailable,
                        "could not build private data dissemination plan for chaincode {} and collection {}: required "
                        "to disseminate to at least {} peers, but know of only {} eligible peers",
                        set.chaincode, set.collection, required, kPeers);
  }
  if (result) given_[transaction_id] = {.height = height, .sets = std::move(sets)};
  return executor_.After({}, [result, done = std::move(done)]() mutable { done(result); });
}

GivenPeers::Given GivenPeers::Take(const std::string& transaction_id) {
  const auto given = given_.extract(transaction_id);
  return given ? std::move(given.mapped()) : Given();
}

// ---- The peer

RecordedPeer::RecordedPeer(SimulatedWorld& in, const RecordedFamily& family, const std::string& of,
                           base::Random* random)
    : world(in),
      organization(of),
      local(LoadIdentity(family.folder.parent_path() / "msp" / of, in.executor.WallNow())),
      crypto(in.environment(), local),
      packages(in.environment(), disk, kPackageFolder, {},
               chaincode::BuildServices(in.environment().workers, kBuilderValues)),
      players(in.executor, random),
      chaincodes(in.environment(), players, ConfigOf(family)),
      others(in.executor) {
  constexpr auto kTimeWindow = std::chrono::minutes(15);
  newer = MakeEndorser(family, kTimeWindow);
  older = MakeEndorser(family, {});
  const auto serve = [&](Endorser& endorser) {
    return std::make_unique<services::ProposalService>(
        world.environment(), server, channels,
        services::EndorserIdentity{.msp = local.msp, .identity = local.serialized_identity, .crypto = crypto},
        services::ProposalServiceConfig(), &endorser);
  };
  newer_service = serve(*newer);
  older_service = serve(*older);
  // The third one is never installed from the beginning.
  for (const char name : {'a', 'b'}) {
    const std::string& package = family.packages.at(name);
    bool is_installed = false;
    const base::Handle installing = packages.Install(base::Bytes(package), [&](const base::Result<std::string>& id) {
      players.AddPackage(id.value(), name);
      is_installed = true;
    });
    world.scheduler.RunUntil([&] { return is_installed; }, std::chrono::minutes(1));
  }
}

std::unique_ptr<Endorser> RecordedPeer::MakeEndorser(const RecordedFamily& family, base::Duration time_window) {
  constexpr std::size_t kUsualQueryLimit = 100'000;
  EndorserConfig config;
  config.time_window = time_window;
  config.keys.total_query_limit = kUsualQueryLimit;
  if (const auto limit = family.Setting("ledger.state.totalQueryLimit"))
    config.keys.total_query_limit = std::stoul(*limit);
  return std::make_unique<Endorser>(world.environment(),
                                    EndorserParts{.msp = local.msp,
                                                  .identity = local.serialized_identity,
                                                  .sign = msp::SignerOf(local),
                                                  .chaincodes = chaincodes,
                                                  .packages = packages,
                                                  .private_sets = others,
                                                  .channels = channels},
                                    config);
}

}  // namespace grapevine::endorsement::testing
