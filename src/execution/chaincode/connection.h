// Where a chaincode that runs as a service is reached: connection.json of its package.
//
// Pure functions, any thread.
#pragma once

#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/executor.h"
#include "base/result.h"
#include "chaincode/package.h"

namespace grapevine::chaincode {

struct Connection {
  struct Tls {
    std::string root_certificate;  // PEM, as all others
    std::string client_certificate;
    std::string client_key;
    std::string server_name;  // empty: the host of the address
  };

  std::string address;  // host:port
  base::Duration dial_timeout = std::chrono::seconds(3);
  std::optional<Tls> tls;  // nothing: plain text
};

// The text may have places such as {{.peername}} or {{.org.name}} for `values`, a JSON object of the peer's environment
// (CHAINCODE_AS_A_SERVICE_BUILDER_CONFIG); without it there are none. kInvalid names what is wrong.
base::Result<Connection> ParseConnection(base::ByteView connection, base::ByteView values);
// Returns a connection.json that says the same.
std::string FormatConnection(const Connection& connection);
// Tells whether places can be filled in from `values`; kInvalid says why not.
base::Result<void> CheckServiceValues(base::ByteView values);
bool IsService(const Package& package);

// Reads the connection from a package. Only services run here; other packages get the error that peers without Docker
// give.
base::Result<Connection> ConnectionOf(const Package& package, base::ByteView values);

}  // namespace grapevine::chaincode
