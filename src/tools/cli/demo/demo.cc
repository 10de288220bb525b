#include "cli/demo/demo.h"

#include <fmt/format.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/metrics.h"
#include "base/random.h"
#include "cli/demo/demo_peer.h"
#include "cli/demo/replay_orderer.h"
#include "cli/network_folder.h"
#include "cli/testnet_command.h"
#include "client/temporary_folder.h"
#include "msp/pem.h"
#include "operations/log_output.h"
#include "os/event_loop.h"
#include "os/posix_files.h"
#include "os/read_file.h"
#include "os/signal_watch.h"
#include "os/worker_pool.h"

namespace grapevine::tools {

namespace fs = std::filesystem;
using base::ErrorCode;

namespace {

// Late peers start this long after the blocks begin to flow.
constexpr base::Duration kLateBy = std::chrono::seconds(3);
constexpr std::size_t kDemoWorkers = 2;
constexpr std::uint64_t kDemoBlocks = 200;  // the length of a chain that is made for the run
constexpr int kInterrupted = 130;           // the exit status that shells use
constexpr base::Duration kForever = std::chrono::hours(24 * 365);

// The first of `candidates` below `folder` that exists; the first one if none does, for the error message.
std::string FirstExisting(const std::string& folder, const std::vector<std::string>& candidates) {
  for (const auto& candidate : candidates) {
    std::error_code error;
    if (fs::exists(fs::path(folder) / candidate, error)) return (fs::path(folder) / candidate).string();
  }
  return (fs::path(folder) / candidates.front()).string();
}

class Demo {
 public:
  Demo(const DemoOptions& options, std::ostream& out)
      : options_(options), log_({.spec = runtime::LogSpec(options.log_level)}), out_(out) {}
  Demo(const Demo&) = delete;
  Demo& operator=(const Demo&) = delete;

  base::Result<void> Run();
  // Whether a signal ended it.
  bool interrupted() const { return interrupted_; }

 private:
  base::Result<void> SetUp();
  base::Result<void> SetUpFolders();
  base::Result<void> SetUpOrderer();
  base::Result<void> SetUpOrganization(std::size_t organization, std::size_t peers);
  base::Result<void> CheckFaults() const;
  void StartPeer(DemoPeer& peer);
  DemoPeer* Find(const DemoFault& fault) const;
  void ScheduleFaults();
  void Tick();
  void BeginToFlow();
  void Draw();
  bool IsReady() const;
  bool IsLate(const DemoPeer& peer) const { return late_.contains(&peer); }
  void Committed(DemoPeer& peer, std::uint64_t number);
  bool Finished() const;
  void Fail(base::Error error);
  base::Result<void> CompareLedgers();

