// The chaincode packages that administrators have installed on this peer: files, as Fabric's peers keep them.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/bytes.h"
#include "base/environment.h"
#include "base/files.h"
#include "base/workers.h"
#include "chaincode/package.h"

namespace grapevine::chaincode {

// The list of installed packages. Immutable, any thread.
class PackageList {
 public:
  PackageList() = default;
  explicit PackageList(std::map<std::string, std::string> labels);
  // Returns a copy with one more package.
  PackageList With(const std::string& id, const std::string& label) const;
  // Returns a copy for development mode, in which a chaincode that is defined but not installed can run, started by its
  // developer.
  PackageList InDevelopment() const;

  const std::map<std::string, std::string>& labels() const { return labels_; }  // by package id
  // The package whose id has this hash in an approval (HashOfPackageValue); null if it is not installed.
  const std::string* FindByHash(base::ByteView hash) const;
  // What runs for a chaincode of this name and version: the package whose hash was approved, or what its developer
  // calls `name:version`. Nothing: it is not installed.
  std::optional<std::string> Find(const std::optional<std::string>& hash, const std::string& name,
                                  const std::string& version) const;

 private:
  std::map<std::string, std::string> labels_;
  std::map<std::string, std::string, std::less<>> ids_;  // by hash
  bool is_development_ = false;
};

using Built = std::move_only_function<void(base::Result<void>)>;
// Makes a package runnable, or says why nothing here can run it: `built` runs once, as an event of its own. Destroying
// the handle gives up. An empty function: whatever it is can be run.
using Build = std::function<base::Handle(const std::shared_ptr<const Package>& package, Built built)>;

// Services run somewhere else: all they need is a connection.json (chaincode/connection.h). Everything else is refused.
Build BuildServices(base::Workers& workers, std::string values);

// Hides a file from other users before a package, which may hold a key, is written to it. Runs on a worker.
using ProtectFile = std::function<base::Result<void>(const std::string& path)>;

// One executor.
class InstalledPackages {
 public:
  template <typename T>
  using Done = std::move_only_function<void(base::Result<T>)>;

  // What is in `folder` is installed; `labels` is what List found there. `files` must outlive it and its jobs.
  InstalledPackages(const base::Environment& environment, base::FileSystem& files, std::string folder,
                    PackageList labels, Build build, ProtectFile protect = {});
  // Blocks on the disk. A folder that does not exist has no packages.
  static base::Result<PackageList> List(base::FileSystem& files, const std::string& folder);

  // Runs after each package that is installed. One observer; null: nobody.
  void OnInstall(std::function<void()> installed) { installed_ = std::move(installed); }
  // Returns an immutable snapshot of the list.
  const std::shared_ptr<const PackageList>& list() const { return list_; }
  // Builds it and keeps it durably. A few packages are installed side by side, so that a slow build holds up no other;
  // equal ones take turns. `done` gets the package's id; errors are for the administrator.
  base::Handle Install(base::Bytes package, Done<std::string> done);
  // The bytes that were installed. kNotFound if there is no such package, kCorrupt if its file is damaged.
  base::Handle Read(const std::string& package_id, Done<std::string> done);

 private:
  struct Installation {
    base::Bytes bytes;
    std::shared_ptr<Done<std::string>> done;  // has none when nobody waits any more
    bool has_begun = false;
    base::Handle step{};
  };

  void BeginNext();
  void Parsed(Installation& installation, base::Result<std::shared_ptr<const Package>> package);
  void Keep(Installation& installation, const std::shared_ptr<const Package>& package);
  void End(Installation& installation, base::Result<std::string> id);

  const base::Environment environment_;
  base::FileSystem& files_;
  const std::string folder_;
  std::shared_ptr<const PackageList> list_;
  const Build build_;
  const ProtectFile protect_;
  std::function<void()> installed_;
  std::list<Installation> installing_;
};

}  // namespace grapevine::chaincode
