#include "msp/msp_folder.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <utility>

#include "base/error_cause.h"
#include "base/text.h"
#include "base/yaml.h"
#include "msp/msp_config.pb.h"
#include "msp/msp_definition.h"
#include "msp/pem.h"
#include "msp/pem_problem.h"
#include "msp/revocation_list.h"
#include "msp/serialized_identity.h"

namespace grapevine::msp {
namespace {

using base::ErrorCode;
using base::Fail;
using base::Result;

constexpr std::size_t kMaxKeyFileSize = 64 * 1024;
constexpr std::size_t kMaxReasons = 3;  // in one message
constexpr const char* kConfigFile = "config.yaml";
constexpr std::array<std::string_view, 8> kSubfolders = {
    "admincerts", "cacerts",   "crls",       "intermediatecerts",
    "keystore",   "signcerts", "tlscacerts", "tlsintermediatecerts"};

const std::map<std::string, std::string>& FilesOf(const MspFolder& folder, const std::string& name) {
  static const std::map<std::string, std::string> kNone;
  const auto it = folder.find(name);
  return it == folder.end() ? kNone : it->second;
}

// File managers, editors and version control leave such files.
bool IsHiddenMspFile(const std::string& name) { return name.starts_with('.'); }

// Removes empty parts and "." from a path, and ".." as far as there is a part to go back from.
std::string CleanPath(std::string_view path) {
  std::vector<std::string_view> parts;
  while (!path.empty()) {
    const std::size_t slash = path.find('/');
    const std::string_view part = path.substr(0, slash);
    path.remove_prefix(slash == std::string_view::npos ? path.size() : slash + 1);
    if (part.empty() || part == ".") continue;
    if (part == ".." && !parts.empty() && parts.back() != "..") {
      parts.pop_back();
    } else {
      parts.push_back(part);
    }
  }
  return fmt::format("{}", fmt::join(parts, "/"));
}

// `path` is relative to the folder, as config.yaml has it.
const std::string* FindFile(const MspFolder& folder, std::string_view config_path) {
  const std::string path = CleanPath(config_path);
  const std::size_t slash = path.rfind('/');
  const auto& files = FilesOf(folder, slash == std::string::npos ? "" : path.substr(0, slash));
  const auto it = files.find(slash == std::string::npos ? path : path.substr(slash + 1));
  return it == files.end() ? nullptr : &it->second;
}

// Explains why the files of a subfolder are no PEM: " (ca.der: it is DER...)"; nothing if there are none.
std::string Reasons(const MspFolder& folder, const std::string& subfolder) {
  std::vector<std::string> reasons;
  for (const auto& [name, content] : FilesOf(folder, subfolder)) {
    if (reasons.size() < kMaxReasons) reasons.push_back(fmt::format("{}: {}", name, DescribeNonPem(content)));
  }
  return reasons.empty() ? "" : fmt::format(" ({})", fmt::join(reasons, "; "));
}

// Refuses PEM that is only saved in the wrong way. Keys and revocation lists have checks of their own.
Result<void> CheckPemEncodings(const MspFolder& folder) {
  for (const auto& [subfolder, files] : folder) {
    if (subfolder == "keystore" || subfolder == "crls") continue;
    for (const auto& [name, content] : files) {
      const std::string problem = DescribeMisencodedPem(content);
      if (!problem.empty()) return Fail(ErrorCode::kInvalid, "{}: {}", CleanPath(subfolder + "/" + name), problem);
    }
  }
  return {};
}

class FolderReader {
 public:
  FolderReader(const MspFolder& folder, const std::string& msp_id) : folder_(folder) { config_.set_name(msp_id); }

