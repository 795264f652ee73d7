#include "storage/loop.h"

#include <poll.h>
#include <sys/eventfd.h>

#include "core/blocked_signals.h"
#include "core/failure.h"

namespace mycelium::storage {

double NowMs() {
  timespec now;
  clock_gettime(CLOCK_BOOTTIME, &now);
  return static_cast<double>(now.tv_sec) * 1e3 + static_cast<double>(now.tv_nsec) / 1e6;
}

void Actor::Wake() {
  if (std::exchange(is_woken_, true)) return;
  loop_.woken_.push_back(shared_from_this());
  loop_.WakeThread();
}

void Actor::Tell() {
  if (loop_.told_.empty() && !loop_.is_stopping_) loop_.tell_();
  loop_.told_.insert(name_);
}

Loop::Loop(std::function<void()> tell)
    : tell_(std::move(tell)), event_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  if (!event_.valid()) ThrowErrno("eventfd");
  const BlockedSignals blocked;  // leave signals to the main thread
  thread_ = std::thread([this] { Run(); });
}

Loop::~Loop() {
  {
    const auto lock = Lock();
    is_stopping_ = true;
    while (!actors_.empty()) Remove(actors_.begin()->first);
    eventfd_write(event_.get(), 1);
  }
  thread_.join();
}

void Loop::Add(uint64_t name, std::shared_ptr<Actor> actor) {
  if (!actors_.emplace(name, actor).second) throw std::invalid_argument("name is taken");
  actor->name_ = name;
  actor->Wake();
}

void Loop::Remove(uint64_t name) {
  if (const auto found = actors_.extract(name)) found.mapped()->Close();
  pool.Trim();
}

void Loop::WakeThread() {
  if (!std::exchange(is_awake_, true)) eventfd_write(event_.get(), 1);
}

void Loop::Listen() {
  const auto heard = [this](int) {
    eventfd_t count = 0;
    eventfd_read(event_.get(), &count);
    if (!is_stopping_) Listen();
  };
  ring.Add(IORING_OP_POLL_ADD, event_.get(), heard).poll32_events = POLLIN;
}

void Loop::Run() {
  pthread_setname_np(pthread_self(), "storage");
  auto lock = Lock();
  Listen();
  for (;;) {
    while (!woken_.empty()) {
      const auto actor = std::move(woken_.front());
      woken_.pop_front();
      actor->is_woken_ = false;
      actor->Run();
    }
    if (ring.is_idle()) return;
    is_awake_ = false;
    lock.unlock();
    ring.Enter(1);
    lock.lock();
    is_awake_ = true;
    ring.Complete();
  }
}

}  // namespace mycelium::storage
