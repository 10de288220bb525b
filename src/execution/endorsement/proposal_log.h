// What the log says about proposals that are not endorsed.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/log.h"

namespace grapevine::endorsement {

// Names the transaction, channel, chaincode and creator that a serialised protos.SignedProposal claims. The bytes may
// be anything, and the length of the text is bounded.
std::string DescribeProposal(base::ByteView signed_proposal);

// Names a serialised msp.SerializedIdentity in the same way.
std::string DescribeCreator(base::ByteView creator);

// An argument for a log line. The proposal is taken apart only if the line is written.
struct LoggedProposal {
  base::ByteView signed_proposal;
};

// Returns `log` with the fields `channel` and `txID` that a serialised protos.SignedProposal claims. Unless
// it is for a system chaincode, the lines have the event base::kCallEvent.
base::Logger WithProposal(const base::Logger& log, base::ByteView signed_proposal);

// Each function writes one line with the logger `endorser`. The log rations each kind of line by itself.
// The peer has not run the proposal. `is_observed` is false if it was turned away before an observer could see it.
void LogRefusal(const base::Logger& log, base::ByteView signed_proposal, std::string_view reason,
                bool is_observed = true);
// The peer has accepted the proposal and could not finish it.
void LogFailure(const base::Logger& log, base::ByteView signed_proposal, std::string_view reason);
// The chaincode has answered with an error status, which is part of its normal work.
void LogChaincodeError(const base::Logger& log, base::ByteView signed_proposal, int status, std::string_view message);

// Shortens an error for a line of `log`. Chaincodes often quote private data in their errors, so the part that a
// chaincode wrote is left out unless that logger writes debug lines.
std::string ErrorForLog(const base::Logger& log, std::string_view error);

// Cuts a text that a remote party wrote to a length that suits a log line.
std::string ShortenForLog(std::string_view text, std::size_t max_bytes = 1000);

}  // namespace grapevine::endorsement

template <>
struct fmt::formatter<grapevine::endorsement::LoggedProposal> : fmt::formatter<std::string> {
  auto format(const grapevine::endorsement::LoggedProposal& proposal, fmt::format_context& context) const {
    return fmt::formatter<std::string>::format(grapevine::endorsement::DescribeProposal(proposal.signed_proposal),
                                               context);
  }
};
