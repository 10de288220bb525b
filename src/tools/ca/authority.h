// A certificate authority for development networks, with the REST API of Fabric CA
// (docs/develop/certificate-authority.md).
//
// Call Authority::Open, then pass each HTTP request with the current time to Handle. It has no sockets or clock of its
// own, and gets its randomness and file system from the caller, who owns it. One thread at a time may call it. Methods
// block until their changes are durable.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/executor.h"
#include "base/http.h"
#include "ca/registry.h"
#include "ca/x509.h"

namespace grapevine::ca {

struct Settings {
  std::string name;
  std::string certificate;  // PEM of the root
  std::string key;          // PEM
  Records configured = {};  // identities and affiliations that it has from the start
  std::int64_t max_enrollments = kUnlimited;
  bool allows_removal = false;      // allows removing identities and affiliations
  bool accepts_old_tokens = false;  // accepts the tokens of clients before Fabric 1.4
  // If this is set, a certificate that the root has issued but the registry lacks is added when a registered identity
  // presents it. Fabric CA refuses such a certificate.
  bool adopts_certificates = false;
  bool warns_of_roles = true;          // whether its channels use NodeOUs, which need one role in each certificate
  std::string other_root_remedy = {};  // is appended to the notice about a certificate from another root
  std::function<std::string(std::size_t count)> random_bytes = {};
};

struct Request {
  std::string method;
  std::string target;  // path and query as they were sent, which is what a token signs
  std::string authorization = {};
  std::string body = {};
  bool is_from_other_user = false;  // Such a client cannot enrol with a well-known secret: the id, followed by "pw".
};

struct Answer {
  base::HttpResponse response;
  // This tells the developer why a request was refused, or warns. It contains unescaped text from the client.
  std::string notice = {};
  // These hold the name that the client asked for, if the request was refused because that name does not exist.
  std::string unknown_ca = {};
  std::string unknown_affiliation = {};
};

// A user whom the operator adds without a registrar.
struct NewUser {
  std::string id;
  std::optional<std::string> type = {};
  std::optional<std::string> affiliation = {};
  std::map<std::string, std::string> attributes = {};  // an empty value removes one
  std::string secret = {};                             // is used only if the identity is not registered yet
  std::string public_key = {};                         // DER of the SubjectPublicKeyInfo
};

class Authority {
 public:
  // Opens the registry in `folder`. `files` must outlive the authority. It fails with kInvalid for a bad root
  // certificate or key, and with kCorrupt or kIo for the registry.
  static base::Result<Authority> Open(Settings settings, base::FileSystem& files, std::string folder);

  // Answers one request. A refusal is an HTTP response with Fabric CA's error code, and has a notice.
  Answer Handle(const Request& request, base::WallTime now);

  // Registers the user, or updates the given fields of a registered one, and returns a certificate in PEM. This does
  // not count as an enrolment. It fails with kInvalid, with kDenied for a revoked user, or with kIo.
  base::Result<std::string> AddUser(const NewUser& user, base::WallTime now);

  // Revokes an identity with all its certificates, and returns a revocation list of them in PEM. `certificate` is
  // empty, or the PEM of a further one that the registry may lack. It fails with kNotFound, kInvalid or kIo.
  base::Result<std::string> RevokeUser(const std::string& id, const std::string& certificate, base::WallTime now);

  const Registry& registry() const { return registry_; }

 private:
  Authority(Settings settings, Issuer issuer, Registry registry);

  Settings settings_;
  Issuer issuer_;
  Registry registry_;
};

}  // namespace grapevine::ca
