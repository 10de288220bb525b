#include "simulation/network.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "simulation/connection.h"

namespace grapevine::simulation {

Network::Network(Scheduler& scheduler, base::Random random, NetworkConfig config)
    : scheduler_(scheduler), random_(random), config_(config) {}

Network::~Network() = default;

void Network::AddHost(Host& host) { hosts_[host.endpoint()] = &host; }

void Network::RemoveHost(Host& host) { hosts_.erase(host.endpoint()); }

Host* Network::Find(const base::Endpoint& endpoint) const {
  const auto found = hosts_.find(endpoint);
  return found == hosts_.end() ? nullptr : found->second;
}

void Network::Add(const std::shared_ptr<SimulatedConnection>& connection) {
  const auto [client, server] = connection->hosts();
  connections_[client].emplace(connection->id(), connection);
  connections_[server].emplace(connection->id(), connection);
  ++alive_;
}

void Network::Remove(std::uint64_t id, Pair hosts) {
  connections_[hosts.first].erase(id);
  connections_[hosts.second].erase(id);
  --alive_;
}

// A visit may end connections, also the visited one.
template <typename Visit>
void Network::ForEachConnectionOf(const Host& host, Visit visit) {
  const auto& connections = connections_[host.id()];
  std::vector<std::shared_ptr<SimulatedConnection>> all;
  all.reserve(connections.size());
  for (const auto& [id, weak] : connections) {
    if (auto connection = weak.lock()) all.push_back(std::move(connection));
  }
  for (const auto& connection : all) visit(*connection);
}

std::vector<std::shared_ptr<SimulatedConnection>> Network::AcceptedBy(const Host& host) {
  std::vector<std::shared_ptr<SimulatedConnection>> accepted;
  ForEachConnectionOf(host, [&](SimulatedConnection& connection) {
    if (connection.hosts().second != host.id() || !connection.open(SimulatedConnection::kServer)) return;
    accepted.push_back(connection.shared_from_this());
  });
  return accepted;
}

const LinkModel& Network::Link(const Host& from, const Host& to) const {
  const auto found = links_.find({from.id(), to.id()});
  return found == links_.end() ? config_.link : found->second;
}

base::Duration Network::Latency(const Host& from, const Host& to) {
  constexpr std::uint64_t kMillion = 1'000'000;
  const LinkModel& link = Link(from, to);
  base::Duration latency = random_.Between(link.latency_min, link.latency_max);
  while (link.loss_per_million > 0 && random_.Chance(link.loss_per_million, kMillion)) latency += link.retransmission;
  const auto [out, in] = Crossed(from, to);
  if (out != nullptr) latency += out->line.latency;
  if (in != nullptr) latency += in->line.latency;
  return latency;
}

void Network::AddSite(const std::vector<const Host*>& hosts, LineModel line) {
  const auto site = std::make_shared<Site>(Site{.line = line});
  for (const Host* host : hosts) sites_[host->id()] = site;
}

std::pair<Network::Site*, Network::Site*> Network::Crossed(const Host& from, const Host& to) const {
  if (sites_.empty()) return {};
  const auto site_of = [this](const Host& host) {
    const auto found = sites_.find(host.id());
    return found == sites_.end() ? nullptr : found->second.get();
  };
  const std::pair sites(site_of(from), site_of(to));
  if (sites.first == sites.second) return {};
  return sites;
}

LineModel Network::Bottleneck(const Host& from, const Host& to) const {
  const LinkModel& link = Link(from, to);
  LineModel path{.download = link.bytes_per_second, .latency = link.latency_max, .queue = {}};
  const auto add = [&path](const LineModel& line, std::uint64_t rate) {
    path.latency += line.latency;
    if (rate > 0 && (path.download == 0 || rate < path.download)) {
      path.download = rate;
      path.queue = line.queue;
    }
  };
  const auto [out, in] = Crossed(from, to);
  if (out != nullptr) add(out->line, out->line.upload);
  if (in != nullptr) add(in->line, in->line.download);
  return path;
}

base::SteadyTime Network::PassLines(const Host& from, const Host& to, std::uint64_t bytes) {
  constexpr std::uint64_t kPayloadPerPacket = 1440;
  bytes += (bytes / kPayloadPerPacket + 1) * kPacketOverheadBytes;
  base::SteadyTime passed = scheduler_.Now();
  const auto pass = [&](base::SteadyTime& free_at, std::uint64_t rate) {
    line_bytes_ += bytes;
    if (rate == 0) return;
    free_at = std::max(scheduler_.Now(), free_at) + SendingTime(bytes, rate);
    passed = std::max(passed, free_at);
  };
  const auto [out, in] = Crossed(from, to);
  if (out != nullptr) pass(out->upload_free_at, out->line.upload);
  if (in != nullptr) pass(in->download_free_at, in->line.download);
  return passed;
}

void Network::ForgetConnections(const Host& host) {
  ForEachConnectionOf(host, [&](SimulatedConnection& connection) {
    const auto [out, in] =
        Crossed(connection.host(SimulatedConnection::kClient), connection.host(SimulatedConnection::kServer));
    if (out != in || !sites_.contains(host.id())) connection.Forget();
  });
}

void Network::ForgetConnections(const Host& a, const Host& b) {
  ForEachConnectionOf(a, [&](SimulatedConnection& connection) {
    if (connection.Joins(a, b)) connection.Forget();
  });
}

ProxyState Network::ProxyOf(const Host& host) const {
  const auto found = proxies_.find(host.id());
  return found == proxies_.end() ? ProxyState::kForwards : found->second;
}

void Network::SetProxy(const Host& host, ProxyState state) {
  proxies_[host.id()] = state;
  for (const auto& connection : AcceptedBy(host)) {
    if (state == ProxyState::kRefuses) connection->Reset();
    if (state == ProxyState::kSwallows) connection->LoseFor(config_.proxy_keepalive);
  }
}

void Network::AbandonMachine(const Host& host) {
  for (const auto& connection : AcceptedBy(host)) connection->LoseFor(config_.proxy_keepalive);
  ForEachConnectionOf(host, [](SimulatedConnection& connection) { connection.Forget(); });
}

void Network::AddBalancer(const base::Endpoint& address, std::vector<base::Endpoint> hosts) {
  balancers_[address] = std::move(hosts);
}

base::Endpoint Network::Route(const base::Endpoint& address) {
  ++attempts_[address];
  const auto balancer = balancers_.find(address);
  return balancer == balancers_.end() ? address : balancer->second[random_.Below(balancer->second.size())];
}

std::uint64_t Network::ConnectionAttempts(const base::Endpoint& address) const {
  const auto found = attempts_.find(address);
  return found == attempts_.end() ? 0 : found->second;
}

const char* Network::WhyNotConnect(const Host& from, const Host* to) const {
  if (to == nullptr) return "no such host";
  if (!to->machine_up() || !PathOpen(from, *to) || !PathOpen(*to, from)) return kNoRoute;
  if (undialable_.contains({from.id(), to->id()})) return "not reachable";
  if (!to->process_up() || !to->listening() || ProxyOf(*to) == ProxyState::kRefuses) return kRefused;
  if (from.options().tls.enabled != to->options().tls.enabled) return "TLS on one side only";
  return nullptr;
}

void Network::SetLink(const Host& from, const Host& to, LinkModel model) { links_[{from.id(), to.id()}] = model; }

void Network::Block(Pair path, bool blocked) {
  if (blocked) {
    blocked_.insert(path);
  } else {
    blocked_.erase(path);
  }
}

void Network::SetPath(Host& from, Host& to, bool open) {
  Block({from.id(), to.id()}, !open);
  ForEachConnectionOf(from, [&](SimulatedConnection& connection) {
    if (connection.Joins(from, to)) connection.PathChanged();
  });
}

void Network::Partition(const std::set<Host*>& group, bool open) {
  for (const Host* inner : group) {
    for (const auto& [name, outer] : hosts_) {
      if (group.contains(outer)) continue;
      Block({inner->id(), outer->id()}, !open);
      Block({outer->id(), inner->id()}, !open);
    }
  }
  // Hosts are visited in order of name, never of address.
  for (const auto& [name, inner] : hosts_) {
    if (!group.contains(inner)) continue;
    ForEachConnectionOf(*inner, [&](SimulatedConnection& connection) {
      const bool crosses = group.contains(&connection.host(SimulatedConnection::kClient)) !=
                           group.contains(&connection.host(SimulatedConnection::kServer));
      if (crosses) connection.PathChanged();
    });
  }
}

void Network::SetDialable(const Host& from, const Host& to, bool dialable) {
  if (dialable) {
    undialable_.erase({from.id(), to.id()});
  } else {
    undialable_.insert({from.id(), to.id()});
  }
}

void Network::ResetConnections(Host& a, Host& b) {
  ForEachConnectionOf(a, [&](SimulatedConnection& connection) {
    if (connection.Joins(a, b)) connection.Reset();
  });
}

void Network::HostCrashed(Host& host, CrashKind kind) {
  ForEachConnectionOf(host, [&](SimulatedConnection& connection) { connection.HostCrashed(host, kind); });
}

void Network::HostReads(Host& host) {
  ForEachConnectionOf(host, [&](SimulatedConnection& connection) { connection.HostReads(host); });
}

}  // namespace grapevine::simulation
