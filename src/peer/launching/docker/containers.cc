#include "launching/docker/containers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/escaping.h"

namespace grapevine::runtime {

using base::ErrorCode;
using base::Result;

namespace {

// A removal that has failed is tried again after pauses that double from the first to the longest.
constexpr base::Duration kFirstRemovalPause = std::chrono::milliseconds(250);
constexpr base::Duration kLongestRemovalPause = std::chrono::seconds(30);
constexpr int kLastContainerLines = 100;
constexpr std::size_t kLastContainerBytes = std::size_t{16} << 10;
constexpr base::Duration kLastLinesPatience = std::chrono::seconds(5);

Result<int> ParseExitStatus(const Result<std::string>& body) {
  if (!body) return std::unexpected(body.error());
  const auto answer = nlohmann::json::parse(*body, nullptr, false);
  if (answer.is_object() && answer.contains("StatusCode") && answer["StatusCode"].is_number_integer()) {
    return answer["StatusCode"].get<int>();
  }
  return base::Fail(ErrorCode::kUnavailable, "Docker has not told the container's exit status");
}

// The lines become part of an answer, whose text must be UTF-8.
std::string ToValidUtf8(const std::string& text) {
  using nlohmann::json;
  return json::parse(json(text).dump(-1, ' ', false, json::error_handler_t::replace)).get<std::string>();
}

}  // namespace

// A slot makes all calls about one name, one after the other, so that no removal hits the next container of that name.
class Containers::Slot {
 public:
  Slot(Containers& all, std::string name) : all_(all), name_(std::move(name)) {}

  // Returns the number by which this run is given up.
  std::uint64_t Run(ContainerPlan plan, Ended ended) {
    plan_ = std::move(plan);
    ended_ = std::move(ended);
    Clear();
    return ++number_;
  }

  void GiveUp(std::uint64_t number) {
    if (number != number_) return;
    plan_.reset();
    ended_ = nullptr;
    if (is_ours_ || phase_ == Phase::kCreating) Clear();
  }

  void RemoveLeftover() {
    if (phase_ != Phase::kEmpty) return;
    is_ours_ = true;
    Clear();
  }

  bool is_busy() const { return phase_ != Phase::kEmpty && phase_ != Phase::kPausing; }

 private:
  enum class Phase { kEmpty, kRemoving, kPausing, kCreating, kCreated };

  void Call(const char* method, const std::string& rest, DockerClient::Answered answered) {
    step_ = all_.client_.Call({.method = method, .target = "/containers/" + name_ + rest}, std::move(answered));
  }

  // Docker goes on creating a container whose caller has hung up, so a creation is awaited first.
  void Clear() {
    is_stale_ = phase_ == Phase::kCreating;
    if (phase_ == Phase::kCreating || phase_ == Phase::kRemoving) return;
    phase_ = Phase::kRemoving;
    output_.Reset();
    // Podman would give a container that still runs ten seconds before it removes it.
    Call("POST", "/stop?t=0", [this](const Result<std::string>& stopped) {
      if (!stopped && stopped.error().code != ErrorCode::kInvalid) return Removed(stopped);
      Call("DELETE", "?force=1&v=1", [this](const Result<std::string>& removed) { Removed(removed); });
    });
  }

  void Removed(const Result<std::string>& removed) {
    const bool is_gone = removed || removed.error().code == ErrorCode::kNotFound;
    if (is_gone) {
      is_ours_ = false;
      pause_ = {};
      if (plan_) return Create();
    }
    phase_ = is_ours_ ? Phase::kPausing : Phase::kEmpty;
    if (is_ours_) {
      if (pause_ == base::Duration::zero()) {
        all_.environment_.log.Warn("container {} will be removed later: {}", name_, removed.error().message);
      }
      pause_ = std::clamp(2 * pause_, kFirstRemovalPause, kLongestRemovalPause);
      step_ = all_.environment_.executor.After(pause_, [this] { Clear(); });
    }
    all_.CheckIdle();
    if (!is_gone) End(base::Wrap(removed.error(), "could not replace container {}", name_));
  }

  void Create() {
    phase_ = Phase::kCreating;
    is_ours_ = true;
    step_ = all_.client_.Call({.method = "POST",
                               .target = "/containers/create?name=" + name_,
                               .content_type = "application/json",
                               .body = base::Bytes(plan_->settings)},
                              [this](const Result<std::string>& created) {
                                phase_ = Phase::kCreated;
                                if (is_stale_) return Clear();
                                created ? Upload() : End(base::Wrap(created.error(), "could not create the container"));
                              });
  }

