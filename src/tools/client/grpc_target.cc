#include "client/grpc_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "base/ascii.h"

namespace grapevine::tools {
namespace {

std::string WithDefaultPort(std::string_view host) {
  constexpr int kDefaultPort = 443;
  const auto colons = std::ranges::count(host, ':');
  if (colons > 1 && !host.starts_with('[')) return fmt::format("[{}]:{}", host, kDefaultPort);
  if (colons == 0 || host.ends_with(']')) return fmt::format("{}:{}", host, kDefaultPort);
  return std::string(host);
}

}  // namespace

base::Result<std::string> EndpointOfTarget(std::string_view target) {
  const std::string scheme = base::ToLower(target.substr(0, target.find(':')));
  std::string_view rest = target.substr(std::min(scheme.size() + 1, target.size()));
  std::string endpoint(target);
  // A host may be called dns, too.
  if ((scheme == "dns" || scheme == "passthrough") && !rest.empty() && !base::ParseNumber<std::uint16_t>(rest)) {
    if (rest.starts_with("//")) {
      const std::size_t path = std::min(rest.find('/', 2), rest.size());
      if (path == rest.size() || (path > 2 && scheme == "dns")) {
        return base::Fail(base::ErrorCode::kInvalid,
                          "'{}' names a DNS server, which is not supported; write HOST:PORT or {}:///HOST:PORT", target,
                          scheme);
      }
      rest.remove_prefix(path);
    }
    if (rest.starts_with('/')) rest.remove_prefix(1);
    endpoint = scheme == "dns" && !rest.empty() ? WithDefaultPort(rest) : std::string(rest);
  }
  return endpoint.starts_with(':') && endpoint.rfind(':') == 0 ? "localhost" + endpoint : endpoint;
}

std::string HostOfOverride(std::string_view name) {
  if (name.starts_with('[') && name.contains(']')) return std::string(name.substr(1, name.find(']') - 1));
  return std::string(std::ranges::count(name, ':') == 1 ? name.substr(0, name.find(':')) : name);
}

}  // namespace grapevine::tools
