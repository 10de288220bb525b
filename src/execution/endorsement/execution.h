// What a peer did with one proposal for an application's chaincode. It is recorded only for an observer, which only a
// development network has: it holds ledger contents and private data.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "chaincode/chaincode_stream.h"
#include "endorsement/endorsement_payload.h"
#include "endorsement/rich_query.h"

namespace grapevine::endorsement {

// An execution records no further exchange once it has this size.
inline constexpr std::size_t kMaxRecordedBytes = std::size_t{32} << 20;

// One request of a chaincode, and the peer's answer.
struct Exchange {
  std::string chaincode;  // the one that asks: the proposal's, or one that it has called
  chaincode::Message request;
  std::optional<base::Result<std::string>> answer{};  // nothing: the transaction ended first
  std::shared_ptr<const QueryReport> query{};         // null unless the request has begun a rich query
};

struct Execution {
  std::vector<Exchange> exchanges{};  // in the order of the requests
  std::size_t bytes = 0;              // the size of the exchanges
  bool is_cut = false;                // exchanges are missing at the end
  Outcome outcome{};                  // without the results, which are in the payload
  std::string payload{};              // what the peer has signed; empty if it has not endorsed
  std::string error{};                // empty if the peer has endorsed

  std::vector<std::string> missing_index{};  // the fields by which a rich query has sorted without an index
  std::size_t reached_query_limit = 0;       // the total limit of rows, if a query has failed at it
};

// One executor, the endorser's.
class ExecutionObserver {
 public:
  using Ended = std::move_only_function<void(std::shared_ptr<const Execution>)>;

  virtual ~ExecutionObserver() = default;
  // Is called with a serialised protos.SignedProposal that has not been checked yet. The result is called once, just
  // before the peer answers or when the caller gives up. Neither call may use the endorser.
  virtual Ended Begin(const base::Bytes& signed_proposal) = 0;
  // May add to the message of a response without endorsement before the client gets it.
  virtual void AmendRefusal(std::string& /*message*/) const {}
};

}  // namespace grapevine::endorsement
