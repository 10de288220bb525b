#include "client/bare_identity.h"

#include <map>

#include "msp/pem.h"
#include "msp/serialized_identity.h"

namespace grapevine::app {

namespace {

std::map<std::string, std::string> FilesInSubfolder(const msp::MspFolder& folder, const std::string& name) {
  return folder.contains(name) ? folder.at(name) : std::map<std::string, std::string>();
}

}  // namespace

bool IsBareIdentity(const msp::MspFolder& folder) {
  return FilesInSubfolder(folder, "cacerts").empty() ||
         (FilesInSubfolder(folder, "admincerts").empty() && !FilesInSubfolder(folder, "").contains("config.yaml"));
}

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

}  // namespace grapevine::app
