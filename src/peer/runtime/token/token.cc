#include "runtime/token/token.h"

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <deque>
#include <functional>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "base/duration.h"
#include "os/thread_name.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;

// The threads that call the device, and what is known about its health.
class Token::Calls : public std::enable_shared_from_this<Calls> {
 public:
  using Clock = std::chrono::steady_clock;
  using Job = std::function<Result<std::string>(TokenDevice&)>;
  enum class Purpose { kSign, kConnect };

  Calls(std::unique_ptr<TokenDevice> device, std::string label, TokenLimits limits)
      : label_(std::move(label)), limits_(limits), device_(std::move(device)) {}

  base::Duration pause() const { return limits_.pause; }

  void SetTimeout(base::Duration timeout) {
    const std::scoped_lock lock(mutex_);
    timeout_ = timeout;
  }

  std::optional<base::Error> trouble() const {
    const std::scoped_lock lock(mutex_);
    return trouble_;
  }

  // A token that hangs gets no further calls, other than the repeated one.
  Result<std::string> Run(Purpose purpose, Job job) {
    std::unique_lock lock(mutex_);
    if (trouble_ && trouble_->code == ErrorCode::kTimeout) return std::unexpected(*trouble_);
    const auto call = std::make_shared<Call>(std::move(job));
    waiting_.push_back(call);
    if (waiting_.size() > idle_threads_) AddThread();
    work_.notify_one();
    const base::Duration timeout =
        purpose == Purpose::kConnect ? std::max(timeout_, limits_.connect_timeout) : timeout_;
    if (call->ended.wait_for(lock, timeout, [&] { return call->result.has_value(); })) return *call->result;
    std::erase(waiting_, call);
    const auto late =
        base::Fail(ErrorCode::kTimeout, "token '{}' has not answered within {}", label_, base::FormatDuration(timeout));
    NoteFailure(late.error(), call->job);
    if (idle_threads_ == 0) AddThread();
    return late;
  }

  // The last thread closes the device, which may hang too.
  void Stop() {
    std::unique_lock lock(mutex_);
    is_stopping_ = true;
    work_.notify_all();
    const bool have_ended = ended_.wait_for(lock, timeout_, [this] { return live_threads_ == 0; });
    lock.unlock();
    for (std::thread& thread : threads_) have_ended ? thread.join() : thread.detach();
  }

 private:
  struct Call {
    explicit Call(Job to_do) : job(std::move(to_do)) {}
    const Job job;
    std::optional<Result<std::string>> result;
    std::condition_variable ended;
  };

  // Signals belong to the event loop, so the thread begins with all of them blocked.
  void AddThread() {
    if (threads_.size() >= limits_.sessions) return;
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    threads_.emplace_back([self = shared_from_this()] {
      NameThisThread("pkcs11");
      self->Serve();
    });
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    ++live_threads_;
  }

  void Serve() {
    std::unique_lock lock(mutex_);
    while (const std::shared_ptr<Call> call = AwaitCall(lock)) {
      const std::size_t earlier_failures = failures_;
      lock.unlock();
      Result<std::string> result = call->job(*device_);
      lock.lock();
      if (!result && result.error().code != ErrorCode::kNotFound) {
        ++failures_;
        NoteFailure(result.error(), call->job);
      } else if (failures_ == earlier_failures) {
        // A call that began before a failure does not show that the token works again.
        trouble_.reset();
      }
      call->result = std::move(result);
      call->ended.notify_one();
    }
    if (live_threads_ == 1) {
      lock.unlock();
      device_.reset();
      lock.lock();
    }
    --live_threads_;
    ended_.notify_one();
  }

  // Returns null when the token is closed.
  std::shared_ptr<Call> AwaitCall(std::unique_lock<std::mutex>& lock) {
    while (!is_stopping_) {
      if (!waiting_.empty()) {
        std::shared_ptr<Call> call = std::move(waiting_.front());
        waiting_.pop_front();
        return call;
      }
      if (trouble_ && Clock::now() >= next_attempt_) {
        next_attempt_ = Clock::now() + timeout_ + limits_.pause;  // in case this attempt hangs
        if (idle_threads_ == 0) AddThread();
        return std::make_shared<Call>(failed_job_);
      }
      ++idle_threads_;
      if (trouble_) {
        work_.wait_until(lock, Clock::time_point(next_attempt_));
      } else {
        work_.wait(lock);
      }
      --idle_threads_;
    }
    return nullptr;
  }

  void NoteFailure(const base::Error& error, const Job& job) {
    trouble_ = error;
    failed_job_ = job;
    next_attempt_ = Clock::now() + limits_.pause;
    work_.notify_all();
  }

  const std::string label_;
  const TokenLimits limits_;
  std::unique_ptr<TokenDevice> device_;

  mutable std::mutex mutex_;  // guards the members below
  base::Duration timeout_ = limits_.patience;
  std::condition_variable work_;
  std::condition_variable ended_;
  std::deque<std::shared_ptr<Call>> waiting_;  // has at most one call for each thread of the process
  std::vector<std::thread> threads_;
  std::size_t live_threads_ = 0;
  std::size_t idle_threads_ = 0;
  bool is_stopping_ = false;
  std::optional<base::Error> trouble_;
  std::size_t failures_ = 0;  // This counts the errors that the device has returned, and no timeouts.
  Job failed_job_;
  Clock::time_point next_attempt_;
};

