// Certificates for the connections between the peer and the chaincodes that it starts. Their CA exists in memory only,
// for one run of the peer: nobody else has one, and none needs to be renewed or revoked.
#pragma once

#include <memory>
#include <string>

#include "base/executor.h"
#include "base/result.h"

namespace grapevine::runtime {

// PEM texts.
struct LaunchCredentials {
  std::string certificate;
  std::string key;
};

// Immutable, any thread.
class LaunchAuthority {
 public:
  // kInternal if OpenSSL refuses. What it issues is valid from a day before `now` on, for ten years.
  static base::Result<std::unique_ptr<const LaunchAuthority>> Make(base::WallTime now);
  ~LaunchAuthority();

  const std::string& certificate() const { return certificate_; }  // PEM
  // Issues credentials for a server at `host`, a name or an address without brackets.
  base::Result<LaunchCredentials> IssueForServer(const std::string& host) const;
  base::Result<LaunchCredentials> IssueForClient() const;

 private:
  struct Native;
  LaunchAuthority(std::unique_ptr<const Native> native, std::string certificate);

  const std::unique_ptr<const Native> native_;
  const std::string certificate_;
};

}  // namespace grapevine::runtime
