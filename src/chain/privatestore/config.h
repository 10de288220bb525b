// Settings and bounds of private data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/executor.h"
#include "base/settings.h"

namespace grapevine::privatestore {

// Keys of peer.gossip.pvtData, unless another key is named.
struct PrivateDataConfig {
  // Applications see a block without its private data after this time. 0 implies `waits_one_round`.
  base::Duration pull_retry_threshold = std::chrono::minutes(1);
  // Uncommitted sets are kept while the ledger grows by so many blocks.
  std::uint64_t transient_store_blocks = 20000;
  // An endorsement waits so long for other peers to have a set.
  base::Duration push_ack_timeout = std::chrono::seconds(3);
  // A block waits only for one round of asking for a set whose blockToLive is at most this.
  std::uint64_t btl_pull_margin_blocks = 0;
  std::uint64_t reconcile_batch_blocks = 10;                          // no effect
  base::Duration reconcile_sleep_interval = std::chrono::minutes(1);  // no effect
  // What is missing is asked for until it is here; else only for `pull_retry_threshold`, and 0 is not at all.
  bool reconciliation_enabled = true;
  // Listeners wait only for one round of asking for the set of an invalid transaction, even while a member is
  // unreachable.
  bool skip_pulling_invalid_transactions = false;
  // The endorser gives these counts to the implicit collections of the peer's organisation.
  std::uint64_t implicit_required_peers = 0;
  std::uint64_t implicit_max_peers = 1;
  // ledger.pvtdataStore.purgedKeyAuditLogging: the log names each purged key, instead of its hash.
  bool logs_purged_keys = false;
  // grapevine.privateData.eraseExpiredWithin: expired values leave the disk within about this time.
  base::Duration erase_expired_within = std::chrono::hours(1);
  // grapevine.privateData.incompleteQueries: with `answer`, every missing value counts as an accepted loss.
  std::string incomplete_queries = "refuse";
  // A block waits only for one short round of asking. It has no key: a development network sets it.
  bool waits_one_round = false;

  friend bool operator==(const PrivateDataConfig&, const PrivateDataConfig&) = default;
};

// Bounds without a key. What one sender may take of `max_bytes` and `max_waiting_bytes` is what is free then: nobody
// takes more than half, and there is always something left for the next one.
struct PrivateDataLimits {
  std::size_t max_set_bytes = 100UL << 20;    // one set with its names and configuration; what gRPC lets through
  std::size_t max_name_bytes = 4096;          // transaction id, chaincode and collection together
  std::size_t max_config_bytes = 1UL << 20;   // the largest collection configuration
  std::uint64_t max_bytes = 64ULL << 30;      // kept for one channel
  std::size_t max_waiting_bytes = 1UL << 30;  // received and not durable yet
  std::size_t max_group_bytes = 16UL << 20;   // written together, but at least one set
  std::size_t max_purged = 1000;              // sets removed at a time
  std::size_t max_digests = 100'000;          // per request; the first ones are answered
  std::size_t max_blocks = 500;               // blocks named per request; the first ones are answered
  std::size_t max_requests = 1000;            // requests that wait for an answer
  std::size_t max_requests_per_peer = 50;     // waiting requests per peer
  std::size_t max_answers = 4;                // being read at a time, for all peers
  std::size_t max_answers_per_peer = 2;       // being read or on their way to one peer
  std::size_t max_answer_bytes = base::AnswerBytes();  // per response, but at least one set is sent
  std::size_t max_unsent_bytes = 256UL << 20;          // responses on their way; the larger ones become shorter
  std::size_t max_gathered_blocks = 5;                 // blocks that one job gathers, while pushes wait

  std::size_t max_snapshot_keys = 1000;  // keys of a snapshot's state that one job looks at

  // Asking others for missing sets.
  std::size_t max_wanted = 10'000;                                // at a time
  std::size_t max_asked_peers = 8;                                // at a time; each has one request
  std::size_t first_request_sets = 16;                            // asked of a peer that has not answered yet
  std::size_t max_request_sets = 1000;                            // asked of one that answers quickly
  std::size_t good_answer_bytes = 16UL << 20;                     // after a larger answer a peer is asked for less
  std::size_t max_unchecked_bytes = 256UL << 20;                  // answers not checked yet; beyond it no peer is asked
  std::size_t max_variants = 100;                                 // per set in one answer; the first ones are looked at
  base::Duration request_timeout = std::chrono::seconds(1);       // of silence; then others are asked
  base::Duration late_answer_timeout = std::chrono::seconds(10);  // after that, then nothing more is expected

  // Uncommitted sets of this age make room for new ones of a client, organisation or sender that has its share.
  base::Duration abandoned_after = std::chrono::hours(24);

  std::size_t first_sets_in_flight = 4;        // asked of all peers together while the size of sets is unknown
  std::size_t max_carried_bytes = 64UL << 20;  // sets from state responses that wait for their blocks
  std::size_t max_missing =
      200'000;  // So many sets wait one by one. One record stands for all further ones of a block.
};

}  // namespace grapevine::privatestore
