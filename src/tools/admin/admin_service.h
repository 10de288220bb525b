// Serves the admin socket of a running node (admin_protocol.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <stop_token>
#include <string>
#include <vector>

#include "admin/transaction_feed.h"
#include "base/io_loop.h"
#include "base/transport.h"
#include "runtime/real_peer.h"

namespace grapevine::rpc {
class GrpcServer;
}

namespace grapevine::tools {

class StalledSiblings;

// One executor, the loop's; destroying it ends it. The operating system controls access: only the node's user and root
// can connect.
class AdminService {
 public:
  // Listens at `socket`, an absolute path. `loop` and `peer` are borrowed and must outlive it. `version`: of the
  // program.
  static base::Result<std::unique_ptr<AdminService>> Listen(base::IoLoop& loop, runtime::RealPeer& peer,
                                                            const std::string& socket, std::string version);
  // What became of the last attempt to take up renewed files: the status tells of a failure until one succeeds.
  void SetRenewal(const base::Result<void>& taken);
  // Adds the warnings of `siblings` to the status. It is borrowed and must outlive this service.
  void ShowStalled(const StalledSiblings& siblings) { stalled_ = &siblings; }
  ~AdminService();
  AdminService(const AdminService&) = delete;
  AdminService& operator=(const AdminService&) = delete;

 private:
  using CallPtr = std::shared_ptr<base::UnaryCall>;

  AdminService(base::IoLoop& loop, runtime::RealPeer& peer, std::string version,
               std::unique_ptr<rpc::GrpcServer> server);
  void Serve(const char* method, void (AdminService::*handler)(const CallPtr& call));
  void Status(const CallPtr& call);
  void Channels(const CallPtr& call);
  void GetInfo(const CallPtr& call);
  void Join(const CallPtr& call);
  void JoinBySnapshot(const CallPtr& call);
  runtime::Peer::Joined AnswerJoined(const CallPtr& call, bool is_snapshot);
  void Leave(const CallPtr& call);
  void DismissDispute(const CallPtr& call);
  void Fetch(const CallPtr& call);
  void Peers(const CallPtr& call);
  void Transaction(const CallPtr& call);
  void State(const CallPtr& call);
  void Keys(const CallPtr& call);
  void Query(const CallPtr& call);
  void PrivateData(const CallPtr& call);
  void PrivateLoss(const CallPtr& call);
  void AcceptLoss(const CallPtr& call);
  void Snapshot(const CallPtr& call);
  void Relay(const CallPtr& call);
  // Reads a block of a channel that the peer is in, for `use`; at most kMaxReads at a time.
  void Read(const CallPtr& call, const std::string& channel, std::uint64_t number,
            std::move_only_function<void(const base::Bytes& block)> use);
  // Answers with what `describe` finds, as a job, in what is validated of the channel; likewise.
  using Describe = std::move_only_function<base::Result<nlohmann::json>(const committer::ValidatedBlocks& blocks)>;
  void AnswerFromState(const CallPtr& call, const std::string& channel, Describe describe);

  runtime::RealPeer& peer_;
  std::string version_;
  std::string renewal_failure_;  // empty: none
  std::unique_ptr<rpc::GrpcServer> server_;
  TransactionFeed feed_;
  std::vector<base::Handle> served_;
  std::map<std::uint64_t, base::Handle> reads_;
  std::uint64_t next_read_ = 0;
  std::stop_source stop_;  // cancels long jobs, so that shutdown need not wait for them
  const StalledSiblings* stalled_ = nullptr;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::tools
