#include "client/internal/producer/process_exit.h"

#include <pthread.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"

namespace trireme::client {
namespace {

std::atomic<pid_t> process_with_loss = 0;
std::atomic<bool> is_code_changed = false;  // The program has exited with 0.

// glibc runs a handler that is added during the exit, too. After a nested exit,
// it continues with the remaining handlers, and uses the new code.
void FailExit(int code, void*) {
  if (code != EXIT_SUCCESS || process_with_loss != ::getpid()) return;
  is_code_changed = true;
  std::exit(EXIT_FAILURE);
}

}  // namespace

void ReportLoss(absl::string_view message) {
  std::fputs(absl::StrCat("trireme: ", message, "\n").c_str(), stderr);
  if (process_with_loss.exchange(::getpid()) == 0) ::on_exit(FailExit, nullptr);
}

struct ExitHook::Registry {
  std::mutex mu;  // A signal handler that exits may interrupt an absl::Mutex.
  std::set<const ExitHook*> hooks;
  Registry* inherited = nullptr;  // It stays reachable for leak checkers.
};

ExitHook::Registry*& ExitHook::Current() {
  static Registry* current = [] {
    ::on_exit(RunAll, nullptr);
    ::pthread_atfork(nullptr, nullptr, [] {
      auto* const own = new Registry;
      own->inherited = std::exchange(Current(), own);
    });
    return new Registry;
  }();
  return current;
}

void ExitHook::RunAll(int code, void*) {
  if (code != EXIT_SUCCESS && !is_code_changed) return;
  const std::scoped_lock lock(Current()->mu);
  for (const ExitHook* const hook : Current()->hooks) hook->on_exit_();
}

ExitHook::ExitHook(std::function<void()> on_exit)
    : on_exit_(std::move(on_exit)), registry_(Current()) {
  const std::scoped_lock lock(registry_->mu);
  registry_->hooks.insert(this);
}

ExitHook::~ExitHook() {
  const std::scoped_lock lock(registry_->mu);
  registry_->hooks.erase(this);
}

bool ExitHook::is_inherited() const { return registry_ != Current(); }

}  // namespace trireme::client
