// Blocks all signals for a scope, in the calling thread and in any thread that it starts.
#pragma once

#include <signal.h>

namespace mycelium {

class BlockedSignals {
 public:
  BlockedSignals() {
    sigset_t all;
    sigfillset(&all);
    // On Linux this sets the thread's mask. pthread_sigmask does the same, but a new libc binds it
    // to a symbol version that older systems lack.
    sigprocmask(SIG_SETMASK, &all, &before_);
  }
  BlockedSignals(const BlockedSignals&) = delete;
  BlockedSignals& operator=(const BlockedSignals&) = delete;
  ~BlockedSignals() { sigprocmask(SIG_SETMASK, &before_, nullptr); }

 private:
  sigset_t before_;
};

}  // namespace mycelium
