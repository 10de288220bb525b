// The channel participation API, which osnadmin speaks (docs/protocol/ordering.md#channel-participation-api).
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/executor.h"
#include "base/http.h"
#include "ordering/ordering_service.h"

namespace grapevine::ordering {

// The API belongs to the service's executor. It authorises nobody: that is the business of the server's TLS.
class Participation {
 public:
  using Respond = std::move_only_function<void(base::HttpResponse)>;

  // Both must outlive it.
  Participation(base::Executor& executor, OrderingService& service) : executor_(executor), service_(service) {}

  // `respond` runs once, as an event of its own, unless the handle or this object is destroyed before. A change that
  // has been asked for goes on all the same.
  base::Handle Serve(const base::HttpRequest& request, Respond respond);

 private:
  base::Handle Route(const base::HttpRequest& request, Respond respond);
  void ServeChannels(const base::HttpRequest& request, Respond respond);
  void ServeChannel(const base::HttpRequest& request, const std::string& channel, Respond respond);
  base::Handle ServeBlock(const std::string& channel, std::string_view which, Respond respond);
  void Join(const base::HttpRequest& request, Respond respond);
  void Update(const base::HttpRequest& request, Respond respond);
  base::HttpResponse List() const;
  base::HttpResponse Describe(const std::string& channel, bool is_created) const;

  base::Executor& executor_;
  OrderingService& service_;
  base::Lifetime lifetime_;
};

}  // namespace grapevine::ordering
