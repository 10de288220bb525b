// Reads and writes the parts of a channel's configuration. Pure functions; their errors are kInvalid.
//
// A function that writes leaves versions alone, because ComputeUpdate sets them. It keeps the bytes of a value that
// already has the wanted content, so that repeating a change gives no update.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "common/configtx.pb.h"
#include "common/configuration.pb.h"
#include "msp/certificate.h"
#include "msp/msp_config.pb.h"
#include "ordering/config_tree.h"
#include "testnet/encoding.h"

namespace grapevine::tools::reconfig {

using ::common::ConfigGroup;
using ordering::ChildOf;
using ordering::kApplicationGroup;
using ordering::kCapabilitiesValue;
using ordering::kConsensusTypeValue;
using ordering::kOrdererGroup;
using ordering::ValueOf;

inline constexpr char kAdminsPolicy[] = "Admins";
inline constexpr char kEndpointsValue[] = "Endpoints";
inline constexpr char kGlobalAddressesValue[] = "OrdererAddresses";
inline constexpr char kBlockValidationPath[] = "/Channel/Orderer/BlockValidation";

// A configuration that is being edited. An edit that fails may leave it half changed.
struct Draft {
  ConfigGroup channel;
  std::vector<std::string> notes{};  // what the edits have done besides, or have left undone
  bool lacks_target = false;         // An edit has not found what it was to remove.
};

// Both give a new element the mod_policy Admins.
void PutBytes(ConfigGroup& group, const std::string& key, std::string value);
void PutPolicy(ConfigGroup& group, const std::string& name, ::common::Policy policy);

template <typename Proto>
void PutValue(ConfigGroup& group, const std::string& key, const Proto& value) {
  std::string bytes = testnet::Encode(value);
  if (group.values().contains(key) && testnet::Encode(ValueOf<Proto>(group, key)) == bytes) return;
  PutBytes(group, key, std::move(bytes));
}

// Reads "OR('Org1MSP.admin')".
base::Result<::common::Policy> ParseSignatureRule(const std::string& rule);
// Reads "MAJORITY Admins".
base::Result<::common::Policy> ParseImplicitRule(const std::string& rule);
// Returns the signature rules of an organisation in Fabric's test network, by the names of their policies.
std::map<std::string, std::string> DefaultOrganizationRules(const std::string& msp_id, bool has_roles);

std::set<std::string> CapabilitiesIn(const ConfigGroup& group);
std::vector<std::string> AddressesIn(const ConfigGroup& group, const std::string& key);
void PutAddresses(ConfigGroup& group, const std::string& key, const std::vector<std::string>& addresses);

// Returns the definition of an organisation's MSP, which is empty unless its type is X.509.
::msp::FabricMSPConfig MspOf(const ConfigGroup& organization);
void PutMsp(ConfigGroup& organization, const ::msp::FabricMSPConfig& definition);
// Returns the groups below /Channel/`section` that have this MSP id.
std::vector<ConfigGroup*> FindOrganizations(ConfigGroup& channel, const char* section, const std::string& msp_id);
// Returns the X.509 MSPs of both sections by their ids.
std::map<std::string, ::msp::FabricMSPConfig> ListMsps(const ConfigGroup& channel);

// Returns the certificates in a text, without any other PEM block. There must be at least one.
base::Result<std::vector<msp::CertificatePtr>> ReadCertificates(const std::string& text);
std::string PemOf(const msp::Certificate& certificate);
// Returns the root and intermediate CAs that count: all certificates of a TLS entry, and the first of another.
std::vector<msp::CertificatePtr> ListAuthorities(const ::msp::FabricMSPConfig& definition, bool for_tls);
// Returns a key that is the same for a CA and its renewal.
std::string SubjectAndKeyOf(const msp::Certificate& authority);
// Tells whether a TLS CA of the MSP has issued the certificate.
bool HasTlsIssuer(const ::msp::FabricMSPConfig& definition, const std::string& pem);

struct HostAndPort {
  std::string host;  // without brackets
  std::uint16_t port = 0;
};
base::Result<HostAndPort> ParseAddress(const std::string& address);
std::string JoinAddress(const std::string& host, std::int64_t port);

}  // namespace grapevine::tools::reconfig
