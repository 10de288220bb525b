#include "dev/dev_setup.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "crypto/hash.h"
#include "datafolder/data_folder.h"
#include "dev/adopted_snapshot.h"
#include "dev/dev_addresses.h"
#include "dev/dev_channels.h"
#include "dev/dev_files.h"
#include "dev/fork/fork_source.h"
#include "dev/plan_file.h"
#include "dev/stored_plan.h"
#include "os/read_file.h"
#include "project/yaml_tree.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kDefaultOrganizations = 2;
// The network writes its own files this far below grapevine-dev; further down are builds, which may have links.
constexpr int kOwnFilesDepth = 3;

// A project may come with a folder grapevine-dev.
Result<void> CheckOwnFolder(const DevLayout& layout) {
  Result<void> inside = CheckInside(layout, layout.own());
  if (!layout.is_project) return inside;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(layout.own(), error), end; inside && !error && entry != end;
       entry.increment(error)) {
    // A restore replaces the folders of nodes at any depth.
    const bool is_node_data = entry->path().string().starts_with(layout.nodes() + "/");
    if (is_node_data ? entry->path().filename() == "externalbuilder" : entry.depth() == kOwnFilesDepth) {
      entry.disable_recursion_pending();
    }
    if (!entry->is_symlink(error)) continue;
    return Fail(ErrorCode::kInvalid, "'{}' is a link, which the network did not make: remove it",
                entry->path().string());
  }
  return inside;
}

Result<void> TakeFolder(base::FileSystem& files, DevSetup& setup) {
  const std::string& root = setup.layout.root;
  std::error_code error;
  if (std::filesystem::exists(root + "/ledgersData", error)) {
    return Fail(ErrorCode::kInvalid,
                "'{}' is the data folder of a peer, which `grapevine node start` opens: name another --folder. To "
                "develop with its data, make a snapshot (`grapevine snapshot`) and name that with --state",
                root);
  }
  if (root.contains('\n')) return Fail(ErrorCode::kInvalid, "the folder's name has a line feed: name another --folder");
  GRAPEVINE_TRY(CheckOwnFolder(setup.layout));
  GRAPEVINE_TRY(files.MakeFolder(setup.layout.own()));
  auto lock = files.LockFolder(setup.layout.own());
  if (!lock && lock.error().code == ErrorCode::kUnavailable) {
    return Fail(ErrorCode::kUnavailable, "a network runs in '{}' already: stop it, or name another --folder", root);
  }
  if (!lock) return std::unexpected(lock.error());
  setup.lock = std::move(*lock);
  return {};
}

// The plan is written when all nodes have joined: without it there is no chain that anybody has used.
Result<std::optional<DevPlan>> ReadStoredPlan(const DevLayout& layout) {
  const auto text = runtime::ReadTextFile(layout.plan_file(), "the network's settings");
  if (!text && text.error().code == ErrorCode::kNotFound) return std::nullopt;
  if (!text) return std::unexpected(text.error());
  if (auto plan = ParsePlan(*text)) return plan;
  return Fail(ErrorCode::kInvalid,
              "'{}' is damaged, or was written by another release: --fresh begins a new chain in this folder",
              layout.plan_file());
}

std::string FindPlanFile(const DevWishes& wishes) {
  if (!wishes.file.empty()) return wishes.file;
  for (const std::filesystem::path folder : {wishes.folder, std::string()}) {
    if (std::error_code error; std::filesystem::exists(folder / kPlanFileName, error)) return folder / kPlanFileName;
  }
  return {};
}

Result<std::string> ReadYamlFile(const std::string& path, const std::string& purpose) {
  std::error_code error;
  if (const auto size = std::filesystem::file_size(path, error); !error && size > project::kMaxYamlBytes) {
    return Fail(ErrorCode::kInvalid, "'{}' has more than {} bytes: name the file that has {}", path,
                project::kMaxYamlBytes, purpose);
  }
  return ReadPlainFile(path, purpose);
}

