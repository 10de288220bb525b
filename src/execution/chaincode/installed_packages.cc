#include "chaincode/installed_packages.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/error_texts.h"
#include "chaincode/connection.h"
#include "chaincode/definition.h"

namespace grapevine::chaincode {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr base::ByteView kSuffix = ".tar.gz";
constexpr char kUnfinished[] = ".unfinished";
constexpr std::size_t kHashDigits = 64;
constexpr std::ptrdiff_t kParallelInstallations = 4;

// `label.hash.tar.gz`
std::string FileOf(const std::string& folder, const std::string& package_id) {
  std::string name = package_id;
  if (const std::size_t colon = name.rfind(':'); colon != std::string::npos) name[colon] = '.';
  return fmt::format("{}/{}{}", folder, name, kSuffix);
}

std::optional<std::pair<std::string, std::string>> ParseFileName(base::ByteView name) {
  if (!name.ends_with(kSuffix)) return std::nullopt;
  name.remove_suffix(kSuffix.size());
  const std::size_t dot = name.rfind('.');
  if (dot == base::ByteView::npos || dot == 0 || name.size() - dot - 1 != kHashDigits) return std::nullopt;
  std::string label(name.substr(0, dot));
  std::string id = label + ":" + std::string(name.substr(dot + 1));
  return std::pair(std::move(id), std::move(label));
}

Result<std::string> ReadPackage(base::FileSystem& files, const std::string& folder, const std::string& id) {
  const std::string path = FileOf(folder, id);
  GRAPEVINE_ASSIGN(const auto& file, files.OpenForRead(path));
  GRAPEVINE_ASSIGN(const auto& size, file->Size());
  auto bytes = file->ReadAt(0, static_cast<std::size_t>(size));
  if (!bytes || PackageId(id.substr(0, id.rfind(':')), *bytes) == id) return bytes;
  return Fail(ErrorCode::kCorrupt, "'{}' is damaged, its {} bytes lack the hash in its name: install the package again",
              path, bytes->size());
}

Result<void> Save(base::FileSystem& files, const ProtectFile& protect, const std::string& folder, const std::string& id,
                  base::ByteView package) {
  const std::string path = FileOf(folder, id);
  GRAPEVINE_TRY(files.MakeFolder(folder));
  {
    GRAPEVINE_ASSIGN(const auto& file, files.OpenForAppend(path + kUnfinished));
    GRAPEVINE_TRY(protect ? protect(path + kUnfinished) : Result<void>());
    // An earlier attempt may have left something.
    GRAPEVINE_TRY(file->Truncate(0));
    GRAPEVINE_TRY(file->Append(package));
    GRAPEVINE_TRY(file->Sync());
  }
  GRAPEVINE_TRY(files.Rename(path + kUnfinished, path));
  return files.SyncFolder(folder);
}

Result<std::shared_ptr<const Package>> ParseNew(base::FileSystem& files, const std::string& folder,
                                                base::ByteView bytes) {
  auto package = ParsePackage(bytes);
  if (!package) return base::Wrap(package.error(), "could not parse as a chaincode install package");
  if (ReadPackage(files, folder, package->id)) {  // a damaged file is replaced
    return Fail(ErrorCode::kInvalid, "chaincode {} (package ID '{}')", texts::kAlreadyInstalled, package->id);
  }
  return std::make_shared<const Package>(std::move(*package));
}

}  // namespace

Build BuildServices(base::Workers& workers, std::string values) {
  return [&workers, values = std::move(values)](const std::shared_ptr<const Package>& package, Built built) {
    return workers.Run(
        base::WorkKind::kVerify,
        [package, values]() -> Result<void> {
          const auto connection = ConnectionOf(*package, values);
          return connection ? Result<void>() : std::unexpected(connection.error());
        },
        std::move(built));
  };
}

PackageList::PackageList(std::map<std::string, std::string> labels) : labels_(std::move(labels)) {
  for (const auto& [id, unused] : labels_) ids_.emplace(HashOfPackageValue(id), id);
}

PackageList PackageList::With(const std::string& id, const std::string& label) const {
  PackageList list = *this;
  list.labels_.emplace(id, label);
  list.ids_.emplace(HashOfPackageValue(id), id);
  return list;
}

PackageList PackageList::InDevelopment() const {
  PackageList list = *this;
  list.is_development_ = true;
  return list;
}