  const DemoOptions& options_;
  runtime::EventLoop loop_;
  bool interrupted_ = false;
  // These must be constructed before the first thread starts.
  runtime::SignalWatch interrupt_{loop_, SIGINT, [this] { interrupted_ = true; }};
  runtime::SignalWatch terminate_{loop_, SIGTERM, [this] { interrupted_ = true; }};
  runtime::LogOutput log_;
  runtime::PosixFileSystem files_;
  base::Metrics metrics_;
  base::Random random_{1};
  runtime::WorkerPool workers_{loop_, kDemoWorkers};
  DemoWorld world_{.host = {.loop = loop_, .workers = workers_, .files = files_, .log = log_},
                   .log = log_,
                   .genesis = {},
                   .genesis_config = {},
                   .anchors = {},
                   .orderer = {}};
  std::ostream& out_;
  std::unique_ptr<TemporaryFolder> temporary_;
  std::string network_;
  std::string ledgers_;
  std::unique_ptr<ReplayOrderer> orderer_;
  base::Handle releases_;
  std::vector<base::SteadyTime> released_;  // by block number, as far as they are
  std::vector<std::unique_ptr<DemoPeer>> peers_;
  std::set<const DemoPeer*> first_;  // each organisation's bootstrap peer
  std::set<const DemoPeer*> late_;
  base::Handle tick_;
  std::vector<base::Handle> faults_;
  bool flowing_ = false;
  std::size_t faults_to_come_ = 0;  // ends of kills and cuts, and late starts
  base::SteadyTime start_{};
  base::SteadyTime drawn_{};
  std::size_t drawn_lines_ = 0;
  std::optional<base::Error> failure_;
};

// The network and the place of the ledgers: those that are named, or temporary ones.
base::Result<void> Demo::SetUpFolders() {
  network_ = options_.network;
  ledgers_ = options_.ledgers;
  if (!network_.empty() && !ledgers_.empty()) return {};
  if (network_.empty() && !options_.blocks.empty()) {
    return base::Fail(ErrorCode::kInvalid, "--blocks '{}': name the network whose chain it is, too, with --network",
                      options_.blocks);
  }
  GRAPEVINE_ASSIGN(temporary_, TemporaryFolder::Make("demo"));
  if (ledgers_.empty()) ledgers_ = temporary_->path() + "/ledgers";
  if (!network_.empty()) return {};
  network_ = temporary_->path() + "/network";
  TestnetOptions made;
  made.folder = network_;
  made.organizations = options_.orgs;
  made.peers = (options_.peers + options_.orgs - 1) / options_.orgs;
  made.blocks = kDemoBlocks;
  return MakeTestnet(made);
}

base::Result<void> Demo::SetUp() {
  GRAPEVINE_TRY(SetUpFolders());
  const std::string genesis = FirstExisting(network_, {"mychannel.genesis.block", "mychannel.block"});
  GRAPEVINE_ASSIGN(auto&& content, runtime::ReadFile(genesis, "the genesis block", runtime::kConfigurationMessage));
  world_.genesis = base::Bytes(std::move(content));
  auto config = msp::ChannelConfig::FromBlock(world_.genesis);
  if (!config) return base::Wrap(config.error(), "the genesis block");
  world_.genesis_config = std::move(*config);

  for (std::size_t organization = 1; organization <= options_.orgs; ++organization) {
    // The first organisations take what does not divide evenly.
    const std::size_t peers = options_.peers / options_.orgs + (organization <= options_.peers % options_.orgs ? 1 : 0);
    GRAPEVINE_TRY(SetUpOrganization(organization, peers));
  }
  return SetUpOrderer();
}

base::Result<void> Demo::SetUpOrderer() {
  GRAPEVINE_ASSIGN(auto&& material, ReadOrderer(network_));
  ReplayOrdererOptions options;
  options.chain.path = options_.blocks.empty()
                           ? FirstExisting(network_, {"blocks/orderer.blockfile_000000", "chain/blockfile_000000"})
                           : options_.blocks;
  options.chain.genesis = world_.genesis;
  options.listen = "127.0.0.1:0";
  options.tls_certificate = std::move(material.tls_certificate);
  options.tls_key = std::move(material.tls_key);
  for (const auto& authority : world_.genesis_config->application_tls_authorities()) {
    options.tls_client_authorities.push_back(msp::EncodePem("CERTIFICATE", authority->der()));
  }
  GRAPEVINE_ASSIGN(orderer_, ReplayOrderer::Start({.executor = loop_,
                                                   .workers = workers_,
                                                   .random = random_,
                                                   .metrics = metrics_,
                                                   .log = base::Logger(&log_, "orderer")},
                                                  loop_, files_, options));
  world_.orderer = orderer_->address();
  return {};
}

base::Result<void> Demo::SetUpOrganization(std::size_t organization, std::size_t peers) {
  if (peers == 0)
    return base::Fail(ErrorCode::kInvalid, "--peers {} is less than --orgs {}: each needs one", options_.peers,
                      options_.orgs);
  GRAPEVINE_ASSIGN(const auto& material, ReadPeers(network_, organization, peers));
  base::Endpoint bootstrap;
  for (const auto& files : material) {
    auto peer = DemoPeer::Create(world_, files, ledgers_ + "/" + files.name, bootstrap,
                                 peers_.empty() ? options_.page : "", peers_.size() + 1,
                                 [this](DemoPeer& which, std::uint64_t number) { Committed(which, number); });
    if (!peer) return std::unexpected(peer.error());
    peers_.push_back(std::move(*peer));
    if (!bootstrap.empty()) continue;
    const DemoPeer& first = *peers_.back();
    bootstrap = first.endpoint();
    first_.insert(&first);
    world_.anchors.push_back({.endpoint = first.endpoint(), .organization = first.organization()});
  }
  return {};
}

base::Result<void> Demo::Run() {
  GRAPEVINE_TRY(SetUp());
  GRAPEVINE_TRY(CheckFaults());
  if (!options_.page.empty()) {
    out_ << fmt::format("To watch them in a browser, as {} sees them: http://{}/\n\n", peers_.front()->name(),
                        peers_.front()->page())
         << std::flush;
  }
  for (auto peer = peers_.rbegin(); late_.size() < options_.late; ++peer) {
    if (!first_.contains(peer->get())) late_.insert(peer->get());
  }
  start_ = drawn_ = loop_.Now();
  for (const auto& peer : peers_) {
    if (!IsLate(*peer)) StartPeer(*peer);
  }
  Tick();
  const std::uint64_t blocks = orderer_->chain().recorded().height();
  const base::Duration limit = options_.timeout + std::chrono::seconds(options_.rate == 0 ? 0 : blocks / options_.rate);
  const bool over = loop_.RunUntil([this] { return failure_ || interrupted_ || Finished(); }, limit);
  Draw();
  tick_ = {};
  if (failure_) return std::unexpected(*failure_);
  if (interrupted_) return {};
  if (!over) {
    return base::Fail(ErrorCode::kTimeout, "after {} s not every peer has the whole chain",
                      std::chrono::duration_cast<std::chrono::seconds>(limit).count());
  }
  if (auto equal = CompareLedgers(); !equal || !options_.stay) return equal;
  out_ << "The peers and the page keep running until you press Ctrl-C.\n" << std::flush;
  loop_.RunUntil([this] { return interrupted_; }, kForever);
  interrupted_ = false;  // it was to end so
  return {};
}

base::Result<void> Demo::CheckFaults() const {
  if (options_.late + first_.size() > peers_.size()) {
    return base::Fail(
        ErrorCode::kInvalid,
        "--late {}: the first peer of each organisation is the bootstrap peer of the others, so at most {} can be late",
        options_.late, peers_.size() - first_.size());
  }
  for (const auto* faults : {&options_.kills, &options_.cuts}) {
    for (const DemoFault& fault : *faults) {
      if (fault.leader_of > options_.orgs) {
        return base::Fail(ErrorCode::kInvalid, "there is no organisation {}: they are numbered 1 to {}",
                          fault.leader_of, options_.orgs);
      }
      if (fault.peer < peers_.size()) continue;
      return base::Fail(ErrorCode::kInvalid, "there is no peer {}: they are numbered 0 to {}", fault.peer,
                        peers_.size() - 1);
    }
  }
  return {};
}

void Demo::StartPeer(DemoPeer& peer) {
  if (auto started = peer.Start(); !started) Fail(started.error());
}

// Returns the peer that a fault strikes now.
DemoPeer* Demo::Find(const DemoFault& fault) const {
  if (fault.leader_of == 0) return peers_[fault.peer].get();
  const std::string& organization = world_.anchors[fault.leader_of - 1].organization;
  const auto of_organization = [&](const auto& peer) { return peer->organization() == organization; };
  const auto leader =
      std::ranges::find_if(peers_, [&](const auto& peer) { return of_organization(peer) && peer->leads(); });
  return leader == peers_.end() ? std::ranges::find_if(peers_, of_organization)->get() : leader->get();
}

void Demo::ScheduleFaults() {
  for (const auto& peer : peers_) {
    if (!IsLate(*peer)) continue;
    ++faults_to_come_;
    faults_.push_back(loop_.After(kLateBy, [this, &late = *peer] {
      StartPeer(late);
      --faults_to_come_;
    }));
  }
  const auto add = [this](const DemoFault& fault, auto begin, auto end) {
    ++faults_to_come_;
    faults_.push_back(loop_.After(fault.at, [this, &fault, begin, end] {
      DemoPeer& peer = *Find(fault);
      begin(peer);
      if (fault.lasts == base::Duration::zero()) {
        --faults_to_come_;
        return;
      }
      faults_.push_back(loop_.After(fault.lasts, [this, &peer, end] {
        end(peer);
        --faults_to_come_;
      }));
    }));
  };
  for (const auto& fault : options_.kills) {
    add(fault, [](DemoPeer& peer) { peer.Kill(); }, [this](DemoPeer& peer) { StartPeer(peer); });
  }
  for (const auto& fault : options_.cuts) {
    add(fault, [](DemoPeer& peer) { peer.SetCut(true); }, [](DemoPeer& peer) { peer.SetCut(false); });
  }
}

void Demo::Tick() {
  tick_ = loop_.After(std::chrono::milliseconds(50), [this] { Tick(); });
  if (!flowing_ && IsReady()) BeginToFlow();
  for (const auto& peer : peers_) {
    if (auto trouble = peer->trouble()) Fail(std::move(*trouble));
  }
  if (const auto& failure = orderer_->chain().failure()) Fail(*failure);
  if (options_.live && loop_.Now() - drawn_ >= std::chrono::milliseconds(200)) Draw();
}

// Every running peer sees all others alive, and those of its organisation in the channel; each organisation has
// one leader.
bool Demo::IsReady() const {
  const auto running = std::ranges::count_if(peers_, [](const auto& peer) { return peer->running(); });
  std::multiset<std::string> led;
  for (const auto& peer : peers_) {
    if (!peer->running()) continue;
    const auto same = std::ranges::count_if(
        peers_, [&](const auto& other) { return other->running() && other->organization() == peer->organization(); });
    if (static_cast<std::ptrdiff_t>(peer->alive()) != running - 1 ||
        static_cast<std::ptrdiff_t>(peer->channel_members()) != same - 1) {
      return false;
    }
    if (peer->leads()) led.insert(peer->organization());
  }
  return led.size() == first_.size() &&
         std::ranges::all_of(first_, [&](const auto* first) { return led.contains(first->organization()); });
}

void Demo::BeginToFlow() {
  flowing_ = true;
  drawn_ = loop_.Now();  // The next table's rates leave out the time before the first block.
  ScheduleFaults();
  released_.resize(1);  // the genesis block comes from the administrator
  releases_ = orderer_->chain().OnGrowth([this] { released_.resize(orderer_->chain().height(), loop_.Now()); });
  orderer_->chain().Grow(options_.rate);
}

// A terminal gets the table drawn in place. Any other output gets only the last one.
void Demo::Draw() {
  const auto elapsed = loop_.Now() - drawn_;
  drawn_ = loop_.Now();
  const auto seconds = std::chrono::duration<double>(loop_.Now() - start_).count();
  const ReplayChain& chain = orderer_->chain();
  std::string text = drawn_lines_ > 0 ? fmt::format("\x1b[{}A\x1b[J", drawn_lines_) : "";
  text += flowing_ ? fmt::format("{:.1f} s: the ordering service has delivered {} of {} blocks", seconds,
                                 chain.height(), chain.recorded().height())
                   : fmt::format("{:.1f} s: the peers find each other and elect their leaders", seconds);
  text += "\n" + DemoPeer::Heading();
  for (const auto& peer : peers_) text += peer->Row(elapsed, IsLate(*peer) ? "late" : "down");
  drawn_lines_ = peers_.size() + 2;
  out_ << text << std::flush;
}

void Demo::Committed(DemoPeer& peer, std::uint64_t number) {
  if (number > 0 && number < released_.size()) peer.ObserveLatency(loop_.Now() - released_[number]);
}

bool Demo::Finished() const {
  if (!flowing_ || faults_to_come_ > 0 || !orderer_->chain().complete()) return false;
  const std::uint64_t height = orderer_->chain().height();
  return std::ranges::all_of(peers_, [&](const auto& peer) {
    if (!peer->running() || peer->cut()) return true;
    const committer::Committer* committer = peer->committer();
    return peer->height() == height && committer != nullptr && committer->height() == height;
  });
}

void Demo::Fail(base::Error error) {
  if (!failure_) failure_ = std::move(error);
}

base::Result<void> Demo::CompareLedgers() {
  std::set<std::string> hashes;
  std::size_t up = 0;
  for (const auto& peer : peers_) {
    const bool away = !peer->running() || peer->cut();
    out_ << fmt::format("{:<14} height {} chain hash {}{}\n", peer->name(), peer->height(),
                        base::ToHex(peer->current_hash()), away ? " (away)" : "");
    if (away) continue;
    ++up;
    hashes.insert(peer->current_hash());
  }
  if (hashes.size() > 1) return base::Fail(ErrorCode::kInternal, "the chain hashes differ");
  if (const committer::Committer* committer = peers_.front()->committer(); committer != nullptr) {
    std::uint64_t valid = 0;
    std::uint64_t invalid = 0;
    for (const auto& [code, count] : committer->status().codes.transactions)
      (code == "VALID" ? valid : invalid) += count;
    out_ << fmt::format("{} has validated {} transactions: {} valid, {} invalid\n", peers_.front()->name(),
                        valid + invalid, valid, invalid);
  }
  out_ << fmt::format("all {} ledgers are equal\n", up) << std::flush;
  return {};
}

}  // namespace

int RunDemo(const DemoOptions& options, std::ostream& out, std::ostream& err) {
  out << fmt::format(
             "{} peers of {} organisations, each with its own identity and ledger, talk over mutual TLS on loopback.\n"
             "The leader of each organisation gets the blocks from an ordering service, the others get them by "
             "gossip.\n"
             "Delay: from the ordering service to the peer's disk. Elections are quick here: a leader times out after "
             "2 s instead of 10 s.\n"
             "\n",
             options.peers, options.orgs)
      << std::flush;
  Demo demo(options, out);
  const auto result = demo.Run();
  if (!result) {
    err << "error: " << result.error().message << "\n";
    return 1;
  }
  if (demo.interrupted()) return kInterrupted;
  if (options.live && !options.stay) {
    out << "\nMore to see: grapevine demo --page 127.0.0.1:9443    in a browser\n"
           "             grapevine demo --kill leader1@1         a leader dies\n"
           "             grapevine demo --help\n";
  }
  return 0;
}

}  // namespace grapevine::tools