Result<void> PlanByFile(const std::string& file, const DevWishes& wishes, DevSetup& setup) {
  if (!wishes.channels.empty() || !wishes.msp_ids.empty() || wishes.organizations) {
    return Fail(ErrorCode::kInvalid,
                "'{}' says which organisations and channels the network has: edit it, and leave --org, --orgs "
                "and --channel out; or start in another folder",
                file);
  }
  GRAPEVINE_ASSIGN(const auto& text, ReadYamlFile(file, "the network's description"));
  GRAPEVINE_ASSIGN(auto&& plan, ParsePlanFile(text, file));
  const std::filesystem::path origin = std::filesystem::path(file).parent_path();
  for (DevDefinition& chaincode : plan.chaincodes) {
    for (std::string* path : {&chaincode.source, &chaincode.collections_file}) {
      if (!path->empty()) *path = FullPath(origin / *path);
    }
    if (std::error_code error; std::filesystem::is_other(chaincode.collections_file, error)) {
      return Fail(ErrorCode::kInvalid, "{}: '{}' is not a regular file", chaincode.place, chaincode.collections_file);
    }
  }
  if (!plan.configtx.empty()) {
    const std::string path = origin / plan.configtx;
    const auto profiles = ReadYamlFile(path, "the channels' profiles");
    if (!profiles) return base::Wrap(profiles.error(), "{}: configtx", file);
    GRAPEVINE_ASSIGN(setup.configtx, project::ReadConfigtx(*profiles, path));
    plan.configtx = FullPath(path);
    plan.configtx_hash = base::ToHex(crypto::Sha256(*profiles).view());
  }
  // A test's temporary network must not replace the keys and wallets of the project's own.
  if (FullPath(origin / ".") != setup.layout.root && !(plan.keys_folder + plan.after_start).empty()) {
    plan.keys_folder = plan.after_start = "";
    setup.warnings.emplace_back("`keys_folder` and `after_start` do not apply to a network in another --folder");
  }
  setup.plan = std::move(plan);
  return {};
}

Result<void> CheckFlags(const DevWishes& wishes) {
  for (const std::string& name : wishes.channels) {
    if (!datafolder::IsChannelName(name))
      return Fail(ErrorCode::kInvalid, "--channel '{}': {}", name, kChannelNameRule);
    if (std::ranges::count(wishes.channels, name) > 1)
      return Fail(ErrorCode::kInvalid, "--channel {} is given twice", name);
  }
  for (const std::string& id : wishes.msp_ids) {
    if (!IsDevName(id)) return Fail(ErrorCode::kInvalid, "--org '{}': an MSP id has {}", id, kDevNameRule);
    if (std::ranges::count(wishes.msp_ids, id) > 1) return Fail(ErrorCode::kInvalid, "--org {} is given twice", id);
  }
  if (wishes.channels.size() > kMaxDevChannels || wishes.msp_ids.size() > kMaxDevOrganizations) {
    return Fail(ErrorCode::kInvalid, "a development network has at most {} organisations and {} channels",
                kMaxDevOrganizations, kMaxDevChannels);
  }
  if (wishes.channels.size() > 1 && !wishes.snapshot.empty()) {
    return Fail(ErrorCode::kInvalid, "--state: a snapshot has one channel: give --channel at most once");
  }
  return {};
}

Result<void> CheckKeptFork(const ForkWishes& wanted, const DevPlan& stored, const DevLayout& layout) {
  const auto& kept = stored.fork;
  if (kept && (wanted.channel.empty() || wanted.channel == kept->channel) &&
      wanted.block.value_or(kept->block) == kept->block && (kept->has_private_data || !wanted.with_private_data)) {
    return {};
  }
  return Fail(ErrorCode::kInvalid,
              "--fork: the chain in '{}' is {}: name another --folder, or replace that chain with --fresh", layout.root,
              kept ? DescribeFork(*kept) : "no fork");
}

