// Name constraints. The time that they take grows with the sum of names and constraints, not with their product.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "msp/chain_constraints.h"
#include "msp/general_names.h"

namespace grapevine::msp {
namespace {

using base::ByteView;

// This order compares the characters of two texts only if they are equally long.
struct ShorterFirst {
  using is_transparent = void;
  bool operator()(ByteView a, ByteView b) const { return a.size() != b.size() ? a.size() < b.size() : a < b; }
};

// The constraint "a.b" covers a.b and all below it, ".a.b" only what is below, and "" everything.
class DomainSubtrees {
 public:
  explicit DomainSubtrees(bool covers_wildcards) : covers_wildcards_(covers_wildcards) {}

  void Add(ByteView constraint) {
    if (constraint == ".") constraint = {};  // Only early releases of Go read it.
    const std::string& added = *constraints_.insert(base::ToLower(constraint)).first;
    const std::size_t dot = added.find('.');
    if (covers_wildcards_ && dot != ByteView::npos) parents_.insert(added.substr(dot));
  }

  // `name` is in lower case. With `covers_wildcards`, a wildcard is covered if one of the names that it stands for is.
  bool Covers(ByteView name) const {
    if (constraints_.contains(name) || constraints_.contains(ByteView())) return true;
    const std::size_t first = name.find('.');
    for (std::size_t dot = first; dot != ByteView::npos; dot = name.find('.', dot + 1)) {
      if (constraints_.contains(name.substr(dot)) || constraints_.contains(name.substr(dot + 1))) return true;
    }
    return name.starts_with('*') && first != ByteView::npos && parents_.contains(name.substr(first));
  }

 private:
  bool covers_wildcards_;
  std::set<std::string, ShorterFirst> constraints_;
  std::set<std::string, ShorterFirst> parents_;  // the constraints without their first labels
};

ByteView StartOfRange(ByteView range) { return range.substr(0, range.size() / 2); }

// The ranges of one address family. Go orders them by their addresses, drops each that lies within the one before it,
// and asks only the nearest one. Go 1.26 does so without masking the addresses first, and may overlook a range.
class AddressRanges {
 public:
  AddressRanges(const std::vector<ByteView>& ranges, std::size_t address_size, GoRelease release) : release_(release) {
    std::set<std::string> ordered;
    for (const ByteView written : ranges) {
      if (written.size() != 2 * address_size) continue;
      std::string range(written);
      for (std::size_t i = 0; i < address_size && release != GoRelease::kV1_26; ++i) {
        range[i] = static_cast<char>(range[i] & range[address_size + i]);
      }
      ordered.insert(std::move(range));
    }
    for (const std::string& range : ordered) {
      std::string last(StartOfRange(range));
      for (std::size_t i = 0; i < address_size; ++i) last[i] = static_cast<char>(last[i] | ~range[address_size + i]);
      if (ranges_.empty() || !Has(ranges_.back(), StartOfRange(range)) || !Has(ranges_.back(), last)) {
        ranges_.push_back(range);
      }
    }
  }

  bool Covers(ByteView address) const {
    if (ranges_.empty()) return false;
    const auto above = std::ranges::upper_bound(ranges_, address, {}, StartOfRange);
    return Has(above == ranges_.begin() ? *above : *(above - 1), address);
  }

 private:
  // Go 1.26 and later find a mapped IPv4 address only in a range whose address is one too, and no other address there.
  bool Has(ByteView range, ByteView address) const {
    if (release_ >= GoRelease::kV1_26 && IsMappedAddress(StartOfRange(range)) != IsMappedAddress(address)) return false;
    for (std::size_t i = 0; i < address.size(); ++i) {
      if (((address[i] ^ range[i]) & range[address.size() + i]) != 0) return false;
    }
    return true;
  }

