#include "runtime/token/token_work.h"

#include <utility>

#include "runtime/token/token.h"

namespace grapevine::runtime {

TokenWork::TokenWork(base::Executor& executor, base::Logger log)
    : executor_(executor),
      log_(std::move(log)),
      endorsements_(executor, TokenLimits().sessions),
      handshakes_(executor, TokenLimits().sessions) {}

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
      log_.Error("the node cannot sign: {}", logged_);
    }
  }
  if (!keys_.empty()) next_look_ = executor_.After(TokenLimits().pause, [this] { LogChanges(); });
}

}  // namespace grapevine::runtime
