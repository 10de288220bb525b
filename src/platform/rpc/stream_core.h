// One gRPC stream, either side: messages, credit, deadline and status. HTTP/2 frames are the Session's affair.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/executor.h"
#include "base/transport.h"
#include "rpc/call_metrics.h"
#include "rpc/headers.h"
#include "rpc/message_queue.h"
#include "rpc/message_reader.h"
#include "rpc/request_memory.h"

namespace grapevine::rpc {

class Reservation;
class Session;
class StreamCarrier;
class WindowGrowth;

// Takes what HTTP/2 reports about the streams of an I/O thread, for their twins on the main loop.
class StreamRelay {
 public:
  virtual ~StreamRelay() = default;
  virtual void OnHeaders(std::int32_t number, base::Metadata metadata) = 0;
  virtual void OnData(std::int32_t number, base::ByteView data) = 0;
  // Only a client's stream has trailers. It stays open until its twin has read all messages and calls End.
  virtual void OnRemoteEnd(std::int32_t number, std::optional<base::Status> trailers) = 0;
  virtual void OnWritten(std::int32_t number, std::size_t bytes) = 0;
  virtual void OnSent(std::int32_t number, std::size_t messages) = 0;
  virtual void OnEnd(std::int32_t number, base::Status status) = 0;
};

// Shared by the session, as long as HTTP/2 knows the stream, and by the user's base::Stream. Methods of the first group
// are called by the user and cause events later; those of the second by the session inside events, and call handlers.
class StreamCore : public std::enable_shared_from_this<StreamCore> {
 public:
  enum class Side { kClient, kServer };
  StreamCore(StreamCarrier& session, Side side);
  ~StreamCore() { GiveBack(first_bytes_ + unfinished_bytes_); }
  // A core may be moved only before its session knows it.
  StreamCore(StreamCore&&) = default;
  StreamCore& operator=(StreamCore&&) = default;

  // --- The user's calls, as base::Stream has them.
  void SetHandler(base::StreamHandler& handler);
  void Send(base::Bytes message);
  void Read(std::size_t messages);
  void SetReceiveLimit(std::size_t bytes);
  void AllowLargeWindow();
  void SkipLargeMessages(std::function<void(std::size_t)> skipped);
  base::StreamProgress progress() const;
  void HalfClose();
  void Finish(base::Status status);
  // The user has destroyed its Stream.
  void LetGo();
  std::size_t unsent() const { return unsent_; }
  const base::Metadata& metadata() const { return metadata_; }
  const base::PeerInfo& peer() const { return *peer_; }
  const std::string& method() const { return method_; }
  const std::optional<base::SteadyTime>& deadline() const { return deadline_at_; }

  // --- The session's calls.
  void SetTimeout(base::Duration timeout);
  void SetRequest(std::string method, base::Metadata metadata);
  // Server: counts it as a call of `method` from now on.
  void Measure(std::shared_ptr<MethodMetrics> method);
  // Client: a header block of the answer, its start or its trailers.
  void ReceiveHeaders(HeaderBlock& block, bool end_stream);
  void ReceiveData(base::ByteView data);
  // The remote has ended its direction.
  void ReceiveEnd(std::optional<base::Status> trailers = std::nullopt);
  // HTTP/2 has closed the stream.
  void Closed(std::uint32_t http2_error, bool going_away);
  // Server: refuses what the client did; the status is sent and is the end here as well.
  void Abort(const base::Status& status);
  // The last event, unless it has been.
  void End(const base::Status& status);
  // The session is gone, or never took the stream.
  void Unlink() { session_ = nullptr; }
  // The session is gone; no event follows.
  void Orphan();
  void Sent(std::size_t messages);

  // What HTTP/2 may take now.
  std::size_t queued_bytes() const { return queue_.bytes(); }
  bool output_ends() const { return half_closed_ || finish_.has_value(); }
  const std::optional<base::Status>& finish() const { return finish_; }
  void Prepared(std::size_t bytes) { prepared_ = bytes; }
  std::size_t Write(std::size_t bytes, std::string& out);
  bool ended() const { return ended_; }

