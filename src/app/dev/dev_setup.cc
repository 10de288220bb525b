#include "app/dev/dev_setup.h"

#include <filesystem>
#include <utility>

#include "app/dev/adopted_snapshot.h"
#include "runtime/platform/read_file.h"
#include "runtime/storage/data_folder.h"

namespace grapevine::app {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kDefaultOrganizations = 2;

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
  if (auto made = files.MakeFolder(setup.layout.own()); !made) return made;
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
  const auto text = runtime::ReadFile(layout.plan_file(), "the network's settings");
  if (!text && text.error().code == ErrorCode::kNotFound) return std::nullopt;
  if (!text) return std::unexpected(text.error());
  if (auto plan = ParsePlan(*text)) return plan;
  return Fail(ErrorCode::kInvalid,
              "'{}' is damaged, or was written by another release: --fresh begins a new chain in this folder",
              layout.plan_file());
}

Result<DevPlan> WishedPlan(base::FileSystem& files, const DevWishes& wishes, const std::optional<DevPlan>& stored) {
  Result<DevPlan> plan = stored.value_or(DevPlan{.channel = "mychannel"});
  if (!wishes.snapshot.empty()) plan = PlanForSnapshot(files, wishes.snapshot);
  if (!plan) return plan;
  const std::size_t count =
      wishes.organizations.value_or(plan->organizations.empty() ? kDefaultOrganizations : plan->organizations.size());
  plan->organizations.resize(count);
  for (std::size_t i = 0; i < count; ++i) {
    if (plan->organizations[i].msp_id.empty()) plan->organizations[i].msp_id = fmt::format("Org{}MSP", i + 1);
  }
  plan->channel = wishes.channel.value_or(plan->channel);
  plan->has_couchdb_rules = plan->has_couchdb_rules || wishes.wants_couchdb;
  if (!runtime::IsChannelName(plan->channel)) {
    return Fail(
        ErrorCode::kInvalid,
        "--channel '{}': the name of a channel begins with a small letter, and has small letters, digits, . and -",
        plan->channel);
  }
  if (!stored || wishes.first_port.value_or(0) != 0) {
    if (auto assigned = AssignPorts(wishes.first_port, *plan); !assigned) return std::unexpected(assigned.error());
    return plan;
  }
  plan->orderer_port = stored->orderer_port;
  plan->orderer_admin_port = stored->orderer_admin_port;
  if (plan->snapshot_hash == stored->snapshot_hash && count == stored->organizations.size()) {
    plan->organizations = stored->organizations;
  }
  return plan;
}

}  // namespace

Result<DevSetup> SetUp(base::FileSystem& files, const DevWishes& wishes) {
  DevSetup setup;
  setup.layout.root = FullPath(wishes.folder.empty() ? "." : wishes.folder);
  setup.is_kept = !wishes.folder.empty() || setup.layout.root.ends_with("/test-network");
  Result<std::optional<DevPlan>> stored;
  if (setup.is_kept) {
    if (auto taken = TakeFolder(files, setup); !taken) return std::unexpected(taken.error());
    if (!wishes.is_fresh) stored = ReadStoredPlan(setup.layout);
    if (!stored) return std::unexpected(stored.error());
  }
  auto plan = WishedPlan(files, wishes, *stored);
  if (!plan) return std::unexpected(plan.error());
  setup.plan = std::move(*plan);
  setup.is_continued = stored->has_value();
  if (setup.is_continued && **stored != setup.plan) {
    return Fail(ErrorCode::kInvalid,
                "the chain in '{}' was made with other settings, see '{}': leave --channel, --orgs, --port, --couchdb "
                "and --state out to go on with it, or add --fresh to begin a new one",
                setup.layout.root, setup.layout.plan_file());
  }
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
  auto entry = NetworkEntry::Make(setup.plan.organizations.front().peer_port);
  if (!entry) return std::unexpected(entry.error());
  setup.entry = std::move(*entry);
  if (!setup.is_kept) setup.layout.root = setup.entry->path();
  return setup;
}

}  // namespace grapevine::app
