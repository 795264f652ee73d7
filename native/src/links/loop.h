// An epoll thread that serves several TLS connections.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <thread>
#include <unordered_map>
#include <vector>

#include "core/unique_fd.h"
#include "links/tls_stream.h"

namespace mycelium {

class Loop {
 public:
  // Returns one of the process's loops, round robin. They run until the process exits.
  static Loop& Next();

  Loop();
  // Serves a stream until it closes. Returns its id for `Wake`.
  uint64_t Add(std::shared_ptr<TlsStream> stream);
  // Schedules a stream to run, after its owner has given it work.
  void Wake(uint64_t stream);
  void Stop();

 private:
  void Run();
  void Carry(std::vector<uint64_t>& runnable);
  void WaitForEvents(std::vector<uint64_t>& runnable);
  void WakeThread();

  UniqueFd epoll_;
  UniqueFd event_;

  std::mutex mutex_;  // guards the fields up to the next empty line
  std::vector<std::pair<uint64_t, std::shared_ptr<TlsStream>>> added_;
  std::vector<uint64_t> woken_;
  uint64_t last_ = 0;
  bool is_stopping_ = false;
  // True if the thread will check these fields before it waits, so it needs no wake-up.
  bool is_awake_ = false;

  std::unordered_map<uint64_t, std::shared_ptr<TlsStream>> streams_;  // loop thread only
  std::vector<uint64_t> soon_;  // streams to run after the next wait, which is short
  std::thread thread_;
};

}  // namespace mycelium
