// A minimal io_uring(7) wrapper for a single thread.
#pragma once

#include <linux/io_uring.h>

#include <cstddef>
#include <functional>
#include <memory>

#include "core/unique_fd.h"

namespace mycelium::storage {

class Ring {
 public:
  // Receives the system call's result, or -errno. It must own all memory that the kernel uses.
  using Completion = std::function<void(int)>;

  // Throws if the kernel lacks or forbids io_uring, or is older than 5.12.
  Ring();

  // Queues an operation. Fill in the returned entry before calling any other method.
  io_uring_sqe& Add(int opcode, int fd, Completion completion);
  // Submits the queued operations, and waits for `wanted` completions.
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
