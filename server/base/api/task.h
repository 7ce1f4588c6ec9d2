// Task is the result of a coroutine, which is how the server writes everything
// that has one result and may have to wait for it
// (docs/internals/threads.md#coroutines).
//
// A task begins when it is awaited or passed to Start. It has no thread of its
// own: it continues on the thread that ends its wait, and so does the coroutine
// that awaits it.
#ifndef TRIREME_SERVER_BASE_API_TASK_H_
#define TRIREME_SERVER_BASE_API_TASK_H_

#include <coroutine>
#include <cstddef>
#include <exception>
#include <optional>
#include <type_traits>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "storage/base/status_macros.h"

// RETURN_IF_ERROR and ASSIGN_OR_RETURN for coroutines.
#define CO_RETURN_IF_ERROR(expression)                                 \
  do {                                                                 \
    ::absl::Status co_return_status = (expression);                    \
    if (!co_return_status.ok()) co_return std::move(co_return_status); \
  } while (false)
#define CO_ASSIGN_OR_RETURN(left, expression)                           \
  CO_ASSIGN_OR_RETURN_INNER(TRIREME_CONCAT(status_or_, __LINE__), left, \
                            expression)
// NOLINTBEGIN(bugprone-macro-parentheses): `left` may be a declaration.
#define CO_ASSIGN_OR_RETURN_INNER(status_or, left, expression)  \
  auto status_or = (expression);                                \
  if (!status_or.ok()) co_return std::move(status_or).status(); \
  left = *std::move(status_or)
// NOLINTEND(bugprone-macro-parentheses)

// clang then rejects a function that returns a task without being a coroutine,
// and warns of a task that outlives a temporary argument.
#if __has_cpp_attribute(clang::coro_lifetimebound) && \
    !defined(TRIREME_PLAIN_TASKS)
#define TRIREME_TASK_CHECKS clang::coro_return_type, clang::coro_lifetimebound
#else
#define TRIREME_TASK_CHECKS
#endif

namespace trireme {
namespace task_internal {

// The language prescribes the lowercase names.
// NOLINTBEGIN(readability-identifier-naming)

// One coroutine in a chain. Each is owned by the coroutine that awaits it, and
// the first one owns itself.
class Frame {
 public:
  // These allocate the whole coroutine.
  static void* operator new(size_t bytes);
  static void operator delete(void* frame, size_t bytes);

  static std::suspend_always initial_suspend() noexcept { return {}; }
  auto final_suspend() noexcept { return Ending{{}, this}; }
  void unhandled_exception() {
    if (parent_ == nullptr) std::terminate();
    exception_ = std::current_exception();
  }

  // Returns true if the coroutine has ended without waiting. Its parent then
  // continues in place, so that a loop over such tasks does not grow the stack.
  bool RunFor(Frame* parent) {
    bool has_ended = false;
    parent_ = parent;
    has_ended_ = &has_ended;
    handle_.resume();
    return has_ended;
  }
  // After this, another thread may continue the chain.
  void PrepareToWait() {
    for (Frame* frame = this; frame != nullptr && frame->has_ended_ != nullptr;
         frame = frame->parent_)
      frame->has_ended_ = nullptr;
  }
  void Continue() const { handle_.resume(); }
  void DestroyChain() const {
    const Frame* first = this;
    while (first->parent_ != nullptr) first = first->parent_;
    first->handle_.destroy();
  }

 protected:
  void set_handle(std::coroutine_handle<> handle) { handle_ = handle; }
  void MaybeRethrow() const {
    if (exception_ != nullptr) std::rethrow_exception(exception_);
  }

 private:
  // The first coroutine of a chain destroys itself. Any other one resumes its
  // parent if it has waited, and otherwise returns to RunFor.
  struct Ending : std::suspend_always {
    void await_suspend(std::coroutine_handle<> handle) const noexcept {
      if (frame->parent_ == nullptr) return handle.destroy();
      if (frame->has_ended_ == nullptr) return frame->parent_->Continue();
      *frame->has_ended_ = true;
    }
    Frame* frame;
  };

  std::coroutine_handle<> handle_;
  Frame* parent_ = nullptr;
  bool* has_ended_ = nullptr;  // On the stack of RunFor, until the first wait.
  std::exception_ptr exception_;
};

template <typename T>
class FrameWithResult : public Frame {
 public:
  void return_value(T&& result) { result_.emplace(std::move(result)); }
  void return_value(const T& result) { result_.emplace(result); }
  T TakeResult() {
    MaybeRethrow();
    return *std::move(result_);
  }

