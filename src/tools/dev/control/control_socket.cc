#include "dev/control/control_socket.h"

#include <fmt/ranges.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/access_table.h"
#include "base/error_cause.h"
#include "client/printable.h"
#include "dev/control/cut_blocks.h"
#include "dev/control/direct_state.h"
#include "dev/dev_protocol.h"

namespace grapevine::tools {

using base::Result;

namespace {

base::UnaryResult ControlAnswer(const Result<std::string>& outcome) {
  if (outcome) return {.status = {}, .response = base::Bytes(*outcome)};
  return {
      .status = {.code = base::StatusCode::kAborted, .message = WithDiskRemedy(outcome.error()).message, .details = {}},
      .response = {}};
}

// Returns "8", or for several channels "8 (bread), 1 (cake)".
std::string DescribeHeights(const DevNetwork& network) {
  const std::vector<DevChannel>& channels = network.setup().plan.channels;
  std::vector<std::string> heights;
  for (const DevChannel& channel : channels) {
    heights.push_back(std::to_string(network.nodes().height(channel.name)));
    if (channels.size() > 1) heights.back() += " (" + channel.name + ")";
  }
  return fmt::format("{}", fmt::join(heights, ", "));
}

// Returns a function that gives the texts of a JSON object by name. Any other member counts as empty.
auto TextsOfRequest(const std::string& request) {
  return [parsed = nlohmann::json::parse(request, nullptr, false)](const char* name) {
    return parsed.contains(name) && parsed[name].is_string() ? parsed[name].get<std::string>() : std::string();
  };
}

}  // namespace

base::Error WithDiskRemedy(base::Error error) {
  if (base::LacksDiskSpace(error)) error.message += "; make room on that disk, or name a --folder on another one";
  return error;
}

Result<std::unique_ptr<ControlSocket>> ControlSocket::Listen(DevNetwork& network, Options options) {
  rpc::ServerOptions listening;
  listening.listen_address = "unix:" + network.setup().entry->socket();
  listening.listener = base::Listener::kDevSocket;
  GRAPEVINE_ASSIGN(auto&& server, rpc::GrpcServer::Listen(network.world().waiter.loop(), std::move(listening)));
  return std::unique_ptr<ControlSocket>(new ControlSocket(network, std::move(options), std::move(server)));
}

ControlSocket::ControlSocket(DevNetwork& network, Options options, std::unique_ptr<rpc::GrpcServer> server)
    : network_(network), options_(std::move(options)), server_(std::move(server)) {
  served_.push_back(server_->ServeUnary(kDevFindCall, [this](std::unique_ptr<base::UnaryCall> call) {
    call->Respond(ControlAnswer(network_.nodes().calls().DescribeById(call->request().ToString())));
  }));
  Queue(kDevSave, &ControlSocket::Save);
  Queue(kDevRestore, &ControlSocket::Restore);
  Queue(kDevRevokeUser, &ControlSocket::RevokeUser);
  Queue(kDevLoadState, &ControlSocket::LoadState);
  Queue(kDevPrivateKeys, &ControlSocket::ListPrivateKeys);
  Queue(kDevHold, &ControlSocket::Hold);
  Queue(kDevCut, &ControlSocket::Cut);
  Queue(kDevRelease, &ControlSocket::Release);
  served_.push_back(server_->ServeUnary(kDevAddUser, [this](std::unique_ptr<base::UnaryCall> call) {
    const auto request = DecodeUserRequest(call->request().ToString());
    call->Respond(ControlAnswer(request ? network_.AddUser(*request) : std::unexpected(request.error())));
  }));
  served_.push_back(server_->ServeUnary(kDevStop, [this](std::unique_ptr<base::UnaryCall> call) {
    call->Respond({});
    options_.stop();
  }));
}

void ControlSocket::Queue(const char* method, Action action) {
  served_.push_back(server_->ServeUnary(method, [this, action](std::unique_ptr<base::UnaryCall> call) {
    calls_.push_back({.action = action, .call = std::move(call)});
  }));
}

Result<void> ControlSocket::ServeNext() {
  const Call next = std::move(calls_.front());
  calls_.pop_front();
  const Result<std::string> outcome = (this->*next.action)(next.call->request().ToString());
  next.call->Respond(ControlAnswer(outcome));
  if (!outcome && network_.is_broken()) return std::unexpected(outcome.error());
  return {};
}

Result<std::string> ControlSocket::RevokeUser(const std::string& encoded) {
  GRAPEVINE_ASSIGN(const auto& request, DecodeUserRequest(encoded));
  GRAPEVINE_ASSIGN(const auto& revoked, network_.RevokeUser(request));
  return Tell(revoked);
}

Result<std::string> ControlSocket::Save(const std::string& name) {
  GRAPEVINE_TRY(network_.Save(name));
  return Tell(fmt::format("Saved '{}' at height {}", name, DescribeHeights(network_)));
}

Result<std::string> ControlSocket::Restore(const std::string& name) {
  GRAPEVINE_TRY(network_.Restore(name));
  return Tell(fmt::format("Restored '{}' at height {}", name, DescribeHeights(network_)));
}

Result<std::string> ControlSocket::LoadState(const std::string& request) {
  const std::size_t line_end = request.find('\n');
  const auto text = TextsOfRequest(request.substr(0, line_end));
  // A large file takes seconds, in which the loop must answer calls and pings.
  const auto parse = [&](auto done) {
    return network_.world().workers.Run(
        base::WorkKind::kDisk,
        [content = request.substr(line_end + 1), collection = text("collection")]() mutable {
          return ParseStateFile(std::move(content), collection);
        },
        std::move(done));
  };
  GRAPEVINE_ASSIGN(auto&& file, network_.world().waiter.For<StateFile>(parse, Waiter::kForever, "the file"));
  GRAPEVINE_ASSIGN(auto&& loaded, LoadDevState(network_.world(), network_.nodes(), text("channel"), text("chaincode"),
                                               std::move(file.entries)));
  if (!file.warning.empty()) {
    loaded["warning"] = file.warning;
    // The test libraries show the network's output, but not that of a command that succeeds.
    network_.world().Say("Warning: state load: " + file.warning);
  }
  return CompactJson(loaded);
}

Result<std::string> ControlSocket::ListPrivateKeys(const std::string& request) {
  const auto text = TextsOfRequest(request);
  const auto keys = DescribePrivateKeys(network_.world(), network_.nodes(),
                                        {text("channel"), text("chaincode"), text("prefix"), text("start")},
                                        text("collection"), text("organization"));
  if (!keys) return std::unexpected(keys.error());
  return CompactJson(*keys);
}

Result<std::string> ControlSocket::Hold(const std::string& /*request*/) {
  network_.HoldBlocks(true);
  reminder_ = NoteWhileWaiting(network_.world().waiter.loop(), [this] {
    const std::size_t count = CountWaitingTransactions(network_.nodes());
    if (count == 0) return;
    network_.world().Say(fmt::format("Waiting: blocks are held, with {} transaction{}, until `grapevine dev cut`",
                                     count, count == 1 ? "" : "s"));
  });
  return Tell("Blocks are held: `grapevine dev cut` makes one, and `grapevine dev release` ends this");
}

Result<std::string> ControlSocket::Cut(const std::string& /*request*/) {
  GRAPEVINE_ASSIGN(const auto& cut, CutBlocks(network_.world(), network_.nodes()));
  auto blocks = nlohmann::json::array();
  for (const CutBlock& block : cut) {
    blocks.push_back({{"channel", block.channel}, {"number", block.number}, {"transactions", block.transactions}});
  }
  return CompactJson({{"blocks", blocks}});
}

Result<std::string> ControlSocket::Release(const std::string& request) {
  if (network_.nodes().holds_blocks()) Tell("Blocks are no longer held");
  network_.HoldBlocks(false);
  reminder_.Reset();
  return Cut(request);
}

// Returns the line with its end.
std::string ControlSocket::Tell(const std::string& line) const {
  if (!options_.is_quiet) network_.world().Say(line);
  return line + "\n";
}

}  // namespace grapevine::tools
