// The network between simulated hosts: links with latency, bandwidth and loss, and the faults that a test injects.
//
// Connections are TCP-like: bytes of one direction arrive in order; loss costs time, never data; a broken path holds
// data back until it heals or until keepalive gives the connection up. All random decisions come from one seeded
// generator, in integer arithmetic.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "base/transport.h"
#include "simulation/host.h"
#include "simulation/scheduler.h"

namespace grapevine::simulation {

class SimulatedConnection;

// One direction between two hosts.
struct LinkModel {
  base::Duration latency_min = std::chrono::microseconds(200);
  base::Duration latency_max = std::chrono::microseconds(800);  // uniform between the two
  std::uint64_t bytes_per_second = 0;                           // of each connection; 0: unlimited
  std::uint32_t loss_per_million = 0;                           // lost packets; each costs one retransmission
  base::Duration retransmission = std::chrono::milliseconds(200);
};

// The line between a site and all other hosts. The connections that cross it share its rates.
struct LineModel {
  std::uint64_t download = 0;  // bytes per second towards the site; 0: unlimited
  std::uint64_t upload = 0;    // bytes per second from the site; 0: unlimited
  base::Duration latency{};    // one way, in addition to that of the link
  // The router's buffer. A transfer keeps it full, so that all other packets wait this long.
  base::Duration queue = std::chrono::milliseconds(200);
  base::Duration idle_timeout{};  // the firewall forgets connections that are idle for this long; 0: never
};

struct NetworkConfig {
  LinkModel link;
  std::uint64_t window_bytes = 65535;                   // in flight per stream and direction before credit comes back
  std::uint64_t max_message_bytes = 100 * 1024 * 1024;  // as Fabric's limit
  // gRPC's connection back-off: first pause and growth (8/5) between attempts of one dial.
  base::Duration dial_backoff = std::chrono::seconds(1);
  // How long a path may be dead before an end gives its connections up: keepalive interval plus timeout.
  base::Duration client_keepalive = std::chrono::seconds(80);
  base::Duration server_keepalive = std::chrono::seconds(7220);
  // Where a rate is set, a stream's window grows with bandwidth times delay, up to this size.
  std::uint64_t max_window_bytes = 18 * 1024 * 1024;
  // TCP probes an idle connection at this interval, and gives up a forgotten one after two intervals.
  base::Duration tcp_keepalive = std::chrono::seconds(15);
  // A proxy answers TCP's probes itself, so only gRPC's pings find a connection that it has lost, after this time.
  base::Duration proxy_keepalive = std::chrono::seconds(80);
};

// What a TCP proxy in front of a host does. The connections that the host opens do not pass it.
enum class ProxyState {
  kForwards,
  kRefuses,   // It has reset its connections, and refuses new ones.
  kSwallows,  // It keeps its connections and accepts new ones, but will never forward any of their bytes.
};

class Network {
 public:
  Network(Scheduler& scheduler, base::Random random, NetworkConfig config);
  ~Network();
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // The link from `from` to `to` (one direction); others keep NetworkConfig::link.
  void SetLink(const Host& from, const Host& to, LinkModel model);
  void SetDefaultLink(LinkModel model) { config_.link = model; }

  // Puts the hosts behind one line. A host is at one site at most.
  void AddSite(const std::vector<const Host*>& hosts, LineModel line);
  // Returns the bytes that all lines have carried in both directions, with packet headers.
  std::uint64_t line_bytes() const { return line_bytes_; }
  // Makes a firewall forget the host's connections, except those within its site. Neither end is told.
  void ForgetConnections(const Host& host);
  // Makes a firewall forget the connections between two hosts, wherever they are.
  void ForgetConnections(const Host& a, const Host& b);
  void SetProxy(const Host& host, ProxyState state);
  // Loses all connections of a host in silence, as when its machine is replaced behind a proxy. Call it before
  // Host::Crash. The next process has the same address, and resets none of them.
  void AbandonMachine(const Host& host);
  // Adds a load balancer, which passes each connection to `address` on to any of the hosts, also to its own client.
  void AddBalancer(const base::Endpoint& address, std::vector<base::Endpoint> hosts);

  // Packets from `from` to `to` are held back (false) or pass again (true): what was held then arrives, in order.
  void SetPath(Host& from, Host& to, bool open);
  // Both directions between every host of `group` and every host outside of it.
  void Partition(const std::set<Host*>& group, bool open);
  // Whether `from` may open connections to `to`: firewalls and address translation. Open connections are not touched.
  void SetDialable(const Host& from, const Host& to, bool dialable);
  // Breaks every connection between the two, as a reset by a middlebox: both ends learn of it one latency later.
  void ResetConnections(Host& a, Host& b);

