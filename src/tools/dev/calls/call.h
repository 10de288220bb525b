// One call of a chaincode in a development network, and its forms for the terminal and the page.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/executor.h"
#include "dev/calls/differences.h"
#include "endorsement/execution.h"
#include "endorsement/proposal.h"

namespace grapevine::tools {

// A client that sends its proposal straight to the peers does not say whether it will submit the result.
enum class CallKind : std::uint8_t { kQuery, kSubmit, kProposal };
// A call runs, and is then answered if it is a query, or else endorsed, submitted, and valid or invalid. It can fail
// before its block. The gateway's success and a block overrule a failure at one peer. A restore undoes its block.
enum class CallState : std::uint8_t { kRunning, kAnswered, kEndorsed, kSubmitted, kFailed, kValid, kInvalid, kUndone };

// The terminal and the page give these names to the two executions that --check compares.
inline constexpr char kFirstExecutionName[] = "at the peer";
inline constexpr char kCheckExecutionName[] = "new process";

// The web UI gives this transient key to its own proposals for a contract's metadata, and they are not logged.
inline constexpr char kUnloggedCallKey[] = "~grapevine-dev-reads-metadata";

// The texts are printable, and their length is bounded.
struct LoggedCall {
  // One execution at one peer.
  struct Attempt {
    std::string peer;
    std::optional<bool> has_succeeded{};  // nothing: it runs
    std::string late_request{};           // the first one that came after the chaincode had ended the transaction
    std::string output{};                 // the last lines that the chaincode has written meanwhile
  };

  std::uint64_t number = 0;
  std::uint64_t revision = 0;  // of the log, when the call last changed
  CallKind kind = CallKind::kProposal;
  CallState state = CallState::kRunning;
  base::WallTime time{};
  base::SteadyTime began{};
  base::Duration duration{};  // until the last execution ended
  std::string id{};
  std::string channel{};
  std::string chaincode{};
  std::string function{};
  std::string creator{};
  std::vector<std::string> arguments{};  // the first ones, shortened
  std::size_t argument_count = 0;
  std::vector<Attempt> attempts{};
  std::string error{};
  std::string remedy{};
  std::string panic{};  // the first line of one in Go
  std::vector<std::string> warnings{};
  std::optional<std::uint64_t> block{};
  std::string peer{};        // whose execution is kept
  std::string other_peer{};  // whose execution differs from that one
  Differences differences{};
  Differences checked{};    // what a new process of --check did differently
  bool is_notable = false;  // The terminal has shown a failure or a warning with its id.
  std::size_t retainers = 0;
  bool is_at_gateway = false;  // a gateway works on it
  bool has_late_warning = false;

  // The log drops these two when it needs the memory. The proposal is also null if it is malformed.
  std::shared_ptr<const endorsement::Proposal> proposal{};
  std::shared_ptr<const endorsement::Execution> execution{};
  std::size_t bytes = 0;
  bool are_details_dropped = false;
  std::string response{};  // It is set when the details are dropped.

  // These outlast the details, so that a purge finds the calls that may show its value.
  std::set<std::size_t> private_keys{};  // the PrivateKeyDigest of each one that was read or written
  bool has_unknown_keys = false;         // It used more keys than are recorded.
  bool has_transient_data = false;
  bool has_stored_private_data = false;  // A peer has endorsed private writes.
  bool is_purged = false;
};

// Identifies a key of a collection by the SHA-256 that blocks have of it.
std::size_t PrivateKeyDigest(base::ByteView chaincode, base::ByteView collection, base::ByteView key_hash);
// Records which private keys an execution has used.
void NotePrivateKeys(LoggedCall& call, const endorsement::Execution& execution);
// Returns whether the call has used one of these keys, or has transient data whose key is unknown, as after a failure.
bool MayShowValueOf(const LoggedCall& call, const std::set<std::size_t>& keys);
// Removes everything that can quote a private value or transient data.
void PurgeDetails(LoggedCall& call);

// Frees the proposal, the execution and the output.
void DropDetails(LoggedCall& call);

// Takes the function and the arguments from a proposal.
void SetInput(LoggedCall& call, const endorsement::Proposal& proposal);

// Returns "ab12cd34  basic CreateAsset".
std::string CallTitle(const LoggedCall& call);
// Returns "[by User1@org1.example.com (Org1MSP); arguments 'asset7' 'blue'; read 'asset7']".
std::string CallBrief(const LoggedCall& call);
const char* KindName(CallKind kind);

// Returns {"number", "id", "channel", "time", "kind", "state", "creator", "chaincode", "function", "arguments",
// "peers", "milliseconds", "warnings"}, and if the call has them "block", "error", "remedy", "differences": [{"what",
// "first", "second"}], "differingPeers", "checkDifferences" (in the same form), "cause", "panic", "checking" and
// "notable".
nlohmann::json CallSummary(const LoggedCall& call);
// Adds longer "arguments", "transient" (names), "reads" and "writes": [{"place", "key", "text"}], "response", "event",
// "output", "queries": [{"index", "scan", "documentsRead"}], and "leftOut" (a number of rows),
// "detailsDropped" or "purged" if they apply.
nlohmann::json CallDetails(const LoggedCall& call);

}  // namespace grapevine::tools
