#include "reconfig/update.h"

#include <algorithm>
#include <utility>

#include "msp/block.h"
#include "msp/config_message.h"
#include "testnet/encoding.h"

namespace grapevine::tools::reconfig {

using base::ErrorCode;
using base::Fail;
using base::Result;
using ::common::ConfigGroup;

namespace {

template <typename Element>
bool HasSameContent(const Element& one, Element other) {
  other.set_version(one.version());
  return testnet::Encode(one) == testnet::Encode(other);
}

template <typename Map>
bool HasSameNames(const Map& one, const Map& other) {
  return one.size() == other.size() &&
         std::all_of(one.begin(), one.end(), [&](const auto& entry) { return other.contains(entry.first); });
}

// A group's own version stands for its mod_policy and for the names of its members.
bool HasSameOutline(const ConfigGroup& one, const ConfigGroup& other) {
  return one.mod_policy() == other.mod_policy() && HasSameNames(one.groups(), other.groups()) &&
         HasSameNames(one.values(), other.values()) && HasSameNames(one.policies(), other.policies());
}

// A group that is rewritten must list its unchanged values and policies, too.
template <typename Map>
void CompareElements(const Map& current, const Map& wanted, bool lists_all, Map& read, Map& written) {
  for (const auto& entry : wanted) {
    const auto old = current.find(entry.first);
    if (old == current.end() || !HasSameContent(old->second, entry.second)) {
      (written[entry.first] = entry.second).set_version(old == current.end() ? 0 : old->second.version() + 1);
    } else if (lists_all) {
      read[entry.first].set_version(old->second.version());
      written[entry.first].set_version(old->second.version());
    }
  }
}

// Fills in the two sets for a group, and returns whether anything in or below it differs. `current` is null for a new
// group.
bool CompareGroups(const ConfigGroup* current, const ConfigGroup& wanted, ConfigGroup& read, ConfigGroup& written) {
  const ConfigGroup& old = current == nullptr ? ConfigGroup::default_instance() : *current;
  const bool is_rewritten = current == nullptr || !HasSameOutline(old, wanted);
  read.set_version(old.version());
  written.set_version(old.version() + (is_rewritten && current != nullptr ? 1 : 0));
  if (is_rewritten) written.set_mod_policy(wanted.mod_policy());
  CompareElements(old.values(), wanted.values(), is_rewritten, *read.mutable_values(), *written.mutable_values());
  CompareElements(old.policies(), wanted.policies(), is_rewritten, *read.mutable_policies(),
                  *written.mutable_policies());
  for (const auto& entry : wanted.groups()) {
    const auto twin = old.groups().find(entry.first);
    const bool exists = twin != old.groups().end();
    ConfigGroup child_read;
    ConfigGroup child_written;
    if (!CompareGroups(exists ? &twin->second : nullptr, entry.second, child_read, child_written) && !is_rewritten)
      continue;
    if (exists) (*read.mutable_groups())[entry.first] = std::move(child_read);
    (*written.mutable_groups())[entry.first] = std::move(child_written);
  }
  return is_rewritten || !written.values().empty() || !written.policies().empty() || !written.groups().empty();
}

template <typename Map>
const typename Map::mapped_type* FindElement(const Map& elements, const std::string& name) {
  const auto found = elements.find(name);
  return found == elements.end() ? nullptr : &found->second;
}

// An element that the read set has in the same version is only context, and its content does not count.
template <typename Map>
bool HasElements(const Map& present, const Map& read, const Map& written) {
  return std::all_of(written.begin(), written.end(), [&](const auto& entry) {
    const auto* context = FindElement(read, entry.first);
    if (context != nullptr && context->version() == entry.second.version()) return true;
    const auto* found = FindElement(present, entry.first);
    return found != nullptr && found->version() >= entry.second.version() && HasSameContent(*found, entry.second);
  });
}

bool HasGroup(const ConfigGroup& present, const ConfigGroup* read, const ConfigGroup& written) {
  const bool is_context = read != nullptr && read->version() == written.version();
  if (!is_context && (present.version() < written.version() || !HasSameOutline(present, written))) return false;
  const ConfigGroup& context = read == nullptr ? ConfigGroup::default_instance() : *read;
  return HasElements(present.values(), context.values(), written.values()) &&
         HasElements(present.policies(), context.policies(), written.policies()) &&
         std::all_of(written.groups().begin(), written.groups().end(), [&](const auto& entry) {
           const ConfigGroup* child = FindElement(present.groups(), entry.first);
           return child != nullptr && HasGroup(*child, FindElement(context.groups(), entry.first), entry.second);
         });
}

}  // namespace

SignedUpdate ComputeUpdate(const std::string& channel, const ConfigGroup& current, const ConfigGroup& wanted) {
  SignedUpdate update;
  if (!CompareGroups(&current, wanted, *update.content.mutable_read_set(), *update.content.mutable_write_set()))
    update.content.Clear();
  update.content.set_channel_id(channel);
  update.envelope.set_config_update(testnet::Encode(update.content));
  return update;
}

bool HasUpdate(const ConfigGroup& channel, const ::common::ConfigUpdate& update) {
  return !update.has_write_set() ||
         HasGroup(channel, update.has_read_set() ? &update.read_set() : nullptr, update.write_set());
}

Result<SignedUpdate> ParseUpdateFile(const std::string& bytes) {
  SignedUpdate update;
  const auto header = msp::InspectTransaction(bytes);
  const auto data = msp::TransactionData(bytes);
  const bool is_wrapped = header && data && header->type == ::common::CONFIG_UPDATE;
  if (!is_wrapped) update.envelope.set_config_update(bytes);
  if ((is_wrapped && !msp::DecodeConfigMessage(*data, update.envelope)) ||
      !msp::DecodeConfigMessage(update.envelope.config_update(), update.content, msp::UnknownFields::kKept) ||
      !update.content.has_write_set() || update.content.channel_id().empty()) {
    return Fail(ErrorCode::kInvalid,
                "it is no configuration update; expected a file of `grapevine channel change`, `peer channel "
                "signconfigtx` or `configtxlator compute_update`");
  }
  if (is_wrapped && header->channel_id != update.content.channel_id()) {
    return Fail(ErrorCode::kInvalid, "its envelope is for channel '{}', but its update for '{}'", header->channel_id,
                update.content.channel_id());
  }
  return update;
}

Result<std::string> WrapUpdate(const SignedUpdate& update, const ClientUser& user) {
  return user.MakeEnvelope(::common::CONFIG_UPDATE, update.content.channel_id(), update.envelope.SerializeAsString(),
                           {});
}

Result<void> AddSignature(::common::ConfigUpdateEnvelope& envelope, const ClientUser& user) {
  std::string header = user.MakeSignatureHeader().SerializeAsString();
  GRAPEVINE_ASSIGN(auto&& signature, user.Sign(header + envelope.config_update()));
  ::common::ConfigSignature& added = *envelope.add_signatures();
  added.set_signature_header(std::move(header));
  added.set_signature(std::move(signature));
  return {};
}

}  // namespace grapevine::tools::reconfig
