#include "runtime/peer_files.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "encoding/decode.h"
#include "msp/certificate.h"
#include "msp/pem_problem.h"
#include "os/read_file.h"
#include "runtime/token/token.h"

namespace grapevine::runtime {
namespace {

using base::ErrorCode;
using config::ConfigFinding;
using config::Configuration;
using config::Severity;

struct PairKeys {
  std::string_view certificate;
  std::string_view key;
};
constexpr PairKeys kServerPair{"peer.tls.cert.file", "peer.tls.key.file"};
constexpr PairKeys kClientPair{"peer.tls.clientCert.file", "peer.tls.clientKey.file"};
constexpr PairKeys kOperationsPair{"operations.tls.cert.file", "operations.tls.key.file"};
constexpr std::string_view kOverrides = "peer.deliveryclient.addressOverrides";

constexpr std::string_view kCertificate = "CERTIFICATE";  // also TRUSTED CERTIFICATE, as openssl writes it
constexpr const char* kKeys = "keystore";
constexpr std::size_t kMaxNames = 5;  // entries named in one message
constexpr const char* kWantedFolder = "it must be the folder with signcerts, keystore, cacerts";

// Describes a folder that contains nothing of an MSP.
std::string DescribeOtherFolder(const std::string& path) {
  std::vector<std::string> names;
  for (const std::string& entry : ListFolder(path).value_or(std::vector<std::string>())) {
    if (names.size() < kMaxNames) names.push_back(std::filesystem::path(entry).filename().string());
  }
  if (names.empty()) return "the folder is empty";
  return fmt::format("the folder has nothing of an MSP, but {}", fmt::join(names, ", "));
}

class Reader {
 public:
  explicit Reader(const Configuration& configuration) : configuration_(configuration) {
    if (!UsesToken(configuration)) return;
    reading_.files.find_key = [token = Token::Of(configuration)](const crypto::PublicKey& key) {
      return token->FindKey(key);
    };
  }

  PeerFilesReading RunForMsp() {
    ReadMsp();
    return std::move(reading_);
  }

  PeerFilesReading RunForClientTls() {
    reading_.files.tls.client =
        ReadPair(kClientPair, configuration_.tls.client_cert_file, configuration_.tls.client_key_file);
    return std::move(reading_);
  }

  PeerFilesReading Run() {
    ReadMsp();
    ReadTls();
    ReadOperationsTls();
    ReadOverrides();
    return std::move(reading_);
  }

 private:
  void ReadMsp() {
    if (configuration_.organization.empty()) {
      Error("peer.localMspId", "", "the peer belongs to no organisation", "set it to the organisation's MSP id");
    }
    constexpr std::string_view kFolder = "peer.mspConfigPath";
    const std::string& path = configuration_.msp_folder;
    if (path.empty()) {
      return Error(kFolder, path, "the peer has no identity", "set it to the folder with signcerts, keystore, cacerts");
    }
    std::vector<UnreadFile> unread;
    auto folder = encoding::DecodeFolder(ReadMspFolder(path, &unread));
    if (!folder) return Error(kFolder, path, folder.error().message, kWantedFolder);
    if (folder->empty()) return Error(kFolder, path, DescribeOtherFolder(path), kWantedFolder);
    reading_.files.msp = std::move(*folder);
    if (UsesToken(configuration_)) {
      std::erase_if(unread, [](const UnreadFile& file) { return file.subfolder == kKeys; });
    } else {
      ReadKeyStore(unread);
    }
    for (const UnreadFile& file : unread) ReportUnread(file);
  }

  // Keys elsewhere take the place of keystore.
  void ReadKeyStore(std::vector<UnreadFile>& unread) {
    const std::string& path = configuration_.key_store_folder;
    if (path.empty()) return;
    std::erase_if(unread, [](const UnreadFile& file) { return file.subfolder == kKeys; });
    std::vector<UnreadFile> unread_keys;
    auto keys = ReadTextFiles(path, unread_keys);
    if (!keys) {
      return Error("peer.BCCSP.SW.FileKeyStore.KeyStore", path, keys.error().message,
                   "it must be the folder with the private key");
    }
    for (auto& [name, key] : *keys) key = encoding::DecodeText(std::move(key));
    reading_.files.msp[kKeys] = std::move(*keys);
    for (UnreadFile& file : unread_keys) unread.push_back({kKeys, std::move(file.path), std::move(file.reason)});
  }

