// A client with a connection to a simulated host, for the fuzz targets of services.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "simulation/world.h"
#include "target.h"

namespace grapevine::fuzz {

struct ConnectedClient {
  static constexpr std::chrono::seconds kTimeout{3};

  ConnectedClient() {
    base::Transport& transport = world.AddHost("client").transport();
    const base::Handle dial =
        transport.Dial(peer.endpoint(), kTimeout, [this](auto made) { connection = std::move(made.value()); });
    Require(world.scheduler().RunUntil([this] { return connection != nullptr; }, kTimeout), "the client connects");
  }

  base::UnaryResult Call(std::string_view method, base::ByteView request) {
    std::optional<base::UnaryResult> result;
    const base::Handle call = connection->Unary(method, base::Bytes::Copy(request), {},
                                                [&](base::UnaryResult answer) { result = std::move(answer); });
    Require(world.scheduler().RunUntil([&] { return result.has_value(); }, kTimeout), "every call is answered");
    return *result;
  }

  simulation::World world{1};
  simulation::Host& peer = world.AddHost("peer");
  std::unique_ptr<base::Connection> connection;
};

}  // namespace grapevine::fuzz
