// The one table of a peer's channels, each from joining to leaving.
// Internal to the library.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/environment.h"
#include "node/channel.h"
#include "node/channels/channel_host.h"

namespace grapevine::node {

// A join from a snapshot tells the operator this.
inline constexpr char kShortHistoryNotice[] =
    "the peer lacks the earlier blocks, so the histories of the snapshot's chaincodes fail here, unless "
    "grapevine.acceptShortHistories is set (docs/operate/snapshots.md)";

// It owns the ledger of each channel, which outlives an Incarnation, and the Channel that runs on it, which does not.
// Everything else looks channels up here.
//
// The functions of runtime::Peer with similar names end here, and describe the errors. Use it on one executor.
// Destroying it suppresses every `done`.
class ChannelTable {
 public:
  using Joined = std::move_only_function<void(base::Result<std::string> channel)>;
  using Done = std::move_only_function<void(base::Result<void>)>;

  // A ledger that a disk error has kept from opening is tried again after this time.
  static constexpr base::Duration kOpeningRetry = std::chrono::seconds(10);

  ChannelTable(base::Environment environment, std::shared_ptr<ChannelHost> host, ledger::LedgerConfig ledgers = {});
  ~ChannelTable();
  ChannelTable(const ChannelTable&) = delete;
  ChannelTable& operator=(const ChannelTable&) = delete;

  // The channels joined earlier: their ledgers are opened now, which blocks on the disk, or a few at a time by jobs.
  base::Result<void> Open(bool in_background);
  // Opens one stored ledger in the blocking way. Does nothing while its folder is in use.
  void OpenNow(const std::string& name);
  // Closes all ledgers. Until Reopen, their channels count as opening and new joins are refused; joins in progress
  // finish.
  void Close();
  bool is_closed() const { return is_closed_; }
  bool UsesLedgers() const;
  // Opens the ledgers in the background, also those of stopped channels. Call it once UsesLedgers has returned false.
  void Reopen();

  void Join(base::Bytes block, Joined done);
  // Joins by a block that is known to suit the channel. A refusal may call `done` within this call.
  void JoinAs(const std::string& name, base::Bytes block, Joined done);
  void JoinBySnapshot(std::string folder, Joined done);
  base::Result<void> Leave(const std::string& name);
  void Leave(const std::string& name, Done done);

  // Adds sources of blocks to a channel, which need not be joined yet.
  void SetDeclaredOrderers(const std::string& name, const std::vector<delivery::OrdererAddress>& orderers);

  // Tells which of them do not accept the identity and the files in force, as each configuration block does.
  void CheckOwnCertificates() const;

  // Sets the node that takes part in the channels from now on, and `crypto`, which knows the configurations of
  // Configs() and is told of new ones. Both may be null.
  void SetNode(Incarnation* node, msp::MspMessageCrypto* crypto);
  // The node calls these as it joins and leaves the gossip of a channel. Erase ends the channel's calls, and keeps its
  // ledger.
  void Insert(std::unique_ptr<Channel> channel);
  void Erase(const std::string& name);

  // Returns null unless the node takes part in the channel.
  Channel* Find(const std::string& name) const;
  // Lists the channels in which the node takes part, in order of name.
  std::vector<Channel*> All() const;
  // Services find their channels in these: those for applications in the first, and the relay in the second.
  committer::ChannelViews& views() { return views_; }
  services::OrderedChannels& ordered() { return ordered_; }

  // Returns whether the channel is running, opening, stopped, paused or left out by a take-over.
  bool Has(const std::string& name) const;
  std::vector<std::string> Running() const { return NamesOf(IsRunning); }
  std::vector<std::string> Opening() const { return NamesOf(IsOpening); }
  const std::map<std::string, base::Error>& stopped() const { return stopped_; }
  const std::map<std::string, std::string>& left_out() const { return left_out_; }
  const std::vector<std::string>& paused() const { return paused_; }
  std::vector<std::string> CertificateWarnings(const std::string& name) const;
  void WhenOpen(base::Task done);
  // Null unless running.
  ledger::Ledger* FindLedger(const std::string& name) const;
  msp::ChannelConfigPtr FindConfig(const std::string& name) const;
  std::vector<msp::ChannelConfigPtr> Configs() const;

