#include "client/package_rules.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "chaincode/archive.h"
#include "client/printable.h"
#include "client/source_files.h"
#include "client/user_json.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;

namespace {

constexpr std::size_t kPackageRecordBytes = 512;      // Headers and contents of a tar archive fill such records.
constexpr std::size_t kMaxNameInPackageHeader = 100;  // A longer name gets an entry of its own.

std::size_t PackageEntryBytes(std::size_t content) {
  return kPackageRecordBytes + (content + kPackageRecordBytes - 1) / kPackageRecordBytes * kPackageRecordBytes;
}

Result<void> CheckFabricsSizeLimit(std::string_view what, std::size_t unpacked) {
  if (unpacked <= kFabricMaxUnpackedBytes) return {};
  return Fail(ErrorCode::kInvalid, "{} unpacks to {} bytes, and Fabric's limit is {} ({} MiB)", what, unpacked,
              kFabricMaxUnpackedBytes, kFabricMaxUnpackedBytes >> 20U);
}

Result<void> CheckFabricReadsMetadata(const chaincode::PackageMetadata& read) {
  const auto metadata = ParseStrictJson(read.text);
  if (!metadata) return base::Wrap(metadata.error(), "metadata.json is not the JSON that Fabric reads");
  for (const auto& [name, text] : {std::pair("label", read.label), {"type", read.type}, {"path", read.path}}) {
    const auto member = metadata->find(name);
    if (member == metadata->end() || member->is_null() ? text.empty() : *member == text) continue;
    return Fail(ErrorCode::kInvalid, R"(metadata.json must have "{}" once, in small letters, and with a text)", name);
  }
  return {};
}

}  // namespace

std::size_t UnpackedSizeOf(const PackedFiles& files) {
  std::size_t size = 2 * kPackageRecordBytes;  // Two empty records end the archive.
  for (const auto& [name, content] : files) {
    size += PackageEntryBytes(content.size());
    if (name.size() > kMaxNameInPackageHeader) size += PackageEntryBytes(name.size() + 1);
  }
  return size;
}

Result<void> CheckUnpackedSize(const PackedFiles& files) {
  const auto checked = CheckFabricsSizeLimit("the package", UnpackedSizeOf(files));
  if (checked) return {};
  const auto& [name, content] = *std::ranges::max_element(files, {}, [](const auto& one) { return one.second.size(); });
  return Fail(ErrorCode::kInvalid,
              "{}. Leave out what the chaincode does not need, or run it as a service. The largest file is {}, with {} "
              "bytes",
              checked.error().message, Printable(name), content.size());
}

Result<std::string> PackChaincode(std::string metadata, const PackedFiles& code) {
  GRAPEVINE_TRY(CheckUnpackedSize(code));
  PackedFiles package;
  package["metadata.json"] = std::move(metadata);
  GRAPEVINE_ASSIGN(package["code.tar.gz"], PackArchive(code, kCodeOwner));
  GRAPEVINE_TRY(CheckUnpackedSize(package));
  return PackArchive(package);
}

Result<void> CheckFabricInstalls(base::ByteView bytes, const chaincode::Package& parsed) {
  GRAPEVINE_TRY(CheckFabricReadsMetadata(parsed.metadata));
  GRAPEVINE_ASSIGN(const auto& code_size, chaincode::MeasureArchive(parsed.code));
  GRAPEVINE_TRY(CheckFabricsSizeLimit("code.tar.gz", code_size));
  GRAPEVINE_ASSIGN(const auto& package_size, chaincode::MeasureArchive(bytes));
  return CheckFabricsSizeLimit("the package", package_size);
}

}  // namespace grapevine::tools