  Result<::msp::FabricMSPConfig> Read() {
    GRAPEVINE_TRY(CheckPemEncodings(folder_));
    CopyCertificates("cacerts", *config_.mutable_root_certs());
    if (config_.root_certs().empty() && !broken_) {
      return Fail(ErrorCode::kInvalid, "cacerts: there is no PEM file; expected the organisation's root certificate{}",
                  Reasons(folder_, "cacerts"));
    }
    CopyCertificates("intermediatecerts", *config_.mutable_intermediate_certs());
    CopyCertificates("admincerts", *config_.mutable_admins());
    GRAPEVINE_TRY(CopyRevocationLists());
    CopyCertificates("tlscacerts", *config_.mutable_tls_root_certs());
    if (!config_.tls_root_certs().empty()) {
      CopyCertificates("tlsintermediatecerts", *config_.mutable_tls_intermediate_certs());
    }
    if (broken_) return std::unexpected(*broken_);
    GRAPEVINE_TRY(ReadConfigFile());
    return config_;
  }

  std::vector<std::string>& warnings() { return warnings_; }

 private:
  // Skipping a list would admit revoked certificates.
  Result<void> CopyRevocationLists() {
    for (const auto& [name, content] : FilesOf(folder_, "crls")) {
      auto lists = SplitRevocationLists(content);
      if (!lists && IsHiddenMspFile(name)) continue;
      if (!lists) {
        return Fail(ErrorCode::kInvalid, "crls/{}: {}; correct the file, or remove it if it is no revocation list",
                    name, lists.error().message);
      }
      for (std::string& list : *lists) config_.add_revocation_list(std::move(list));
    }
    return {};
  }

  // Reports PEM that is no certificate, while the file's name is still known.
  template <typename Field>
  void CopyCertificates(const std::string& subfolder, Field& field) {
    for (const auto& [name, content] : FilesOf(folder_, subfolder)) {
      const auto block = DecodePem(content);
      if (!block) {
        if (!IsHiddenMspFile(name)) {
          warnings_.push_back(fmt::format("{}/{}: skipped, {}", subfolder, name, DescribeNonPem(content)));
        }
        continue;
      }
      field.Add(std::string(content));
      const auto certificate = Certificate::FromDer(block->content);
      if (!certificate && !broken_) {
        broken_ = base::Error{certificate.error().code, fmt::format("{}/{}: {}; correct or remove the file", subfolder,
                                                                    name, certificate.error().message)};
      }
      if (!subfolder.starts_with("tls") && DecodePem(block->rest)) {
        warnings_.push_back(fmt::format(
            "{}/{}: of several PEM blocks only the first counts, as in Fabric; give each certificate a file of its own",
            subfolder, name));
      }
    }
  }

  Result<void> ReadConfigFile() {
    const std::string* text = FindFile(folder_, kConfigFile);
    if (text == nullptr) return {};
    try {
      const YAML::Node root = base::LoadYaml(*text).root;
      for (const YAML::Node& entry : root["OrganizationalUnitIdentifiers"]) {
        GRAPEVINE_TRY(ReadOrganizationalUnit(entry));
      }
      const YAML::Node node_ous = root["NodeOUs"];
      GRAPEVINE_ASSIGN(const auto& enabled, ReadEnable(node_ous));
      if (enabled) {
        ::msp::FabricNodeOUs& target = *config_.mutable_fabric_node_ous();
        target.set_enable(true);
        ReadNodeOu(node_ous, "ClientOUIdentifier", *target.mutable_client_ou_identifier());
        ReadNodeOu(node_ous, "PeerOUIdentifier", *target.mutable_peer_ou_identifier());
        ReadNodeOu(node_ous, "AdminOUIdentifier", *target.mutable_admin_ou_identifier());
        ReadNodeOu(node_ous, "OrdererOUIdentifier", *target.mutable_orderer_ou_identifier());
        DropNamelessRoles(target);
      }
    } catch (const YAML::Exception& error) {
      const int line = error.mark.line + 1;
      return Fail(ErrorCode::kInvalid, "{}: line {}: {}{}", kConfigFile, line, error.msg,
                  base::FindInvisibleCause(*text, line));
    }
    return {};
  }

  Result<bool> ReadEnable(const YAML::Node& node_ous) {
    if (!node_ous || node_ous.IsNull()) return false;
    WarnOfOthers("NodeOUs", node_ous,
                 {"Enable", "ClientOUIdentifier", "PeerOUIdentifier", "AdminOUIdentifier", "OrdererOUIdentifier"});
    const YAML::Node enable = node_ous["Enable"];
    bool value = false;
    if (!enable || enable.IsNull() || YAML::convert<bool>::decode(enable, value)) return value;
    return Fail(ErrorCode::kInvalid, "{}: line {}: NodeOUs.Enable is neither true nor false", kConfigFile,
                enable.Mark().line + 1);
  }

