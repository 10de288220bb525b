// A user's connection to a Grapevine or Fabric peer. It signs proposals, and submits transactions through the peer's
// gateway.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/client_connection.h"
#include "client/client_user.h"
#include "config/configuration.h"

namespace grapevine::tools {

// Where the peer is, and which user calls it. The comments name the variables of Fabric's command line.
struct ClientProfile {
  std::string address;                 // CORE_PEER_ADDRESS
  std::string msp_id;                  // CORE_PEER_LOCALMSPID
  std::string msp_folder;              // CORE_PEER_MSPCONFIGPATH
  std::string tls_root_file;           // CORE_PEER_TLS_ROOTCERT_FILE
  std::string tls_certificate_file{};  // CORE_PEER_TLS_CLIENTCERT_FILE; empty: the client shows none
  std::string tls_key_file{};          // CORE_PEER_TLS_CLIENTKEY_FILE
  std::string server_name{};           // CORE_PEER_TLS_SERVERHOSTOVERRIDE
  // The token of CORE_PEER_BCCSP_PKCS11_... holds those of the user's keys that are not in files.
  std::optional<config::Pkcs11Keys> token{};
  std::string tls_root_pem{};  // A connection profile may have the certificates in place of a file.

  bool has_tls() const { return !tls_root_file.empty() || !tls_root_pem.empty(); }
};

struct SubmittedTransaction {
  std::string id;
  std::string result;  // what the chaincode has returned
};

struct CommittedTransaction {
  std::string id;
  std::uint64_t block = 0;
  int code = 0;        // the validation code; 0 means valid
  std::string result;  // what the chaincode has returned
};

struct DiscoveredPeer {
  std::string msp_id;
  std::string endpoint;  // It is empty if the peer announces no external endpoint.
  std::uint64_t height = 0;
  std::string identity{};                           // serialised
  std::map<std::string, std::string> chaincodes{};  // the sequences that it executes, by name

  auto operator<=>(const DiscoveredPeer&) const = default;
};

// Returns the MSP ids of the endorsers that a gateway's status reports as failed or as not found.
std::set<std::string> FailedOrganizations(const base::Status& status);

// Call Connect, then any of the other methods. The caller owns the client and uses it on the thread of the Waiter.
// Every call blocks, and runs the waiter's event loop meanwhile. An error quotes the peer's message, and that of each
// endorser that failed.
class PeerClient {
 public:
  // A call may take this long, because installing a chaincode builds it, and a developer may pause one in a debugger.
  static constexpr base::Duration kCallTimeout = std::chrono::minutes(10);

  // Reads the user's files and connects. `waiter` and `workers` must outlive the client.
  static base::Result<std::unique_ptr<PeerClient>> Connect(Waiter& waiter, base::Workers& workers,
                                                           const ClientProfile& profile);

  // Sends the proposal directly to this peer, and returns the payload of the chaincode's response. An error status
  // gives kNotFound if it is 404, and kInvalid otherwise.
  base::Result<std::string> Propose(const ChaincodeRequest& request);
  // Evaluates the request through the gateway, which chooses the peer that answers.
  base::Result<std::string> Evaluate(const ChaincodeRequest& request);
  // Has the request endorsed and ordered, and waits until the peer has validated it. An invalid transaction is not an
  // error; check its code. If the transaction may still be committed after an error, the error says so.
  // `before_sending` gets the transaction's id before it is sent for ordering.
  base::Result<CommittedTransaction> Submit(const ChaincodeRequest& request,
                                            const std::function<void(const std::string& id)>& before_sending = {});
  // Works like Submit, but returns as soon as the ordering service has accepted the transaction.
  base::Result<SubmittedTransaction> SubmitWithoutWaiting(
      const ChaincodeRequest& request, const std::function<void(const std::string& id)>& before_sending = {});
  // Returns the validation code of a transaction in this peer's ledger, or nullopt if it is not there.
  base::Result<std::optional<int>> FindOutcome(const std::string& channel, const std::string& id);
  // Returns the live peers of a channel that this peer's discovery service shows to the user, sorted.
  base::Result<std::vector<DiscoveredPeer>> DiscoverPeers(const std::string& channel);

  // Returns the transaction id of the last request for the gateway, even if that has failed.
  const std::string& last_id() const { return last_id_; }
  // Returns the gateway's status for the last request to evaluate, to endorse, or for a commit status.
  const base::Status& last_status() const { return last_status_; }
  // Returns the serialised identity that has signed the last answer to Propose; answers without a channel have none.
  const std::string& last_endorser() const { return last_endorser_; }
  const ClientProfile& profile() const { return profile_; }
  const ClientUser& user() const { return user_; }
  ClientConnection& connection() { return *connection_; }

 private:
  PeerClient(base::Workers& workers, ClientProfile profile, ClientUser user,
             std::unique_ptr<ClientConnection> connection);
  template <typename Response, typename Request>
  base::Result<Response> Call(const char* method, const Request& request);
  base::Result<void> Order(const std::string& channel, const std::string& id, common::Envelope transaction);

  base::Workers& workers_;
  const ClientProfile profile_;
  const ClientUser user_;
  const std::unique_ptr<ClientConnection> connection_;
  std::string last_id_;
  base::Status last_status_;
  std::string last_endorser_;
};

}  // namespace grapevine::tools
