#include "replication/workers.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "replication/crew.h"

namespace trireme {
namespace {

// How long the stages that a job has called wait for the following jobs.
constexpr absl::Duration kCalledStagesWaitMax = absl::Microseconds(200);

}  // namespace

void Workers::AddTo(Stages* stages, absl::string_view name) {
  stages_ = stages;
  absl::MutexLock lock(&mu_);
  for (size_t worker = 0; worker < count_; ++worker) {
    stage_of_.push_back(
        stages->AddStage(name, [this, worker] { Run(worker); }));
    idle_.push_back(worker);
  }
}

void Workers::Submit(Job job) {
  std::optional<size_t> worker;
  {
    absl::MutexLock lock(&mu_);
    jobs_.push_back(std::move(job));
    worker = TakeIdle();
  }
  if (worker.has_value()) stages_->Call(stage_of_[*worker]);
}

void Workers::RunShared(size_t helpers, absl::FunctionRef<void()> work) {
  // A helper holds `mu` as a reader while it works.
  struct Offer {
    absl::Mutex mu;
    bool is_open ABSL_GUARDED_BY(mu) = true;
  };
  const auto offer = std::make_shared<Offer>();
  for (size_t i = 0; i < std::min(helpers, count_); ++i) {
    Submit([offer, work](size_t) {
      const absl::ReaderMutexLock lock(&offer->mu);
      if (offer->is_open) work();
    });
  }
  work();
  const absl::MutexLock lock(&offer->mu);
  offer->is_open = false;
}

std::optional<size_t> Workers::TakeIdle() {
  const size_t jobs_min = idle_.size() == count_ ? 1 : backlog_min_;
  if (starting_.has_value() || idle_.empty() || jobs_.size() < jobs_min)
    return std::nullopt;
  starting_ = idle_.back();
  idle_.pop_back();
  return starting_;
}

void Workers::Run(size_t worker) {
  while (true) {
    Job job;
    std::optional<size_t> helper;
    {
      absl::MutexLock lock(&mu_);
      if (starting_ == worker) starting_.reset();
      if (jobs_.empty()) return idle_.push_back(worker);
      job = std::move(jobs_.front());
      jobs_.pop_front();
      helper = TakeIdle();
    }
    if (helper.has_value()) stages_->Call(stage_of_[*helper]);
    Crew::Share(helper.has_value() ? absl::ZeroDuration()
                                   : kCalledStagesWaitMax);
    job(worker);
  }
}

}  // namespace trireme
