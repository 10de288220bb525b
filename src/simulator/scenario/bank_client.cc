#include "scenario/bank_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/grpc_methods.h"
#include "crypto/hash.h"
#include "scenario/ledger_model.h"
#include "scenario/machines.h"
#include "scenario/nested_field.h"
#include "testnet/chaincode_definition.h"
#include "validation/policy_resolver.h"
#include "validation/transaction.h"
#include "wire/field_writer.h"

namespace grapevine::scenario {

using wire::FieldWriter;

namespace {

// This outlasts a failover past two faulty machines, so that the checker sees how long such a call takes.
constexpr base::Duration kCallTimeout = 100s;
constexpr std::uint64_t kAccounts = 6;  // There are so many public ones, and as many private ones.
constexpr std::uint64_t kWholeShare = 1'000'000;

// These are the numbers of the fields in Fabric's messages.
namespace bank_fields {
// This covers gateway.EvaluateRequest, EndorseRequest, SubmitRequest and CommitStatusRequest. Their content is the
// proposal, the transaction or the client's identity.
struct Request {
  static constexpr std::uint32_t kTransactionId = 1, kChannel = 2, kContent = 3;
};
// This covers common.Envelope and the gateway's signed requests.
struct Envelope {
  static constexpr std::uint32_t kPayload = 1, kSignature = 2;
};
struct EvaluateResponse {
  static constexpr std::uint32_t kResult = 1;
};
struct EndorseResponse {
  static constexpr std::uint32_t kEnvelope = 1;
};
struct CommitStatusResponse {
  static constexpr std::uint32_t kCode = 1, kBlock = 2;
};
struct EventsRequest {
  static constexpr std::uint32_t kChannel = 1, kChaincode = 2, kIdentity = 3, kStart = 4, kAfterTransaction = 5;
};
struct EventsResponse {
  static constexpr std::uint32_t kEvents = 1, kBlock = 2;
};
struct ChaincodeEvent {
  static constexpr std::uint32_t kTransactionId = 2, kPayload = 4;
};
struct SeekPosition {
  static constexpr std::uint32_t kSpecified = 3;
};
struct SeekSpecified {
  static constexpr std::uint32_t kNumber = 1;
};
struct ProposalResponse {
  static constexpr std::uint32_t kResponse = 4;
};
struct Response {
  static constexpr std::uint32_t kMessage = 2, kPayload = 3;
};
struct BlockchainInfo {
  static constexpr std::uint32_t kHeight = 1;
};
// Each detail of a google.rpc.Status is an Any, whose value is a gateway.ErrorDetail.
struct Status {
  static constexpr std::uint32_t kDetails = 3;
};
struct Any {
  static constexpr std::uint32_t kValue = 2;
};
struct ErrorDetail {
  static constexpr std::uint32_t kAddress = 1, kMessage = 3;
};
}  // namespace bank_fields

struct BankMethod {
  const char* path;
  base::Duration sample_timeout;  // A strict run has this deadline, as Fabric's samples do.
};

BankMethod BankMethodOf(ClientCall::Method method) {
  using enum ClientCall::Method;
  switch (method) {
    case kEvaluate:
      return {methods::kEvaluate, 5s};
    case kEndorse:
      return {methods::kEndorse, 15s};
    case kSubmit:
      return {methods::kSubmit, 5s};
    case kCommitStatus:
      return {methods::kCommitStatus, 60s};
    case kHeight:
      break;
  }
  return {methods::kProcessProposal, 5s};
}

std::string EncodeBankRequest(base::ByteView transaction, base::ByteView channel, base::ByteView content) {
  using bank_fields::Request;
  return FieldWriter()
      .Bytes(Request::kTransactionId, transaction)
      .Bytes(Request::kChannel, channel)
      .Bytes(Request::kContent, content)
      .Take();
}

// Adds the reads and writes of a namespace or collection, in which `name` turns a key or its hash into the key.
void AddAccesses(const auto& set, const auto& name, ClientCall& call, std::vector<BankWrite>& writes) {
  for (const state::KeyRead& read : set.reads) call.versions[name(read.key)] = read.version;
  for (const state::KeyWrite& write : set.writes) {
    writes.push_back({name(write.key), write.is_delete ? "" : std::string(write.value)});
  }
  for (const state::MetadataWrite& write : set.metadata_writes) {
    for (const auto& entry : write.entries) writes.push_back({name(write.key), std::string(entry.value), true});
  }
}

}  // namespace

BankClient::BankClient(Stage& stage, const std::string& organization, const std::string& channel,
                       ClientHistory& history)
    : stage_(stage),
      settings_(stage.scenario().applications),
      organization_(organization),
      channel_(channel),
      history_(history),
      begun_(stage.Now()),
      transactions_(*stage.chains().at(channel).transactions),
      user_(stage.CredentialsOf(organization).users.back()),
      host_(stage.world().AddHost(fmt::format("client.{}.{}", channel, organization))),
      random_(host_.random().Split()),
      link_(stage, host_, organization, channel) {
  Listen();
  ScheduleNext();
}

void BankClient::ScheduleNext() {
  constexpr std::uint64_t kOperationsPerConnection = 20;
  next_ = host_.executor().After(random_.Between(base::Duration(), 2 * settings_.every), [this] {
    if (random_.Chance(1, kOperationsPerConnection)) {
      link_.Reconnect();
      reconnected_ = Now();
      Listen();
    }
    const CallKind& kind = settings_.calls[random_.Below(settings_.calls.size())];
    kind.prefix.empty() ? AskHeight() : Invoke(Draw(kind));
    ScheduleNext();
  });
}

Operation BankClient::Draw(const CallKind& kind) {
  using enum Operation::Function;
  Operation operation{.function = kind.function, .first = std::string(kind.prefix)};
  if (random_.Chance(settings_.slow_per_million, kWholeShare)) operation.pause = random_.Between(10ms, 500ms);
  if (operation.is_range()) return operation;
  if (operation.function == kOpen) {
    operation.first += std::to_string(random_.Next());
    operation.size = 1;
    return operation;
  }
  const std::uint64_t account = random_.Below(kAccounts);
  operation.second = operation.first + std::to_string((account + 1 + random_.Below(kAccounts - 1)) % kAccounts);
  operation.first += std::to_string(account);
  operation.amount = 1 + random_.Below(kWholeShare);  // Balances rarely recur, so they tell heights apart.
  if (operation.function != kProtect) return operation;
  // The key's policy asks for the same endorsers as before, also after the collection has grown.
  const std::vector<std::string>& all = stage_.chains().at(channel_).description->organizations;
  const bool may_grow = std::ranges::count(stage_.scenario().events, Action::kUpgrade, &Event::action) > 0;
  operation.second = operation.is_private() ? validation::MembersPolicy(1, may_grow ? all : history_.members)
                                            : validation::MembersPolicy(history_.endorsements, all);
  return operation;
}

void BankClient::Invoke(const Operation& operation) {
  // A gateway must keep a proposal with transient data among the members of the collections that it writes.
  const std::size_t transient_bytes = operation.is_private() ? 1 + settings_.bytes : settings_.bytes;
  const auto proposal = transactions_.Propose(user_, host_.executor().WallNow(), kBank, {EncodeOperation(operation)},
                                              operation.is_query() ? 0 : transient_bytes);
  const bool is_hasty = random_.Chance(settings_.hasty_per_million, kWholeShare);
  Propose({.method = operation.is_query() ? ClientCall::Method::kEvaluate : ClientCall::Method::kEndorse,
           .transaction = proposal.id,
           .operation = operation},
          base::Bytes(EncodeBankRequest(proposal.id, channel_, proposal.bytes)),
          is_hasty ? std::optional(random_.Between(1ms, 5ms + operation.busy())) : std::nullopt);
}

void BankClient::Propose(const ClientCall& call, const base::Bytes& request, std::optional<base::Duration> haste) {
  Send(call, request, haste, [this, request](const ClientCall& ended, const base::Bytes& response) {
    if (ended.status.code == base::StatusCode::kDeadlineExceeded && ended.is_hasty) {
      ClientCall again = ended;
      again.is_repeated = true;
      if (reconnected_ < ended.started) return Propose(again, request, std::nullopt);
      // A call on another connection could overtake the cancellation, and no peer runs two calls with one id at once.
      const auto repeat = [this, again, request] { Propose(again, request, std::nullopt); };
      host_.executor().After(1s, lifetime_.Guard(repeat)).Detach();
    } else if (ended.status.ok() && ended.method == ClientCall::Method::kEndorse) {
      Submit(ended, NestedField(response, {bank_fields::EndorseResponse::kEnvelope, bank_fields::Envelope::kPayload}));
    }
  });
}

void BankClient::Submit(const ClientCall& endorsed, base::ByteView payload) {
  const base::Bytes submission(EncodeBankRequest(endorsed.transaction, channel_, Signed(payload)));
  const base::Bytes question(Signed(EncodeBankRequest(endorsed.transaction, channel_, user_.SerializedIdentity())));
  const ClientCall call{
      .method = ClientCall::Method::kSubmit, .transaction = endorsed.transaction, .operation = endorsed.operation};
  if (random_.Chance(settings_.hasty_per_million, kWholeShare)) Send(call, submission, 2ms, {});
  Send(call, submission, std::nullopt, [this, question](ClientCall next, const base::Bytes&) {
    if (!next.status.ok()) return;
    next.method = ClientCall::Method::kCommitStatus;
    Send(next, question, std::nullopt, [this](const ClientCall& ended, const base::Bytes&) {
      if (ended.status.ok()) ReadBack(ended.operation.first);
    });
  });
}

void BankClient::AskHeight() {
  auto proposal = transactions_.Propose(user_, host_.executor().WallNow(), "qscc", {"GetChainInfo", channel_}, 0);
  Send({.method = ClientCall::Method::kHeight}, std::move(proposal.bytes), std::nullopt,
       [this](const ClientCall& ended, const base::Bytes&) {
         if (ended.status.ok()) Invoke({.function = Operation::Function::kList, .first = "a"});
       });
}

void BankClient::ReadBack(const std::string& key) {
  if (!IsPrivateKey(key) || Has(history_.members, organization_)) Invoke({.first = key, .second = key});
}

// The listener resumes after its last event, as fabric-gateway does with a checkpoint.
void BankClient::Listen() {
  ClientHistory::Listener& listener = history_.listeners[organization_];
  const ClientEvent last = listener.events.empty() ? ClientEvent() : listener.events.back();
  const std::string block = FieldWriter().Integer(bank_fields::SeekSpecified::kNumber, last.block).Take();
  using bank_fields::EventsRequest;
  FieldWriter request;
  request.Bytes(EventsRequest::kChannel, channel_)
      .Bytes(EventsRequest::kChaincode, kBank)
      .Bytes(EventsRequest::kIdentity, user_.SerializedIdentity())
      .Bytes(EventsRequest::kStart, FieldWriter().Element(bank_fields::SeekPosition::kSpecified, block).Take())
      .Bytes(EventsRequest::kAfterTransaction, last.transaction);
  listening_ = link_.Send(
      {.method = methods::kChaincodeEvents,
       .message = base::Bytes(Signed(request.written())),
       .on_start = [this, &listener](
                       const std::string& peer) { listener.peer = peer.empty() ? "peer0." + organization_ : peer; },
       .on_message = [this, &listener](const base::Bytes& response) { TakeEvents(listener.peer, response); },
       .on_end = [this](const base::Status&) { listening_ = host_.executor().After(1s, [this] { Listen(); }); }});
}

void BankClient::TakeEvents(const std::string& peer, const base::Bytes& response) {
  using bank_fields::ChaincodeEvent, bank_fields::EventsResponse;
  for (const base::ByteView event : RepeatedField(response, EventsResponse::kEvents)) {
    history_.listeners[organization_].events.push_back(
        {peer, Now(), IntegerField(response, EventsResponse::kBlock),
         std::string(NestedField(event, {ChaincodeEvent::kTransactionId}))});
    if (random_.Chance(1, 3)) ReadBack(std::string(NestedField(event, {ChaincodeEvent::kPayload})));
  }
}

void BankClient::Send(const ClientCall& call, base::Bytes request, std::optional<base::Duration> haste, Done done) {
  const BankMethod method = BankMethodOf(call.method);
  const base::Duration timeout = haste.value_or(history_.is_strict ? method.sample_timeout : kCallTimeout);
  const auto open = std::make_shared<std::pair<ClientCall, base::Bytes>>(call, base::Bytes());
  open->first.is_hasty = haste.has_value();
  ClientLink::Request sent{method.path, std::move(request), timeout};
  sent.on_start = [this, open, timeout](const std::string& peer) {
    open->first.organization = organization_;
    open->first.peer = peer;
    open->first.dialled = link_.last_dial() - begun_;
    open->first.started = Now();
    open->first.timeout = timeout;
  };
  sent.on_message = [open](const base::Bytes& response) { open->second = response; };
  sent.on_end = [this, open, done = std::move(done)](const base::Status& status) {
    auto& [ended, response] = *open;
    ended.ended = Now();
    ended.status = {status.code, status.message, ""};
    for (const base::ByteView any : RepeatedField(status.details, bank_fields::Status::kDetails)) {
      const base::ByteView detail = NestedField(any, {bank_fields::Any::kValue});
      ended.status.message += fmt::format("; {}: {}", NestedField(detail, {bank_fields::ErrorDetail::kAddress}),
                                          NestedField(detail, {bank_fields::ErrorDetail::kMessage}));
    }
    if (status.ok()) ReadResponse(response, ended);
    history_.calls.push_back(ended);
    --open_calls_;
    if (done) done(ended, response);
  };
  ++open_calls_;
  link_.Send(std::move(sent)).Detach();
}

void BankClient::ReadResponse(base::ByteView response, ClientCall& call) const {
  using enum ClientCall::Method;
  using bank_fields::Response;
  if (call.method == kEvaluate) {
    const base::ByteView result = NestedField(response, {bank_fields::EvaluateResponse::kResult});
    call.executors.emplace_back(NestedField(result, {Response::kMessage}));
    call.result = NestedField(result, {Response::kPayload});
  } else if (call.method == kEndorse) {
    ReadTransaction(NestedField(response, {bank_fields::EndorseResponse::kEnvelope}), call);
  } else if (call.method == kCommitStatus) {
    call.is_valid = IntegerField(response, bank_fields::CommitStatusResponse::kCode) == 0;
    call.height = IntegerField(response, bank_fields::CommitStatusResponse::kBlock) + 1;
  } else if (call.method == kHeight) {
    const base::ByteView result = NestedField(response, {bank_fields::ProposalResponse::kResponse});
    call.height = IntegerField(NestedField(result, {Response::kPayload}), bank_fields::BlockchainInfo::kHeight);
    if (call.height == 0)
      call.status = {base::StatusCode::kUnknown, std::string(NestedField(result, {Response::kMessage})), ""};
  }
}

void BankClient::ReadTransaction(base::ByteView envelope, ClientCall& call) const {
  const validation::Transaction transaction = validation::ParseTransaction(envelope);
  for (const validation::Endorsement& endorsement : transaction.endorsements) {
    for (const Stage::Machine& machine : stage_.machines()) {
      if (machine.peer && machine.peer->identity().view() == endorsement.endorser)
        call.executors.push_back(machine.name);
    }
  }
  if (!transaction.results) return;
  const auto name = [&](base::ByteView key) {
    for (const std::string& known : KeysRead(call.operation)) {
      if (key == known || key == crypto::Sha256(known).view()) return known;
    }
    return base::ToHex(key);
  };
  std::vector<BankWrite> writes;
  for (const state::NamespaceSet& set : transaction.results->namespaces) {
    for (const state::KeyRead& read : set.reads) {
      if (read.version && read.key == testnet::SequenceKey(kBank)) call.definition = read.version->block;
    }
    if (set.name != kBank) continue;
    AddAccesses(set, name, call, writes);
    for (const state::CollectionSet& collection : set.collections) AddAccesses(collection, name, call, writes);
  }
  call.result = DescribeWrites(writes);
}

std::string BankClient::Signed(base::ByteView content) const {
  using bank_fields::Envelope;
  return FieldWriter().Bytes(Envelope::kPayload, content).Bytes(Envelope::kSignature, user_.key.Sign(content)).Take();
}

}  // namespace grapevine::scenario
