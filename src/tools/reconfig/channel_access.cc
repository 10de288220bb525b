#include "reconfig/channel_access.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include "client/profile_files.h"
#include "client/repeat_while_full.h"
#include "client/unknown_outcome.h"
#include "delivery/orderer_endpoints.h"
#include "ledger/varint.h"
#include "msp/block.h"
#include "reconfig/broadcast.h"
#include "reconfig/consensus.h"
#include "reconfig/rehearsal.h"
#include "reconfig/signers.h"

namespace grapevine::tools::reconfig {

using base::ErrorCode;
using base::Fail;
using base::Result;
using ordering::ChannelRules;
using ordering::ChannelRulesPtr;

namespace {

constexpr base::Duration kPollPause = std::chrono::milliseconds(200);
constexpr base::Duration kMaxPeerLag = std::chrono::seconds(10);
constexpr base::Duration kMaxOrderingTime = std::chrono::seconds(90);

constexpr char kOrdererAdvice[] =
    "Name an orderer with --orderer HOST:PORT; --orderer-tls-root, --orderer-host and --client-cert belong to it";

bool MayReadBlocks(const ChannelRules& rules, const ClientUser& user) {
  const msp::IdentityPtr member = FindMember(*rules.config, user.identity());
  const char* const policy = rules.config->in_maintenance() ? "/Channel/Orderer/Readers" : "/Channel/Readers";
  return member != nullptr && rules.config->policies().Get(policy)->EvaluateSigners(std::array{member});
}

void AddSignersOfNewestBlock(const RemoteBlocks& blocks, std::set<std::string>& signers) {
  const auto info = blocks.ReadInfo();
  const auto block = info ? blocks.Read(info->height - 1) : std::unexpected(info.error());
  const auto view = block ? msp::ParseBlock(block->bytes) : std::unexpected(block.error());
  if (!view || view->metadata.empty()) return;
  const msp::BlockMetadata metadata = msp::ParseBlockMetadata(view->metadata.front()).value_or(msp::BlockMetadata());
  for (const auto& signature : metadata.signatures) {
    signers.emplace(ledger::BytesField(signature.signature_header, ::common::SignatureHeader::kCreatorFieldNumber));
  }
}

}  // namespace

Result<std::unique_ptr<ChannelAccess>> ChannelAccess::Open(ChannelRoute route) {
  std::unique_ptr<ChannelAccess> access(new ChannelAccess(std::move(route)));
  GRAPEVINE_ASSIGN(access->user_, LoadUserOf(access->route_.profile, access->now()));
  GRAPEVINE_TRY(access->ChooseChannel());
  return access;
}

Result<void> ChannelAccess::ConnectPeer() {
  if (peer_ != nullptr) return {};
  GRAPEVINE_ASSIGN(peer_, PeerClient::Connect(waiter_, workers_, route_.profile));
  return {};
}

Result<void> ChannelAccess::ChooseChannel() {
  if (!route_.channel.empty()) return {};
  if (!route_.has_peer) return Fail(ErrorCode::kInvalid, "which channel? Name it with -c");
  const auto connected = ConnectPeer();
  const auto channels = connected ? ListPeerChannels(*peer_) : std::unexpected(connected.error());
  if (!channels) return WithAdvice(channels.error(), "Name the channel with -c");
  if (channels->size() > 1)
    return Fail(ErrorCode::kInvalid, "which channel? Name one with -c: {}", fmt::join(*channels, ", "));
  route_.channel = channels->front();
  return {};
}

// This query also works at a peer that began with a snapshot, and so has no configuration block.
Result<ChannelRulesPtr> ChannelAccess::ReadAtPeer() {
  GRAPEVINE_TRY(ConnectPeer());
  const auto bytes = peer_->Propose(
      {.channel = route_.channel, .chaincode = "cscc", .arguments = {"GetChannelConfig", route_.channel}});
  if (!bytes)
    return base::Wrap(bytes.error(), "{} does not tell the configuration of {}", route_.profile.address,
                      route_.channel);
  ::common::Config tree;
  if (!tree.ParseFromString(*bytes))
    return Fail(ErrorCode::kCorrupt, "the configuration of {} is malformed", route_.channel);
  return ordering::MakeRules(route_.channel, std::move(tree));
}

// `rules` may be null if orderers are named.
Result<void> ChannelAccess::ListOrderers(const ChannelRules* rules) {
  GRAPEVINE_ASSIGN(auto&& settings, DialSettingsOf(route_.profile));
  const bool takes_channels_roots = route_.has_peer && route_.profile.has_tls() && route_.orderer_tls_root.empty();
  if (takes_channels_roots || !route_.orderer_tls_root.empty()) {
    settings.root_file = route_.orderer_tls_root;
    settings.root_pem.clear();
  }
  settings.server_name = route_.orderer_host;
  const auto read = rules == nullptr && takes_channels_roots ? ReadAtPeer() : ChannelRulesPtr();
  if (!read) return WithAdvice(read.error(), "Name the orderer's TLS CA with --orderer-tls-root");
  if (rules == nullptr) rules = read->get();
  const auto add = [&](const std::string& address, const std::vector<std::string>& authorities) {
    DialSettings& orderer = orderers_.emplace_back(settings);
    orderer.address = address;
    if (takes_channels_roots) orderer.root_pem = fmt::format("{}", fmt::join(authorities, ""));
  };
  std::vector<std::string> all;
  if (rules != nullptr) {
    const delivery::OrdererSources sources = delivery::MakeOrdererSources(*rules->config);
    for (const auto& entry : sources.organizations)
      all.insert(all.end(), entry.second.tls_authorities.begin(), entry.second.tls_authorities.end());
    for (const delivery::OrdererAddress& one : delivery::OrdererAddresses(sources, {})) {
      if (route_.orderers.empty()) add(one.endpoint, one.tls_authorities);
    }
  }
  for (const std::string& address : route_.orderers) add(address, all);
  return {};
}

Result<std::unique_ptr<ClientConnection>> ChannelAccess::DialOrderer(std::size_t index) {
  const DialSettings& settings = orderers_[index];
  auto connection = ClientConnection::Dial(waiter_, workers_, settings);
  if (connection) return connection;
  return base::Wrap(connection.error(), "cannot reach the orderer at {} {} TLS", settings.address,
                    settings.root_file.empty() && settings.root_pem.empty() ? "without" : "with");
}

Result<ChannelRulesPtr> ChannelAccess::ReadAtOrderer() {
  base::Error failure{ErrorCode::kNotFound, "the channel lists no orderer"};
  for (std::size_t tried = 0; tried < orderers_.size(); ++tried) {
    auto connection = orderer_ != nullptr ? std::move(orderer_) : DialOrderer(0);
    const auto block = connection ? RemoteBlocks(**connection, *user_, route_.channel).ReadConfig()
                                  : std::unexpected(connection.error());
    if (block) {
      orderer_ = std::move(*connection);
      return ordering::RulesOfBlock(block->bytes);
    }
    if (failure.code != ErrorCode::kDenied) failure = block.error();
    std::ranges::rotate(orderers_, orderers_.begin() + 1);
  }
  return std::unexpected(failure);
}

Result<ChannelRulesPtr> ChannelAccess::Read() {
  if (!route_.reads_at_peer) {
    const auto listed = orderers_.empty() ? ListOrderers(nullptr) : Result<void>();
    return listed ? ReadAtOrderer() : std::unexpected(listed.error());
  }
  auto rules = ReadAtPeer();
  return rules ? rules : WithAdvice(rules.error(), kOrdererAdvice);
}

void ChannelAccess::Pause() {
  (void)waiter_.Until([] { return false; }, kPollPause, "the next look");
}

Result<ChannelRulesPtr> ChannelAccess::ReadNewest() {
  auto rules = Read();
  if (!rules || !route_.reads_at_peer) return rules;
  GRAPEVINE_TRY(ListOrderers(rules->get()));
  // A signer who only adds to a file needs no orderer.
  const auto ordered = ReadAtOrderer();
  if (!ordered || (*ordered)->tree.sequence() <= (*rules)->tree.sequence()) return rules;
  for (const base::SteadyTime deadline = loop_.Now() + kMaxPeerLag; loop_.Now() < deadline; Pause()) {
    rules = Read();
    if (!rules || (*rules)->tree.sequence() >= (*ordered)->tree.sequence()) return rules;
  }
  return Fail(ErrorCode::kUnavailable, "{} is behind: it has configuration {}, and the orderers have {}\n{}",
              route_.profile.address, (*rules)->tree.sequence(), (*ordered)->tree.sequence(), kOrdererAdvice);
}

// Each of Raft's orderers signs its own copy of a block.
std::set<std::string> ChannelAccess::FindBlockSigners() {
  std::set<std::string> signers;
  for (std::size_t index = 0; index < orderers_.size(); ++index) {
    if (const auto orderer = DialOrderer(index)) AddSignersOfNewestBlock({**orderer, *user_, route_.channel}, signers);
  }
  if (signers.empty() && peer_ != nullptr) AddSignersOfNewestBlock({*peer_, route_.channel}, signers);
  return signers;
}

std::optional<std::vector<ChaincodeTerms>> ChannelAccess::FindChaincodes() {
  if (!route_.has_peer || !ConnectPeer()) return std::nullopt;
  LifecycleClient lifecycle(*peer_, route_.channel);
  const auto names = lifecycle.Defined();
  if (!names) return std::nullopt;
  std::vector<ChaincodeTerms> definitions;
  for (const std::string& name : *names) {
    const auto committed = lifecycle.FindCommitted(name);
    if (!committed || !*committed) return std::nullopt;
    definitions.push_back((*committed)->terms);
  }
  return definitions;
}

// One of BFT's orderers may keep an update to itself, so all get it.
Result<void> ChannelAccess::Send(const std::string& envelope, bool to_all) {
  bool is_accepted = false;
  bool may_be_ordered = false;
  bool has_reached_one = false;
  std::vector<std::string> failures(orderers_.size());
  std::vector<std::size_t> to_ask(orderers_.size());
  std::iota(to_ask.begin(), to_ask.end(), 0);
  RepeatWhileFull(waiter_, [&] {
    for (const std::size_t index : std::exchange(to_ask, {})) {
      if (is_accepted && !to_all) break;
      const auto connection = DialOrderer(index);
      const auto sent = connection ? Broadcast(**connection, envelope) : std::unexpected(connection.error());
      is_accepted = is_accepted || sent;
      has_reached_one = has_reached_one || connection;
      if (sent) continue;
      failures[index] = sent.error().message;
      if (sent.error().code == ErrorCode::kExhausted) {
        to_ask.push_back(index);
      } else if (connection && sent.error().code != ErrorCode::kInvalid) {
        may_be_ordered = true;
      }
    }
    return !is_accepted && !to_ask.empty();
  });
  if (is_accepted) return {};
  if (!has_reached_one) failures.emplace_back(kOrdererAdvice);
  return Fail(may_be_ordered ? ErrorCode::kUnavailable : ErrorCode::kInvalid, "{}", fmt::join(failures, "\n"));
}

// The peer gets some time after the orderer, so that the next command sees the change there.
Result<void> ChannelAccess::Await(const SignedUpdate& update, const ChannelRules& next) {
  const auto has_update = [&](const Result<ChannelRulesPtr>& rules) {
    return rules && HasUpdate((*rules)->tree.channel_group(), update.content);
  };
  const bool may_read = MayReadBlocks(next, *user_);
  const bool had_orderer = orderer_ != nullptr;
  bool is_ordered = false;
  for (base::SteadyTime deadline = loop_.Now() + kMaxOrderingTime; loop_.Now() < deadline; Pause()) {
    const auto at_peer = route_.reads_at_peer ? ReadAtPeer() : Fail(ErrorCode::kNotFound, "no peer");
    if (has_update(at_peer)) return {};
    if (is_ordered && !at_peer) return {};
    if (is_ordered) continue;
    const auto at_orderer = ReadAtOrderer();
    // An update that ends this user's access shows itself by that.
    is_ordered = has_update(at_orderer) ||
                 (!at_orderer && at_orderer.error().code == ErrorCode::kDenied && had_orderer && !may_read);
    if (is_ordered && (!at_peer || !may_read)) return {};
    if (is_ordered) deadline = loop_.Now() + kMaxPeerLag;
    const auto& newest = at_orderer ? at_orderer : at_peer;
    if (!is_ordered && newest && (*newest)->tree.sequence() >= next.tree.sequence() &&
        !Rehearse(**newest, update, now())) {
      return Fail(ErrorCode::kInvalid, "another update has come first, and this one no longer fits; make it again");
    }
  }
  if (is_ordered) return {};
  return Fail(ErrorCode::kTimeout, "an orderer has accepted the update, but no block has it after {} s",
              kMaxOrderingTime / std::chrono::seconds(1));
}

Result<void> ChannelAccess::Submit(const SignedUpdate& update, const ChannelRules& current, const ChannelRules& next) {
  GRAPEVINE_ASSIGN(const auto& envelope, WrapUpdate(update, *user_));
  const std::string advice =
      "The outcome of the update is unknown: it may take effect, now or later. Repeating the command is safe, and "
      "tells it";
  const InterruptNotice notice(advice);
  auto outcome = Send(envelope, IsBft(current.tree.channel_group()));
  if (outcome) outcome = Await(update, next);
  if (outcome || outcome.error().code == ErrorCode::kInvalid) return outcome;
  return WithAdvice(outcome.error(), advice);
}

}  // namespace grapevine::tools::reconfig
