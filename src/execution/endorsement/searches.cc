#include "endorsement/searches.h"

#include <utility>

namespace grapevine::endorsement {

base::Handle Searches::Run(std::shared_ptr<base::JobSequence> jobs, Job job, Done done) {
  const std::uint64_t id = next_id_++;
  waiting_.emplace(id, Part{.jobs = std::move(jobs), .job = std::move(job), .done = std::move(done)});
  BeginNext();
  return base::Handle(lifetime_.Guard([this, id] { GiveUp(id); }));
}

void Searches::BeginNext() {
  if (waiting_.empty() || running_.size() == max_jobs_) return;
  auto& [id, part] = *running_.insert(waiting_.extract(waiting_.begin())).position;
  part.running = part.jobs->Run(std::move(part.job), [this, ended_id = id](base::Result<QueryAnswer> answer) {
    auto ended = running_.extract(ended_id);
    BeginNext();
    if (ended.mapped().done) ended.mapped().done(std::move(answer));
  });
}

void Searches::GiveUp(std::uint64_t id) {
  waiting_.erase(id);
  if (const auto found = running_.find(id); found != running_.end()) found->second.done = nullptr;
}

}  // namespace grapevine::endorsement