  GoRelease release_;
  std::vector<std::string> ranges_;
};

// The permitted or the excluded subtrees of an authority.
struct Subtrees {
  Subtrees(const GeneralNames& names, bool covers_wildcards, GoRelease release)
      : domains(covers_wildcards),
        uris(covers_wildcards),
        mail_domains(covers_wildcards),
        ipv4(names.addresses, 4, release),
        ipv6(names.addresses, 16, release) {
    for (const ByteView domain : names.domains) domains.Add(domain);
    for (const ByteView host : names.uris) uris.Add(host);
    for (const ByteView constraint : names.mailboxes) {
      if (constraint.contains('@')) {
        mailboxes.insert(ParseMailbox(constraint, release).value());
      } else {
        mail_domains.Add(constraint);
      }
    }
  }

  DomainSubtrees domains, uris, mail_domains;
  std::set<Mailbox> mailboxes;
  AddressRanges ipv4, ipv6;
};

// Returns the host of a URI in lower case; nothing if it has none, several, or an IP address.
std::optional<std::string> DomainOfUri(ByteView uri, GoRelease release) {
  std::string host = base::ToLower(HostAndPortOfUri(uri, release).value_or(""));
  if (host.empty() || host.starts_with('[')) return std::nullopt;
  if (const std::size_t colon = host.find(':'); colon != ByteView::npos) {
    if (colon != host.rfind(':') || host.contains(']')) return std::nullopt;
    host.resize(colon);
  }
  if (IsIpv4Text(host) || !IsDomainName(host, release)) return std::nullopt;
  return host;
}

std::unexpected<base::Error> RefuseName(ByteView name, const char* reason) {
  constexpr std::size_t kMaxShown = 255;
  return base::Fail(base::ErrorCode::kDenied, "name '{}' {} the name constraints above it", name.substr(0, kMaxShown),
                    reason);
}

}  // namespace

base::Result<void> CheckConstrainedNames(const GeneralNames& names, const NameConstraints& constraints,
                                         GoRelease release) {
  if (names.empty()) return {};
  const Subtrees permitted(constraints.permitted, false, release);
  const Subtrees excluded(constraints.excluded, release >= GoRelease::kV1_26, release);
  // A kind of name without permitted subtrees is permitted everywhere.
  const auto check = [&](ByteView shown, const std::vector<ByteView>& of_kind,
                         const auto& covers) -> base::Result<void> {
    if (covers(excluded)) return RefuseName(shown, "is excluded by");
    if (!of_kind.empty() && !covers(permitted)) return RefuseName(shown, "is not permitted by");
    return {};
  };
  for (const ByteView name : names.domains) {
    if (!IsDomainName(name, release)) return RefuseName(name, "is no domain name to check against");
    const auto covers = [domain = base::ToLower(name)](const Subtrees& in) { return in.domains.Covers(domain); };
    GRAPEVINE_TRY(check(name, constraints.permitted.domains, covers));
  }
  for (const ByteView name : names.mailboxes) {
    const auto mailbox = ParseMailbox(name, release);
    if (!mailbox) return RefuseName(name, "is no e-mail address to check against");
    const auto covers = [&](const Subtrees& in) {
      return in.mailboxes.contains(*mailbox) || in.mail_domains.Covers(mailbox->domain);
    };
    GRAPEVINE_TRY(check(name, constraints.permitted.mailboxes, covers));
  }
  for (const ByteView name : names.uris) {
    const auto domain = DomainOfUri(name, release);
    if (!domain) return RefuseName(name, "has no host name to check against");
    const auto covers = [&](const Subtrees& in) { return in.uris.Covers(*domain); };
    GRAPEVINE_TRY(check(name, constraints.permitted.uris, covers));
  }
  for (const ByteView address : names.addresses) {
    const auto covers = [&](const Subtrees& in) { return (address.size() == 4 ? in.ipv4 : in.ipv6).Covers(address); };
    GRAPEVINE_TRY(check(base::ToHex(address), constraints.permitted.addresses, covers));
  }
  return {};
}

}  // namespace grapevine::msp
