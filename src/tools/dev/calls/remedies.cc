#include "dev/calls/remedies.h"

#include <fmt/format.h>

#include <array>

#include "base/error_texts.h"
#include "dev/calls/shown_text.h"
#include "dev/dev_keys.h"

namespace grapevine::tools {

namespace {

constexpr std::size_t kShownErrorBytes = 1000;

// An error has the remedy if it contains both parts.
struct KnownError {
  std::string_view part;
  std::string_view other_part;
  std::string_view remedy;
};

constexpr std::string_view kDefineCollection =
    "define the collection in collections_config.json in the chaincode's folder, or name a file with --collections; "
    "if the network has warned that it keeps earlier collections, start it with --fresh";
constexpr std::string_view kAddChaincode =
    "check the chaincode's name and channel, or start the network with --chaincode NAME[@CHANNEL]=PATH";
constexpr std::string_view kAddChannel = "check the channel's name, or start the network with --channel NAME";
constexpr std::string_view kAddOrganization =
    "check the MSP id, or start the network with --org MSPID for each organisation, or with --orgs NUMBER";
constexpr std::string_view kAddEndorsers = "let more organisations endorse";
constexpr std::string_view kChangePolicy = "let more organisations endorse, or start the network with another --policy";
constexpr std::string_view kAskMembers =
    "only members of the collection have the value, so let their peers execute it (`chaincode query --org`, "
    "`chaincode invoke --endorser`); a network from --state, or a fork without --private, has only the hashes";
constexpr std::string_view kHasOnlyHashes =
    "a network from --state, or a fork without --private, has only the hashes of earlier private values";
constexpr std::string_view kUseDebugger =
    "look for an endless loop, or a wait that never ends; with --debug NAME a transaction may take a day";

// The first entry that fits counts. The test SourceTree.WritesThePhrasesThatItLooksFor finds each part's writer.
constexpr std::array kKnownErrors = std::to_array<KnownError>({
    {"ENDORSEMENT_POLICY_FAILURE: the policy of chaincode _lifecycle ", "", kAddEndorsers},
    {"ENDORSEMENT_POLICY_FAILURE: the policy of chaincode ", "", kChangePolicy},
    {"ENDORSEMENT_POLICY_FAILURE: the policy of collection _implicit_org_", "",
     "let the collection's organisation endorse"},
    {"ENDORSEMENT_POLICY_FAILURE: the policy of collection ", "",
     "let more organisations endorse, or change the collection's endorsementPolicy"},
    {"ENDORSEMENT_POLICY_FAILURE: the policy of key ", " is changed by an earlier transaction",
     "submit it again, so that the key's new policy applies"},
    {"ENDORSEMENT_POLICY_FAILURE: the policy of key ", "",
     "let the organisations of the key's policy endorse; the chaincode has set it, and it replaces all others"},
    {"ENDORSEMENT_POLICY_FAILURE", "", kAddEndorsers},
    {"ExecuteQuery", "not supported for leveldb", "rich queries need a network that is started with --couchdb"},
    {"not defined in the collection config", "", kDefineCollection},
    {"collection ", " could not be found", kDefineCollection},
    {"tx creator does not have", "access permission on privatedata",
     "call as a user of a member of the collection (--org), or change the file of --collections"},
    {texts::kValueIsMissing, "", kAskMembers},
    {texts::kCollectionLacksValue, "", kHasOnlyHashes},
    {"did not match schema", " is required",
     R"(Go's contract API requires even a field with omitempty, unless it has the tag metadata:",optional")"},
    {"open ", ": no such file or directory",
     "on Fabric a chaincode has only the files of its package, and one in Go only what it embeds (//go:embed)"},
    {"does not require initialization but called as init", "", "start the network with --init-required NAME"},
    {"must call as init first", "",
     "make the first call with `grapevine chaincode invoke --init`, or start the network without --init-required"},
    {"is already initialized but called as init", "", "call it without --init, or begin a new chain with --fresh"},
    {"has been successfully defined on channel", "", kAddChaincode},
    {"failed to get chaincode container info", "", kAddChaincode},
    {"no peers available to evaluate chaincode", "", kAddChaincode},
    {"no peer in channel", "has chaincode", kAddChaincode},
    {"channel '", "' is not served by this peer", kAddChannel},
    {"channel '", "' not found", kAddChannel},
    {"refused discovery", "the peer is not in that channel", kAddChannel},
    {"failed constructing descriptor", "' is not defined", kAddChaincode},
    {"failed constructing descriptor", "' has no collection '", kDefineCollection},
    {"Failed to get policy manager for channel", "", kAddChannel},
    {"has no chain to a root certificate", "", std::string_view(kOtherKeysRemedy).substr(2)},
    {"MSP '", "' is not defined on the channel", kAddOrganization},
    {"the MSP ids of the channel are", "", kAddOrganization},
    {texts::kNoEndorsers, "", kAddOrganization},
    {"no combination of peers can be derived", "", kChangePolicy},
    {"failed constructing descriptor", "", kChangePolicy},
    {"channel application capability of", "is required",
     "raise the capability in the `configtx` of grapevine-dev.yaml, and begin a new chain with --fresh"},
    {"ttribute '", "' was not found", "`grapevine dev user add NAME --attr NAME=VALUE` makes a user with attributes"},
    {texts::kExecutionTimeout, "", kUseDebugger},
    {"the call was given up after", "", kUseDebugger},
});

}  // namespace

std::string_view FindRemedy(std::string_view error) {
  for (const KnownError& known : kKnownErrors) {
    if (error.contains(known.part) && error.contains(known.other_part)) return known.remedy;
  }
  return {};
}

bool IsAboutUnknownChannel(std::string_view error) { return FindRemedy(error) == kAddChannel; }
bool IsAboutUnknownChaincode(std::string_view error) { return FindRemedy(error) == kAddChaincode; }
bool IsAboutMissingValue(std::string_view error) {
  return FindRemedy(error) == kAskMembers || FindRemedy(error) == kHasOnlyHashes;
}

std::string ShownError(std::string_view error, std::string_view transaction_id) {
  const std::array<std::string, 4> prefixes = {texts::kSimulationFailed, fmt::format("{}: ", texts::kChaincodeFailed),
                                               fmt::format("{}{}: ", texts::kExecutionFailed, transaction_id),
                                               fmt::format("{}: ", texts::kSendingFailed)};
  for (const std::string& prefix : prefixes) {
    if (error.starts_with(prefix)) error.remove_prefix(prefix.size());
  }
  std::string shown = ShownValue(error, kShownErrorBytes);
  const std::string id = fmt::format("{}: {}: ", texts::kTransactionId, transaction_id);
  if (const std::size_t position = shown.find(id); position != std::string::npos) shown.erase(position, id.size());
  return shown;
}

}  // namespace grapevine::tools
