// An MSP described by a folder of files, as peers have one for their own organisation. This library reads no files: the
// runtime hands their content over.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"
#include "crypto/keys.h"
#include "msp/msp.h"

namespace grapevine::msp {

// Subfolder -> file name -> content. Files of the folder itself, such as config.yaml, stand under "". Subfolders are
// cacerts, intermediatecerts, admincerts, signcerts, keystore, tlscacerts, tlsintermediatecerts, crls and any other
// that config.yaml refers to. A key store elsewhere (peer.BCCSP.SW.FileKeyStore.KeyStore) takes the place of
// "keystore".
using MspFolder = std::map<std::string, std::map<std::string, std::string>>;

// Returns the subfolders that an MSP folder may have without their being named in config.yaml.
std::span<const std::string_view> MspSubfolders();

// Paths of the certificates that the text of a config.yaml names, relative to the folder and without "." and "//". None
// if it is no YAML, which LoadMsp tells.
std::vector<std::string> FilesNamedIn(const std::string& config_yaml);

struct LoadedMsp {
  MspPtr msp;
  std::vector<std::string> warnings;  // files that were skipped, and the MSP's troubles
};

// The MSP without a signer, as an organisation's administrator publishes it, so the newest releases of
// Fabric must load it. Errors name the file.
base::Result<LoadedMsp> LoadMsp(const MspFolder& folder, const std::string& msp_id, MspVersion version);

// The MSP of a node with its own identity. Immutable; any thread.
struct LocalMsp {
  MspPtr msp;
  IdentityPtr identity;
  base::Bytes serialized_identity;  // what others know the node by
  crypto::PrivateKey key;
  std::vector<std::string> warnings;
  std::optional<base::WallTime> next_from{};  // when another certificate in signcerts begins to be valid: load it again
};

// Finds the private half of a public key somewhere else than in files, such as in a hardware token.
using KeyFinder = std::function<base::Result<crypto::PrivateKey>(const crypto::PublicKey&)>;

// The identity is the first certificate in signcerts, by name, that is valid in the MSP, has a key in keystore and has
// not expired at `now`; of several for the same subject the one that was issued last and is valid already, as renewals
// under new names leave them. kInvalid if there is none or if anything else that is required is missing; kDenied if the
// first has expired. A `find_key` takes the place of keystore, and its errors keep their codes.
base::Result<LocalMsp> LoadLocalMsp(const MspFolder& folder, const std::string& msp_id, MspVersion version,
                                    base::WallTime now, const KeyFinder& find_key = {});

}  // namespace grapevine::msp