 private:
  std::optional<T> result_;
};
template <>
class FrameWithResult<void> : public Frame {
 public:
  static void return_void() {}
  void TakeResult() const { MaybeRethrow(); }
};

}  // namespace task_internal

template <typename T = void>
class [[nodiscard, TRIREME_TASK_CHECKS]] Task {
 public:
  struct promise_type : task_internal::FrameWithResult<T> {
    Task get_return_object() {
      const Handle handle = Handle::from_promise(*this);
      this->set_handle(handle);
      return Task(handle);
    }
  };

  Task(Task && other) noexcept : handle_(std::exchange(other.handle_, {})) {}
  Task& operator=(Task&&) = delete;
  ~Task() {
    if (handle_) handle_.destroy();
  }

  static bool await_ready() noexcept { return false; }
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> parent) const {
    return !handle_.promise().RunFor(&parent.promise());
  }
  T await_resume() {
    const Task ended = std::move(*this);
    return ended.handle_.promise().TakeResult();
  }

 private:
  using Handle = std::coroutine_handle<promise_type>;
  friend void Start(Task<> task);

  explicit Task(Handle handle) : handle_(handle) {}

  Handle handle_;
};

// Continues a coroutine that waits in Suspend, on the calling thread. It can be
// called once. If it is destroyed instead, as the jobs of a node that stops
// are, it destroys the coroutine and all that await it.
template <typename T = void>
class Resume {
 public:
  using Slot = std::optional<std::conditional_t<std::is_void_v<T>, bool, T>>;

  Resume() = default;
  Resume(task_internal::Frame* frame, Slot* slot)
      : frame_(frame), slot_(slot) {}
  Resume(Resume&& other) noexcept
      : frame_(std::exchange(other.frame_, nullptr)), slot_(other.slot_) {}
  Resume& operator=(Resume other) noexcept {
    std::swap(frame_, other.frame_);
    std::swap(slot_, other.slot_);
    return *this;
  }
  ~Resume() {
    if (frame_ != nullptr) frame_->DestroyChain();
  }

  void operator()(typename Slot::value_type result) {
    slot_->emplace(std::move(result));
    std::exchange(frame_, nullptr)->Continue();
  }
  void operator()() requires std::is_void_v<T> { (*this)(true); }

 private:
  task_internal::Frame* frame_ = nullptr;
  Slot* slot_ = nullptr;
};

namespace task_internal {

template <typename T, typename Begin>
class Suspension : public std::suspend_always {
 public:
  explicit Suspension(Begin* begin) : begin_(begin) {}

  template <typename Promise>
  void await_suspend(std::coroutine_handle<Promise> waiter) {
    // The coroutine, and the original with it, may end before this returns.
    Begin begin = std::move(*begin_);
    waiter.promise().PrepareToWait();
    begin(Resume<T>(&waiter.promise(), &result_));
  }
  T await_resume() {
    if constexpr (!std::is_void_v<T>) return *std::move(result_);
  }

 private:
  Begin* begin_;
  typename Resume<T>::Slot result_;
};

// NOLINTEND(readability-identifier-naming)

template <typename T>
Task<> Deliver(Task<T> task, absl::AnyInvocable<void(T)> receiver) {
  // As a local variable, it is destroyed before the receiver if it is dropped.
  Task<T> running = std::move(task);
  T result = co_await running;
  receiver(std::move(result));
}

}  // namespace task_internal

// Awaits a callback. It calls `begin` with a Resume<T>, and its result is what
// that is called with. Once `begin` has passed the Resume on, it must not use
// the coroutine's variables.
template <typename T = void, typename Begin>
[[nodiscard]] task_internal::Suspension<T, Begin> Suspend(Begin& begin) {
  return task_internal::Suspension<T, Begin>(&begin);
}

// Runs a task on this thread up to its first wait, and lets it finish on its
// own. Whatever its arguments refer to must live until then.
inline void Start(Task<> task) { std::exchange(task.handle_, {}).resume(); }
// The same with a receiver of the result, for code that is no coroutine.
template <typename T>
void Start(Task<T> task,
           std::type_identity_t<absl::AnyInvocable<void(T)>> receiver) {
  Start(task_internal::Deliver(std::move(task), std::move(receiver)));
}

}  // namespace trireme

#endif  // TRIREME_SERVER_BASE_API_TASK_H_
