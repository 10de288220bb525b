// One request for discovery on its way to an answer: its queries one after the other. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "discovery/protocol.pb.h"
#include "msp/policy.h"
#include "msp/proof_turns.h"
#include "services/discovery/discovery.h"
#include "services/discovery/endorser_search.h"
#include "services/discovery/member_identities.h"
#include "wire/field_reader.h"
#include "wire/field_writer.h"

namespace grapevine::endorsement {
class AdmittedCall;
}

namespace grapevine::services {

struct DiscoveryChannel {
  committer::ChannelView& view;
  MemberIdentities identities{};
};

// What all calls share. Outlives them.
struct DiscoveryContext {
  base::Environment environment;
  msp::MspPtr own;
  DiscoveryConfig config;
  DiscoverySources sources;
  committer::PerChannel<committer::ChannelView, DiscoveryChannel> channels;
  msp::ProofTurns proofs{environment.executor};
};

class DiscoveryCall {
 public:
  // `over` runs when it is answered, and may destroy this object.
  DiscoveryCall(DiscoveryContext& context, std::unique_ptr<base::UnaryCall> call, std::function<void()> over)
      : context_(context), call_(std::move(call)), over_(std::move(over)) {}

  // Call it once; it may be over within it.
  void Start();
  bool Concerns(const std::string& channel) const;
  void Refuse(base::StatusCode code, std::string message);

 private:
  // The answer to one query: what its terms and the members of the channel come to.
  using Search = std::function<discovery::QueryResult(const std::vector<EndorsementTerms>& terms,
                                                      const msp::ChannelConfig& config, std::vector<Candidate>&)>;

  std::optional<base::WallTime> TimeForExpiry() const;
  void AnswerAll();
  void AnswerAllWithMemory();
  bool TakeQuery();
  void Answer();
  void CheckClient(DiscoveryChannel* channel);
  void Decode(DiscoveryChannel* channel);
  void AnswerAboutPeer(const discovery::Query& query);
  void AnswerWhenCurrent(const discovery::Query& query, DiscoveryChannel& channel);
  void AnswerAboutChannel(const discovery::Query& query, DiscoveryChannel& channel);
  void DescribeChannel(DiscoveryChannel& channel);
  void ListMembers(const protos::ChaincodeInterest& filter, DiscoveryChannel& channel);
  void FindEndorsersOf(const discovery::ChaincodeQuery& query, DiscoveryChannel& channel);
  void ReadTerms(std::vector<protos::ChaincodeInterest> interests, DiscoveryChannel& channel, Search search);
  void RunSearch(std::shared_ptr<std::vector<EndorsementTerms>> terms, DiscoveryChannel& channel, Search search);

  void Add(const discovery::QueryResult& result);
  void AddSerialized(base::ByteView result);
  void Deny(std::string_view reason);
  void AddError(std::string message);
  void End(base::UnaryResult result);

  DiscoveryContext& context_;
  std::unique_ptr<base::UnaryCall> call_;
  std::function<void()> over_;
  msp::SignedData signature_;
  wire::FieldReader request_{{}};  // It stands at the present query.
  std::size_t largest_query_bytes_ = 0;
  std::string channel_;     // The present query names this channel, or none.
  discovery::Query query_;  // It is decoded only when the client has passed the check for its channel.
  // The client has passed or failed the checks of these channels. The first map has the configurations' sequences.
  std::map<std::string, std::uint64_t> allowed_;
  std::set<std::string> denied_;
  std::size_t denials_ = 0;
  std::shared_ptr<endorsement::AdmittedCall> memory_;
  wire::FieldWriter response_;  // a discovery.Response
  bool has_logged_denial_ = false;
  // The channel of the present query, and the configuration that the client is checked against. Null without a channel.
  const committer::ChannelView* checked_channel_ = nullptr;
  std::uint64_t checked_sequence_ = 0;
  base::Handle pending_;
};

}  // namespace grapevine::services
