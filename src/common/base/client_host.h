// Names the machine that a connection comes from, for limits that clients share.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace grapevine::base {

// `address` is a PeerInfo::address. An IPv6 host can use every address of its /64 network, so the network is its name.
inline std::string ClientHost(std::string_view address) {
  constexpr int kGroups = 8;
  constexpr int kNetworkGroups = 4;
  if (!address.starts_with('[')) return std::string(address.substr(0, address.rfind(':')));
  std::string host(address.substr(1, address.find_first_of("%]") - 1));
  if (const auto gap = host.find("::"); gap != std::string::npos) {
    std::string zeros = gap == 0 ? "0:" : ":";
    for (auto colons = std::ranges::count(host, ':'); colons < kGroups; ++colons) zeros += "0:";
    host.replace(gap, 2, zeros);
  }
  int groups = 0;
  host.erase(std::ranges::find_if(host, [&](char c) { return c == ':' && ++groups == kNetworkGroups; }), host.end());
  return host + "::/64";
}

}  // namespace grapevine::base
