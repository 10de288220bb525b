// Development mode: a developer starts chaincodes, which register with the peer, and the peer launches none of them.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/environment.h"
#include "base/transport.h"
#include "chaincode/installed_packages.h"
#include "chaincode/launcher.h"
#include "chaincode/registrations.h"

namespace grapevine::chaincode {

// One executor.
class DevelopmentLauncher final : public Launcher {
 public:
  struct Parts {
    Registrations& registrations;
    const InstalledPackages& packages;
    Launcher& installed;     // launches those packages
    base::Endpoint address;  // the peer's address for chaincodes
  };

  // What `parts` borrows must outlive it. It must outlive the streams.
  DevelopmentLauncher(const base::Environment& environment, Parts parts);
  ~DevelopmentLauncher() override;
  DevelopmentLauncher(const DevelopmentLauncher&) = delete;
  DevelopmentLauncher& operator=(const DevelopmentLauncher&) = delete;

  // Takes the chaincode that has registered with this id, or else launches an installed package as usual. Everything
  // else fails at once, and the error says how to start it.
  base::Handle Launch(const std::string& package_id, Launched launched) override;
  bool IsService(const std::string& package_id) const override { return parts_.installed.IsService(package_id); }
  void OnArrival(const Arrived& arrived) override { arrived_ = arrived; }

 private:
  class Waiting;

  void Register(const std::string& package_id, std::unique_ptr<HeldStream> stream);
  base::Result<std::unique_ptr<base::Stream>> Take(const std::string& package_id);

  base::Environment environment_;
  const Parts parts_;
  Arrived arrived_;
  std::set<std::string> registered_;                         // and still connected
  std::map<std::string, std::unique_ptr<Waiting>> waiting_;  // registered, but not launched yet
  base::Lifetime lifetime_;
};

}  // namespace grapevine::chaincode