  // Nothing reads misspelt keys, and case counts, as in Fabric.
  void WarnOfOthers(const std::string& place, const YAML::Node& node, std::initializer_list<std::string_view> known) {
    for (const auto& entry : node) {
      const std::string& name = entry.first.Scalar();
      if (std::ranges::find(known, name) != known.end()) continue;
      warnings_.push_back(fmt::format("{}: {}.{} is not a known key; the keys there are {}", kConfigFile, place, name,
                                      fmt::join(known.begin(), known.end(), ", ")));
    }
  }

  Result<void> ReadOrganizationalUnit(const YAML::Node& entry) {
    const auto path = entry["Certificate"].as<std::string>("");
    const std::string* certificate = FindFile(folder_, path);
    if (certificate == nullptr) {
      return Fail(ErrorCode::kInvalid, "{}: OrganizationalUnitIdentifiers: there is no file '{}' in the MSP folder",
                  kConfigFile, path);
    }
    ::msp::FabricOUIdentifier& unit = *config_.add_organizational_unit_identifiers();
    unit.set_certificate(*certificate);
    unit.set_organizational_unit_identifier(entry["OrganizationalUnitIdentifier"].as<std::string>(""));
    return {};
  }

  // A folder's role without a name is not configured, unlike one in a channel's configuration.
  static void DropNamelessRoles(::msp::FabricNodeOUs& roles) {
    if (roles.client_ou_identifier().organizational_unit_identifier().empty()) roles.clear_client_ou_identifier();
    if (roles.peer_ou_identifier().organizational_unit_identifier().empty()) roles.clear_peer_ou_identifier();
    if (roles.admin_ou_identifier().organizational_unit_identifier().empty()) roles.clear_admin_ou_identifier();
    if (roles.orderer_ou_identifier().organizational_unit_identifier().empty()) roles.clear_orderer_ou_identifier();
  }

  void ReadNodeOu(const YAML::Node& node_ous, const char* name, ::msp::FabricOUIdentifier& target) {
    const YAML::Node entry = node_ous[name];
    if (!entry) return;
    WarnOfOthers(fmt::format("NodeOUs.{}", name), entry, {"Certificate", "OrganizationalUnitIdentifier"});
    target.set_organizational_unit_identifier(entry["OrganizationalUnitIdentifier"].as<std::string>(""));
    const auto path = entry["Certificate"].as<std::string>("");
    if (path.empty()) return;
    if (const std::string* certificate = FindFile(folder_, path); certificate != nullptr) {
      target.set_certificate(*certificate);
    } else {
      warnings_.push_back(fmt::format("{}: NodeOUs.{}.Certificate: ignored, there is no file '{}' in the MSP folder",
                                      kConfigFile, name, path));
    }
  }

  const MspFolder& folder_;
  ::msp::FabricMSPConfig config_;
  std::vector<std::string> warnings_;
  std::optional<base::Error> broken_;  // the first file that makes the MSP unusable
};

// Finds the private key in any file of the keystore.
Result<crypto::PrivateKey> FindPrivateKey(const MspFolder& folder, const crypto::PublicKey& public_key) {
  const std::string ski = public_key.ski().ToHex();
  const auto& files = FilesOf(folder, "keystore");
  std::vector<std::string> reasons;
  for (const auto& [name, content] : files) {
    if (content.size() > kMaxKeyFileSize) continue;
    auto key = crypto::PrivateKey::FromPem(content);
    if (key && key->public_key() == public_key) return key;
    if (!key && reasons.size() < kMaxReasons) {
      reasons.push_back(fmt::format("keystore/{}: {}", name, DescribeNonKey(content)));
    }
  }
  if (files.empty()) {
    return Fail(ErrorCode::kInvalid,
                "keystore: there is no file; expected the private key of the certificate in "
                "signcerts (SKI {})",
                ski);
  }
  return Fail(ErrorCode::kInvalid,
              "keystore: none of {} files holds the private key of the certificate in signcerts (SKI {}){}{}",
              files.size(), ski, reasons.empty() ? "" : "; ", fmt::join(reasons, "; "));
}

// Fabric's peers do not fall back on the keystore either.
Result<crypto::PrivateKey> FindKeyElsewhere(const MspFolder& folder, const KeyFinder& find_key,
                                            const crypto::PublicKey& public_key) {
  auto key = find_key(public_key);
  if (!key && key.error().code == ErrorCode::kNotFound && FindPrivateKey(folder, public_key)) {
    key.error().message += "; a file in keystore has that key, but is used only if peer.BCCSP.Default is SW";
  }
  return key;
}

struct FolderSigner {
  IdentityPtr identity;
  crypto::PrivateKey key;

