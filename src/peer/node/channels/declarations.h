// Joins the channels and installs the chaincode packages that a peer's configuration declares
// (docs/operate/joining.md#declared-channels-and-chaincodes). It never removes anything.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/files.h"
#include "chaincode/installed_packages.h"
#include "config/configuration.h"
#include "node/channels/genesis_fetch.h"
#include "node/serving/failed_check.h"

namespace grapevine::node {

class ChannelTable;

// What declarations need from the peer's host. The references must outlive them.
struct DeclarationHost {
  base::FileSystem& files;
  delivery::Dialer& orderers;
  std::function<FetchSigner()> make_signer;
  // The rest may be null if no entry names a file or a chaincode. The functions run on workers.
  chaincode::InstalledPackages* packages = nullptr;
  base::Result<std::string> (*read_file)(const std::string& path, const std::string& purpose) = nullptr;
  base::Result<std::string> (*read_package)(const config::DeclaredChaincode& declared) = nullptr;
  base::Result<std::string> (*read_authorities)(const std::string& path) = nullptr;
};

// Each entry is tried until it has succeeded once, independently of the others. Use it only on the peer's executor.
// Destroying it ends the attempts, but a join or an installation that has begun goes on.
class Declarations {
 public:
  // An entry that keeps failing delays readiness for this long. All peers often have the same entries, so a wrong
  // address must not keep them all from serving their other channels.
  static constexpr base::Duration kReadinessWait = std::chrono::minutes(1);
  static constexpr base::Duration kFirstRetry = std::chrono::seconds(1);
  static constexpr base::Duration kLongestRetry = std::chrono::seconds(10);
  static constexpr base::Duration kLongestCostlyRetry = std::chrono::minutes(5);  // for snapshots and builds

  // The references must outlive it.
  Declarations(base::Environment environment, const config::Configuration& configuration, ChannelTable& channels,
               DeclarationHost host);
  ~Declarations();
  Declarations(const Declarations&) = delete;
  Declarations& operator=(const Declarations&) = delete;

  // Lists the missing entries for which a starting peer waits.
  std::vector<FailedCheck> Awaited() const;
  // Lists the entries whose last attempt has failed.
  std::vector<std::string> Errors() const;
  // Lists the same, except joined channels whose source is only unavailable for the comparison.
  std::vector<FailedCheck> Troubles() const;
  // Returns whether a channel is declared and still to be joined.
  bool IsMissing(const std::string& channel) const;
  // Returns the declared packages that have been read so far.
  const chaincode::PackageList& packages() const { return packages_; }

 private:
  // The block with which a declared channel begins.
  struct Origin {
    std::string channel;
    std::uint64_t number = 0;
    std::string hash;
    base::Bytes block{};  // This is empty for a snapshot.
  };
  struct Entry {
    const config::DeclaredChannel* channel = nullptr;  // Exactly one of these two is set.
    const config::DeclaredChaincode* chaincode = nullptr;
    bool was_joined = false;
    std::optional<base::Error> error;
    std::uint64_t failures = 0;
    base::SteadyTime first_failure;
    std::unique_ptr<GenesisFetch> fetch;
    base::Handle step;
  };

  static base::Result<Origin> ParseOrigin(const base::Bytes& block);
  static FailedCheck Describe(const Entry& entry);
  bool IsMissing(const Entry& entry) const;
  // Runs `job` on a worker. An error ends the attempt, and a value goes to `then`.
  template <typename Job, typename Then>
  void Run(Entry& entry, Job job, Then then);
  void Attempt(Entry& entry);
  void Install(Entry& entry);
  void ReadOrigin(Entry& entry);
  void FetchOrigin(Entry& entry);
  void UseOrigin(Entry& entry, const Origin& origin);
  void Succeed(const Entry& entry);
  void RetryLater(Entry& entry, const base::Error& error);

  const base::Environment environment_;
  ChannelTable& channels_;
  const DeclarationHost host_;
  std::list<Entry> entries_;  // An entry is removed when it has succeeded.
  chaincode::PackageList packages_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::node
