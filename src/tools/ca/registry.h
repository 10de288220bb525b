// What a certificate authority knows: identities, affiliations, and the certificates that it has issued. It begins with
// the configured ones, and keeps each change as a line of a file
// (docs/reference/dev.md#the-registry-of-a-ca).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/files.h"

namespace grapevine::ca {

inline constexpr std::int64_t kUnlimited = -1;

struct Attribute {
  std::string value;
  bool ecert = false;        // whether a certificate has it without being asked
  std::size_t position = 0;  // Answers list an identity's attributes by position, and then by name.
};
using Attributes = std::map<std::string, Attribute>;

// Changes an attribute in its position, or adds it behind the others.
void SetAttribute(Attributes& attributes, const std::string& name, std::string value, bool ecert);
std::vector<std::pair<std::string, Attribute>> InOrder(const Attributes& attributes);

struct Identity {
  std::string id;
  std::string secret_hash = {};
  std::string type = "client";
  std::string affiliation = {};  // a path such as org1.department1; empty: the root
  Attributes attributes = {};
  std::int64_t max_enrollments = kUnlimited;
  bool is_revoked = false;
  // A registration may take the id of this configured identity, until it has enrolled or was changed. It is not stored.
  bool is_provisional = false;
};

std::string HashSecret(std::string_view id, std::string_view secret);
// Adds hf.EnrollmentID, hf.Type and hf.Affiliation, as a registration does.
Identity WithFixedAttributes(Identity identity);
// Returns the identity of `fabric-ca-server -b ID:SECRET`, which has all rights.
Identity BootstrapIdentity(const std::string& id, std::string_view secret);

// These counts are apart from the identity, so that a configured identity follows its configuration after a login.
struct Logins {
  std::int64_t enrollments = 0;
  std::int64_t wrong_secrets = 0;  // in a row
};

struct IssuedCertificate {
  std::string owner;
  std::string pem;
  std::int64_t expires_at = 0;  // seconds since 1970
  std::int64_t revoked_at = 0;  // 0: not revoked
};

struct Records {
  std::map<std::string, Identity> identities = {};             // by id
  std::map<std::string, Logins> logins = {};                   // by id
  std::set<std::string> affiliations = {};                     // with all their parents, without the root
  std::map<std::string, IssuedCertificate> certificates = {};  // by serial number, as ShortHex writes it
};

// A change takes effect as a whole: first the removals, then the records, which replace those with the same keys.
struct Change {
  std::vector<std::string> removed_identities = {};
  std::vector<std::string> removed_affiliations = {};
  Records written = {};
};

// Adds an affiliation and its parents to a set.
void AddWithParents(std::string_view affiliation, std::set<std::string>& affiliations);

// All methods block on the disk, and are called by one thread at a time.
class Registry {
 public:
  // `files` must outlive the registry. Folder and file are made at the first change. A last line that a crash has torn
  // is dropped. kCorrupt names any other line that cannot be read.
  static base::Result<Registry> Open(base::FileSystem& files, std::string folder, Records configured);

  static std::string FileIn(const std::string& folder) { return folder + "/registry.jsonl"; }

  const Records& records() const { return records_; }
  // Returns null if there is no such identity. The pointer is valid until the next change.
  const Identity* Find(const std::string& id) const;
  Logins LoginsOf(const std::string& id) const;
  bool HasAffiliation(const std::string& name) const { return name.empty() || records_.affiliations.contains(name); }

  // The change is durable when the call succeeds. After an error it has no effect.
  base::Result<void> Commit(const Change& change);

 private:
  Registry(base::FileSystem& files, std::string folder, Records configured);
  base::Result<void> Replay(std::string_view text);
  base::Result<void> Append(const std::string& line);
  void Apply(const Change& change);
  std::string path() const { return FileIn(folder_); }

  base::FileSystem* files_;
  std::string folder_;
  Records records_;
  std::unique_ptr<base::File> file_;  // null until the first change, and after an error
  std::uint64_t size_ = 0;            // of the lines that have taken effect
};

}  // namespace grapevine::ca
