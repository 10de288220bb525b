// Reads and writes the consenters of Raft and BFT in one form, and BFT's options. Pure functions; `channel` is the root
// group.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "reconfig/config_parts.h"

namespace grapevine::tools::reconfig {

using ::common::Consenter;

bool IsBft(const ConfigGroup& channel);

// Raft's consenters have no id and no identity. Their MSP id is that of the orderer organisation whose TLS CA has
// issued their certificate, and is empty if there is none.
std::vector<Consenter> ListConsenters(const ConfigGroup& channel);
// Writes the consenters, and with BFT also the BlockValidation policy that its orderers demand.
void PutConsenters(ConfigGroup& channel, const std::vector<Consenter>& consenters);
::common::Policy BftBlockValidation(const std::vector<Consenter>& consenters);
// Returns how many of so many consenters must run for the channel to order.
std::size_t QuorumOf(std::size_t consenters, bool is_bft);
// Returns the MSP id of the orderer organisation whose TLS CA has issued the certificate, or an empty text.
std::string FindTlsOwner(const ConfigGroup& channel, const std::string& pem);
std::string AddressOf(const Consenter& consenter);

// These are the numbers of fields in BFT's metadata.
enum class BftOption : std::uint32_t {
  kBatchCount = 1,
  kBatchBytes = 2,
  kBatchInterval = 3,
  kComplainTimeout = 7,
  kRequestBytes = 9,
};
std::uint64_t BftNumber(const ConfigGroup& channel, BftOption option);
std::string BftText(const ConfigGroup& channel, BftOption option);
void PutBftOption(ConfigGroup& channel, BftOption option, std::uint64_t number);
void PutBftOption(ConfigGroup& channel, BftOption option, const std::string& text);

}  // namespace grapevine::tools::reconfig
