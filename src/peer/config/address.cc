#include "config/address.h"

#include "config/value.h"

namespace grapevine::config {

bool WantsDetectedHost(const Configuration& configuration) {
  const base::Endpoint& address = configuration.address;
  return CheckEndpoint(address).has_value() && (configuration.address_auto_detect || IsUnspecified(address));
}

void UseDetectedHost(const std::string& host, Configuration& configuration) {
  const base::Endpoint written = configuration.address;
  const base::Endpoint detected = host + written.substr(written.rfind(':'));
  configuration.address = detected;
  // peer.listenAddress is left: a peer that listens on every interface goes on to do so.
  if (configuration.gossip.endpoint == written) configuration.gossip.endpoint = detected;
}

void UseDetectedHost(const std::string& host, const ConfigValues& values, Configuration& configuration) {
  const base::Endpoint endpoint = configuration.gossip.endpoint;
  const auto written = values.find("peer.gossip.endpoint");
  UseDetectedHost(host, configuration);
  if (written != values.end() && !written->second.empty() && !IsUnspecified(endpoint)) {
    configuration.gossip.endpoint = endpoint;
  }
}

}  // namespace grapevine::config
