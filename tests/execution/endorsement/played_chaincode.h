// Plays recorded chaincodes: says what they said, in their order, and compares what the peer says.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/executor.h"
#include "base/random.h"
#include "base/transport.h"
#include "chaincode/launcher.h"
#include "endorsement/recorded_family.h"
#include "peer/chaincode_shim.pb.h"

namespace grapevine::endorsement::testing {

// What the chaincodes and the peer said to each other in one case.
class PlayedConversation {
 public:
  // `hangs_up`: the last stream that was used ends after the last message. `has_maps`: what the peer says may have
  // maps.
  PlayedConversation(std::vector<RecordedMessage> messages, std::string proposal, bool hangs_up, bool has_maps)
      : messages_(std::move(messages)), proposal_(std::move(proposal)), hangs_up_(hangs_up), has_maps_(has_maps) {}

  // The peer has said something to the chaincode of a package.
  void Hear(char package, protos::ChaincodeMessage message);
  // What a chaincode says next; null if it is the peer's turn, or everything is said.
  const RecordedMessage* Next() const;
  // That message as it must be now.
  std::string Take();

  // The package whose chaincode vanishes now; 0: none does.
  char HungUp() const { return hangs_up_ && at_ == messages_.size() ? messages_.back().package : '\0'; }
  // The first thing that was not as recorded; empty if there is none.
  std::string Difference() const;

 private:
  std::vector<RecordedMessage> messages_;
  std::string proposal_;
  bool hangs_up_;
  bool has_maps_;
  std::size_t at_ = 0;
  std::string difference_;
  std::map<std::string, std::string> query_ids_;  // recorded one -> that of the peer under test
};

// Launches the chaincodes of packages whose ids it knows.
class PlayedChaincodes final : public chaincode::Launcher {
 public:
  // With `random` each message takes its own time.
  PlayedChaincodes(base::Executor& executor, base::Random* random) : executor_(executor), random_(random) {}

  void AddPackage(const std::string& id, char package) { packages_[id] = package; }
  // Messages about the transaction are part of it, until it is removed.
  void Add(const std::string& transaction_id, PlayedConversation& conversation) {
    conversations_[transaction_id] = &conversation;
  }
  void Remove(const std::string& transaction_id) { conversations_.erase(transaction_id); }

  base::Handle Launch(const std::string& package_id,
                      std::move_only_function<void(base::Result<std::unique_ptr<base::Stream>>)> launched) override;

 private:
  class Stream;

  void Heard(char package, base::ByteView bytes);
  void Speak(const std::string& transaction_id);

  base::Executor& executor_;
  base::Random* random_;
  std::map<std::string, char> packages_;  // by id
  std::map<char, Stream*> streams_;       // that are open
  std::map<std::string, PlayedConversation*> conversations_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::endorsement::testing
