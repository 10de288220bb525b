// An ordering service on a simulated host and disk, with a client that is connected to it.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "orderer/ab.pb.h"
#include "ordering/ordering_service.h"
#include "ordering/participation.h"
#include "simulation/simulated_disk.h"
#include "simulation/world.h"

namespace grapevine::ordering {

using namespace std::chrono_literals;  // NOLINT

inline constexpr char kChannel[] = "mychannel";
inline constexpr char kBroadcastMethod[] = "/orderer.AtomicBroadcast/Broadcast";
inline constexpr char kDeliverMethod[] = "/orderer.AtomicBroadcast/Deliver";

template <typename Proto>
Proto Decoded(base::ByteView bytes) {
  Proto message;
  EXPECT_TRUE(message.ParseFromString(std::string(bytes)));
  return message;
}

// A client's stream, which keeps all that it receives.
class Call final : public base::StreamHandler {
 public:
  explicit Call(std::unique_ptr<base::Stream> opened) : stream(std::move(opened)) {
    stream->SetHandler(*this);
    stream->Read(1'000'000);
  }
  void OnMessage(base::Bytes message) override { received.push_back(std::move(message)); }
  void OnSent(std::size_t /*count*/) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status& status) override { end = status; }

  std::vector<Answer> Answers() const {
    std::vector<Answer> answers;
    for (const base::Bytes& message : received) {
      const auto response = Decoded<::orderer::BroadcastResponse>(message);
      answers.push_back({.status = static_cast<Status>(response.status()), .info = response.info()});
    }
    return answers;
  }

  std::unique_ptr<base::Stream> stream;
  std::vector<base::Bytes> received;
  std::optional<base::Status> end;
};

inline void PrintTo(const Answer& answer, std::ostream* out) { *out << ToString(answer.status) << " " << answer.info; }

class OrderingWorld {
 public:
  OrderingWorld(OrderingConfig given, base::WallTime now) : config(std::move(given)) {
    host.SetWallOffset(now - host.executor().WallNow());
    const base::Handle dial =
        client.transport().Dial(host.endpoint(), 3s, [this](auto made) { connection = std::move(made.value()); });
    world.scheduler().RunUntil([this] { return connection != nullptr; }, 3s);
  }

  LedgerFolder Folder() { return {disk, *index, "orderer"}; }
  // Starts the service, or starts it again.
  base::Result<void> Start() {
    Stop();
    index = disk.OpenIndex("index").value();
    auto opened = OrderingService::Open(host.environment(), host.server(), Folder(), config);
    if (!opened) return std::unexpected(opened.error());
    service = std::move(*opened);
    api.emplace(host.executor(), *service);
    return {};
  }
  void Stop() {
    api.reset();
    service.reset();
    Settle();
  }
  // Lets everything happen that takes less than a block time.
  void Settle() { world.scheduler().RunFor(200ms); }

  // Returns the channel's name or the refusal.
  std::string Join(const std::string& block) {
    std::string outcome;
    service->Join(base::Bytes(block), [&](const auto& joined) { outcome = joined ? *joined : joined.error().message; });
    Settle();
    return outcome;
  }
  std::unique_ptr<Call> Send(const char* method, const std::vector<std::string>& messages) const {
    auto call = std::make_unique<Call>(connection->Open(method, {}));
    for (const std::string& message : messages) call->stream->Send(base::Bytes(message));
    return call;
  }
  Answer Broadcast(const std::string& envelope) {
    const auto call = Send(kBroadcastMethod, {envelope});
    Settle();
    return call->Answers().at(0);
  }
  base::HttpResponse Ask(const base::HttpRequest& request) {
    std::optional<base::HttpResponse> response;
    const base::Handle asked = api->Serve(request, [&](base::HttpResponse given) { response = std::move(given); });
    EXPECT_FALSE(response) << "the response came within the call";
    Settle();
    return response.value();
  }

  std::uint64_t height() const { return service->Find(kChannel)->height(); }
  std::string Block(std::uint64_t number) {
    std::optional<base::Result<base::Bytes>> block;
    const base::Handle read = service->Find(kChannel)->Read(number, [&](auto given) { block = std::move(given); });
    world.scheduler().RunUntil([&] { return block.has_value(); }, 1s);
    return block.value().value().ToString();
  }

  OrderingConfig config;
  simulation::SimulatedDisk disk;
  std::unique_ptr<base::KeyValueIndex> index = disk.OpenIndex("index").value();
  simulation::World world{1};
  simulation::Host& host = world.AddHost("orderer");
  simulation::Host& client = world.AddHost("client");
  std::unique_ptr<base::Connection> connection;
  std::unique_ptr<OrderingService> service;
  std::optional<Participation> api;
};

// Returns a request with a form of these parts, each a name and its content.
inline base::HttpRequest Upload(const char* method, const std::vector<std::pair<std::string, std::string>>& parts) {
  base::HttpRequest request{.method = method, .path = "/participation/v1/channels"};
  request.headers["content-type"] = "multipart/form-data; boundary=between";
  for (const auto& [name, content] : parts) {
    request.body += "--between\r\nContent-Disposition: form-data; name=\"" + name + "\"; filename=\"file\"\r\n\r\n";
    request.body += content + "\r\n";
  }
  request.body += "--between--\r\n";
  return request;
}

}  // namespace grapevine::ordering
