// The syntax of the names in subject alternative names and name constraints, as far as Go insists on it. Pure
// functions.
#pragma once

#include <optional>
#include <string>

#include "base/bytes.h"
#include "msp/go_release.h"

namespace grapevine::msp {

// Accepts the empty text, and labels of visible ASCII characters with one dot between each two.
bool IsDomainName(base::ByteView name, GoRelease release);
// Also accepts a dot in front of a name, which stands for all that is below it.
bool IsDomainConstraint(base::ByteView constraint, GoRelease release);

// Tells whether `address` is an IPv4 address in the 16 bytes of IPv6.
bool IsMappedAddress(base::ByteView address);
bool IsIpv4Text(base::ByteView text);
bool IsIpv6Text(base::ByteView text);

struct Mailbox {
  std::string local;   // without quotes and backslashes
  std::string domain;  // in lower case

  friend auto operator<=>(const Mailbox&, const Mailbox&) = default;
};
// Parses an address of RFC 5321, section 4.1.2.
std::optional<Mailbox> ParseMailbox(base::ByteView address, GoRelease release);

// Returns the host of a URI reference (RFC 3986) with its port and brackets. It is empty if the reference has none, and
// absent if the reference is malformed.
std::optional<std::string> HostAndPortOfUri(base::ByteView uri, GoRelease release);

}  // namespace grapevine::msp
