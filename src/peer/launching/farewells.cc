#include "launching/farewells.h"

#include <chrono>
#include <utility>

namespace grapevine::runtime {

namespace {

// A chaincode's process has been killed after this time.
constexpr base::Duration kLongestFarewell = std::chrono::seconds(6);

}  // namespace

class Farewells::Farewell final : private base::StreamHandler {
 public:
  Farewell(Farewells& all, std::unique_ptr<base::Stream> stream)
      : all_(all),
        timer_(all.executor_.After(kLongestFarewell, [this] { all_.farewells_.erase(this); })),
        stream_(std::move(stream)) {
    stream_->SetHandler(*this);
  }

 private:
  void OnMessage(base::Bytes /*message*/) override {}
  void OnSent(std::size_t /*count*/) override {}
  void OnHalfClose() override { all_.farewells_.erase(this); }
  void OnEnd(const base::Status& /*status*/) override { all_.farewells_.erase(this); }

  Farewells& all_;
  base::Handle timer_;
  std::unique_ptr<base::Stream> stream_;
};

Farewells::Farewells(base::Executor& executor) : executor_(executor) {}
Farewells::~Farewells() = default;

void Farewells::Await(std::unique_ptr<base::Stream> stream) {
  auto farewell = std::make_unique<Farewell>(*this, std::move(stream));
  const Farewell* const key = farewell.get();
  farewells_.emplace(key, std::move(farewell));
}

}  // namespace grapevine::runtime
