#include "base/fair_queue.h"

#include <algorithm>
#include <optional>

namespace grapevine::base {

struct FairQueue::State : std::enable_shared_from_this<State> {
  State(Executor& on, Limits bounds) : executor(on), limits(bounds) {}

  Node& RootOf(Kind kind) { return roots[static_cast<std::size_t>(kind)]; }
  std::size_t held() const { return roots[0].held + roots[1].held; }
  std::size_t waiting() const { return roots[0].waiting + roots[1].waiting; }

  Node& Join(const ClientPath& client, Kind kind) {
    const SteadyTime now = executor.Now();
    if (now >= next_sweep) {
      next_sweep = now + kClientMemory;
      for (Node& root : roots) ForgetIdle(root, now - kClientMemory);
    }
    Node* node = &RootOf(kind);
    for (const std::uint64_t key : client) {
      std::unique_ptr<Node>& child = node->children[key];
      if (child == nullptr) child = std::make_unique<Node>();
      child->parent = node;
      child->joined_at = now;
      ++child->shares;
      node = child.get();
    }
    if (++RootOf(kind).shares > node->shares) contended_until = now + 2 * kClientMemory;
    return *node;
  }

  static void ForgetIdle(Node& node, SteadyTime since) {
    std::erase_if(node.children,
                  [&](const auto& child) { return child.second->shares == 0 && child.second->joined_at <= since; });
    for (const auto& [key, child] : node.children) ForgetIdle(*child, since);
  }

  // A node gets no credit for the time in which it has asked for nothing.
  void GivePlace(Node& node) {
    node.charged = std::max(node.charged, node.parent->clock);
    node.place = {node.charged, ++arrivals};
    node.parent->queue.emplace(node.place, &node);
  }

  void Enqueue(Node& share) {
    for (Node* node = &share; node != nullptr; node = node->parent) {
      if (node->waiting++ == 0 && node->parent != nullptr) GivePlace(*node);
    }
  }

  static void Dequeue(Node& share) {
    for (Node* node = &share; node != nullptr; node = node->parent) {
      if (--node->waiting == 0 && node->parent != nullptr) node->parent->queue.erase(node->place);
    }
  }

  // Returns the share of this kind that is served next, or null if none waits.
  Share* Next(Kind kind) {
    Node* node = &RootOf(kind);
    while (!node->queue.empty()) node = node->queue.begin()->second;
    return node->share;
  }

  // Returns the higher limit of a client that holds nothing. A client competes at the highest level at which it has
  // siblings.
  std::optional<std::size_t> IdleLimitOf(const Share& share) const {
    const Node* competitor = share.node_.parent;
    const Node* host = competitor;
    for (const Node* node = competitor; node->parent != nullptr; node = node->parent) {
      if (node->parent->children.size() > 1) competitor = node;
      host = node;
    }
    if (host->held == 0) return limits.idle_host;
    if (competitor->held == 0) return limits.idle_client;
    return std::nullopt;
  }

  // New work may wait for continuing work at another peer, and may have grown beyond every limit. So continuing work
  // always has the difference between the two limits, or one request of any size.
  bool FitsReserve(Kind kind, std::size_t amount) {
    const std::size_t same_kind = RootOf(kind).held;
    if (kind == Kind::kNew) return held() == 0;
    return same_kind == 0 || same_kind + amount + limits.new_work <= limits.continuing_work;
  }

  bool Fits(const Share& share, std::size_t amount) {
    if (FitsReserve(share.kind_, amount)) return true;
    if (const auto limit = IdleLimitOf(share)) return held() + amount <= *limit;
    return held() + amount <= (share.kind_ == Kind::kContinuing ? limits.continuing_work : limits.new_work);
  }

  // A client that makes small calls one after the other is soon charged more than one whose large call waits. It would
  // then wait for room that it does not need.
  bool IsNextOrPasses(Share& share) {
    Share& next = *Next(share.kind_);
    return &next == &share ||
           (IdleLimitOf(share) && !IdleLimitOf(next) && share.amount_ <= next.amount_ / kPassingRatio);
  }