  // It is an error only if no other file can take its place, which none can for a revocation list.
  void ReportUnread(const UnreadFile& file) {
    if (file.subfolder == "crls" && !std::filesystem::path(file.path).filename().string().starts_with('.')) {
      return Error("peer.mspConfigPath", configuration_.msp_folder, file.reason,
                   "let the user of this process read the file, or remove it if it is no revocation list");
    }
    const bool is_needed = file.subfolder == "cacerts" || file.subfolder == "signcerts" || file.subfolder == kKeys;
    if (is_needed && reading_.files.msp[file.subfolder].empty()) {
      return Error("peer.mspConfigPath", configuration_.msp_folder, file.reason,
                   "let the user of this process read the file");
    }
    Warn("peer.mspConfigPath", configuration_.msp_folder, file.reason + ", so it is skipped",
         "let the user of this process read the file, or remove it");
  }

  void ReadTls() {
    const config::TlsConfig& tls = configuration_.tls;
    if (!tls.enabled) {
      return Warn("peer.tls.enabled", "false",
                  "any host on the network path can read and change what peers send each other",
                  "set it to true if the network's other peers do");
    }
    TlsMaterial& material = reading_.files.tls;
    material.server = ReadPair(kServerPair, tls.cert_file, tls.key_file);
    material.client = material.server;
    if (!tls.client_cert_file.empty() || !tls.client_key_file.empty()) {
      material.client = ReadPair(kClientPair, tls.client_cert_file, tls.client_key_file);
    }
    if (!tls.root_cert_file.empty()) {
      ReadAuthorities("peer.tls.rootcert.file", tls.root_cert_file, material.authorities);
    }
    // The files are read only when needed, as in Fabric, whose sample names one that most networks do not have.
    if (!tls.client_auth_required) return;
    for (const std::string& path : tls.client_root_ca_files) {
      ReadAuthorities("peer.tls.clientRootCAs.files", path, material.client_authorities);
    }
  }

  void ReadOperationsTls() {
    const config::TlsConfig& tls = configuration_.operations.tls;
    if (!tls.enabled || configuration_.operations.listen_address.empty()) return;
    TlsMaterial& material = reading_.files.operations_tls;
    material.server = ReadPair(kOperationsPair, tls.cert_file, tls.key_file);
    for (const std::string& path : tls.client_root_ca_files) {
      ReadAuthorities("operations.tls.clientRootCAs.files", path, material.client_authorities);
    }
    if (tls.client_auth_required && tls.client_root_ca_files.empty()) {
      Error("operations.tls.clientRootCAs.files", "",
            "no client is ever let in, since every one must have a certificate",
            "name the files with the CAs of clients, or set operations.tls.clientAuthRequired to false");
    }
  }

  // An entry whose authorities cannot be read is skipped. One that names no file trusts the system's roots, as an
  // organisation without TLS CAs does.
  void ReadOverrides() {
    for (const config::AddressOverride& entry : configuration_.deliver.address_overrides) {
      if (entry.ca_certs_file.empty()) {
        reading_.files.overrides.push_back({entry.from, {entry.to, {}}});
        continue;
      }
      std::string problem;
      auto text = encoding::DecodeFile(ReadTextFile(entry.ca_certs_file, "caCertsFile"));
      if (!text) {
        problem = text.error().message;
      } else if (const auto trust = rpc::TlsTrust::FromPem({*text}); !trust) {
        problem = "caCertsFile '" + entry.ca_certs_file + "': " + trust.error().message;
      }
      if (problem.empty()) {
        reading_.files.overrides.push_back({entry.from, {entry.to, {*text}}});
      } else {
        Warn(kOverrides, entry.from, problem + ", so the entry is skipped", "it must be a PEM file with certificates");
      }
    }
  }

  // Null after a finding.
  std::shared_ptr<const rpc::TlsIdentity> ReadPair(PairKeys keys, const std::string& certificate_path,
                                                   const std::string& key_path) {
    const auto certificate = ReadNamed(keys.certificate, certificate_path, "the certificate", "a PEM certificate");
    std::error_code error;
    const bool is_in_token = UsesToken(configuration_) && !std::filesystem::exists(key_path, error) && !error;
    const auto key = is_in_token
                         ? std::nullopt
                         : ReadNamed(keys.key, key_path, "the private key", "the PEM private key of the certificate");
    if (!certificate || (!key && !is_in_token)) return nullptr;
    if (!msp::HasPem(*certificate, kCertificate)) {
      Error(keys.certificate, certificate_path, msp::DescribeNonCertificate(*certificate),
            "it must be a PEM certificate");
      return nullptr;
    }
    if (is_in_token) {
      auto identity = FindInToken(*certificate);
      if (identity) return *identity;
      Error(keys.key, key_path, "names no file, so the key is looked for in the token: " + identity.error().message,
            "the token or the file must have the private key of " + certificate_path);
      return nullptr;
    }
    if (msp::IsEncryptedKey(*key) || !msp::HasPem(*key, "PRIVATE KEY")) {
      Error(keys.key, key_path, msp::DescribeNonKey(*key), "it must be the PEM private key of the certificate");
      return nullptr;
    }
    auto identity = rpc::TlsIdentity::FromPem(*certificate, *key);
    if (!identity) {
      Error(keys.certificate, certificate_path,
            "with " + std::string(keys.key) + " = " + key_path + ": " + identity.error().message,
            "the two must be a PEM certificate and its private key");
      return nullptr;
    }
    return *identity;
  }

