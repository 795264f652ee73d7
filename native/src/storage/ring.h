// As much of io_uring(7) as one thread needs.
#pragma once

#include <linux/io_uring.h>

#include <cstddef>
#include <functional>
#include <memory>

#include "core/unique_fd.h"

namespace mycelium::storage {

class Ring {
 public:
  // Gets what the system call would return, or minus errno. Holds all that the kernel uses.
  using Completion = std::function<void(int)>;

  // Throws if the kernel has none, forbids it, or is older than 5.12.
  Ring();

  // To be filled in before the next call of any method.
  io_uring_sqe& Add(int opcode, int fd, Completion completion);
  // Submits, and waits for so many completions.
  void Enter(unsigned wanted);
  void Complete();
  bool is_idle() const { return under_way_ == 0; }

 private:
  std::shared_ptr<void> Map(size_t bytes, off_t which) const;
  unsigned* Word(unsigned offset) const;

  io_uring_params params_{};
  UniqueFd fd_;
  std::shared_ptr<void> queues_;
  std::shared_ptr<void> entries_;
  unsigned tail_ = 0;
  unsigned unsubmitted_ = 0;
  size_t under_way_ = 0;
};

}  // namespace mycelium::storage
