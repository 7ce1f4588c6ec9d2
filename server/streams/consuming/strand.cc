#include "server/streams/consuming/strand.h"

namespace trireme {

void Strand::Post(Job job) {
  {
    const absl::MutexLock lock(&mu_);
    jobs_.push_back(std::move(job));
    if (std::exchange(is_running_, true)) return;
  }
  Run();
}

void Strand::Run() {
  constexpr int kSeriesMax = 16;
  // A job may release the last other reference.
  const std::shared_ptr<Strand> self = shared_from_this();
  for (int series = 0;; ++series) {
    std::deque<Job> jobs;
    {
      const absl::MutexLock lock(&mu_);
      is_running_ = !jobs_.empty();
      if (!is_running_) return;
      if (series == kSeriesMax) break;
      jobs.swap(jobs_);
    }
    for (Job& next : jobs) next();
    after_jobs_();
  }
  pool_->Schedule([self] { self->Run(); });
}

void Strand::PostFromPool(Job job) {
  pool_->Schedule([self = shared_from_this(), job = std::move(job)]() mutable {
    self->Post(std::move(job));
  });
}

Task<> Strand::Enter() {
  const auto begin = [this](Resume<> resume) {
    PostFromPool(std::move(resume));
  };
  co_await Suspend(begin);
}

}  // namespace trireme
