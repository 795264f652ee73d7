// The storage engine's single thread, and the actors that run on it. It blocks only in io_uring,
// and without its lock, so another thread may take the lock and call any actor.
#pragma once

#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <thread>

#include "storage/bytes.h"
#include "storage/ring.h"

namespace mycelium::storage {

class Loop;

class Actor : public std::enable_shared_from_this<Actor> {
 public:
  explicit Actor(Loop& loop) : loop_(loop) {}
  virtual ~Actor() = default;

  // Schedules `Run`. Several calls result in one run.
  void Wake();
  // Closes the actor, so that its pending I/O ends soon. It is idempotent.
  virtual void Close() = 0;

 protected:
  // Does the actor's work on the loop's thread. Only this thread may use the ring.
  virtual void Run() = 0;
  // Notifies JavaScript that this actor has something to report.
  void Tell();

  Loop& loop_;

 private:
  friend class Loop;
  uint64_t name_ = 0;
  bool is_woken_ = false;
};

class Loop {
 public:
  // `tell` is called, with the lock held, when `TakeTold` has something to return.
  explicit Loop(std::function<void()> tell);
  // Closes all actors, and waits for the kernel.
  ~Loop();

  // Takes the lock that all methods below, and all methods of actors, require.
  std::unique_lock<std::mutex> Lock() { return std::unique_lock(mutex_); }

  // Throws if the name is taken.
  void Add(uint64_t name, std::shared_ptr<Actor> actor);
  // Closes and removes an actor.
  void Remove(uint64_t name);
  template <typename T>
  std::shared_ptr<T> Find(uint64_t name) const {
    const auto found = actors_.find(name);
    return found == actors_.end() ? nullptr : std::dynamic_pointer_cast<T>(found->second);
  }
  std::set<uint64_t> TakeTold() { return std::exchange(told_, {}); }

  BytesPool pool;
  Ring ring;
  // The number of client requests answered natively.
  uint64_t answered = 0;

 private:
  friend class Actor;
  void Run();
  void Listen();
  void WakeThread();

  const std::function<void()> tell_;
  UniqueFd event_;
  std::mutex mutex_;
  std::map<uint64_t, std::shared_ptr<Actor>> actors_;
  std::deque<std::shared_ptr<Actor>> woken_;
  std::set<uint64_t> told_;
  bool is_awake_ = true;
  bool is_stopping_ = false;
  std::thread thread_;
};

// Returns CLOCK_BOOTTIME in milliseconds. Like leases, it keeps running during suspend.
double NowMs();

}  // namespace mycelium::storage
