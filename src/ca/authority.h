// A certificate authority for development networks, which answers as Fabric's does (docs/certificate-authority.md).
//
// It is a state machine: a request and the time go in, a response comes out. Randomness and the disk are given to it.
// Its methods are called by one thread at a time, and block until their changes are durable.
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
  bool allows_removal = false;      // of identities and affiliations
  bool accepts_old_tokens = false;  // those of clients before Fabric 1.4
  // A certificate of the root that the registry lacks is entered when a registered identity shows it. Fabric refuses
  // it.
  bool adopts_certificates = false;
  bool warns_of_roles = true;          // whether its channels use NodeOUs, which need one role in each certificate
  std::string other_root_remedy = {};  // ends the notice about a caller whose certificate is of another root
  std::function<std::string(std::size_t count)> random_bytes = {};
};

struct Request {
  std::string method;
  std::string target;  // path and query as they were sent, which is what a token signs
  std::string authorization = {};
  std::string body = {};
};

struct Answer {
  base::HttpResponse response;
  std::string notice = {};  // tells the developer why a request was refused, or warns; it has the client's raw texts
  // These two have the name that the client has asked for, if the request was refused because it does not exist.
  std::string unknown_ca = {};
  std::string unknown_affiliation = {};
};

// A user whom the operator adds without a registrar.
struct NewUser {
  std::string id;
  std::optional<std::string> type = {};
  std::optional<std::string> affiliation = {};
  std::map<std::string, std::string> attributes = {};  // an empty value removes one
  std::string secret = {};                             // counts only for an identity that is not registered yet
  std::string public_key = {};                         // DER of the SubjectPublicKeyInfo
};

class Authority {
 public:
  // Opens the registry in `folder`. `files` must outlive the authority. Errors: kInvalid (root or key), kCorrupt, kIo.
  static base::Result<Authority> Open(Settings settings, base::FileSystem& files, std::string folder);

  Answer Handle(const Request& request, base::WallTime now);

  // Registers the user, or changes what is given of a registered one, and returns a certificate in PEM. It does not
  // count as an enrolment. Errors: kInvalid, kDenied (revoked), kIo.
  base::Result<std::string> AddUser(const NewUser& user, base::WallTime now);

  // Revokes an identity with all its certificates, and returns the PEM of a revocation list that has them.
  // `certificate` is empty, or the PEM of a further one that the registry may lack. Errors: kNotFound, kInvalid, kIo.
  base::Result<std::string> RevokeUser(const std::string& id, const std::string& certificate, base::WallTime now);

  const Registry& registry() const { return registry_; }

 private:
  Authority(Settings settings, Issuer issuer, Registry registry);

  Settings settings_;
  Issuer issuer_;
  Registry registry_;
};

}  // namespace grapevine::ca
