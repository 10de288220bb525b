// The members of a channel, listed once for all calls that begin together. Internal to the library.
#pragma once

#include <memory>
#include <vector>

#include "base/executor.h"
#include "base/handle.h"
#include "services/members.h"

namespace grapevine::services {

struct MemberList {
  Member self;  // without chaincodes while the others have not been told of it
  std::vector<Member> others;
};

// Keeps a list until the executor next runs its timers. One executor.
class RecentMembers {
 public:
  // Returns the kept list, or else that of `make`.
  template <typename Make>
  std::shared_ptr<const MemberList> Get(base::Executor& executor, const Make& make) {
    if (list_ != nullptr) return list_;
    list_ = std::make_shared<const MemberList>(make());
    expiry_ = executor.After({}, [this] { list_ = nullptr; });
    return list_;
  }

 private:
  std::shared_ptr<const MemberList> list_;
  base::Handle expiry_;
};

}  // namespace grapevine::services
