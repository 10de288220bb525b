// Applications that listen to a peer's blocks, each on a connection of its own: what a peer needs for them is measured
// from outside.
//
//   event_listeners HOST:PORT USER_FOLDER MSP_ID CHANNEL BLOCK LISTENERS SECONDS
//
// USER_FOLDER is what cryptogen made for a user, with msp and tls. Everybody asks for filtered blocks from BLOCK on.
// Prints one line of JSON: listeners, messages received, the lowest and the highest of the newest blocks that they
// have. Exit status 1: somebody was refused.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "base/random.h"
#include "delivery/deliver_messages.h"
#include "msp/msp_folder.h"
#include "os/event_loop.h"
#include "os/read_file.h"
#include "os/worker_pool.h"
#include "peer/events.pb.h"
#include "rpc/client.h"

namespace grapevine::interop {
namespace {

std::uint64_t NumberOf(const std::string& text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

template <typename T>
T Take(base::Result<T> result) {
  if (result) return std::move(*result);
  fmt::print(stderr, "error: {}\n", result.error().message);
  std::exit(2);
}

class EventListener final : public base::StreamHandler {
 public:
  EventListener(base::Transport& transport, const base::Endpoint& endpoint, const base::Bytes& request)
      : dial_(transport.Dial(endpoint, std::chrono::seconds(30),
                             [this, request](base::Result<std::unique_ptr<base::Connection>> connected) {
                               connection_ = Take(std::move(connected));
                               stream_ = connection_->Open("/protos.Deliver/DeliverFiltered", {});
                               stream_->SetHandler(*this);
                               stream_->Send(request);
                               stream_->Read(kCredit);
                             })) {}

  void OnMessage(base::Bytes message) override {
    stream_->Read(1);
    ++messages_;
    protos::DeliverResponse response;
    response.ParseFromArray(message.data(), static_cast<int>(message.size()));
    if (response.has_filtered_block()) newest_ = response.filtered_block().number();
    if (response.has_status()) refused_ = true;
  }
  void OnSent(std::size_t) override {}
  void OnHalfClose() override {}
  void OnEnd(const base::Status&) override { refused_ = true; }

  std::uint64_t messages() const { return messages_; }
  std::uint64_t newest() const { return newest_; }
  bool refused() const { return refused_; }

 private:
  static constexpr std::size_t kCredit = 100;

  std::unique_ptr<base::Connection> connection_;
  std::unique_ptr<base::Stream> stream_;
  std::uint64_t messages_ = 0;
  std::uint64_t newest_ = 0;
  bool refused_ = false;
  base::Handle dial_;
};

base::Bytes MakeRequest(const msp::LocalMsp& user, const base::Bytes& certificate, const std::string& channel,
                        std::uint64_t block, base::WallTime now) {
  base::Random random(block);
  const base::Bytes payload = delivery::MakeRequestPayload({.channel = channel,
                                                            .identity = user.serialized_identity,
                                                            .client_certificate = certificate,
                                                            .now = now,
                                                            .start = block},
                                                           random);
  return delivery::MakeRequestEnvelope(payload, Take(user.key.Sign(payload, user.identity->hash())));
}

int Listen(const std::vector<std::string>& arguments) {
  runtime::EventLoop loop;
  runtime::WorkerPool workers(loop, 1);
  const std::string& folder = arguments[1];
  const msp::LocalMsp user = Take(msp::LoadLocalMsp(Take(runtime::ReadMspFolder(folder + "/msp")), arguments[2],
                                                    msp::MspVersion::kV1_4_3, loop.WallNow()));
  const auto identity =
      Take(rpc::TlsIdentity::FromPem(Take(runtime::ReadFile(folder + "/tls/client.crt", "the user's TLS folder")),
                                     Take(runtime::ReadFile(folder + "/tls/client.key", "the user's TLS folder"))));
  const auto trust =
      Take(rpc::TlsTrust::FromPem({Take(runtime::ReadFile(folder + "/tls/ca.crt", "the user's TLS folder"))}));
  rpc::ClientOptions options;
  options.tls = rpc::TlsClientConfig{.identity = [identity] { return identity; }, .trust = [trust] { return trust; }};
  rpc::GrpcTransport transport(loop, workers, options);
  const base::Bytes request =
      MakeRequest(user, identity->certificate(), arguments[3], NumberOf(arguments[4]), loop.WallNow());

  std::vector<std::unique_ptr<EventListener>> listeners;
  for (std::uint64_t i = NumberOf(arguments[5]); i > 0; --i) {
    listeners.push_back(std::make_unique<EventListener>(transport, arguments[0], request));
  }
  const auto refused = [&] { return std::ranges::any_of(listeners, [](const auto& one) { return one->refused(); }); };
  const bool was_refused = loop.RunUntil(refused, std::chrono::seconds(NumberOf(arguments[6])));
  std::uint64_t messages = 0;
  for (const auto& one : listeners) messages += one->messages();
  const auto [lowest, highest] =
      std::ranges::minmax_element(listeners, {}, [](const auto& one) { return one->newest(); });
  fmt::print("{{\"listeners\": {}, \"messages\": {}, \"lowest\": {}, \"highest\": {}}}\n", listeners.size(), messages,
             (*lowest)->newest(), (*highest)->newest());
  return was_refused ? 1 : 0;
}

}  // namespace
}  // namespace grapevine::interop

int main(int argc, char** argv) {
  constexpr int kArguments = 7;
  if (argc == kArguments + 1) return grapevine::interop::Listen({argv + 1, argv + argc});
  fmt::print(stderr, "usage: event_listeners HOST:PORT USER_FOLDER MSP_ID CHANNEL BLOCK LISTENERS SECONDS\n");
  return 2;
}
