// One client's stream to a Deliver method. Internal to the library.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/environment.h"
#include "base/transport.h"
#include "delivery/deliver_method.h"
#include "delivery/seek_request.h"
#include "delivery/send_budget.h"
#include "msp/proof_turns.h"

namespace grapevine::delivery {

// What all streams of a service share. Outlives them.
struct DeliverContext {
  base::Environment environment;
  DeliverServiceConfig config;
  base::LogLimit refusals;  // lines about refused requests
  SendBudget budget;        // shared by all clients
  msp::ProofTurns proofs{environment.executor};
  std::map<const DeliverSource*, std::size_t> requests{};  // counts those that are being answered
};

// A method with its channels. Outlives its streams.
struct ServedMethod {
  DeliverMethod method;
  FindSource find_source;
  base::Handle handle;
};

// The things that a stream gets from its owner.
struct StreamOwner {
  SendBudget& budget;             // the client's budget; outlives the stream
  std::function<void()> no_room;  // it waits for a budget; may end other streams
  std::function<void()> over;     // it has ended; may destroy it
};

// Answers requests one after the other: the next one is read when the last one has its SUCCESS.
class DeliverStream final : public base::StreamHandler {
 public:
  DeliverStream(DeliverContext& context, const ServedMethod& method, std::unique_ptr<base::Stream> stream,
                StreamOwner owner);
  ~DeliverStream() override;
  DeliverStream(const DeliverStream&) = delete;
  DeliverStream& operator=(const DeliverStream&) = delete;

  // Ends it with the protocol's status, unless that has happened.
  void Stop(const SeekRefusal& refusal);
  // Ends the stream because its place is needed. The client hears of it if it has taken everything. Destroy the stream
  // next.
  void CutOff();
  bool Reads(const std::string& channel) const { return request_ && request_->envelope.channel == channel; }
  // Whether the client could have taken something since `when`, and has not.
  bool HasStalledSince(base::SteadyTime when) const { return !unsent_.empty() && last_taken_ <= when; }

  void OnMessage(base::Bytes message) override;
  void OnSent(std::size_t count) override;
  void OnHalfClose() override;
  void OnEnd(const base::Status& status) override;

 private:
  // A request that is being answered.
  struct Request {
    SeekEnvelope envelope;
    SeekInfo seek;
    DeliverSource& source;
    base::Counter& blocks_sent;
    // The configuration under which access was granted, and when it expires.
    std::uint64_t config_sequence = 0;
    base::WallTime expires{};
    std::uint64_t next = 0;
    std::uint64_t last = 0;
  };

  base::Labels ChannelLabels(const std::string& channel) const;
  SeekResult<void> Accept(const base::Bytes& message);
  SeekResult<void> CheckCertificateHash(const SeekEnvelope& envelope) const;
  void CheckAccess(std::function<void()> granted);
  void HaveChecked(base::Result<base::WallTime> expires, const std::function<void()>& granted);
  void Begin();
  void Continue();
  bool HasRoom();
  bool HasRoomForRun() const;
  void Read();
  void HaveRead(base::Result<std::vector<base::Bytes>> responses);
  void SendBlocks(std::vector<base::Bytes> responses);
  void Send(base::Bytes message);
  void ForgetFirstUnsent();
  void EndRequest(bool success);
  void Complete();
  void Refuse(const SeekRefusal& refusal, const std::string& detail = {});
  void Finish();
  void End();

  DeliverContext& context_;
  const ServedMethod& method_;
  std::unique_ptr<base::Stream> stream_;
  StreamOwner owner_;
  std::optional<Request> request_;
  bool busy_ = false;         // pending_ will come back
  base::Handle pending_;      // a check of access or a read
  base::Handle growth_;       // while the next block does not exist yet
  base::Handle room_;         // while other streams fill a budget
  bool half_closed_ = false;  // no request follows
  base::Handle cut_off_;      // while the last words wait for the client
  bool finished_ = false;
  std::deque<base::Bytes> unsent_;
  std::size_t unsent_bytes_ = 0;
  std::uint64_t taken_bytes_ = 0;
  base::SteadyTime last_taken_{};  // when the client last took something, or there was something to take
};

}  // namespace grapevine::delivery
