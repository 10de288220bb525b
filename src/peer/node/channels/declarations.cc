#include "node/channels/declarations.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/backoff.h"
#include "base/inspection.h"
#include "committer/snapshot_reader.h"
#include "config/declared.h"
#include "msp/block.h"
#include "node/channels/channel_table.h"

namespace grapevine::node {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

struct DeclaredPackage {
  std::string id;
  std::string label;
  base::Bytes bytes;
};

Result<DeclaredPackage> ParseDeclaredPackage(Result<std::string> bytes) {
  if (!bytes) return std::unexpected(bytes.error());
  const auto package = chaincode::ParsePackage(*bytes);
  if (!package) return base::Wrap(package.error(), "not a chaincode package");
  return DeclaredPackage{.id = package->id, .label = package->metadata.label, .bytes = base::Bytes(std::move(*bytes))};
}

Result<std::vector<delivery::OrdererAddress>> LoadDeclaredOrderers(
    const config::DeclaredChannel& declared, decltype(DeclarationHost::read_authorities) read_authorities) {
  std::vector<std::string> authorities;
  if (!declared.ca_certs_file.empty()) {
    GRAPEVINE_ASSIGN(auto&& text, read_authorities(declared.ca_certs_file));
    authorities.push_back(std::move(text));
  }
  std::vector<delivery::OrdererAddress> orderers;
  for (const base::Endpoint& endpoint : declared.orderers) orderers.push_back({endpoint, authorities});
  return orderers;
}

std::string DescribeDeclaredSource(const config::DeclaredChannel& declared) {
  if (!declared.block.empty()) return fmt::format("the block '{}'", declared.block);
  return declared.snapshot.empty() ? "the orderer's genesis block"
                                   : fmt::format("the snapshot '{}'", declared.snapshot);
}

}  // namespace

Declarations::Declarations(base::Environment environment, const config::Configuration& configuration,
                           ChannelTable& channels, DeclarationHost host)
    : environment_(std::move(environment)), channels_(channels), host_(std::move(host)) {
  for (const auto& declared : configuration.declared_chaincodes) entries_.emplace_back().chaincode = &declared;
  for (const auto& declared : configuration.declared_channels) entries_.emplace_back().channel = &declared;
  for (Entry& entry : entries_) entry.step = environment_.executor.After({}, [this, &entry] { Attempt(entry); });
}

Declarations::~Declarations() = default;

FailedCheck Declarations::Describe(const Entry& entry) {
  const bool is_channel = entry.channel != nullptr;
  const char* const kind = is_channel ? "channel" : "chaincode";
  const char* const progress = is_channel ? "it is being joined" : "it is being installed";
  const std::string name = is_channel ? entry.channel->name : entry.chaincode->label + entry.chaincode->package;
  return {.component = kind,
          .reason = fmt::format("declared {} '{}': {}", kind, name, entry.error ? entry.error->message : progress)};
}

bool Declarations::IsMissing(const Entry& entry) const {
  return entry.channel == nullptr || (!entry.was_joined && channels_.FindLedger(entry.channel->name) == nullptr);
}

bool Declarations::IsMissing(const std::string& channel) const {
  return std::ranges::any_of(entries_, [&](const Entry& entry) {
    return entry.channel != nullptr && entry.channel->name == channel && IsMissing(entry);
  });
}

std::vector<FailedCheck> Declarations::Awaited() const {
  std::vector<FailedCheck> awaited;
  for (const Entry& entry : entries_) {
    const bool is_faulty = entry.error && (entry.error->code == ErrorCode::kInvalid ||
                                           environment_.executor.Now() - entry.first_failure >= kReadinessWait);
    if (IsMissing(entry) && !is_faulty) awaited.push_back(Describe(entry));
  }
  return awaited;
}

std::vector<std::string> Declarations::Errors() const {
  std::vector<std::string> errors;
  for (const Entry& entry : entries_) {
    if (entry.error) errors.push_back(Describe(entry).reason);
  }
  return errors;
}

std::vector<FailedCheck> Declarations::Troubles() const {
  std::vector<FailedCheck> troubles;
  for (const Entry& entry : entries_) {
    if (!entry.error) continue;
    if (IsMissing(entry) || entry.error->code == ErrorCode::kInvalid) troubles.push_back(Describe(entry));
  }
  return troubles;
}

template <typename Job, typename Then>
void Declarations::Run(Entry& entry, Job job, Then then) {
  entry.step = environment_.workers.Run(base::WorkKind::kDisk, std::move(job),
                                        [this, &entry, then = std::move(then)](const auto& result) {
                                          if (!result) return this->RetryLater(entry, result.error());
                                          then(*result);
                                        });
}

void Declarations::Attempt(Entry& entry) {
  const auto valid =
      entry.channel != nullptr ? config::CheckDeclared(*entry.channel) : config::CheckDeclared(*entry.chaincode);
  if (!valid) return RetryLater(entry, valid.error());
  if (entry.channel == nullptr) return Install(entry);
  const std::string& name = entry.channel->name;
  if (std::ranges::count(channels_.Opening(), name) > 0) {
    return channels_.WhenOpen(lifetime_.Guard([this, &entry] { Attempt(entry); }));
  }
  if (channels_.FindLedger(name) != nullptr) {
    entry.was_joined = true;
  } else if (entry.was_joined || channels_.Has(name)) {
    return Succeed(entry);  // An operator has paused or left the channel, or it reports a fault of its own.
  }
  entry.channel->orderers.empty() ? ReadOrigin(entry) : FetchOrigin(entry);
}

