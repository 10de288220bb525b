// Decides which connections go through an HTTP proxy, as Go's programs read it from HTTPS_PROXY and NO_PROXY.
//
// Pure functions.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/transport.h"

namespace grapevine::rpc {

struct Proxy {
  base::Endpoint endpoint;
  std::string authorization;  // what Proxy-Authorization says; empty: nothing
};

class ProxyRules {
 public:
  // Nothing goes through a proxy.
  ProxyRules() = default;
  // `https_proxy`: "http://user:password@host:port" or "host:port"; empty: no proxy. `no_proxy`: the hosts that are
  // reached without it, separated by commas: names with all below them, those below ".name" only, addresses, networks
  // as 10.0.0.0/8, all of them with or without a port; "*" is everybody. kInvalid, reading on from the value of
  // `https_proxy`: no such proxy can be used.
  static base::Result<ProxyRules> Parse(std::string_view https_proxy, std::string_view no_proxy);

  const std::optional<Proxy>& proxy() const { return proxy_; }
  // Returns the proxy for `host`, a name or an address without brackets. Null means a direct connection, which this
  // machine itself always gets.
  const Proxy* For(std::string_view host, std::string_view port) const;

 private:
  struct Exception {
    std::optional<std::array<std::uint8_t, 16>> network;  // IPv4 as IPv6 maps it
    int prefix_bits = 0;
    std::string domain;  // ".example.com"
    bool only_below = false;
    std::string port;  // empty: any
  };

  static std::optional<Exception> ParseException(std::string_view text);

  std::optional<Proxy> proxy_;
  std::vector<Exception> exceptions_;
};

}  // namespace grapevine::rpc
