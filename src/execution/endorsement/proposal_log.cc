#include "endorsement/proposal_log.h"

#include <algorithm>

#include "base/error_texts.h"
#include "base/log_event.h"
#include "endorsement/proposal.h"
#include "endorsement/system_chaincode.h"
#include "msp/certificate.h"
#include "msp/idemix/claims.h"
#include "msp/serialized_identity.h"

namespace grapevine::endorsement {

namespace {

constexpr char kEndorserLogger[] = "endorser";
constexpr std::size_t kMaxLoggedName = 250;

}  // namespace

std::string DescribeCreator(base::ByteView creator) {
  constexpr char kUnreadable[] = "an unreadable identity";
  if (creator.size() > msp::kMaxIdentitySize) return kUnreadable;
  const auto identity = msp::ParseSerializedIdentity(creator);
  if (!identity) return kUnreadable;
  const std::string organization = ShortenForLog(identity->msp_id, kMaxLoggedName);
  const auto certificate = msp::Certificate::FromPem(identity->id_bytes);
  if (!certificate) {
    const auto claims = msp::idemix::Claims::Read(identity->id_bytes);
    if (!claims) return fmt::format("{} of '{}'", kUnreadable, organization);
    return fmt::format("an anonymous {} of '{}' (OU '{}')", claims->role_name(), organization,
                       ShortenForLog(claims->unit, kMaxLoggedName));
  }
  return fmt::format("'{}' of '{}' (serial {})", ShortenForLog((*certificate)->subject_text(), kMaxLoggedName),
                     organization, ShortenForLog((*certificate)->serial(), kMaxLoggedName));
}

std::string ShortenForLog(std::string_view text, std::size_t max_bytes) {
  if (text.size() <= max_bytes) return std::string(text);
  return fmt::format("{}... ({} bytes)", text.substr(0, max_bytes), text.size());
}

std::string ErrorForLog(const base::Logger& log, std::string_view error) {
  // Endorsers and gateways, also Fabric's, put one of these texts before the chaincode's.
  const std::size_t begin = std::min(error.find(texts::kChaincodeFailed), error.find(texts::kChaincodeResponse));
  const std::size_t separator = error.find_first_of(":,", begin);
  if (separator == std::string_view::npos || log.Enabled(base::LogLevel::kDebug)) return ShortenForLog(error);
  const std::size_t end = std::min(separator + 2, error.size());
  return fmt::format("{}a message of {} bytes", ShortenForLog(error.substr(0, end)), error.size() - end);
}

std::string DescribeProposal(base::ByteView signed_proposal) {
  const ProposalTarget target = TargetOf(signed_proposal);
  return fmt::format("proposal [{}] for chaincode '{}' in channel '{}' by {}",
                     ShortenForLog(TransactionIdOf(signed_proposal), kMaxLoggedName),
                     ShortenForLog(target.chaincode, kMaxLoggedName), ShortenForLog(target.channel, kMaxLoggedName),
                     DescribeCreator(target.creator));
}

base::Logger WithProposal(const base::Logger& log, base::ByteView signed_proposal) {
  const base::Logger named = log.With("channel", ShortenForLog(ChannelOf(signed_proposal), kMaxLoggedName))
                                 .With("txID", ShortenForLog(TransactionIdOf(signed_proposal), kMaxLoggedName));
  return IsSystemChaincode(TargetOf(signed_proposal).chaincode) ? named
                                                                : named.With(base::kEventField, base::kCallEvent);
}

void LogRefusal(const base::Logger& log, base::ByteView signed_proposal, std::string_view reason, bool is_observed) {
  const bool is_call = is_observed && !IsSystemChaincode(TargetOf(signed_proposal).chaincode);
  WithProposal(log.Renamed(kEndorserLogger), signed_proposal)
      .With(base::kEventField, is_call ? base::kCallEvent : base::kRefusalEvent)
      .Warn("refused {}: {}", LoggedProposal{signed_proposal}, ShortenForLog(reason));
}

void LogFailure(const base::Logger& log, base::ByteView signed_proposal, std::string_view reason) {
  const base::Logger endorser = WithProposal(log.Renamed(kEndorserLogger), signed_proposal);
  endorser.Warn("failed to endorse {}: {}", LoggedProposal{signed_proposal}, ErrorForLog(endorser, reason));
}

void LogChaincodeError(const base::Logger& log, base::ByteView signed_proposal, int status, std::string_view message) {
  const base::Logger endorser = WithProposal(log.Renamed(kEndorserLogger), signed_proposal);
  // Chaincodes often quote private data in their errors. The texts of system chaincodes are the peer's own.
  const bool shows_text =
      endorser.Enabled(base::LogLevel::kDebug) || IsSystemChaincode(TargetOf(signed_proposal).chaincode);
  endorser.Info("the chaincode answered {} with status {}: {}", LoggedProposal{signed_proposal}, status,
                shows_text ? ShortenForLog(message) : fmt::format("a message of {} bytes", message.size()));
}

}  // namespace grapevine::endorsement
