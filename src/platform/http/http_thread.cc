#include "http/http_thread.h"

#include <condition_variable>
#include <csignal>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "os/thread_name.h"

namespace grapevine::runtime {

// Each signature is made on a further thread, so that the server's thread can stop waiting for it.
class HttpThread::Signatures : public std::enable_shared_from_this<Signatures> {
 public:
  base::Result<std::string> Make(const rpc::DigestSigner& sign, base::ByteView digest) {
    const auto stopped = base::Fail(base::ErrorCode::kCancelled, "the server stops");
    std::unique_lock lock(mutex_);
    if (is_stopped_) return stopped;
    std::thread signer;
    try {
      signer = std::thread([self = shared_from_this(), sign, copy = std::string(digest)] { self->Give(sign(copy)); });
    } catch (const std::system_error& error) {
      return base::Fail(base::ErrorCode::kUnavailable, "no thread for a signature: {}", error.what());
    }
    changed_.wait(lock, [this] { return is_stopped_ || signature_.has_value(); });
    auto signature = std::exchange(signature_, std::nullopt);
    lock.unlock();
    signature ? signer.join() : signer.detach();
    return signature.value_or(stopped);
  }

  void Stop() {
    const std::scoped_lock lock(mutex_);
    is_stopped_ = true;
    changed_.notify_one();
  }

 private:
  void Give(base::Result<std::string> signature) {
    const std::scoped_lock lock(mutex_);
    signature_ = std::move(signature);
    changed_.notify_one();
  }

  std::mutex mutex_;  // guards the members below
  std::condition_variable changed_;
  std::optional<base::Result<std::string>> signature_;
  bool is_stopped_ = false;
};

HttpThread::HttpThread(base::Executor& owner) : owner_(owner), signatures_(std::make_shared<Signatures>()) {}

HttpThread::~HttpThread() { Stop(); }

base::Result<void> HttpThread::Adapt(HttpServerOptions& options, HttpServer::Handler& handler) {
  auto identity = rpc::TlsIdentity::FromSigner(
      options.identity->ChainPem(),
      [this, sign = options.identity->signer()](base::ByteView digest) { return signatures_->Make(sign, digest); });
  if (!identity) return std::unexpected(identity.error());
  options.identity = std::move(*identity);
  if (options.refused) {
    // The function may have a state, so all calls go to one copy of it.
    options.refused = [this, refused = std::make_shared<decltype(options.refused)>(std::move(options.refused))](
                          const std::string& reason) { PostToOwner([refused, reason] { (*refused)(reason); }); };
  }
  handler_ = std::exchange(handler, [this](const base::HttpRequest& request, HttpServer::Respond respond) {
    return Forward(request, std::move(respond));
  });
  return {};
}

// Signals belong to the owner's loop, so the thread begins with all of them blocked.
void HttpThread::Start() {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  thread_ = std::thread([this] {
    NameThisThread("http");
    loop_.Run();
  });
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
}

void HttpThread::Stop() {
  if (!thread_.joinable()) return;
  loop_.Stop();
  signatures_->Stop();
  thread_.join();
}

base::Handle HttpThread::Forward(const base::HttpRequest& request, HttpServer::Respond respond) {
  const std::uint64_t number = next_request_++;
  unanswered_.emplace(number, std::move(respond));
  auto send_back = [this, number](base::HttpResponse response) {
    loop_.Post([this, number, answer = std::move(response)]() mutable {
      if (const auto waiting = unanswered_.extract(number)) waiting.mapped()(std::move(answer));
    });
  };
  PostToOwner([this, number, request, send_back] { handling_.emplace(number, handler_(request, send_back)); });
  return base::Handle([this, number] {
    unanswered_.erase(number);
    PostToOwner([this, number] { handling_.erase(number); });
  });
}

}  // namespace grapevine::runtime