// Returns the plan that fits the real channel of --state or of a new --fork, and otherwise nothing.
Result<std::optional<DevPlan>> PlanForRealState(base::FileSystem& files, const DevWishes& wishes, ForkSource* fork,
                                                const std::optional<DevPlan>& stored, const DevSetup& setup) {
  if (!wishes.snapshot.empty()) return PlanForSnapshot(files, wishes.snapshot);
  if (!wishes.fork) return std::nullopt;
  if (stored) {
    GRAPEVINE_TRY(CheckKeptFork(*wishes.fork, *stored, setup.layout));
    return std::nullopt;
  }
  auto plan = fork->Plan(*wishes.fork, setup.plan.channels);
  if (!plan) return base::Wrap(plan.error(), "--fork");
  plan->has_couchdb_rules = setup.plan.has_couchdb_rules || wishes.wants_couchdb;  // No block tells the database.
  return plan;
}

// The flags vary the test network. What they leave open is taken from the real channel, or from the folder's chain.
void PlanByFlags(const DevWishes& wishes, const std::optional<DevPlan>& real, const std::optional<DevPlan>& stored,
                 DevSetup& setup) {
  const DevPlan model = real.value_or(stored.value_or(DevPlan{.channels = {{.name = "mychannel"}}}));
  std::vector<std::string> msp_ids = wishes.msp_ids;
  if (msp_ids.empty()) {
    const std::size_t count =
        wishes.organizations.value_or(model.peers.empty() ? kDefaultOrganizations : model.peers.size());
    for (std::size_t i = 0; i < count; ++i) {
      msp_ids.push_back(i < model.peers.size() ? model.peers[i].msp_id : fmt::format("Org{}MSP", i + 1));
    }
  }
  std::vector<std::string> channels = wishes.channels;
  for (const DevChannel& channel : model.channels) {
    if (wishes.channels.empty()) channels.push_back(channel.name);
  }
  setup.plan = TestNetworkPlan(msp_ids, channels);
  setup.plan.has_couchdb_rules = model.has_couchdb_rules;
  setup.plan.snapshot_hash = model.snapshot_hash;
  setup.plan.fork = model.fork;
  if (real) setup.snapshot_channel = channels.front();
}

// The project's file gives the names and users, and a snapshot the state of one channel. A chain that began with a
// snapshot goes on without --state or --fork.
Result<void> AddSnapshotToProject(const std::optional<DevPlan>& real, const std::optional<DevPlan>& stored,
                                  DevSetup& setup) {
  DevPlan& plan = setup.plan;
  const DevPlan model = real.value_or(stored.value_or(DevPlan()));
  if (model.snapshot_hash.empty()) return {};
  plan.snapshot_hash = model.snapshot_hash;
  plan.fork = model.fork;
  if (std::exchange(plan.has_couchdb_rules, model.has_couchdb_rules) && !model.has_couchdb_rules) {
    setup.warnings.emplace_back(
        plan.fork ? "the fork began without CouchDB's rules, so it answers no rich queries"
                  : "the snapshot is from a peer without CouchDB, so this network answers no rich queries");
  }
  if (!real) return {};
  const DevChannel& origin = real->channels.front();
  const auto channel = plan.channels.size() == 1 ? plan.channels.begin()
                                                 : std::ranges::find(plan.channels, origin.name, &DevChannel::name);
  if (channel == plan.channels.end()) {
    return Fail(ErrorCode::kInvalid, "{} is of channel {}: add that to the project's `channels`",
                plan.fork ? "--fork: the fork" : "--state: the snapshot", origin.name);
  }
  setup.snapshot_channel = channel->name;
  for (const std::string& msp_id : origin.members) {
    if (std::ranges::count(channel->members, msp_id) > 0) continue;
    setup.warnings.push_back(fmt::format(
        "channel {} lacks {}, which the snapshot's policies and collections may need: add it to the project's file",
        channel->name, msp_id));
  }
  return {};
}

