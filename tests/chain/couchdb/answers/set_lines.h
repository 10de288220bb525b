// Read-write sets in the notation of the recordings, where ranges and collections are in the text format of Go's
// protobuf.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace grapevine::couchdb_answers {

// `results` is a serialised rwset.TxReadWriteSet, of which these look at one chaincode's part.
std::vector<std::string> LinesOf(const std::string& results, const std::string& chaincode);
// Returns the keys that it writes, quoted; for a collection their hashes.
std::vector<std::string> WrittenKeys(const std::string& results, const std::string& chaincode);

// Returns the block of each version that the lines have read, by quoted key or hash.
std::map<std::string, std::uint64_t> BlocksRead(const std::vector<std::string>& lines);

// Returns the bytes in quotation marks, with Go's escapes.
std::string Quoted(base::ByteView bytes);
// Returns the text as JSON can hold it: each byte that belongs to no character is U+FFFD.
std::string AsRecorded(base::ByteView text);

}  // namespace grapevine::couchdb_answers
