// Name constraints. The time that they take grows with the sum of names and constraints, not with their product.
#include <algorithm>
#include <set>
#include <string>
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
  explicit DomainSubtrees(bool excludes) : excludes_(excludes) {}

  void Add(ByteView constraint) {
    const std::string& added = *constraints_.insert(base::ToLower(constraint)).first;
    if (const std::size_t dot = added.find('.'); excludes_ && dot != ByteView::npos) parents_.insert(added.substr(dot));
  }

  // `name` is in lower case. A wildcard is excluded as soon as one of the names that it stands for is.
  bool Covers(ByteView name) const {
    if (constraints_.contains(name) || constraints_.contains(ByteView())) return true;
    const std::size_t first = name.find('.');
    for (std::size_t dot = first; dot != ByteView::npos; dot = name.find('.', dot + 1)) {
      if (constraints_.contains(name.substr(dot)) || constraints_.contains(name.substr(dot + 1))) return true;
    }
    return name.starts_with('*') && first != ByteView::npos && parents_.contains(name.substr(first));
  }

 private:
  bool excludes_;
  std::set<std::string, ShorterFirst> constraints_;
  std::set<std::string, ShorterFirst> parents_;  // the constraints without their first labels
};

ByteView StartOfRange(ByteView range) { return range.substr(0, range.size() / 2); }

// An IPv4 address in the form of IPv6 lies only in a range whose address has that form too, and no other one does.
bool RangeHas(ByteView range, ByteView address) {
  constexpr ByteView kMapped("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  if (StartOfRange(range).starts_with(kMapped) != address.starts_with(kMapped)) return false;
  for (std::size_t i = 0; i < address.size(); ++i) {
    if (((address[i] ^ range[i]) & range[address.size() + i]) != 0) return false;
  }
  return true;
}

// The ranges of one address family. Go orders them by their addresses as written, drops each that lies within the one
// before it, and asks only the nearest one. So a range whose address has bits outside of its mask may be overlooked.
class AddressRanges {
 public:
  AddressRanges(std::vector<ByteView> ranges, std::size_t address_size) {
    std::ranges::sort(ranges);
    for (const ByteView range : ranges) {
      if (range.size() != 2 * address_size) continue;
      std::string last(StartOfRange(range));
      for (std::size_t i = 0; i < address_size; ++i) last[i] = static_cast<char>(last[i] | ~range[address_size + i]);
      if (ranges_.empty() || !RangeHas(ranges_.back(), StartOfRange(range)) || !RangeHas(ranges_.back(), last)) {
        ranges_.push_back(range);
      }
    }
  }

  bool Covers(ByteView address) const {
    if (ranges_.empty()) return false;
    const auto above = std::ranges::upper_bound(ranges_, address, {}, StartOfRange);
    return RangeHas(above == ranges_.begin() ? *above : *(above - 1), address);
  }

 private:
  std::vector<ByteView> ranges_;
};

// The permitted or the excluded subtrees of an authority.
struct Subtrees {
  Subtrees(const GeneralNames& names, bool excludes)
      : domains(excludes), uris(excludes), mail_domains(excludes), ipv4(names.addresses, 4), ipv6(names.addresses, 16) {
    for (const ByteView domain : names.domains) domains.Add(domain);
    for (const ByteView host : names.uris) uris.Add(host);
    for (const ByteView constraint : names.mailboxes) {
      if (constraint.contains('@')) {
        mailboxes.insert(ParseMailbox(constraint).value());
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
std::optional<std::string> DomainOfUri(ByteView uri) {
  std::string host = base::ToLower(HostAndPortOfUri(uri).value_or(""));
  if (host.empty() || host.starts_with('[')) return std::nullopt;
  if (const std::size_t colon = host.find(':'); colon != ByteView::npos) {
    if (colon != host.rfind(':') || host.contains(']')) return std::nullopt;
    host.resize(colon);
  }
  if (IsIpv4Text(host) || !IsDomainName(host)) return std::nullopt;
  return host;
}

std::unexpected<base::Error> RefuseName(ByteView name, const char* reason) {
  constexpr std::size_t kMaxShown = 255;
  return base::Fail(base::ErrorCode::kDenied, "name '{}' {} the name constraints above it", name.substr(0, kMaxShown),
                    reason);
}

}  // namespace

base::Result<void> CheckConstrainedNames(const GeneralNames& names, const NameConstraints& constraints) {
  if (names.empty()) return {};
  const Subtrees permitted(constraints.permitted, false);
  const Subtrees excluded(constraints.excluded, true);
  // A kind of name without permitted subtrees is permitted everywhere.
  const auto check = [&](ByteView shown, const std::vector<ByteView>& of_kind,
                         const auto& covers) -> base::Result<void> {
    if (covers(excluded)) return RefuseName(shown, "is excluded by");
    if (!of_kind.empty() && !covers(permitted)) return RefuseName(shown, "is not permitted by");
    return {};
  };
  for (const ByteView name : names.domains) {
    if (!IsDomainName(name)) return RefuseName(name, "is no domain name to check against");
    const auto covers = [domain = base::ToLower(name)](const Subtrees& in) { return in.domains.Covers(domain); };
    GRAPEVINE_TRY(check(name, constraints.permitted.domains, covers));
  }
  for (const ByteView name : names.mailboxes) {
    const auto mailbox = ParseMailbox(name);
    if (!mailbox) return RefuseName(name, "is no e-mail address to check against");
    const auto covers = [&](const Subtrees& in) {
      return in.mailboxes.contains(*mailbox) || in.mail_domains.Covers(mailbox->domain);
    };
    GRAPEVINE_TRY(check(name, constraints.permitted.mailboxes, covers));
  }
  for (const ByteView name : names.uris) {
    const auto domain = DomainOfUri(name);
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
