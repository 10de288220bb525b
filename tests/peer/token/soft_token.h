// A SoftHSM token in a temporary folder, administered with SoftHSM's own tool.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "config/configuration.h"
#include "crypto/keys.h"
#include "testnet/ec_key.h"

namespace grapevine::test {

inline crypto::PublicKey PublicKeyOf(const testnet::EcKey& key) {
  return crypto::PublicKey::FromSpkiDer(key.SpkiDer()).value();
}

// The object sets an environment variable, so it must be made before any thread starts.
class SoftToken {
 public:
  static constexpr const char* kLibrary = "/usr/lib/softhsm/libsofthsm2.so";
  static constexpr const char* kPin = "right-71811222";

  SoftToken() {
    std::string name = ::testing::TempDir() + "soft_token_XXXXXX";
    folder_ = mkdtemp(name.data());
    std::filesystem::create_directory(folder_ / "tokens");
    std::ofstream(folder_ / "softhsm2.conf") << "directories.tokendir = " << (folder_ / "tokens").string() << "\n";
    setenv("SOFTHSM2_CONF", (folder_ / "softhsm2.conf").c_str(), 1);
    Initialize(kPin);
  }
  ~SoftToken() { std::filesystem::remove_all(folder_); }
  SoftToken(const SoftToken&) = delete;
  SoftToken& operator=(const SoftToken&) = delete;

  // The key gets its SKI as CKA_ID, as Fabric's tools do it, unless `id` is given.
  void Import(const testnet::EcKey& key, const std::string& id = {}) const {
    std::ofstream(folder_ / "key.pem") << key.PrivatePem();
    Run(fmt::format("--import '{}' --token ForFabric --label key --id {} --pin {} --force",
                    (folder_ / "key.pem").string(), base::ToHex(id.empty() ? key.Ski() : id), kPin));
    std::filesystem::remove(folder_ / "key.pem");
  }
  void PullOut() const {
    std::filesystem::rename(folder_ / "tokens", folder_ / "away");
    std::filesystem::create_directory(folder_ / "tokens");
  }
  void PutBack() const {
    std::filesystem::remove_all(folder_ / "tokens");
    std::filesystem::rename(folder_ / "away", folder_ / "tokens");
  }
  // Makes an empty token with the usual label; another one must not be there.
  void Initialize(const std::string& pin) const {
    Run("--init-token --free --label ForFabric --so-pin 1234 --pin " + pin);
  }

  void UseIn(config::Configuration& configuration) const {
    configuration.key_provider = "PKCS11";
    configuration.pkcs11 = {.library = kLibrary, .label = "ForFabric", .pin = kPin, .alt_id = {}, .key_ids = {}};
    configuration.pkcs11.timeout = std::chrono::minutes(1);
  }
  const std::filesystem::path& folder() const { return folder_; }

 private:
  static void Run(const std::string& arguments) {
    const std::string command = "softhsm2-util " + arguments + " > /dev/null";
    EXPECT_EQ(std::system(command.c_str()), 0) << command;
  }

  std::filesystem::path folder_;
};

}  // namespace grapevine::test