// A key that has gone from a working token is looked for again by the first signature after a pause.
class Token::Key final : public crypto::ExternalKey {
 public:
  Key(std::shared_ptr<Token> token, crypto::PublicKey key) : token_(std::move(token)), key_(std::move(key)) {}

  Result<std::string> Ask(Calls::Purpose purpose, base::ByteView digest) const {
    auto signature = token_->calls_->Run(
        purpose, [key = key_, copy = std::string(digest)](TokenDevice& device) { return device.Sign(key, copy); });
    const std::scoped_lock lock(mutex_);
    missing_.reset();
    if (!signature && signature.error().code == ErrorCode::kNotFound) {
      missing_ = signature.error();
      next_search_ = Calls::Clock::now() + token_->calls_->pause();
    }
    return signature;
  }

  Result<std::string> SignDigest(base::ByteView digest) const override {
    if (auto failed = token_->calls_->trouble()) return std::unexpected(std::move(*failed));
    if (const std::scoped_lock lock(mutex_); missing_ && Calls::Clock::now() < next_search_) {
      return std::unexpected(*missing_);
    }
    return Ask(Calls::Purpose::kSign, digest);
  }

  std::string trouble() const override {
    if (auto failed = token_->calls_->trouble()) return std::move(failed->message);
    const std::scoped_lock lock(mutex_);
    return missing_ ? missing_->message : "";
  }

 private:
  const std::shared_ptr<Token> token_;
  const crypto::PublicKey key_;
  mutable std::mutex mutex_;  // guards the members below
  mutable std::optional<base::Error> missing_;
  mutable Calls::Clock::time_point next_search_;
};

std::shared_ptr<Token> Token::Of(const config::Configuration& configuration) {
  static std::mutex mutex;
  static std::vector<std::pair<config::Pkcs11Keys, std::weak_ptr<Token>>> tokens;
  const std::scoped_lock lock(mutex);
  std::erase_if(tokens, [](const auto& entry) { return entry.second.expired(); });
  const config::Pkcs11Keys& settings = configuration.pkcs11;
  for (const auto& [known, weak] : tokens) {
    if (known != settings) continue;
    if (auto token = weak.lock()) return token;
  }
  const std::string refusal_file = configuration.data_folder.empty() ? "" : configuration.data_folder + "/refused-pin";
  const TokenLimits limits{.patience = settings.timeout, .connect_timeout = settings.connect_timeout};
  auto token = std::make_shared<Token>(MakePkcs11Device(settings, refusal_file), settings.label, limits);
  tokens.emplace_back(settings, token);
  return token;
}

Token::Token(std::unique_ptr<TokenDevice> device, std::string label, TokenLimits limits)
    : calls_(std::make_shared<Calls>(std::move(device), std::move(label), limits)) {}

Token::~Token() { calls_->Stop(); }

void Token::SetTimeout(base::Duration timeout) { calls_->SetTimeout(timeout); }

Result<void> Token::Connect() {
  const auto done = calls_->Run(Calls::Purpose::kConnect, [](TokenDevice& device) {
    const auto connected = device.Connect();
    return connected ? Result<std::string>() : std::unexpected(connected.error());
  });
  return done ? Result<void>() : std::unexpected(done.error());
}

Result<crypto::PrivateKey> Token::FindKey(const crypto::PublicKey& key) {
  if (!IsEcdsa(key.algorithm())) {
    return base::Fail(ErrorCode::kInvalid, "keys in a token must be ECDSA keys, and the certificate has another kind");
  }
  std::unique_lock lock(mutex_);
  std::erase_if(keys_, [](const auto& entry) { return entry.second.expired(); });
  std::shared_ptr<const Key> found = keys_[key.spki_der()].lock();
  if (found != nullptr) return crypto::PrivateKey::FromExternal(key, std::move(found));
  if (never_waiting_.contains(std::this_thread::get_id())) {
    const auto failed = failed_searches_.find(key.spki_der());
    if (failed != failed_searches_.end()) return std::unexpected(failed->second);
    return base::Fail(ErrorCode::kUnavailable, "the certificate has changed since the token was asked for its key");
  }
  lock.unlock();
  found = std::make_shared<const Key>(shared_from_this(), key);
  const auto tried = found->Ask(Calls::Purpose::kConnect, crypto::Sha256("Grapevine tries a key").view());
  lock.lock();
  if (!tried) {
    failed_searches_.insert_or_assign(key.spki_der(), tried.error());
    return std::unexpected(tried.error());
  }
  failed_searches_.erase(key.spki_der());
  std::weak_ptr<const Key>& known = keys_[key.spki_der()];
  if (auto found_meanwhile = known.lock()) found = std::move(found_meanwhile);
  known = found;
  return crypto::PrivateKey::FromExternal(key, std::move(found));
}

base::Handle Token::ForbidWaiting() {
  const std::scoped_lock lock(mutex_);
  return base::Handle([this, entry = never_waiting_.insert(std::this_thread::get_id())] {
    const std::scoped_lock ending(mutex_);
    never_waiting_.erase(entry);
  });
}

}  // namespace grapevine::runtime
