#include "rpc/proxy.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/ascii.h"
#include "base/base64.h"
#include "base/escaping.h"
#include "rpc/socket.h"
#include "rpc/status_mapping.h"

namespace grapevine::rpc {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

using Address = std::array<std::uint8_t, 16>;

constexpr int kAddressBits = 128;
constexpr int kMappedBits = 96;  // in front of an IPv4 address

std::optional<Address> ParseAddress(std::string_view text) {
  const std::string copy(text);
  Address address{};
  if (inet_pton(AF_INET6, copy.c_str(), address.data()) == 1) return address;
  constexpr std::size_t kStart = kMappedBits / 8;
  if (inet_pton(AF_INET, copy.c_str(), address.data() + kStart) != 1) return std::nullopt;
  address[kStart - 1] = address[kStart - 2] = 0xff;
  return address;
}

bool IsIn(const Address& address, const Address& network, int prefix_bits) {
  const auto whole = static_cast<std::size_t>(prefix_bits / 8);
  if (std::memcmp(address.data(), network.data(), whole) != 0) return false;
  const int rest = prefix_bits % 8;
  return rest == 0 || (address[whole] ^ network[whole]) >> (8 - rest) == 0;
}

std::optional<int> ParseNumber(std::string_view text, int most) {
  const auto number = base::ParseNumber<int>(text);
  return number && *number >= 0 && *number <= most ? number : std::nullopt;
}

Result<Proxy> ParseProxy(std::string_view url) {
  constexpr std::string_view kSchemeEnd = "://";
  if (const std::size_t end = url.find(kSchemeEnd); end != std::string_view::npos) {
    // HTTP is spoken with both, as by gRPC's library in Fabric: TLS begins behind the proxy.
    const std::string scheme = base::ToLower(url.substr(0, end));
    if (scheme != "http" && scheme != "https") {
      return Fail(ErrorCode::kInvalid, "is no HTTP proxy, and no other kind is used");
    }
    url.remove_prefix(end + kSchemeEnd.size());
  }
  url = url.substr(0, url.find('/'));
  Proxy proxy;
  if (const std::size_t at = url.rfind('@'); at != std::string_view::npos) {
    const std::string_view user = url.substr(0, at);
    const std::size_t colon = std::min(user.find(':'), user.size());
    const std::string password = base::PercentDecode(user.substr(std::min(colon + 1, user.size())));
    proxy.authorization =
        "Basic " + base::EncodePaddedBase64(base::PercentDecode(user.substr(0, colon)) + ":" + password);
    url.remove_prefix(at + 1);
  }
  proxy.endpoint = url;
  const auto parts = SplitEndpoint(proxy.endpoint);
  if (!parts || parts->host.empty()) return Fail(ErrorCode::kInvalid, "has no host and port, as http://proxy:3128");
  return proxy;
}

}  // namespace

std::optional<ProxyRules::Exception> ProxyRules::ParseException(std::string_view text) {
  Exception exception;
  if (const std::size_t slash = text.find('/'); slash != std::string_view::npos) {
    exception.network = ParseAddress(text.substr(0, slash));
    const int shift = text.contains(':') ? 0 : kMappedBits;
    const auto bits = ParseNumber(text.substr(slash + 1), kAddressBits - shift);
    if (!exception.network || !bits) return std::nullopt;
    exception.prefix_bits = *bits + shift;
    return exception;
  }
  std::string_view host = text;
  if (const auto parts = SplitEndpoint(std::string(text))) {
    exception.port = parts->port;
    host = host.substr(0, host.rfind(':'));
  }
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.empty()) return std::nullopt;
  exception.network = ParseAddress(host);
  exception.prefix_bits = kAddressBits;
  if (exception.network) return exception;
  if (host.starts_with("*.")) host.remove_prefix(1);
  exception.only_below = host.starts_with('.');
  exception.domain = (exception.only_below ? "" : ".") + base::ToLower(host);
  return exception;
}

Result<ProxyRules> ProxyRules::Parse(std::string_view https_proxy, std::string_view no_proxy) {
  ProxyRules rules;
  if (https_proxy.empty()) return rules;
  GRAPEVINE_ASSIGN(auto&& proxy, ParseProxy(https_proxy));
  while (!no_proxy.empty()) {
    const std::string_view entry = base::Trim(no_proxy.substr(0, no_proxy.find(',')));
    no_proxy.remove_prefix(std::min(no_proxy.find(','), no_proxy.size() - 1) + 1);
    if (entry == "*") return ProxyRules();
    if (auto exception = ParseException(entry)) rules.exceptions_.push_back(std::move(*exception));
  }
  rules.proxy_ = std::move(proxy);
  return rules;
}

const Proxy* ProxyRules::For(std::string_view host, std::string_view port) const {
  if (!proxy_) return nullptr;
  const std::string name = base::ToLower(host);
  const auto address = ParseAddress(name);
  static const Address kLoopback4 = *ParseAddress("127.0.0.0");
  static const Address kLoopback6 = *ParseAddress("::1");
  const bool is_here =
      address ? IsIn(*address, kLoopback4, kMappedBits + 8) || *address == kLoopback6 : name == "localhost";
  if (is_here) return nullptr;
  const bool is_excepted = std::ranges::any_of(exceptions_, [&](const Exception& exception) {
    if (!exception.port.empty() && exception.port != port) return false;
    if (exception.network) return address && IsIn(*address, *exception.network, exception.prefix_bits);
    if (address) return false;
    return name.ends_with(exception.domain) || (!exception.only_below && "." + name == exception.domain);
  });
  return is_excepted ? nullptr : &*proxy_;
}

}  // namespace grapevine::rpc
