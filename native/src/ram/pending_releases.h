// Destroys closed objects on the thread pool, and lets later work wait for that.
#pragma once

#include <napi.h>

#include <chrono>
#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "ram/promise_worker.h"

namespace mycelium {

// Only the JavaScript thread accesses it, so it needs no lock.
class PendingReleases {
 public:
  using Futures = std::vector<std::shared_future<void>>;

  // Drops `held` on the thread pool.
  template <typename Held>
  void Add(Napi::Env env, Held held) {
    std::erase_if(futures_, [](const auto& future) {
      return future.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
    });
    std::promise<void> released;
    futures_.push_back(released.get_future().share());
    RunOnPool(
        env, {},
        [held = std::move(held), released = std::move(released)]() mutable {
          held = {};
          released.set_value();
          return true;
        },
        [](Napi::Env env, bool) { return env.Undefined(); });
  }

  // Returns the releases that may be unfinished. Work that is queued afterwards can wait for them
  // without a deadlock, because the pool starts its jobs in order.
  const Futures& futures() const { return futures_; }

 private:
  Futures futures_;
};

}  // namespace mycelium