 private:
  // A channel passes kQueued, kOpening and kRunning when the peer starts, or kJoining and kRunning when it is joined
  // later. What fails on the way, or afterwards, leads to kStopped if the peer is in the channel all the same; else to
  // kLeft, as leaving it does.
  enum class State : std::uint8_t {
    kLeft,     // or not joined yet: here only as long as something uses its folder
    kStopped,  // the peer is in it, but cannot take part: stopped_ says why
    kQueued,   // its ledger is to be opened
    kOpening,
    kJoining,  // its ledger is opened, and gets its first block or is compared with that
    kRunning,
  };
  struct Entry {
    State state = State::kLeft;
    bool is_leaving = false;                    // set once the disk has the mark
    bool is_open = false;                       // It has a ledger that is not being closed.
    msp::ChannelConfigPtr config;               // by which others are trusted; null when the ledger is closed
    std::shared_ptr<ledger::Ledger> ledger;     // until nothing is written any more
    std::size_t users = 0;                      // users of its folder: jobs, and the ledger
    std::vector<base::Task> waiting;            // until there are none
    mutable std::vector<std::string> warnings;  // about the own certificates, by `config`
    base::Handle stop;                          // cancels opening its ledger
    base::Handle opening;                       // what is open goes with it: nobody else could open it
    decltype(StoredChannel::check_configs) check_configs;  // It is set if the opening has left updates unchecked.
    base::Handle retry;                                    // opens the ledger again after a disk error
    std::unique_ptr<Channel> running;                      // null unless the node takes part
  };
  // Shows services the part of each channel that `part` returns, unless that is null.
  template <typename View>
  class Directory final : public committer::ChannelDirectory<View> {
   public:
    Directory(const ChannelTable& table, View* (Channel::*part)()) : table_(table), part_(part) {}

    View* Find(const std::string& name) const override {
      Channel* const channel = table_.Find(name);
      return channel == nullptr ? nullptr : (channel->*part_)();
    }
    std::vector<std::string> Names() const override {
      std::vector<std::string> names;
      for (Channel* const channel : table_.All()) {
        if ((channel->*part_)() != nullptr) names.push_back(channel->name());
      }
      return names;
    }

   private:
    const ChannelTable& table_;
    View* (Channel::* const part_)();
  };
  using OpenFolder = ChannelHost::Job<StoredChannel>;

  // Runs a job in the folder of a channel, then then(its result).
  template <typename Job, typename Then>
  base::Handle Run(const std::string& name, Job job, Then then) {
    ++channels_.at(name).users;
    return environment_.workers.Run(base::WorkKind::kDisk, std::move(job),
                                    lifetime_.Guard([this, name, then = std::move(then)](auto result) mutable {
                                      Release(name);
                                      then(std::move(result));
                                    }));
  }
  void Release(const std::string& name);
  void Settle(const std::string& name);
  void Post(base::Task task) { environment_.executor.Post(lifetime_.Guard(std::move(task))); }

  static bool IsRunning(State state) { return state == State::kRunning; }
  static bool IsOpening(State state) { return state == State::kQueued || state == State::kOpening; }
  static bool IsIdle(State state) { return state == State::kLeft || state == State::kStopped; }
  std::vector<std::string> NamesOf(bool (*is_wanted)(State)) const;
  State StateOf(const std::string& name) const;
  bool IsIn(const std::string& name) const { return StateOf(name) != State::kLeft && StateOf(name) != State::kJoining; }

  base::Result<void> Dismiss(const std::string& name);
  void OpenNext();
  void Opened(const std::string& name, base::Result<StoredChannel> stored);
  void RetryOpening(const std::string& name);
  void TellOpen();
  void RefuseJoin(const std::string& name, const base::Bytes& block, Joined done);
  void OpenToJoin(const std::string& name, OpenFolder open, Joined done);
  void FinishJoin(const std::string& name, const base::Result<void>& outcome, Joined done);
  base::Result<void> Take(const std::string& name, base::Result<StoredChannel> stored);
  base::Result<void> UseConfig(const std::string& name, base::Result<msp::ChannelConfigPtr> trusted);
  void CheckOwnCertificates(const std::string& name) const;
  void TakePart(const std::string& name);
  AppliedConfiguration Describe(const std::string& name);
  base::Result<void> Drop(const std::string& name);
  void Stop(const std::string& name, const base::Error& reason);
  void ForgetReason(const std::string& name);
  void End(const std::string& name);
  void CloseLedger(const std::string& name, State next);

  base::Environment environment_;
  const std::shared_ptr<ChannelHost> host_;
  const ledger::LedgerConfig ledger_config_;
  base::Logger& log_ = environment_.log;
  std::map<std::string, Entry> channels_;
  std::map<std::string, base::Error> stopped_;                       // why; also while they are joined again
  std::map<std::string, std::weak_ptr<const void>> private_stores_;  // by channel, also after it was left
  std::map<std::string, std::vector<delivery::OrdererAddress>> declared_orderers_;
  std::vector<std::string> paused_;
  std::map<std::string, std::string> left_out_;  // why the take-over has left them out, and what to do
  std::vector<base::Task> when_open_;
  bool is_closed_ = false;
  msp::MspMessageCrypto* crypto_ = nullptr;
  Incarnation* node_ = nullptr;
  Directory<committer::ChannelView> views_{*this, &Channel::view};
  Directory<services::OrderedChannel> ordered_{*this, &Channel::ordered};
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