const std::string* PackageList::FindByHash(base::ByteView hash) const {
  const auto found = ids_.find(hash);
  return found == ids_.end() ? nullptr : &found->second;
}

std::optional<std::string> PackageList::Find(const std::optional<std::string>& hash, const std::string& name,
                                             const std::string& version) const {
  if (const std::string* const id = hash ? FindByHash(*hash) : nullptr) return *id;
  return is_development_ ? std::optional(name + ":" + version) : std::nullopt;
}

InstalledPackages::InstalledPackages(const base::Environment& environment, base::FileSystem& files, std::string folder,
                                     PackageList labels, Build build, ProtectFile protect)
    : environment_(environment),
      files_(files),
      folder_(std::move(folder)),
      list_(std::make_shared<const PackageList>(std::move(labels))),
      build_(std::move(build)),
      protect_(std::move(protect)) {}

Result<PackageList> InstalledPackages::List(base::FileSystem& files, const std::string& folder) {
  const auto names = files.List(folder);
  if (!names && names.error().code == ErrorCode::kNotFound) return PackageList();
  if (!names) return std::unexpected(names.error());
  std::map<std::string, std::string> labels;
  for (const std::string& name : *names) {
    if (auto package = ParseFileName(name)) labels.insert(std::move(*package));
  }
  return PackageList(std::move(labels));
}

base::Handle InstalledPackages::Install(base::Bytes package, Done<std::string> done) {
  // The package is installed and listed even if the caller stops waiting.
  auto wanted = std::make_shared<Done<std::string>>(std::move(done));
  installing_.push_back({.bytes = std::move(package), .done = wanted});
  BeginNext();
  return base::Handle([wanted] { *wanted = nullptr; });
}

void InstalledPackages::BeginNext() {
  for (Installation& next : installing_) {
    if (std::ranges::count_if(installing_, &Installation::has_begun) == kParallelInstallations) return;
    const auto is_in_the_way = [&](const Installation& other) { return other.has_begun && other.bytes == next.bytes; };
    if (next.has_begun || std::ranges::any_of(installing_, is_in_the_way)) continue;
    next.has_begun = true;
    next.step = environment_.workers.Run(
        base::WorkKind::kDisk,
        [&files = files_, folder = folder_, bytes = next.bytes] { return ParseNew(files, folder, bytes); },
        [this, &next](Result<std::shared_ptr<const Package>> package) { Parsed(next, std::move(package)); });
  }
}

void InstalledPackages::Parsed(Installation& installation, Result<std::shared_ptr<const Package>> package) {
  if (!package) return End(installation, std::unexpected(package.error()));
  if (!build_) return Keep(installation, *package);
  installation.step = build_(*package, [this, &installation, package = *package](const Result<void>& built) {
    built ? Keep(installation, package) : End(installation, base::Wrap(built.error(), "could not build chaincode"));
  });
}

void InstalledPackages::Keep(Installation& installation, const std::shared_ptr<const Package>& package) {
  installation.step = environment_.workers.Run(
      base::WorkKind::kDisk,
      [&files = files_, protect = protect_, folder = folder_, id = package->id, bytes = installation.bytes] {
        return Save(files, protect, folder, id, bytes);
      },
      [this, &installation, id = package->id, label = package->metadata.label](const Result<void>& saved) {
        if (!saved) return End(installation, base::Wrap(saved.error(), "could not save the package"));
        list_ = std::make_shared<const PackageList>(list_->With(id, label));
        environment_.log.Info("chaincode package {} is installed", id);
        if (installed_) installed_();
        End(installation, id);
      });
}

void InstalledPackages::End(Installation& installation, Result<std::string> id) {
  const auto done = installation.done;
  installing_.remove_if([&](const Installation& other) { return &other == &installation; });  // clears a build away
  BeginNext();
  if (auto report = std::exchange(*done, nullptr)) report(std::move(id));
}

base::Handle InstalledPackages::Read(const std::string& package_id, Done<std::string> done) {
  if (!list_->labels().contains(package_id)) {
    return environment_.executor.After({}, [package_id, done = std::move(done)]() mutable {
      done(Fail(ErrorCode::kNotFound, "chaincode install package '{}' not found", package_id));
    });
  }
  return environment_.workers.Run(
      base::WorkKind::kDisk,
      [&files = files_, folder = folder_, package_id] { return ReadPackage(files, folder, package_id); },
      std::move(done));
}

}  // namespace grapevine::chaincode
