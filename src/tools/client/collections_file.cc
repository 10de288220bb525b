#include "client/collections_file.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "base/ascii.h"
#include "chaincode/json_members.h"
#include "client/policy_text.h"
#include "client/printable.h"
#include "client/user_json.h"
#include "config/edit_distance.h"
#include "encoding/json_error.h"
#include "peer/collection.pb.h"

namespace grapevine::tools {

using base::ErrorCode;
using base::Fail;
using base::Result;
using nlohmann::ordered_json;

namespace {

struct CollectionKey {
  std::string_view name;
  bool is_in_endorsement_policy = false;
  std::string_view protocol_name = name;  // The protocol's messages have another word for some keys.
};
constexpr std::array<CollectionKey, 10> kCollectionKeys = {{
    {"name"},
    {"policy", false, "memberOrgsPolicy"},
    {"requiredPeerCount"},
    {"maxPeerCount", false, "maximumPeerCount"},
    {"blockToLive"},
    {"memberOnlyRead"},
    {"memberOnlyWrite"},
    {"endorsementPolicy"},
    {"signaturePolicy", true},
    {"channelConfigPolicy", true, "channelConfigPolicyReference"},
}};

// Returns how many letters differ. The same letters in another order, as in memberReadOnly, count as one difference.
std::size_t DistanceFromKey(std::string written, const CollectionKey& key) {
  std::erase_if(written, [](unsigned char c) { return std::isalnum(c) == 0; });
  const std::size_t distance =
      std::min(config::EditDistance(written, key.name), config::EditDistance(written, key.protocol_name));
  return distance > 1 && std::ranges::is_permutation(base::ToLower(written), base::ToLower(key.name)) ? 1 : distance;
}

// Refuses a key that is misspelt or misplaced, because ignoring it would drop a protection that cannot always be added
// later. Keys that resemble no known one, such as comments, are ignored as in Fabric.
Result<void> CheckCollectionKeys(const ordered_json& object, bool is_endorsement_policy) {
  if (!object.is_object()) return {};
  for (const auto& member : object.items()) {
    const std::string& written = member.key();
    const auto distance = [&](const CollectionKey& key) { return DistanceFromKey(written, key); };
    const CollectionKey& nearest = *std::ranges::min_element(kCollectionKeys, {}, distance);
    if (distance(nearest) > nearest.name.size() / 3) continue;
    const bool is_in_place = nearest.is_in_endorsement_policy == is_endorsement_policy;
    if (is_in_place && base::ToLower(written) == base::ToLower(nearest.name)) continue;
    const char* const place =
        nearest.is_in_endorsement_policy ? " inside endorsementPolicy" : " outside endorsementPolicy";
    return Fail(ErrorCode::kInvalid, "the key '{}' would have no effect: write {}{}, or remove it", Printable(written),
                nearest.name, is_in_place ? "" : place);
  }
  return {};
}

// Reads the members of one object, and keeps the first complaint.
class MemberReader {
 public:
  explicit MemberReader(const ordered_json& object) : object_(object) {}

  const ordered_json& Find(const char* name) const {
    static const ordered_json absent;
    const ordered_json* const found =
        object_.is_object() ? chaincode::FindMember(object_, base::ToLower(name)) : nullptr;
    return found != nullptr ? *found : absent;
  }

  template <typename T>
  T Read(const char* name, T absent) {
    const ordered_json& value = Find(name);
    if (value.is_null()) return absent;
    const char* wanted = "a text";
    if constexpr (std::is_same_v<T, bool>) {
      if (value.is_boolean()) return value;
      wanted = "true or false";
    } else if constexpr (std::is_integral_v<T>) {
      if (value.is_number_unsigned() && std::in_range<T>(value.get<std::uint64_t>())) return value;
      wanted = "a whole number from 0 on";
    } else if (value.is_string()) {
      return value;
    }
    if (complaint_.empty()) complaint_ = fmt::format("{} must be {}", name, wanted);
    return absent;
  }

  Result<void> outcome() const {
    return complaint_.empty() ? Result<void>() : Fail(ErrorCode::kInvalid, "{}", complaint_);
  }

