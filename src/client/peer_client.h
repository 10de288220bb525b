// A user's connection to a peer, a node or Fabric's: signs proposals, and submits transactions through its gateway.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "client/client_connection.h"
#include "client/client_user.h"
#include "config/configuration.h"

namespace grapevine::app {

// Where the peer is, and which user calls it. The comments name the variables of Fabric's command line.
struct ClientProfile {
  std::string address;                 // CORE_PEER_ADDRESS
  std::string msp_id;                  // CORE_PEER_LOCALMSPID
  std::string msp_folder;              // CORE_PEER_MSPCONFIGPATH
  std::string tls_root_file;           // CORE_PEER_TLS_ROOTCERT_FILE; empty: the peer has no TLS
  std::string tls_certificate_file{};  // CORE_PEER_TLS_CLIENTCERT_FILE; empty: the client shows none
  std::string tls_key_file{};          // CORE_PEER_TLS_CLIENTKEY_FILE
  std::string server_name{};           // CORE_PEER_TLS_SERVERHOSTOVERRIDE
  // The token of CORE_PEER_BCCSP_PKCS11_... has those of the user's keys that are not in files.
  std::optional<config::Pkcs11Keys> token{};
};

struct SubmittedTransaction {
  std::string id;
  std::string result;  // what the chaincode has returned
};

struct CommittedTransaction {
  std::string id;
  std::uint64_t block = 0;
  int code = 0;        // validation code; 0: valid
  std::string result;  // what the chaincode has returned
};

// All calls block while they run the waiter's loop. Errors have the words of the peer, and of each endorser that
// failed.
class PeerClient {
 public:
  // A call may take this long: installing builds, and a developer may hold a chaincode in a debugger.
  static constexpr base::Duration kCallTimeout = std::chrono::minutes(10);

  // Reads the user's files and connects. `waiter` and `workers` must outlive the client.
  static base::Result<std::unique_ptr<PeerClient>> Connect(Waiter& waiter, base::Workers& workers,
                                                           const ClientProfile& profile);

  // Asks this very peer, and returns the payload of the chaincode's answer. kNotFound: its status was 404.
  base::Result<std::string> Propose(const ChaincodeRequest& request);
  // Lets the gateway choose the peer that answers.
  base::Result<std::string> Evaluate(const ChaincodeRequest& request);
  // Has the request endorsed and ordered, and waits until the peer has validated it. An invalid transaction is no
  // error. An error says so if the transaction may still be committed. `before_sending` gets the transaction's id.
  base::Result<CommittedTransaction> Submit(const ChaincodeRequest& request,
                                            const std::function<void(const std::string& id)>& before_sending = {});
  // Does as Submit does, but returns when the ordering service has accepted the transaction.
  base::Result<SubmittedTransaction> SubmitWithoutWaiting(
      const ChaincodeRequest& request, const std::function<void(const std::string& id)>& before_sending = {});
  // Returns the validation code of a transaction in this peer's ledger, or nothing if it is not there.
  base::Result<std::optional<int>> FindOutcome(const std::string& channel, const std::string& id);

  const ClientProfile& profile() const { return profile_; }

 private:
  PeerClient(ClientProfile profile, ClientUser user, std::unique_ptr<ClientConnection> connection);
  template <typename Response, typename Request>
  base::Result<Response> Call(const char* method, const Request& request);
  base::Result<void> Order(const std::string& channel, const std::string& id, common::Envelope transaction);

  const ClientProfile profile_;
  const ClientUser user_;
  const std::unique_ptr<ClientConnection> connection_;
};

}  // namespace grapevine::app