  // Does what Enqueue and Grant would do while no share waits, without their allocations.
  bool GrantAtOnce(Share& share, std::size_t amount) {
    if (!Fits(share, amount)) return false;
    for (Node* node = &share.node_; node->parent != nullptr; node = node->parent) {
      node->parent->clock = node->charged = std::max(node->charged, node->parent->clock);
    }
    share.Hold(amount);
    return true;
  }

  // Grants the request of a share that waits, if its limit allows that.
  bool Grant(Share& share) {
    const std::size_t amount = share.amount_;
    if (!Fits(share, amount)) return false;
    Dequeue(share.node_);
    share.Hold(amount);
    for (Node* node = &share.node_; node->parent != nullptr; node = node->parent) {
      node->parent->clock = std::max(node->parent->clock, node->place.first);
      if (node->waiting == 0) continue;
      node->parent->queue.erase(node->place);
      GivePlace(*node);
    }
    return true;
  }

  void ServeSoon() {
    if (waiting() == 0 || std::exchange(is_serving_soon, true)) return;
    executor.Post([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->Serve();
    });
  }

  void Serve() {
    is_serving_soon = false;
    for (const Kind kind : {Kind::kContinuing, Kind::kNew}) {
      for (Share* next = Next(kind); next != nullptr && Grant(*next); next = Next(kind)) {
        std::exchange(next->granted_, nullptr)();
      }
    }
  }

  Executor& executor;
  const Limits limits;
  std::array<Node, 2> roots;  // by kind
  SteadyTime contended_until = SteadyTime::min();
  std::uint64_t arrivals = 0;
  SteadyTime next_sweep = SteadyTime::min();
  bool is_serving_soon = false;
};

FairQueue::FairQueue(Executor& executor, Limits limits) : state_(std::make_shared<State>(executor, limits)) {}

std::size_t FairQueue::held() const { return state_->held(); }
std::size_t FairQueue::waiting() const { return state_->waiting(); }

FairQueue::Share::Share(FairQueue& queue, const ClientPath& client, Kind kind, std::uint32_t weight)
    : state_(queue.state_), kind_(kind), weight_(weight) {
  node_.parent = &state_->Join(client, kind);
  node_.share = this;
}

FairQueue::Share::~Share() {
  CancelRequest();
  Hold(0);
  for (Node* node = node_.parent; node != nullptr; node = node->parent) --node->shares;
}

bool FairQueue::Share::Request(std::size_t amount) {
  CancelRequest();
  Hold(0);
  if (state_->waiting() == 0 && state_->GrantAtOnce(*this, amount)) return true;
  amount_ = amount;
  state_->Enqueue(node_);
  // What has just become free belongs to continuing work, if that waits.
  const bool must_yield = kind_ == Kind::kNew && state_->is_serving_soon && state_->Next(Kind::kContinuing) != nullptr;
  if (must_yield || !state_->IsNextOrPasses(*this) || !state_->Grant(*this)) return false;
  state_->ServeSoon();  // The grant may have brought another share to the front.
  return true;
}

void FairQueue::Share::CancelRequest() {
  if (!is_waiting()) return;
  State::Dequeue(node_);
  state_->ServeSoon();
  granted_ = nullptr;
}

void FairQueue::Share::Hold(std::size_t amount) {
  const std::size_t before = node_.held;
  if (amount == before) return;
  for (Node* node = &node_; node != nullptr; node = node->parent) node->held = node->held - before + amount;
  amount > before ? Charge(amount - before) : state_->ServeSoon();
}

void FairQueue::Share::Charge(std::size_t cost) {
  for (Node* node = &node_; node->parent != nullptr; node = node->parent) node->charged += cost * weight_;
}

bool FairQueue::Share::has_rivals() const {
  return state_->RootOf(kind_).shares > node_.parent->shares || state_->executor.Now() < state_->contended_until;
}

bool FairQueue::Share::delays_others() const { return state_->waiting() > node_.parent->waiting; }

}  // namespace grapevine::base
