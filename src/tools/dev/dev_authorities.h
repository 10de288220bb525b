// The certificate authorities of a development network (docs/develop/certificate-authority.md).
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "ca/authority.h"
#include "dev/authority_server.h"
#include "dev/dev_world.h"

namespace grapevine::tools {

// Returns random bytes of the operating system, for secrets.
std::string DeviceRandomBytes(std::size_t count);

// The authorities run on the loop's executor, and write to the disk there, so that no request is half done when a state
// is saved.
class DevAuthorities {
 public:
  explicit DevAuthorities(const DevWorld& world) : world_(world) {}

  // Opens the ports, and makes each organisation's folder a home of `fabric-ca-client`. A port that cannot be had is
  // reported on the terminal, and is no error.
  base::Result<void> Start();
  // Closes the registries, so that their files can be replaced. Each is opened again when it is needed.
  void CloseRegistries() { opened_.clear(); }
  // The result is valid until CloseRegistries. An organisation without a CA has one that no port leads to.
  base::Result<ca::Authority*> Open(const DevOrganization& organization);

 private:
  ca::Settings SettingsOf(const DevOrganization& organization) const;
  base::Result<void> WriteClientHome(const DevOrganization& organization) const;
  base::HttpResponse Answer(const DevOrganization& organization, const base::HttpRequest& request);
  void Report(const DevOrganization& organization, const std::string& line) const;

  const DevWorld world_;
  std::map<std::string, ca::Authority> opened_;  // by MSP id
  std::vector<std::unique_ptr<AuthorityServer>> servers_;
};

}  // namespace grapevine::tools