  void Upload() {
    if (plan_->archive.empty()) return Start();
    step_ = all_.client_.Call({.method = "PUT",
                               .target = "/containers/" + name_ + "/archive?path=" + base::PercentEncode(plan_->folder),
                               .content_type = "application/x-tar",
                               .body = std::exchange(plan_->archive, {})},
                              [this](const Result<std::string>& uploaded) {
                                if (uploaded) return Start();
                                End(base::Wrap(uploaded.error(), "could not upload files to the container"));
                              });
  }

  void Start() {
    Call("POST", "/start", [this](const Result<std::string>& started) {
      if (!started) return End(base::Wrap(started.error(), "could not start the container"));
      if (plan_->said) Attach();
      step_ = all_.client_.Call({.method = "POST", .target = "/containers/" + name_ + "/wait", .patience = {}},
                                [this](const Result<std::string>& exited) { End(ParseExitStatus(exited)); });
    });
  }

  void Attach() {
    const auto output = std::make_shared<ContainerOutput>(plan_->said);
    const auto take = [output](base::ByteView piece) {
      output->Add(piece);
      return Result<void>();
    };
    output_ = all_.client_.Call({.method = "POST",
                                 .target = "/containers/" + name_ + "/attach?logs=1&stream=1&stdout=1&stderr=1",
                                 .patience = {},
                                 .stream = take},
                                [output](const Result<std::string>& /*ended*/) { output->Finish(); });
  }

  void End(Result<int> outcome) {
    plan_.reset();
    if (auto ended = std::exchange(ended_, nullptr)) ended(std::move(outcome));
  }

  Containers& all_;
  const std::string name_;
  Phase phase_ = Phase::kEmpty;
  bool is_ours_ = false;   // Docker may have a container of this name that this peer must remove
  bool is_stale_ = false;  // the container that is being created is no longer the one that is wanted
  std::optional<ContainerPlan> plan_;
  Ended ended_;
  std::uint64_t number_ = 0;
  base::Duration pause_{};
  base::Handle step_;
  base::Handle output_;
};

Containers::Containers(const base::Environment& environment, DockerClient& client)
    : environment_(environment), client_(client) {}

Containers::~Containers() = default;

// Slots stay: there are two for each package at most.
Containers::Slot& Containers::SlotOf(const std::string& name) {
  std::unique_ptr<Slot>& slot = slots_[name];
  if (slot == nullptr) slot = std::make_unique<Slot>(*this, name);
  return *slot;
}

base::Handle Containers::Run(ContainerPlan plan, Ended ended) {
  Slot& slot = SlotOf(plan.name);
  const std::uint64_t number = slot.Run(std::move(plan), std::move(ended));
  return base::Handle(lifetime_.Guard([&slot, number] { slot.GiveUp(number); }));
}

void Containers::RemoveLeftovers(const std::string& label) {
  if (!std::exchange(needs_listing_, false)) return;
  const std::string filters = nlohmann::json({{"label", {label}}}).dump();
  listing_ = client_.Call({.method = "GET", .target = "/containers/json?all=1&filters=" + base::PercentEncode(filters)},
                          [this](const Result<std::string>& listed) {
                            const auto all = nlohmann::json::parse(listed.value_or(""), nullptr, false);
                            needs_listing_ = !all.is_array();
                            if (needs_listing_) return;
                            const nlohmann::json::json_pointer name("/Names/0");
                            for (const auto& one : all) {
                              if (!one.contains(name) || !one[name].is_string()) continue;
                              const auto path = one[name].get<std::string>();
                              SlotOf(base::PercentEncode(path.substr(path.rfind('/') + 1))).RemoveLeftover();
                            }
                          });
}

base::Handle Containers::ReadLastLines(const std::string& name, std::move_only_function<void(std::string)> read) {
  return client_.Call(
      {.method = "GET",
       .target = fmt::format("/containers/{}/logs?stdout=1&stderr=1&tail={}", name, kLastContainerLines),
       .patience = kLastLinesPatience},
      [read = std::move(read)](const Result<std::string>& frames) mutable {
        if (!frames) return read("its output cannot be read: " + frames.error().message);
        std::string text;
        ContainerOutput output([&](std::string_view line) { text.append(line).append("\n"); });
        output.Add(*frames);
        output.Finish();
        if (!text.empty()) text.pop_back();
        read(ToValidUtf8(text.substr(text.size() - std::min(text.size(), kLastContainerBytes))));
      });
}

bool Containers::is_busy() const {
  return std::ranges::any_of(slots_, [](const auto& slot) { return slot.second->is_busy(); });
}

void Containers::CheckIdle() {
  if (idle_ && !is_busy()) environment_.executor.Post(std::exchange(idle_, nullptr));
}

}  // namespace grapevine::runtime
