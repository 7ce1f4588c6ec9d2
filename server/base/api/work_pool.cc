#include "server/base/api/work_pool.h"

#include <utility>

namespace trireme {

WorkPool::WorkPool(const std::string& name, int threads, size_t queue_max)
    : queue_max_(queue_max) {
  threads_.reserve(static_cast<size_t>(threads));
  for (int i = 0; i < threads; ++i) {
    threads_.push_back(
        Machine::Current().StartThread(name, [this] { Work(); }));
  }
}

WorkPool::~WorkPool() { Stop(); }

void WorkPool::Schedule(Job job) {
  absl::MutexLock lock(&mu_);
  if (!stopping_) queue_.push_back(std::move(job));
}

bool WorkPool::TrySchedule(Job& job) {
  absl::MutexLock lock(&mu_);
  if (stopping_ || queue_.size() >= queue_max_) return false;
  queue_.push_back(std::move(job));
  return true;
}

bool WorkPool::TryScheduleBulk(Job& job) {
  absl::MutexLock lock(&mu_);
  if (stopping_ || bulk_queue_.size() >= queue_max_) return false;
  bulk_queue_.push_back(std::move(job));
  return true;
}

Task<> WorkPool::Enter() {
  const auto begin = [this](Resume<> resume) { Schedule(std::move(resume)); };
  co_await Suspend(begin);
}

Task<bool> WorkPool::TryEnter() {
  bool has_entered = true;
  const auto begin = [&](Resume<> resume) {
    Job job = std::move(resume);
    if (TrySchedule(job)) return;
    has_entered = false;
    job();
  };
  co_await Suspend(begin);
  co_return has_entered;
}

bool WorkPool::RunOne() {
  Job job;
  {
    absl::MutexLock lock(&mu_);
    if (queue_.empty() && bulk_queue_.empty()) return false;
    job = TakeFirst();
  }
  job();
  return true;
}

WorkPool::Job WorkPool::TakeFirst() {
  last_was_bulk_ = queue_.empty() || (!last_was_bulk_ && !bulk_queue_.empty());
  std::deque<Job>& queue = last_was_bulk_ ? bulk_queue_ : queue_;
  Job job = std::move(queue.front());
  queue.pop_front();
  return job;
}

void WorkPool::Stop() {
  std::deque<Job> dropped;  // Destroyed without the lock.
  std::deque<Job> dropped_bulk;
  {
    absl::MutexLock lock(&mu_);
    stopping_ = true;
    dropped.swap(queue_);
    dropped_bulk.swap(bulk_queue_);
  }
  threads_.clear();
}

void WorkPool::Work() {
  for (;;) {
    Job job;
    {
      absl::MutexLock lock(&mu_);
      const auto ready = [this]() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
        return stopping_ || !queue_.empty() || !bulk_queue_.empty();
      };
      Machine::Current().Await(mu_, absl::Condition(&ready));
      if (stopping_) return;
      // Before the lock is given up, which would wake another thread for it.
      job = TakeFirst();
    }
    job();
  }
}

}  // namespace trireme
