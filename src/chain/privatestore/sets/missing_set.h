// Private data of committed transactions: where it belongs, and what is known of sets that are not here.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "wire/message.h"
#include "wire/pki_id.h"

namespace grapevine::privatestore {

// The place of a private read-write set in the chain.
struct SetPlace {
  std::uint64_t block = 0;
  std::uint64_t transaction = 0;  // its index in the block
  std::string chaincode;
  std::string collection;

  friend auto operator<=>(const SetPlace&, const SetPlace&) = default;
};

inline SetPlace PlaceOf(const wire::PrivateDataDigest& digest) {
  return {.block = digest.block,
          .transaction = digest.tx_in_block,
          .chaincode = digest.chaincode,
          .collection = digest.collection};
}

// A set that this node should have and does not have.
struct MissingSet {
  SetPlace place;
  std::string tx_id;
  std::string hash;                        // SHA-256 of the set, as the block has it
  std::vector<std::string> organizations;  // MSP ids of the collection's members
  std::vector<wire::PkiId> endorsers;      // the endorsers in these organisations, which had it first
  bool is_valid = true;                    // false if the transaction is known to be invalid
  std::uint64_t expires_with = 0;          // The set expires with this block, or never if that is 0.
};

// What a peer has answered; not compared with anything yet. A peer may give several for one wanted set.
struct ReceivedSet {
  MissingSet wanted;
  base::Bytes rwset;  // shares the buffer of the whole answer
  wire::PkiId sender;
  // The peer has added these older sets, which may have the values of keys whose policies this one sets.
  std::vector<wire::PrivateDataElement> older{};
};

}  // namespace grapevine::privatestore
