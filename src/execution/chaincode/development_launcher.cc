#include "chaincode/development_launcher.h"

#include <utility>

namespace grapevine::chaincode {

using base::ErrorCode;
using base::Fail;
using base::Result;

// A stream that nobody uses yet: it is kept until it ends.
class DevelopmentLauncher::Waiting final : private base::StreamHandler {
 public:
  Waiting(std::unique_ptr<HeldStream> stream, base::Task ended) : stream_(std::move(stream)), ended_(std::move(ended)) {
    stream_->SetHandler(*this);
  }

  // The new owner sets a handler at once.
  std::unique_ptr<base::Stream> Take() { return std::move(stream_); }

 private:
  void OnMessage(base::Bytes) override {}  // there is no credit for any
  void OnSent(std::size_t) override {}
  void OnHalfClose() override { End(); }
  void OnEnd(const base::Status&) override { End(); }
  // Destroys this object.
  void End() {
    auto ended = std::move(ended_);
    ended();
  }

  std::unique_ptr<HeldStream> stream_;
  base::Task ended_;
};

DevelopmentLauncher::DevelopmentLauncher(const base::Environment& environment, Parts parts)
    : environment_(environment), parts_(std::move(parts)) {
  parts_.registrations.TakeOthers([this](const std::string& package_id, std::unique_ptr<HeldStream> stream) {
    Register(package_id, std::move(stream));
  });
}

DevelopmentLauncher::~DevelopmentLauncher() { parts_.registrations.TakeOthers(nullptr); }

void DevelopmentLauncher::Register(const std::string& package_id, std::unique_ptr<HeldStream> stream) {
  if (!registered_.insert(package_id).second) {
    environment_.log.Warn("chaincode {} is refused: another one with this id is connected", package_id);
    return stream->Finish({.code = base::StatusCode::kPermissionDenied,
                           .message = "another chaincode is connected as '" + package_id + "': end that one first",
                           .details = {}});
  }
  environment_.log.Info("chaincode {} has registered", package_id);
  stream->Hold(base::Handle(lifetime_.Guard([this, package_id] { registered_.erase(package_id); })));
  waiting_[package_id] = std::make_unique<Waiting>(std::move(stream), [this, id = package_id] {
    environment_.log.Info("chaincode {} has gone", id);
    waiting_.erase(id);
  });
  if (arrived_) arrived_(package_id);
}

base::Handle DevelopmentLauncher::Launch(const std::string& package_id, Launched launched) {
  if (!waiting_.contains(package_id) && parts_.packages.list()->labels().contains(package_id)) {
    return parts_.installed.Launch(package_id, std::move(launched));
  }
  return environment_.executor.After(
      {}, [this, package_id, launched = std::move(launched)]() mutable { launched(Take(package_id)); });
}

Result<std::unique_ptr<base::Stream>> DevelopmentLauncher::Take(const std::string& package_id) {
  const auto waiting = waiting_.extract(package_id);
  if (waiting) return waiting.mapped()->Take();
  return Fail(
      ErrorCode::kUnavailable,
      "it has not been started: run it with CORE_CHAINCODE_ID_NAME={}, without TLS, and {} as the peer's address",
      package_id, parts_.address);
}

}  // namespace grapevine::chaincode