  base::Result<std::shared_ptr<const rpc::TlsIdentity>> FindInToken(const std::string& chain) {
    GRAPEVINE_ASSIGN(const auto& without_key, rpc::TlsIdentity::FromSigner(chain, {}));
    GRAPEVINE_ASSIGN(const auto& certificate, msp::Certificate::FromDer(without_key->certificate()));
    GRAPEVINE_ASSIGN(const auto& key, reading_.files.find_key(certificate->public_key()));
    reading_.files.tls_keys_in_token.push_back(key);
    return rpc::TlsIdentity::FromSigner(chain, [own = key](base::ByteView digest) { return own.SignDigest(digest); });
  }

  void ReadAuthorities(std::string_view key, const std::string& path, std::vector<std::string>& into) {
    const auto text = ReadNamed(key, path, "the certificates", "a PEM file with CA certificates");
    if (!text) return;
    if (!msp::HasPem(*text, kCertificate)) {
      return Error(key, path, msp::DescribeNonCertificate(*text), "it must be a PEM file with CA certificates");
    }
    if (const auto trust = rpc::TlsTrust::FromPem({*text}); !trust) {
      return Error(key, path, trust.error().message, "it must be a PEM file with CA certificates");
    }
    into.push_back(*text);
  }

  std::optional<std::string> ReadNamed(std::string_view key, const std::string& path, const std::string& purpose,
                                       const std::string& wanted) {
    if (path.empty()) {
      Error(key, path, "TLS is on, and so " + purpose + " is needed", "name the file");
      return std::nullopt;
    }
    auto text = ReadTextFile(path, purpose);
    if (text) return encoding::DecodeText(std::move(*text));
    Error(key, path, text.error().message, "it must be " + wanted);
    return std::nullopt;
  }

  void Error(std::string_view key, const std::string& value, std::string rule, std::string remedy) {
    reading_.findings.push_back({Severity::kError, std::string(key), value, std::move(rule), std::move(remedy)});
  }
  void Warn(std::string_view key, const std::string& value, std::string rule, std::string remedy) {
    ConfigFinding finding{Severity::kWarning, std::string(key), value, std::move(rule), std::move(remedy)};
    reading_.files.warnings.push_back(finding);
    reading_.findings.push_back(std::move(finding));
  }

  const Configuration& configuration_;
  PeerFilesReading reading_;
};

base::Result<PeerFiles> FilesUnlessError(PeerFilesReading reading) {
  const auto error = std::ranges::find(reading.findings, Severity::kError, &ConfigFinding::severity);
  if (error != reading.findings.end()) return base::Fail(ErrorCode::kInvalid, "{}", ToString(*error));
  return std::move(reading.files);
}

}  // namespace

PeerFilesReading ReadPeerFiles(const Configuration& configuration) { return Reader(configuration).Run(); }

base::Result<PeerFiles> ReadValidPeerFiles(const Configuration& configuration) {
  return FilesUnlessError(ReadPeerFiles(configuration));
}

base::Result<msp::LocalMsp> LoadLocalMsp(const Configuration& configuration, base::WallTime now) {
  GRAPEVINE_ASSIGN(const auto& files, FilesUnlessError(Reader(configuration).RunForMsp()));
  return msp::LoadLocalMsp(files.msp, configuration.organization, kLocalMspVersion, now, files.find_key);
}

base::Result<std::shared_ptr<const rpc::TlsIdentity>> LoadClientTlsIdentity(const Configuration& configuration) {
  GRAPEVINE_ASSIGN(const auto& files, FilesUnlessError(Reader(configuration).RunForClientTls()));
  return files.tls.client;
}

std::vector<std::string> WatchedPaths(const Configuration& configuration) {
  std::vector<std::string> paths;
  const auto add = [&](const std::string& path) {
    if (!path.empty()) paths.push_back(path);
  };
  const auto add_tls = [&](const config::TlsConfig& tls) {
    if (!tls.enabled) return;
    for (const std::string* path :
         {&tls.cert_file, &tls.key_file, &tls.client_cert_file, &tls.client_key_file, &tls.root_cert_file}) {
      add(*path);
    }
    std::ranges::for_each(tls.client_root_ca_files, add);
  };
  add(configuration.msp_folder);
  add(configuration.key_store_folder);
  add_tls(configuration.tls);
  add_tls(configuration.operations.tls);
  for (const config::AddressOverride& entry : configuration.deliver.address_overrides) add(entry.ca_certs_file);
  return paths;
}

}  // namespace grapevine::runtime
