// Requests to a certificate authority. An input has lines: method, target, and the body. Each is sent with the first
// identity's secret, with a valid token, and with its body as the token, so that both authentication and the routes
// behind it are reached. What the authority has stored must open again. The whole input is also read as a certificate
// request in DER, and as a registry's file.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <sstream>
#include <string>

#include "base/base64.h"
#include "ca/authority.h"
#include "simulation/simulated_disk.h"
#include "testnet/network.h"

namespace {

using namespace grapevine;  // NOLINT: a fuzz target has one file

const testnet::Organization& Organization() {
  static const testnet::Network network({.organizations = 1, .peers = 1});
  return network.organizations().front();
}

ca::Settings FuzzedSettings(base::Random& random) {
  const std::string& user = Organization().admin().name;
  return {
      .name = "ca-org1",
      .certificate = Organization().ca.certificate,
      .key = Organization().ca.issuer.key.PrivatePem(),
      .configured = {.identities = {{"admin", ca::BootstrapIdentity("admin", "adminpw")},
                                    {user, ca::BootstrapIdentity(user, "")},
                                    {"alice", {.id = "alice", .affiliation = "org1.department2"}}},
                     .affiliations = {"org1", "org1.department1", "org1.department2", "org2"}},
      .allows_removal = true,
      .accepts_old_tokens = true,
      .adopts_certificates = true,
      .random_bytes = [&random](std::size_t count) { return std::string(count, static_cast<char>(random.Next())); }};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(ca::SigningRequest::Parse(text));

  simulation::SimulatedDisk disk;
  if (!disk.MakeFolder("damaged") || !disk.OpenForAppend("damaged/registry.jsonl").value()->Append(text)) std::abort();
  static_cast<void>(ca::Registry::Open(disk, "damaged", {}));

  ca::Request request;
  std::istringstream lines(text);
  std::getline(lines, request.method);
  std::getline(lines, request.target);
  std::getline(lines, request.body, '\0');
  const std::string certificate = base::EncodePaddedBase64(Organization().admin().certificate);
  const std::string signature =
      Organization().admin().key.Sign(base::EncodePaddedBase64(request.body) + "." + certificate);
  base::Random random(1);
  auto authority = ca::Authority::Open(FuzzedSettings(random), disk, "ca").value();
  for (const std::string& header : {"Basic " + base::EncodePaddedBase64("admin:adminpw"),
                                    certificate + "." + base::EncodePaddedBase64(signature), request.body}) {
    request.authorization = header;
    authority.Handle(request, std::chrono::sys_days(std::chrono::January / 1 / 2027));
  }
  if (!ca::Registry::Open(disk, "ca", {})) std::abort();
  return 0;
}
