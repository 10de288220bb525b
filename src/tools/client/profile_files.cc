#include "client/profile_files.h"

#include <map>
#include <string>
#include <utility>

#include "base/result.h"
#include "client/client_user.h"
#include "encoding/decode.h"
#include "msp/msp_folder.h"
#include "msp/pem.h"
#include "msp/serialized_identity.h"
#include "os/read_file.h"
#include "runtime/peer_files.h"

namespace grapevine::tools {

using base::Result;

namespace {

std::map<std::string, std::string> FilesInSubfolder(const msp::MspFolder& folder, const std::string& name) {
  return folder.contains(name) ? folder.at(name) : std::map<std::string, std::string>();
}

// Says whether a user's folder lacks the root certificates or the administrators that an MSP needs, as a wallet does.
bool IsBareIdentity(const msp::MspFolder& folder) {
  return FilesInSubfolder(folder, "cacerts").empty() ||
         (FilesInSubfolder(folder, "admincerts").empty() && !FilesInSubfolder(folder, "").contains("config.yaml"));
}

// Takes a certificate and its key from signcerts and keystore. Only the peer validates the
// certificate. kInvalid if there is no such pair.
base::Result<ClientUser> LoadBareIdentity(const msp::MspFolder& folder, const std::string& msp_id) {
  for (const auto& certificate_file : FilesInSubfolder(folder, "signcerts")) {
    const auto certificate = msp::Certificate::FromPem(certificate_file.second);
    if (!certificate) continue;
    for (const auto& key_file : FilesInSubfolder(folder, "keystore")) {
      const auto key = crypto::PrivateKey::FromPem(key_file.second);
      if (!key || !(key->public_key() == (*certificate)->public_key())) continue;
      return ClientUser(msp::SerializeIdentity(msp_id, msp::EncodePem("CERTIFICATE", (*certificate)->der())), *key);
    }
  }
  return base::Fail(base::ErrorCode::kInvalid,
                    "it needs a certificate in signcerts and its private key in keystore, both as PEM");
}

// Returns the settings with which the loaders of core.yaml's keys find the user's keys in the profile's token.
config::Configuration TokenSettingsOf(const ClientProfile& profile) {
  config::Configuration settings;
  settings.organization = profile.msp_id;
  settings.msp_folder = profile.msp_folder;
  settings.tls.client_cert_file = profile.tls_certificate_file;
  settings.tls.client_key_file = profile.tls_key_file;
  settings.key_provider = "PKCS11";
  settings.pkcs11 = *profile.token;
  return settings;
}

}  // namespace

// A key in a file takes precedence, because the token may belong to a peer whose core.yaml was given only for its
// address.
Result<ClientUser> LoadUserOf(const ClientProfile& profile, base::WallTime now) {
  const auto folder = encoding::DecodeFolder(runtime::ReadMspFolder(profile.msp_folder));
  if (!folder) return base::Wrap(folder.error(), "the user's MSP folder");
  if (IsBareIdentity(*folder)) {
    auto bare = LoadBareIdentity(*folder, profile.msp_id);
    if (bare) return bare;
    if (!profile.token) return base::Wrap(bare.error(), "the user's MSP folder '{}'", profile.msp_folder);
  }
  auto user = msp::LoadLocalMsp(*folder, profile.msp_id, runtime::kLocalMspVersion, now);
  if (!user && profile.token) user = runtime::LoadLocalMsp(TokenSettingsOf(profile), now);
  if (!user) return base::Wrap(user.error(), "the user's MSP folder '{}'", profile.msp_folder);
  return ClientUser(std::move(*user));
}

Result<DialSettings> DialSettingsOf(const ClientProfile& profile) {
  DialSettings settings{.address = profile.address,
                        .root_file = profile.tls_root_file,
                        .root_pem = profile.tls_root_pem,
                        .server_name = profile.server_name};
  // A command waits for each answer, so a window that has to grow first would only cost round trips.
  settings.limits.initial_window_bytes = settings.limits.stream_window_bytes = settings.limits.max_stream_window_bytes;
  if (!profile.token || !profile.has_tls() || profile.tls_certificate_file.empty()) {
    settings.certificate_file = profile.tls_certificate_file;
    settings.key_file = profile.tls_key_file;
    return settings;
  }
  GRAPEVINE_ASSIGN(settings.identity, runtime::LoadClientTlsIdentity(TokenSettingsOf(profile)));
  return settings;
}

}  // namespace grapevine::tools
