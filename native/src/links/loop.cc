#include "links/loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>

#include "core/blocked_signals.h"
#include "core/failure.h"

namespace mycelium {

namespace {

constexpr unsigned kThreadsMax = 4;
constexpr uint64_t kWakeUp = 0;  // no stream has this id

std::vector<std::unique_ptr<Loop>>& Loops() {
  // The loops are never destroyed, because a thread may still use them at exit.
  static auto* const loops = [] {
    auto* made = new std::vector<std::unique_ptr<Loop>>();
    const unsigned threads = std::clamp(std::thread::hardware_concurrency(), 1U, kThreadsMax);
    for (unsigned number = 0; number < threads; number++) made->push_back(std::make_unique<Loop>());
    // This runs before OpenSSL's own atexit cleanup, which was registered earlier.
    atexit([] {
      for (const auto& loop : Loops()) loop->Stop();
    });
    return made;
  }();
  return *loops;
}

}  // namespace

Loop& Loop::Next() {
  static std::atomic<size_t> turn = 0;
  auto& loops = Loops();
  return *loops[turn++ % loops.size()];
}

Loop::Loop()
    : epoll_(epoll_create1(EPOLL_CLOEXEC)), event_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  if (!epoll_.valid()) ThrowErrno("epoll_create1");
  if (!event_.valid()) ThrowErrno("eventfd");
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.u64 = kWakeUp;
  if (epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, event_.get(), &event) != 0) ThrowErrno("epoll_ctl");
  const BlockedSignals blocked;  // leave signals to the main thread
  thread_ = std::thread([this] { Run(); });
}

uint64_t Loop::Add(std::shared_ptr<TlsStream> stream) {
  const std::lock_guard lock(mutex_);
  added_.emplace_back(++last_, std::move(stream));
  WakeThread();
  return last_;
}

void Loop::Wake(uint64_t stream) {
  const std::lock_guard lock(mutex_);
  woken_.push_back(stream);
  WakeThread();
}

void Loop::Stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
    WakeThread();
  }
  thread_.join();
}

void Loop::WakeThread() {
  if (is_awake_) return;
  is_awake_ = true;
  eventfd_write(event_.get(), 1);
}

void Loop::Run() {
  std::vector<uint64_t> runnable;
  for (;;) {
    {
      const std::lock_guard lock(mutex_);
      if (is_stopping_) return;
      for (auto& [name, stream] : added_) {
        epoll_event event{};
        event.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;
        event.data.u64 = name;
        epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, stream->socket(), &event);
        streams_.emplace(name, std::move(stream));
        runnable.push_back(name);
      }
      added_.clear();
      runnable.insert(runnable.end(), woken_.begin(), woken_.end());
      woken_.clear();
      is_awake_ = !runnable.empty();
    }
    WaitForEvents(runnable);
    Carry(runnable);
  }
}

// Adds the streams with socket events to `runnable`. It blocks only if that is empty.
void Loop::WaitForEvents(std::vector<uint64_t>& runnable) {
  std::array<epoll_event, 64> events;
  const int longest = soon_.empty() ? -1 : 1;
  const int count =
      epoll_wait(epoll_.get(), events.data(), events.size(), runnable.empty() ? longest : 0);
  runnable.insert(runnable.end(), soon_.begin(), soon_.end());
  soon_.clear();
  for (int index = 0; index < count; index++) {
    const uint64_t name = events[index].data.u64;
    if (name == kWakeUp) {
      eventfd_t value = 0;
      eventfd_read(event_.get(), &value);
      continue;
    }
    const auto found = streams_.find(name);
    if (found == streams_.end()) continue;
    const uint32_t what = events[index].events;
    const bool is_broken = (what & (EPOLLERR | EPOLLHUP)) != 0;
    found->second->Ready(is_broken || (what & (EPOLLIN | EPOLLRDHUP)) != 0,
                         is_broken || (what & EPOLLOUT) != 0);
    runnable.push_back(name);
  }
}

// Runs each stream once, and keeps those that have more work in `runnable`.
void Loop::Carry(std::vector<uint64_t>& runnable) {
  std::sort(runnable.begin(), runnable.end());
  runnable.erase(std::unique(runnable.begin(), runnable.end()), runnable.end());
  std::erase_if(runnable, [this](uint64_t name) {
    const auto found = streams_.find(name);
    if (found == streams_.end()) return true;
    const TlsStream::Next next = found->second->Run();
    if (next == TlsStream::Next::kSoon) soon_.push_back(name);
    if (next != TlsStream::Next::kOver) return next != TlsStream::Next::kAgain;
    epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, found->second->socket(), nullptr);
    streams_.erase(found);
    return true;
  });
}

}  // namespace mycelium