 private:
  const ordered_json& object_;
  std::string complaint_;
};

Result<void> ReadEndorsementPolicy(const ordered_json& described, protos::StaticCollectionConfig& collection) {
  if (described.is_null()) return {};
  GRAPEVINE_TRY(CheckCollectionKeys(described, true));
  MemberReader members(described);
  const std::string signature = members.Read("signaturePolicy", std::string());
  const std::string reference = members.Read("channelConfigPolicy", std::string());
  GRAPEVINE_TRY(members.outcome());
  if (!described.is_object() || (!signature.empty() && !reference.empty())) {
    return Fail(ErrorCode::kInvalid, "endorsementPolicy must have either signaturePolicy or channelConfigPolicy");
  }
  if (!reference.empty()) collection.mutable_endorsement_policy()->set_channel_config_policy_reference(reference);
  if (signature.empty()) return {};
  GRAPEVINE_ASSIGN(*collection.mutable_endorsement_policy()->mutable_signature_policy(), ParsePolicyText(signature));
  return {};
}

Result<void> ReadCollection(const ordered_json& described, protos::StaticCollectionConfig& collection) {
  MemberReader members(described);
  collection.set_name(members.Read("name", std::string()));
  GRAPEVINE_TRY(CheckCollectionKeys(described, false));
  collection.set_required_peer_count(members.Read("requiredPeerCount", 0));
  collection.set_maximum_peer_count(members.Read("maxPeerCount", 1));
  collection.set_block_to_live(members.Read("blockToLive", std::uint64_t{0}));
  collection.set_member_only_read(members.Read("memberOnlyRead", false));
  collection.set_member_only_write(members.Read("memberOnlyWrite", false));
  const std::string text = members.Read("policy", std::string());
  GRAPEVINE_TRY(members.outcome());
  if (collection.name().empty() || text.empty()) return Fail(ErrorCode::kInvalid, "it needs a name and a policy");
  GRAPEVINE_ASSIGN(*collection.mutable_member_orgs_policy()->mutable_signature_policy(), ParsePolicyText(text));
  return ReadEndorsementPolicy(members.Find("endorsementPolicy"), collection);
}

// Fails if an object gives a known key two different values. The last one would silently count, also for
// memberOnlyRead.
Result<void> CheckRepeatedKeys(const std::string& text) {
  using Event = ordered_json::parse_event_t;
  constexpr std::size_t kDeepestKey = 3;  // The keys of an endorsementPolicy have this depth.
  struct Level {
    std::string_view key;  // It is empty in a list, and after an unknown key.
    std::map<std::string_view, ordered_json> values;
  };
  std::array<Level, kDeepestKey + 2> levels;
  std::string_view repeated;
  std::ignore = ordered_json::parse(text, [&](int signed_depth, Event event, const ordered_json& value) {
    const auto depth = static_cast<std::size_t>(signed_depth);
    if (depth > kDeepestKey) return false;
    Level& level = levels[depth];
    if (event == Event::object_start || event == Event::array_start) {
      levels[depth + 1] = {};
    } else if (event == Event::key) {
      const auto known = std::ranges::find(kCollectionKeys, base::ToLower(value.get<std::string>()),
                                           [](const CollectionKey& key) { return base::ToLower(key.name); });
      const bool is_in_comment = depth == kDeepestKey && levels[depth - 1].key.empty();
      level.key = known == kCollectionKeys.end() || is_in_comment ? std::string_view() : known->name;
    } else if (!level.key.empty() && level.values.try_emplace(level.key, value).first->second != value) {
      repeated = level.key;
    }
    return true;
  });
  if (repeated.empty()) return {};
  return Fail(ErrorCode::kInvalid, "a collection has two different values for {}: remove one", repeated);
}

}  // namespace

Result<std::string> ParseCollections(std::string text, std::set<std::string>* without_read_rule) {
  text = chaincode::DecodeJson(text);
  ordered_json list;
  try {
    list = ParseUserJson(text);
  } catch (const ordered_json::exception& error) {
    const auto [id, reason, rest] = encoding::SplitJsonError(error.what());
    return Fail(ErrorCode::kInvalid, "it is not JSON: {}{}", reason, rest);
  }
  if (!list.is_array() && !list.is_null())
    return Fail(ErrorCode::kInvalid, "it must be a list of collections: [{{\"name\": ...}}]");
  GRAPEVINE_TRY(CheckRepeatedKeys(text));
  protos::CollectionConfigPackage package;
  for (const ordered_json& described : list) {
    protos::StaticCollectionConfig& collection = *package.add_config()->mutable_static_collection_config();
    if (auto read = ReadCollection(described, collection); !read) {
      return base::Wrap(read.error(), "collection {} ('{}')", package.config_size(), collection.name());
    }
    if (without_read_rule != nullptr && MemberReader(described).Find("memberOnlyRead").is_null())
      without_read_rule->insert(collection.name());
  }
  return package.SerializeAsString();
}

}  // namespace grapevine::tools
