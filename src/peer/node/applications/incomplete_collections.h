// Finds the collections of a channel whose queries are refused, so that /troubles can name them, and so that no block
// waits longer for their sake.
#pragma once

#include <chrono>
#include <set>
#include <string>

#include "base/environment.h"
#include "committer/committer.h"
#include "privatedata/private_data.h"

namespace grapevine::node {

// It borrows the private data and the committer. Use it on their executor. A check that fails changes nothing, because
// the stores report their own failures.
class IncompleteCollections {
 public:
  // A collection is named once two checks in a row have found it incomplete. They are this far apart.
  static constexpr base::Duration kCheckInterval = std::chrono::seconds(5);

  IncompleteCollections(base::Environment environment, privatedata::PrivateData& data,
                        const committer::Committer& committer, std::string channel);
  IncompleteCollections(const IncompleteCollections&) = delete;
  IncompleteCollections& operator=(const IncompleteCollections&) = delete;

  // Names the collections and the remedies. It is empty if there is no such collection.
  const std::string& trouble() const { return trouble_; }

 private:
  void CheckLater();
  void Check();
  void Report(std::set<privatestore::CollectionName> found);

  base::Environment environment_;
  privatedata::PrivateData& data_;
  const committer::Committer& committer_;
  const std::string channel_;
  std::set<privatestore::CollectionName> found_;
  std::string trouble_;
  bool is_planned_ = false;
  base::Handle timer_;
  base::Handle job_;
  bool is_checking_ = false;
  base::Handle changes_;
};

}  // namespace grapevine::node