  const Certificate& certificate() const { return *identity->certificate(); }
};

Result<FolderSigner> ReadSigner(const MspFolder& folder, const Msp& msp, const std::string& pem, base::WallTime now,
                                const KeyFinder& find_key) {
  GRAPEVINE_ASSIGN(auto&& identity, msp.Deserialize(pem));
  if (const auto& valid = identity->validation(); !valid) return std::unexpected(valid.error());
  const Certificate& certificate = *identity->certificate();
  if (certificate.not_after() <= now) {
    return Fail(ErrorCode::kDenied,
                "the certificate '{}' has expired; it must be renewed, unless the clock of this machine is wrong",
                certificate.subject_text());
  }
  GRAPEVINE_ASSIGN(auto&& key, find_key ? FindKeyElsewhere(folder, find_key, certificate.public_key())
                                        : FindPrivateKey(folder, certificate.public_key()));
  return FolderSigner{std::move(identity), std::move(key)};
}

// Whether `newer` replaces `older`: among the certificates that are already valid, the one issued last wins.
bool IsRenewalOf(const Certificate& older, const Certificate& newer, base::WallTime now) {
  if (newer.subject() != older.subject() || newer.not_before() > now) return false;
  return newer.not_before() > older.not_before() || older.not_before() > now;
}

// Chooses the signing certificate. Certificates that are passed over are reported in `warnings`; `next_from` gets the
// time at which the next one becomes valid.
Result<FolderSigner> ChooseSigner(const MspFolder& folder, const Msp& msp, base::WallTime now,
                                  const KeyFinder& find_key, std::vector<std::string>& warnings,
                                  std::optional<base::WallTime>& next_from) {
  std::optional<FolderSigner> chosen;
  std::optional<base::Error> first_error;
  for (const auto& [name, content] : FilesOf(folder, "signcerts")) {
    if (!DecodePem(content)) continue;
    auto signer = ReadSigner(folder, msp, content, now, find_key);
    if (signer) {
      const base::WallTime from = signer->certificate().not_before();
      if (from > now) next_from = std::min(next_from.value_or(from), from);
      if (!chosen || IsRenewalOf(chosen->certificate(), signer->certificate(), now)) chosen = std::move(*signer);
      continue;
    }
    const auto error = base::Wrap(signer.error(), "signcerts/{}", name).error();
    if (!first_error) first_error = error;
    warnings.push_back(error.message);
  }
  if (chosen) return std::move(*chosen);
  if (first_error) return std::unexpected(std::move(*first_error));
  return Fail(ErrorCode::kInvalid, "signcerts: there is no PEM file; expected the peer's own certificate{}",
              Reasons(folder, "signcerts"));
}

}  // namespace

std::span<const std::string_view> MspSubfolders() { return kSubfolders; }

std::vector<std::string> FilesNamedIn(const std::string& config_yaml) {
  std::vector<std::string> paths;
  const auto add = [&](const YAML::Node& entry) {
    const YAML::Node path = entry.IsMap() ? entry["Certificate"] : YAML::Node();
    if (path && path.IsScalar() && !path.Scalar().empty()) paths.push_back(CleanPath(path.Scalar()));
  };
  try {
    const YAML::Node root = base::LoadYaml(config_yaml).root;
    if (!root.IsMap()) return paths;
    for (const YAML::Node& entry : root["OrganizationalUnitIdentifiers"]) add(entry);
    for (const auto& entry : root["NodeOUs"]) add(entry.second);
  } catch (const YAML::Exception&) {
    paths.clear();
  }
  return paths;
}

Result<std::vector<std::string>> SplitRevocationLists(const std::string& content) {
  constexpr std::string_view kBegin = "-----BEGIN ";
  if (const std::string problem = DescribeMisencodedPem(content); !problem.empty()) {
    return Fail(ErrorCode::kInvalid, "{}", problem);
  }
  std::vector<std::string> lists;
  for (std::size_t begin = content.find(kBegin); begin != std::string::npos;) {
    // DecodePem passes over a broken block, so it gets one at a time.
    const std::size_t next = content.find(kBegin, begin + 1);
    const base::ByteView text = base::ByteView(content).substr(begin, next - begin);
    const auto block = DecodePem(text);
    if (!block) return Fail(ErrorCode::kInvalid, "{}", DescribeNonPem(text));
    if (block->type != "CERTIFICATE") lists.push_back(block->content);
    begin = next;
  }
  if (lists.empty()) lists.push_back(content);
  for (const std::string& der : lists) {
    const auto list = RevocationList::Parse(der);
    if (!list) return Fail(ErrorCode::kInvalid, "it is not a complete certificate revocation list in PEM or DER");
    if (!list->authority_key_identifier()) {
      return Fail(ErrorCode::kInvalid, "the list has no Authority Key Identifier, which Fabric requires");
    }
  }
  return lists;
}

Result<::msp::FabricMSPConfig> ReadMspDefinition(const MspFolder& folder, const std::string& msp_id) {
  return FolderReader(folder, msp_id).Read();
}

namespace {

Result<LoadedMsp> LoadMspOfAnyRelease(const MspFolder& folder, const std::string& msp_id, MspVersion version) {
  FolderReader reader(folder, msp_id);
  GRAPEVINE_ASSIGN(const auto& config, reader.Read());
  auto msp = Msp::Create(config, version);
  if (!msp && msp.error().cause == base::ErrorCause::kNoAdministrator) {
    return Fail(ErrorCode::kInvalid,
                "the MSP has no administrator: {}, and admincerts has no certificate; copy the config.yaml of another "
                "peer of the organisation, or write one as in docs/operate/joining.md#the-msp-folder",
                FindFile(folder, kConfigFile) == nullptr
                    ? "there is no config.yaml, which says what OUs mean"
                    : "config.yaml has no NodeOUs with Enable: true and an AdminOUIdentifier");
  }
  if (!msp) return std::unexpected(msp.error());
  std::ranges::copy((*msp)->troubles(), std::back_inserter(reader.warnings()));
  return LoadedMsp{std::move(*msp), std::move(reader.warnings())};
}

}  // namespace

Result<LoadedMsp> LoadMsp(const MspFolder& folder, const std::string& msp_id, MspVersion version) {
  GRAPEVINE_ASSIGN(auto&& loaded, LoadMspOfAnyRelease(folder, msp_id, version));
  GRAPEVINE_TRY(loaded.msp->CheckLoadedByNewest());
  return std::move(loaded);
}

Result<LocalMsp> LoadLocalMsp(const MspFolder& folder, const std::string& msp_id, MspVersion version,
                              base::WallTime now, const KeyFinder& find_key) {
  GRAPEVINE_ASSIGN(auto&& loaded, LoadMspOfAnyRelease(folder, msp_id, version));
  std::optional<base::WallTime> next_from;
  GRAPEVINE_ASSIGN(auto&& signer, ChooseSigner(folder, *loaded.msp, now, find_key, loaded.warnings, next_from));
  base::Bytes serialized(SerializeIdentity(msp_id, EncodePem("CERTIFICATE", signer.certificate().der())));
  return LocalMsp{std::move(loaded.msp), std::move(signer.identity), std::move(serialized),
                  std::move(signer.key), std::move(loaded.warnings), next_from};
}

}  // namespace grapevine::msp
