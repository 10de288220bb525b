#include "runtime/token/token_work.h"

#include <utility>

#include "runtime/peer_files.h"
#include "runtime/token/token.h"

namespace grapevine::runtime {

TokenWork::TokenWork(base::Executor& executor, base::Logger log)
    : executor_(executor),
      log_(std::move(log)),
      endorsements_(executor, TokenLimits().sessions),
      handshakes_(executor, TokenLimits().sessions) {}

// Errors are left to the reload that follows. The job is of the kind that a stopping peer does not wait for.
void TokenWork::FindKeys(const config::Configuration& configuration,
                         std::move_only_function<void(std::vector<crypto::PrivateKey>)> found) {
  auto search = [configuration, now = executor_.WallNow()] {
    PeerFiles files = ReadPeerFiles(configuration).files;
    std::vector<crypto::PrivateKey> keys = std::move(files.tls_keys_in_token);
    const auto find_and_keep = [&](const crypto::PublicKey& public_key) {
      auto key = files.find_key(public_key);
      if (key) keys.push_back(*key);
      return key;
    };
    static_cast<void>(msp::LoadLocalMsp(files.msp, configuration.organization, kLocalMspVersion, now, find_and_keep));
    return keys;
  };
  handshakes_.Run(base::WorkKind::kResolve, std::move(search), std::move(found)).Detach();
}

void TokenWork::Watch(const crypto::PrivateKey& identity, std::vector<crypto::PrivateKey> others) {
  keys_ = std::move(others);
  keys_.insert(keys_.begin(), identity);
  std::erase_if(keys_, [](const crypto::PrivateKey& key) { return key.external() == nullptr; });
  LogChanges();
}

std::string TokenWork::trouble() const {
  for (const crypto::PrivateKey& key : keys_) {
    if (std::string text = key.external()->trouble(); !text.empty()) return text;
  }
  return {};
}

void TokenWork::LogChanges() {
  if (std::string now = trouble(); now != logged_) {
    logged_ = std::move(now);
    if (logged_.empty()) {
      log_.Info("the token signs again");
    } else {
      log_.Error("the peer cannot sign: {}", logged_);
    }
  }
  if (!keys_.empty()) next_look_ = executor_.After(TokenLimits().pause, [this] { LogChanges(); });
}

}  // namespace grapevine::runtime
