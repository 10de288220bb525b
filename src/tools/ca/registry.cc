#include "ca/registry.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>

#include "crypto/hash.h"

namespace grapevine::ca {

// The names of these members are the format of the file.
// Earlier releases wrote no position.
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Attribute, value, ecert, position)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Identity, id, secret_hash, type, affiliation, attributes, max_enrollments,
                                   is_revoked)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Logins, enrollments, wrong_secrets)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(IssuedCertificate, owner, pem, expires_at, revoked_at)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Records, identities, logins, affiliations, certificates)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Change, removed_identities, removed_affiliations, written)

namespace {

std::optional<Change> ReadChange(const nlohmann::json& line) try {
  return line.get<Change>();
} catch (const nlohmann::json::exception&) {
  return std::nullopt;
}

}  // namespace

void SetAttribute(Attributes& attributes, const std::string& name, std::string value, bool ecert) {
  std::size_t position = 0;
  for (const auto& entry : attributes) position = std::max(position, entry.second.position + 1);
  if (const auto known = attributes.find(name); known != attributes.end()) position = known->second.position;
  attributes[name] = {std::move(value), ecert, position};
}

std::vector<std::pair<std::string, Attribute>> InOrder(const Attributes& attributes) {
  std::vector<std::pair<std::string, Attribute>> list(attributes.begin(), attributes.end());
  std::ranges::sort(list, {}, [](const auto& entry) { return std::tie(entry.second.position, entry.first); });
  return list;
}

std::string HashSecret(std::string_view id, std::string_view secret) {
  return crypto::Sha256({id, ":", secret}).ToHex();
}

Identity WithFixedAttributes(Identity identity) {
  SetAttribute(identity.attributes, "hf.EnrollmentID", identity.id, true);
  SetAttribute(identity.attributes, "hf.Type", identity.type, true);
  SetAttribute(identity.attributes, "hf.Affiliation", identity.affiliation, true);
  return identity;
}

Identity BootstrapIdentity(const std::string& id, std::string_view secret) {
  Identity identity{.id = id, .secret_hash = HashSecret(id, secret)};
  for (const char* list : {"hf.Registrar.Roles", "hf.Registrar.DelegateRoles", "hf.Registrar.Attributes"}) {
    identity.attributes[list].value = "*";
  }
  for (const char* right : {"hf.Revoker", "hf.GenCRL", "hf.AffiliationMgr", "hf.IntermediateCA"}) {
    identity.attributes[right].value = "1";
  }
  return identity;
}

void AddWithParents(std::string_view affiliation, std::set<std::string>& affiliations) {
  while (!affiliation.empty()) {
    affiliations.emplace(affiliation);
    affiliation = affiliation.substr(0, affiliation.contains('.') ? affiliation.rfind('.') : 0);
  }
}

Registry::Registry(base::FileSystem& files, std::string folder, Records configured)
    : files_(&files), folder_(std::move(folder)), records_(std::move(configured)) {}

base::Result<Registry> Registry::Open(base::FileSystem& files, std::string folder, Records configured) {
  Registry registry(files, std::move(folder), std::move(configured));
  const auto file = files.OpenForRead(registry.path());
  if (!file && file.error().code == base::ErrorCode::kNotFound) return registry;
  if (!file) return std::unexpected(file.error());
  GRAPEVINE_ASSIGN(const auto& size, (*file)->Size());
  GRAPEVINE_ASSIGN(const auto& text, (*file)->ReadAt(0, size));
  GRAPEVINE_TRY(registry.Replay(text));
  return registry;
}

base::Result<void> Registry::Replay(std::string_view text) {
  for (std::size_t number = 1; text.contains('\n'); ++number) {
    const std::string_view line = text.substr(0, text.find('\n') + 1);
    text.remove_prefix(line.size());
    const auto parsed = nlohmann::json::parse(line.begin(), line.end(), nullptr, false);
    if (parsed.is_discarded() && text.empty()) break;
    const std::optional<Change> change = ReadChange(parsed);
    if (!change) {
      return base::Fail(base::ErrorCode::kCorrupt,
                        "line {} of '{}' is damaged or of a later release; removing the file makes the certificate "
                        "authority forget what was registered",
                        number, path());
    }
    Apply(*change);
    size_ += line.size();
  }
  return {};
}

const Identity* Registry::Find(const std::string& id) const {
  const auto found = records_.identities.find(id);
  return found == records_.identities.end() ? nullptr : &found->second;
}

Logins Registry::LoginsOf(const std::string& id) const {
  const auto found = records_.logins.find(id);
  return found == records_.logins.end() ? Logins() : found->second;
}

base::Result<void> Registry::Commit(const Change& change) {
  const std::string line = nlohmann::json(change).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
  if (auto appended = Append(line); !appended) {
    // The line must not come back at the next start. If this fails, too, the next change truncates it.
    if (file_) static_cast<void>(file_->Truncate(size_));
    file_.reset();
    return appended;
  }
  size_ += line.size();
  Apply(change);
  return {};
}

base::Result<void> Registry::Append(const std::string& line) {
  if (!file_) {
    GRAPEVINE_TRY(files_->MakeFolder(folder_));
    GRAPEVINE_ASSIGN(file_, files_->OpenForAppend(path()));
    GRAPEVINE_TRY(file_->Truncate(size_));
    GRAPEVINE_TRY(file_->Sync());
    GRAPEVINE_TRY(files_->SyncFolder(folder_));
  }
  GRAPEVINE_TRY(file_->Append(line));
  return file_->Sync();
}

void Registry::Apply(const Change& change) {
  for (const std::string& id : change.removed_identities) {
    records_.identities.erase(id);
    records_.logins.erase(id);
  }
  for (const std::string& name : change.removed_affiliations) records_.affiliations.erase(name);
  for (const auto& [id, identity] : change.written.identities)
    (records_.identities[id] = identity).is_provisional = false;
  for (const auto& [id, logins] : change.written.logins) records_.logins[id] = logins;
  records_.affiliations.insert(change.written.affiliations.begin(), change.written.affiliations.end());
  for (const auto& [serial, certificate] : change.written.certificates) records_.certificates[serial] = certificate;
}

}  // namespace grapevine::ca
