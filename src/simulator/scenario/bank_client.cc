#include "scenario/bank_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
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
// A strict run has the deadlines of Fabric's samples, in the order of ClientCall::Method.
constexpr std::array kSampleTimeouts = {5s, 15s, 5s, 60s, 5s};
constexpr std::uint64_t kAccounts = 6;  // There are so many public ones, and as many private ones.
constexpr std::uint64_t kWholeShare = 1'000'000;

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
          base::Bytes(FieldWriter().Bytes(1, proposal.id).Bytes(2, channel_).Bytes(3, proposal.bytes).Take()),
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
      Submit(ended, NestedField(response, {1, 1}));
    }
  });
}

void BankClient::Submit(const ClientCall& endorsed, base::ByteView payload) {
  const auto request = [&](base::ByteView third) {
    return FieldWriter().Bytes(1, endorsed.transaction).Bytes(2, channel_).Bytes(3, third).Take();
  };
  const base::Bytes submission(request(Signed(payload)));
  const base::Bytes question(Signed(request(user_.SerializedIdentity())));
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
  const std::string position = FieldWriter().Element(3, FieldWriter().Integer(1, last.block).Take()).Take();
  FieldWriter request;
  request.Bytes(1, channel_).Bytes(2, kBank).Bytes(3, user_.SerializedIdentity());
  request.Bytes(4, position).Bytes(5, last.transaction);
  listening_ = link_.Send(
      {.method = methods::kChaincodeEvents,
       .message = base::Bytes(Signed(request.written())),
       .on_start = [this, &listener](
                       const std::string& peer) { listener.peer = peer.empty() ? "peer0." + organization_ : peer; },
       .on_message = [this, &listener](const base::Bytes& response) { TakeEvents(listener.peer, response); },
       .on_end = [this](const base::Status&) { listening_ = host_.executor().After(1s, [this] { Listen(); }); }});
}

void BankClient::TakeEvents(const std::string& peer, const base::Bytes& response) {
  for (const base::ByteView event : RepeatedField(response, 1)) {
    history_.listeners[organization_].events.push_back(
        {peer, Now(), IntegerField(response, 2), std::string(NestedField(event, {2}))});
    if (random_.Chance(1, 3)) ReadBack(std::string(NestedField(event, {4})));
  }
}

void BankClient::Send(const ClientCall& call, base::Bytes request, std::optional<base::Duration> haste, Done done) {
  constexpr std::array kPaths = {methods::kEvaluate, methods::kEndorse, methods::kSubmit, methods::kCommitStatus,
                                 methods::kProcessProposal};
  const base::Duration timeout =
      haste.value_or(history_.is_strict ? kSampleTimeouts[std::to_underlying(call.method)] : kCallTimeout);
  const auto open = std::make_shared<std::pair<ClientCall, base::Bytes>>(call, base::Bytes());
  open->first.is_hasty = haste.has_value();
  ClientLink::Request sent{kPaths[std::to_underlying(call.method)], std::move(request), timeout};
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
    for (const base::ByteView detail : RepeatedField(status.details, 3)) {
      ended.status.message += fmt::format("; {}: {}", NestedField(detail, {2, 1}), NestedField(detail, {2, 3}));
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
  if (call.method == kEvaluate) {
    call.executors.emplace_back(NestedField(response, {1, 2}));
    call.result = NestedField(response, {1, 3});
  } else if (call.method == kEndorse) {
    ReadTransaction(NestedField(response, {1}), call);
  } else if (call.method == kCommitStatus) {
    call.is_valid = IntegerField(response, 1) == 0;
    call.height = IntegerField(response, 2) + 1;
  } else if (call.method == kHeight) {
    call.height = IntegerField(NestedField(response, {4, 3}), 1);
    if (call.height == 0) call.status = {base::StatusCode::kUnknown, std::string(NestedField(response, {4, 2})), ""};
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
  return FieldWriter().Bytes(1, content).Bytes(2, user_.key.Sign(content)).Take();
}

}  // namespace grapevine::scenario