  // Called for each message of a stream as it leaves its sender, for transcripts. `arrives`: its receiver was there
  // then.
  using OnMessage = std::function<void(const Host& from, const Host& to, const base::Bytes& message, bool arrives)>;
  // One observer; empty: none.
  void Observe(OnMessage observer) { observer_ = std::move(observer); }
  // Sets the observer of each stream's first message, as it arrives at the server. An empty one removes it.
  using OnOpening = std::function<void(const Host& client, const Host& server, const base::Bytes& message)>;
  void ObserveOpenings(OnOpening observer) { opening_observer_ = std::move(observer); }

  // Returns the connections that the host has accepted and not closed.
  std::vector<std::shared_ptr<SimulatedConnection>> AcceptedBy(const Host& host);
  // Connections with at least one living end.
  std::size_t connections() const { return alive_; }
  // Returns how often any host has tried to connect to `address`. A dial that is refused tries several times.
  std::uint64_t ConnectionAttempts(const base::Endpoint& address) const;
  // Messages (not control packets) handed to the network so far.
  std::uint64_t messages() const { return messages_; }
  // Returns how often the progress of any stream has been read.
  std::uint64_t progress_reads() const { return progress_reads_; }

 private:
  friend class Host;
  friend class SimulatedTransport;
  friend class SimulatedConnection;
  using Pair = std::pair<std::uint32_t, std::uint32_t>;
  struct Site {
    LineModel line;
    base::SteadyTime download_free_at{};
    base::SteadyTime upload_free_at{};
  };

  // Returns the sites whose lines a packet takes out and in; null where there is none.
  std::pair<Site*, Site*> Crossed(const Host& from, const Host& to) const;
  // Returns the link and the lines from `from` to `to` as one line, whose rate is `download`.
  LineModel Bottleneck(const Host& from, const Host& to) const;
  // Queues a payload on the lines between the hosts, and returns when it has passed them.
  base::SteadyTime PassLines(const Host& from, const Host& to, std::uint64_t bytes);

  void AddHost(Host& host);
  void RemoveHost(Host& host);
  Host* Find(const base::Endpoint& endpoint) const;
  // Counts an attempt to connect to `address`, and returns the endpoint of the host that gets it.
  base::Endpoint Route(const base::Endpoint& address);
  ProxyState ProxyOf(const Host& host) const;
  bool PathOpen(const Host& from, const Host& to) const { return !blocked_.contains({from.id(), to.id()}); }
  const LinkModel& Link(const Host& from, const Host& to) const;
  // Time that `bytes` handed over now need from one end to the other, without waiting for bandwidth.
  base::Duration Latency(const Host& from, const Host& to);
  static constexpr const char* kRefused = "connection refused";
  static constexpr const char* kNoRoute = "no route";
  // Null if a connection attempt succeeds now. Only kRefused is an answer of the other machine.
  const char* WhyNotConnect(const Host& from, const Host* to) const;
  void HostCrashed(Host& host, CrashKind kind);
  void HostReads(Host& host);
  void Block(Pair path, bool blocked);
  void Add(const std::shared_ptr<SimulatedConnection>& connection);
  void Remove(std::uint64_t id, Pair hosts);
  template <typename Visit>
  void ForEachConnectionOf(const Host& host, Visit visit);

  Scheduler& scheduler_;
  base::Random random_;
  NetworkConfig config_;
  std::map<base::Endpoint, Host*> hosts_;
  std::map<Pair, LinkModel> links_;
  std::map<std::uint32_t, std::shared_ptr<Site>> sites_;  // by host
  std::uint64_t line_bytes_ = 0;
  std::set<Pair> blocked_;
  std::set<Pair> undialable_;
  std::map<std::uint32_t, ProxyState> proxies_;  // by host
  std::map<base::Endpoint, std::vector<base::Endpoint>> balancers_;
  std::map<base::Endpoint, std::uint64_t> attempts_;
  // The connections of each host in order of their numbers, so that what happens to one host concerns no others.
  std::map<std::uint32_t, std::map<std::uint64_t, std::weak_ptr<SimulatedConnection>>> connections_;
  std::size_t alive_ = 0;
  std::uint64_t next_connection_ = 1;
  std::uint64_t messages_ = 0;
  std::uint64_t progress_reads_ = 0;
  OnMessage observer_;
  OnOpening opening_observer_;
};

}  // namespace grapevine::simulation