  // --- A call on an I/O thread has two cores, which are twins. The user has one, and the session has the other.
  struct Output {
    std::optional<base::Bytes> message;
    bool half_closed = false;
    std::optional<base::Status> finish;
  };
  // These are called on the user's core.
  Output TakeOutput() { return {.message = queue_.Pop(), .half_closed = half_closed_, .finish = finish_}; }
  void CountWritten(std::size_t bytes) { progress_.sent += bytes; }
  // These are called on the session's core. After RelayTo it reads no messages and has no timeout.
  void RelayTo(StreamRelay& relay, std::int32_t twin_number);
  base::Metadata TakeMetadata() { return std::move(metadata_); }
  void PutOutput(Output output);
  void DropQueue();

  // Kept for the session.
  std::int32_t id = 0;      // 0 as soon as HTTP/2 has closed the stream
  std::int32_t number = 0;  // the stream's id, which is never reset
  bool headers_sent = false;
  bool deferred = false;  // HTTP/2 waits to be told of more output
  bool remote_ended = false;
  bool end_produced = false;              // the own END_STREAM is on its way
  std::unique_ptr<HeaderBlock> incoming;  // while a header block is being received
  base::SteadyTime opened_at{};           // server
  std::size_t kept_header_bytes = 0;      // server: counted by the session
  std::size_t unreported_bytes = 0;       // The I/O thread has not been told that these are consumed.

 private:
  bool client() const { return side_ == Side::kClient; }
  void Advance();
  // Hands on what `input` completes; returns how many bytes were used.
  std::size_t Deliver(base::ByteView input);
  bool DeliverOne(MessageReader::Outcome outcome);
  void DeliverEnd();
  // Counts what the reader has got since the last call. False: there is no room for it, and the stream is over.
  bool CountReceived(bool is_complete);
  void GiveBack(std::size_t bytes);
  // Makes room for the rest of a message that has begun to arrive, or waits for the server's budget. Returns false if
  // the message can never fit, which ends the stream.
  bool AcceptRest();
  void GrowWindowForMessage();
  void GrowWindow(std::uint32_t bytes);
  void ResizeWindow();
  // Lets the remote send `bytes` more, less what a smaller window has yet to take back.
  void RenewWindow(std::size_t bytes);
  void ScheduleAdvance();
  void Violated(const base::Status& status);
  void MarkEnded();
  void DropInput();

  StreamCarrier* session_;
  StreamRelay* relay_ = nullptr;  // It is set only on an I/O thread, in place of a handler.
  std::int32_t twin_number_ = 0;
  Side side_;
  std::shared_ptr<const base::PeerInfo> peer_;
  base::StreamHandler* handler_ = nullptr;
  std::string method_;
  base::Metadata metadata_;

  MessageQueue queue_;
  std::size_t unsent_ = 0;
  std::size_t prepared_ = 0;  // bytes of queue_ already announced in a frame header
  bool half_closed_ = false;
  bool has_refused_message_ = false;  // A message was too large to send.
  std::optional<base::Status> finish_;
  bool dropping_ = false;

  MessageReader reader_;
  std::function<void(std::size_t)> skipped_;
  std::string held_;           // received without credit
  std::size_t held_from_ = 0;  // what of it has been used
  std::size_t credit_ = 0;
  bool delivering_ = false;
  bool advance_scheduled_ = false;
  bool half_close_reported_ = false;
  std::uint32_t window_;                    // what the remote may send ahead of the consumer
  std::uint32_t least_window_ = window_;    // what it is without growth_
  std::uint32_t largest_window_ = window_;  // so far
  std::size_t excess_window_ = 0;           // granted before the window shrank, and not to be renewed
  std::shared_ptr<WindowGrowth> growth_;    // null: not allowed
  base::StreamProgress progress_;           // without what the reader knows
  bool has_delivered_ = false;
  std::optional<base::Status> trailers_;

  std::shared_ptr<RequestMemory::Account> memory_;  // null: nothing is counted
  std::size_t first_bytes_ = 0;                     // the request, which the user works on until it lets go
  std::size_t unfinished_bytes_ = 0;                // in the reader
  base::Handle message_timeout_;
  bool is_timing_message_ = false;
  std::shared_ptr<Reservation> arriving_;  // for the message in the reader; null if that needs none
  std::shared_ptr<Reservation> request_;   // for the first message, until it is answered
  std::size_t unrenewed_ = 0;              // window that is kept back while `arriving_` waits

  bool ended_ = false;
  std::unique_ptr<CallMeter> meter_;  // null: not counted
  std::optional<base::SteadyTime> deadline_at_;
  base::Handle deadline_;
};

// What users hold.
std::unique_ptr<base::Stream> MakeStream(std::shared_ptr<StreamCore> core);

}  // namespace grapevine::rpc
