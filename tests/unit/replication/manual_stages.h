// Stages that run only when a test says so.
#ifndef TRIREME_TESTS_UNIT_REPLICATION_MANUAL_STAGES_H_
#define TRIREME_TESTS_UNIT_REPLICATION_MANUAL_STAGES_H_

#include <deque>
#include <utility>
#include <vector>

#include "replication/stages.h"

namespace trireme {

class ManualStages : public Stages {
 public:
  Stage AddStage(absl::string_view /*name*/,
                 absl::AnyInvocable<void()> work) override {
    work_.push_back(std::move(work));
    return work_.size() - 1;
  }
  void Start(size_t /*threads*/) override {}
  void Stop() override {}
  void Call(Stage stage) override { called_.push_back(stage); }
  void CallAt(Stage stage, absl::Duration /*when*/) override { Call(stage); }

  size_t called_count() const { return called_.size(); }
  void RunAll() {
    while (!called_.empty()) {
      const Stage stage = called_.front();
      called_.pop_front();
      work_[stage]();
    }
  }

 private:
  std::vector<absl::AnyInvocable<void()>> work_;
  std::deque<Stage> called_;
};

}  // namespace trireme

#endif  // TRIREME_TESTS_UNIT_REPLICATION_MANUAL_STAGES_H_