Result<void> ContinueChain(const DevPlan& stored, const DevWishes& wishes, DevSetup& setup) {
  DevPlan& plan = setup.plan;
  setup.is_continued = true;
  KeepPorts(stored, !setup.layout.is_project && !wishes.first_port, plan);
  if (const std::string difference = FindDifference(stored, plan); !difference.empty()) {
    return Fail(ErrorCode::kInvalid,
                "the chain in '{}' was made with other settings ({}; see '{}'): {} to go on with it, or add --fresh to "
                "begin a new one",
                setup.layout.root, difference, setup.layout.plan_file(),
                stored.hosts != plan.hosts                   ? "give --host and --listen as before"
                : stored.snapshot_hash != plan.snapshot_hash ? "leave --state out"
                : setup.layout.is_project ? "take the change back, and give --port as before,"
                                          : "leave --channel, --org, --orgs, --port, --couchdb and --state out");
  }
  if (std::exchange(plan.configtx_hash, stored.configtx_hash) != stored.configtx_hash) {
    setup.warnings.emplace_back(
        "configtx.yaml has changed since this chain began, and the channels keep their configuration: --fresh begins a "
        "new chain with it");
  }
  return {};
}

Result<void> SettlePlan(base::FileSystem& files, const DevWishes& wishes, ForkSource* fork, const std::string& file,
                        DevSetup& setup) {
  Result<void> done = file.empty() ? CheckFlags(wishes) : PlanByFile(file, wishes, setup);
  if (done && setup.is_kept) done = TakeFolder(files, setup);
  if (!done) return done;
  GRAPEVINE_ASSIGN(const auto& stored, setup.is_kept && !wishes.is_fresh ? ReadStoredPlan(setup.layout) : std::nullopt);
  GRAPEVINE_ASSIGN(const auto& real, PlanForRealState(files, wishes, fork, stored, setup));
  if (file.empty()) PlanByFlags(wishes, real, stored, setup);
  setup.plan.has_couchdb_rules = setup.plan.has_couchdb_rules || wishes.wants_couchdb;
  done = ChooseAddresses(wishes.listen_address, wishes.hosts, setup.plan);
  if (done) done = CompleteChannels(setup.configtx, setup.plan);
  if (done && !file.empty()) done = AddSnapshotToProject(real, stored, setup);
  if (done) done = ChooseChaincodes(wishes.chaincodes, setup.plan);
  if (done && wishes.first_port) done = AssignPorts(*wishes.first_port, setup.plan);
  return done && stored ? ContinueChain(*stored, wishes, setup) : done;
}

}  // namespace

Result<DevSetup> SetUp(base::FileSystem& files, const DevWishes& wishes, ForkSource* fork) {
  DevSetup setup;
  const std::string file = FindPlanFile(wishes);
  setup.layout = {
      .root = FullPath(wishes.folder.empty() ? std::filesystem::path(file).parent_path() / "." : wishes.folder.c_str()),
      .is_project = !file.empty()};
  setup.is_kept = !wishes.folder.empty() || !file.empty() || setup.layout.root.ends_with("/test-network");
  GRAPEVINE_TRY(SettlePlan(files, wishes, fork, file, setup));
  if (setup.is_kept && !setup.is_continued && !wishes.snapshot.empty() &&
      FullPath(wishes.snapshot).starts_with(FullPath(setup.layout.nodes()) + "/")) {
    return Fail(ErrorCode::kInvalid,
                "--state: a new chain removes '{}', and the snapshot with it: move the snapshot out of that folder",
                setup.layout.nodes());
  }
  auto ports = PortReservation::Make(setup.plan);
  if (!ports && setup.is_continued)
    return Fail(ports.error().code, "{}; other ports need --fresh", ports.error().message);
  if (!ports) return std::unexpected(ports.error());
  setup.ports = std::move(*ports);
  setup.warnings.insert(setup.warnings.end(), setup.ports->warnings().begin(), setup.ports->warnings().end());
  if (setup.plan.is_exposed()) {
    setup.warnings.push_back(
        fmt::format("the network listens on {}: every client that reaches it can enrol with a CA's default secret, "
                    "call chaincodes and read private data",
                    setup.plan.listen_address));
  }
  GRAPEVINE_ASSIGN(setup.entry, NetworkEntry::Make(setup.plan.peers.front().port));
  if (!setup.is_kept) setup.layout.root = setup.entry->path();
  return setup;
}

}  // namespace grapevine::tools
