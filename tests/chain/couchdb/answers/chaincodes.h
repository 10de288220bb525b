// The chaincodes of the recordings. Each asks the peer for the same, and answers the same, as the one that was
// recorded.
#pragma once

#include <string>

#include "couchdb/answers/stub.h"

namespace grapevine::couchdb_answers {

// Behaves as chaincode.go.txt of the recordings, which passes requests on and prints the rows.
std::string RunPassThrough(Stub& stub, const Arguments& arguments);

// Behaves as Fabric's sample asset-transfer-ledger-queries in JavaScript, but leaves the times out of histories.
std::string RunSample(Stub& stub, const Arguments& arguments);
inline constexpr char kSampleIndex[] =
    R"({"index":{"fields":["docType","owner"]},"ddoc":"indexOwnerDoc","name":"indexOwner","type":"json"})";

}  // namespace grapevine::couchdb_answers
