// The message by which a peer refuses a query of private data, and by which a gateway recognises that.
//
// The endorser sends it as the chaincode's error. After any other failure Fabric's gateway would go on to another
// organisation, whose peer answers with no rows if it is no member of the collection.
#pragma once

#include <string_view>

namespace grapevine::endorsement {

inline constexpr std::string_view kRefusedQuery = "a query of private data is refused: ";

// Gateways put their own words before the message.
inline bool IsRefusedQuery(std::string_view message) { return message.contains(kRefusedQuery); }

}  // namespace grapevine::endorsement
