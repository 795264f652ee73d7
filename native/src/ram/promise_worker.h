// Runs native work on libuv's thread pool, or inline if it is small, and returns a promise.
#pragma once

#include <napi.h>

#include <algorithm>
#include <exception>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "ram/js_error.h"

namespace mycelium {

// A busy flag that limits an object to one call at a time. Only the JavaScript thread accesses it,
// so it needs no lock.
class CallSlot {
 public:
  bool busy() const { return busy_; }
  void Take() { busy_ = true; }
  void Release() { busy_ = false; }

 private:
  bool busy_ = false;
};

using CallSlots = std::vector<std::shared_ptr<CallSlot>>;

// One job on the thread pool, which deletes itself on completion. At environment teardown, Node
// waits for running jobs and completes them with JavaScript disabled, so Complete must not throw.
template <typename Work, typename Convert>
class PromiseWorker {
 public:
  using Result = std::invoke_result_t<Work&>;
  static_assert(!std::is_void_v<Result>, "give back something, true for example");

  static Napi::Promise Start(Napi::Env env, CallSlots slots, Work work, Convert convert) {
    const auto deferred = Napi::Promise::Deferred::New(env);
    auto worker = std::unique_ptr<PromiseWorker>(
        new PromiseWorker(env, deferred, std::move(slots), std::move(work), std::move(convert)));
    napi_status status =
        napi_create_async_work(env, nullptr, Napi::String::New(env, "mycelium-ram"), Execute,
                               Complete, worker.get(), &worker->handle_);
    if (status != napi_ok) throw Napi::Error::New(env);
    status = napi_queue_async_work(env, worker->handle_);
    if (status != napi_ok) throw Napi::Error::New(env);
    for (const auto& slot : worker->slots_) slot->Take();
    worker.release();  // Complete owns it now
    return deferred.Promise();
  }

  PromiseWorker(const PromiseWorker&) = delete;
  PromiseWorker& operator=(const PromiseWorker&) = delete;
  ~PromiseWorker() {
    if (handle_ != nullptr) napi_delete_async_work(env_, handle_);
  }

 private:
  PromiseWorker(Napi::Env env, Napi::Promise::Deferred deferred, CallSlots slots, Work work,
                Convert convert)
      : env_(env),
        deferred_(deferred),
        slots_(std::move(slots)),
        work_(std::move(work)),
        convert_(std::move(convert)) {}

  static void Execute(napi_env, void* data) {
    auto* self = static_cast<PromiseWorker*>(data);
    try {
      self->result_.emplace((*self->work_)());
    } catch (...) {
      self->failure_ = std::current_exception();
    }
    // Destroy the work here and not on the JavaScript thread, since it may have to unmap memory.
    self->work_.reset();
  }

  static void Complete(napi_env env, napi_status status, void* data) {
    const std::unique_ptr<PromiseWorker> self(static_cast<PromiseWorker*>(data));
    for (const auto& slot : self->slots_) slot->Release();
    if (status == napi_cancelled) return;
    try {
      const Napi::HandleScope scope(env);
      self->Settle();
    } catch (...) {
      // The environment is shutting down, so there is nobody to report to.
    }
  }

  void Settle() {
    const Napi::Env env(env_);
    Napi::Value value;
    try {
      if (failure_) std::rethrow_exception(failure_);
      value = convert_(env, std::move(*result_));
    } catch (...) {
      deferred_.Reject(CurrentExceptionToJs(env).Value());
      return;
    }
    deferred_.Resolve(value);
  }

  napi_env env_;
  napi_async_work handle_ = nullptr;
  Napi::Promise::Deferred deferred_;
  CallSlots slots_;
  std::optional<Work> work_;
  Convert convert_;
  std::optional<Result> result_;
  std::exception_ptr failure_;
};

// Returns a promise that is rejected with a coded error.
inline Napi::Promise RejectedPromise(Napi::Env env, const char* code, const char* message) {
  const auto deferred = Napi::Promise::Deferred::New(env);
  deferred.Reject(CodedError(env, code, message).Value());
  return deferred.Promise();
}

inline bool IsAnyBusy(const CallSlots& slots) {
  return std::ranges::any_of(slots, [](const auto& slot) { return slot->busy(); });
}

// Runs `work()` on the thread pool, then `convert(env, result)` on the JavaScript thread, and
// resolves to its value. An exception from either rejects the promise (see CurrentExceptionToJs).
// It holds `slots` throughout, and rejects with ERR_RAM_BUSY if one is already held.
//
// `work` must own everything that it uses (by shared_ptr), because the JavaScript objects may be
// closed or collected meanwhile. It is destroyed on the pool. With `is_small`, both run inline
// instead, which saves two thread wake-ups.
template <typename Work, typename Convert>
Napi::Promise RunOnPool(Napi::Env env, CallSlots slots, Work work, Convert convert,
                        bool is_small = false) {
  if (IsAnyBusy(slots)) {
    return RejectedPromise(env, "ERR_RAM_BUSY", "another call on this object is in progress");
  }
  if (!is_small) {
    return PromiseWorker<Work, Convert>::Start(env, std::move(slots), std::move(work),
                                               std::move(convert));
  }
  const auto deferred = Napi::Promise::Deferred::New(env);
  try {
    deferred.Resolve(convert(env, work()));
  } catch (...) {
    deferred.Reject(CurrentExceptionToJs(env).Value());
  }
  return deferred.Promise();
}

// The most pages that count as small work: about a millisecond to copy, encode or apply.
inline constexpr size_t kSmallPagesMax = 1024;

}  // namespace mycelium
