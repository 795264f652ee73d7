// The one thread of an engine, and what runs on it. It waits for nothing but its ring, and not
// under its lock: so another thread may take that, and call any actor.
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

  // `Run` follows, once for all calls so far.
  void Wake();
  // All that it has in the ring ends soon. May be called again.
  virtual void Close() = 0;

 protected:
  // On the loop's thread: only from here may the ring be used.
  virtual void Run() = 0;
  // Whoever added it should look at it.
  void Tell();

  Loop& loop_;

 private:
  friend class Loop;
  uint64_t name_ = 0;
  bool is_woken_ = false;
};

class Loop {
 public:
  // `tell`: `TakeTold` has something. Called under the lock.
  explicit Loop(std::function<void()> tell);
  // Closes all actors, and waits for the kernel.
  ~Loop();

  // For all that follows, and for all methods of actors.
  std::unique_lock<std::mutex> Lock() { return std::unique_lock(mutex_); }

  // Throws if the name is taken.
  void Add(uint64_t name, std::shared_ptr<Actor> actor);
  // Closes it.
  void Remove(uint64_t name);
  template <typename T>
  std::shared_ptr<T> Find(uint64_t name) const {
    const auto found = actors_.find(name);
    return found == actors_.end() ? nullptr : std::dynamic_pointer_cast<T>(found->second);
  }
  std::set<uint64_t> TakeTold() { return std::exchange(told_, {}); }

  BytesPool pool;
  Ring ring;
  // Requests of clients that mandates have answered.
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

// Goes on while the machine sleeps, as leases do.
double NowMs();

}  // namespace mycelium::storage
