#include "storage/ring.h"

#include <sys/mman.h>
#include <sys/syscall.h>

#include <atomic>
#include <cstring>

#include "core/failure.h"

namespace mycelium::storage {

namespace {

constexpr unsigned kEntries = 256;
constexpr unsigned kCompletions = 4096;

}  // namespace

Ring::Ring() {
  // Try COOP_TASKRUN first (Linux 5.19), with which completions do not interrupt the thread.
  for (const unsigned more : {IORING_SETUP_COOP_TASKRUN, 0U}) {
    params_ = {};
    params_.flags = IORING_SETUP_CQSIZE | more;
    params_.cq_entries = kCompletions;
    fd_.reset(static_cast<int>(syscall(SYS_io_uring_setup, kEntries, &params_)));
    if (fd_.valid() || errno != EINVAL) break;
  }
  if (!fd_.valid()) ThrowErrno("io_uring_setup");
  // Workers must be threads of this process, so that no write can land after it has exited.
  if ((params_.features & IORING_FEAT_NATIVE_WORKERS) == 0) {
    throw std::runtime_error("io_uring needs Linux 5.12 or later");
  }
  queues_ = Map(std::max(params_.sq_off.array + kEntries * sizeof(unsigned),
                         params_.cq_off.cqes + kCompletions * sizeof(io_uring_cqe)),
                IORING_OFF_SQ_RING);
  entries_ = Map(kEntries * sizeof(io_uring_sqe), IORING_OFF_SQES);
  for (unsigned index = 0; index < kEntries; index++) Word(params_.sq_off.array)[index] = index;
}

std::shared_ptr<void> Ring::Map(size_t bytes, off_t which) const {
  void* memory = mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd_.get(), which);
  if (memory == MAP_FAILED) ThrowErrno("mmap", "io_uring");
  return {memory, [bytes](void* mapped) { munmap(mapped, bytes); }};
}

unsigned* Ring::Word(unsigned offset) const {
  return static_cast<unsigned*>(queues_.get()) + offset / sizeof(unsigned);
}

io_uring_sqe& Ring::Add(int opcode, int fd, Completion completion) {
  while (unsubmitted_ == kEntries) Enter(0);
  io_uring_sqe& entry = static_cast<io_uring_sqe*>(entries_.get())[tail_++ % kEntries];
  std::memset(&entry, 0, sizeof entry);
  entry.opcode = static_cast<uint8_t>(opcode);
  entry.fd = fd;
  entry.user_data = reinterpret_cast<uintptr_t>(new Completion(std::move(completion)));
  unsubmitted_++;
  under_way_++;
  return entry;
}

void Ring::Enter(unsigned wanted) {
  std::atomic_ref(*Word(params_.sq_off.tail)).store(tail_, std::memory_order_release);
  const long taken = syscall(SYS_io_uring_enter, fd_.get(), unsubmitted_, wanted,
                             IORING_ENTER_GETEVENTS, nullptr, size_t{0});
  if (taken >= 0) {
    unsubmitted_ -= static_cast<unsigned>(taken);
  } else if (errno != EINTR && errno != EAGAIN && errno != EBUSY && errno != ENOMEM) {
    ThrowErrno("io_uring_enter");
  }
}

void Ring::Complete() {
  const std::atomic_ref head(*Word(params_.cq_off.head));
  const unsigned tail = std::atomic_ref(*Word(params_.cq_off.tail)).load(std::memory_order_acquire);
  // SAFETY: the kernel's completions are at this offset, with the `user_data` that `Add` set.
  const auto* all = reinterpret_cast<const io_uring_cqe*>(Word(params_.cq_off.cqes));
  for (unsigned at = head.load(std::memory_order_relaxed); at != tail; at++) {
    const io_uring_cqe& entry = all[at % kCompletions];
    const std::unique_ptr<Completion> completion(reinterpret_cast<Completion*>(entry.user_data));
    const int result = entry.res;
    head.store(at + 1, std::memory_order_release);
    under_way_--;
    (*completion)(result);
  }
}

}  // namespace mycelium::storage
