#include "rpc/request_budget.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace grapevine::rpc {

RequestBudget::RequestBudget(base::Executor& executor, RequestBudgetOptions options)
    : executor_(executor),
      options_(std::move(options)),
      queue_(executor, {.new_work = options_.bytes / 2,
                        .continuing_work = options_.bytes / 4 * 3,
                        .idle_client = options_.bytes,
                        .idle_host = options_.bytes}) {}

base::Status RequestBudget::Check(std::size_t message_bytes) const {
  const std::size_t largest = std::max(options_.bytes, options_.max_message_bytes);
  if (message_bytes <= largest) return {};
  return {.code = base::StatusCode::kResourceExhausted,
          .message = fmt::format("a message of {} bytes does not fit into the server's {} bytes for requests: {}",
                                 message_bytes, largest, options_.advice),
          .details = {}};
}

Reservation::Reservation(RequestBudget& budget, const base::ClientPath& client, const std::string& method,
                         std::size_t bytes, base::Task granted)
    : executor_(budget.executor_),
      share_(budget.queue_, client,
             std::ranges::count(budget.options_.continuing_methods, method) > 0 ? base::FairQueue::Kind::kContinuing
                                                                                : base::FairQueue::Kind::kNew) {
  if (share_.Request(bytes)) {
    WatchArrival();
    return;
  }
  share_.OnGranted([this, granted = std::move(granted)]() mutable {
    WatchArrival();
    granted();
  });
}

void Reservation::WatchArrival() {
  patience_ =
      executor_.After(RequestBudget::kPatience, [this] { share_.delays_others() ? share_.Hold(0) : WatchArrival(); });
}

}  // namespace grapevine::rpc