void Declarations::Install(Entry& entry) {
  Run(
      entry, [declared = *entry.chaincode, load = host_.read_package] { return ParseDeclaredPackage(load(declared)); },
      [this, &entry](const DeclaredPackage& package) {
        packages_ = packages_.With(package.id, package.label);
        chaincode::InstalledPackages& packages = *host_.packages;
        if (packages.list()->labels().contains(package.id)) return Succeed(entry);
        entry.step = packages.Install(package.bytes, [this, &entry](const Result<std::string>& installed) {
          installed ? Succeed(entry) : RetryLater(entry, installed.error());
        });
      });
}

Result<Declarations::Origin> Declarations::ParseOrigin(const base::Bytes& block) {
  const msp::Block parsed(block);
  if (!parsed.is_config()) return Fail(ErrorCode::kInvalid, "not a genesis or configuration block");
  const auto transaction = msp::InspectTransaction(parsed.view()->transactions.front());
  if (!transaction || parsed.DataHash().view() != parsed.view()->header.data_hash) {
    return Fail(ErrorCode::kInvalid, "the block is damaged: its data lacks the hash in its header");
  }
  return Origin{.channel = transaction->channel_id,
                .number = parsed.view()->header.number,
                .hash = parsed.hash(),
                .block = block};
}

void Declarations::ReadOrigin(Entry& entry) {
  Run(
      entry,
      [declared = *entry.channel, files = &host_.files, read_file = host_.read_file]() -> Result<Origin> {
        if (declared.block.empty()) {
          GRAPEVINE_ASSIGN(const auto& info,
                           committer::ReadSnapshotInfo({.files = files, .folder = declared.snapshot}));
          return Origin{.channel = info.channel, .number = info.last_block, .hash = info.last_block_hash};
        }
        GRAPEVINE_ASSIGN(auto&& block, read_file(declared.block, "the block"));
        auto origin = ParseOrigin(base::Bytes(std::move(block)));
        if (!origin) return base::Wrap(origin.error(), "'{}'", declared.block);
        return origin;
      },
      [this, &entry](const Origin& origin) { UseOrigin(entry, origin); });
}

void Declarations::FetchOrigin(Entry& entry) {
  const auto fetched = [this, &entry](const Result<base::Bytes>& block) {
    entry.fetch.reset();
    const Result<Origin> origin = block ? ParseOrigin(*block) : std::unexpected(block.error());
    origin ? UseOrigin(entry, *origin) : RetryLater(entry, origin.error());
  };
  Run(
      entry,
      [declared = *entry.channel, load = host_.read_authorities] { return LoadDeclaredOrderers(declared, load); },
      [this, &entry, fetched](const std::vector<delivery::OrdererAddress>& addresses) {
        channels_.SetDeclaredOrderers(entry.channel->name, addresses);
        entry.fetch = std::make_unique<GenesisFetch>(environment_, host_.orderers, host_.make_signer(),
                                                     entry.channel->name, addresses, fetched);
      });
}

void Declarations::UseOrigin(Entry& entry, const Origin& origin) {
  const config::DeclaredChannel& declared = *entry.channel;
  const std::string source = DescribeDeclaredSource(declared);
  if (origin.channel != declared.name) {
    return RetryLater(entry, {ErrorCode::kInvalid, fmt::format("{} belongs to channel '{}'", source, origin.channel)});
  }
  if (const ledger::Ledger* const stored = channels_.FindLedger(declared.name)) {
    // A ledger that began with a snapshot may lack the block, and then nothing can be compared.
    const auto compare = [reader = stored->reader(), origin, source]() -> Result<bool> {
      const auto own = reader.Read(origin.number);
      if (!own || msp::Block(*own).hash() == origin.hash) return true;
      return Fail(ErrorCode::kInvalid,
                  "{} differs from the stored block {}, and the ledger stays as it is: correct the entry, or, if the "
                  "network was recreated, stop the peer and run `grapevine node unjoin -c {}`",
                  source, origin.number, origin.channel);
    };
    return Run(entry, compare, [this, &entry](bool /*matches*/) { Succeed(entry); });
  }
  if (entry.was_joined) return Succeed(entry);
  ChannelTable::Joined joined = lifetime_.Guard([this, &entry](const Result<std::string>& outcome) {
    if (outcome) base::MarkRecovery("declared-channel-joined");
    outcome ? Succeed(entry) : RetryLater(entry, outcome.error());
  });
  if (declared.snapshot.empty()) return channels_.Join(origin.block, std::move(joined));
  channels_.JoinBySnapshot(declared.snapshot, std::move(joined));
}

void Declarations::Succeed(const Entry& entry) {
  entries_.erase(std::ranges::find(entries_, &entry, [](const Entry& other) { return &other; }));
}

void Declarations::RetryLater(Entry& entry, const base::Error& error) {
  const bool is_new = !entry.error || entry.error->message != error.message;
  entry.error = error;
  if (is_new) environment_.log.Warn("{}", Describe(entry).reason);
  if (entry.failures == 0) entry.first_failure = environment_.executor.Now();
  const bool is_costly =
      error.code != ErrorCode::kNotFound && (entry.channel == nullptr || !entry.channel->snapshot.empty());
  const base::Duration pause =
      base::DoublingPause(entry.failures++, kFirstRetry, is_costly ? kLongestCostlyRetry : kLongestRetry);
  entry.step = environment_.executor.After(pause, [this, &entry] { Attempt(entry); });
}

}  // namespace grapevine::node
