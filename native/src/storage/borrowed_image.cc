#include "storage/borrowed_image.h"

#include <fcntl.h>

#include <stdexcept>

#include "storage/block_sum.h"

namespace mycelium::storage {

namespace {

constexpr uint64_t kPageBytes = kPageBlocks * kBlockBytes;
// The maximum number of concurrent I/Os. Each new one is checked for overlap with all of them.
constexpr size_t kRunningMax = 64;
// The length from which a run of writes is sent to the disk. Shorter runs take more CPU time.
constexpr uint64_t kWriteBackBytes = 2 << 20;
// CHUNK_BYTES of packages/volume. For a shorter write, the old blocks are read here, because a read
// in Node's thread pool costs more than the write itself. JavaScript copies whole chunks.
constexpr uint32_t kChunkBytes = 64 << 10;

}  // namespace

BorrowedImage::BorrowedImage(Loop& loop, UniqueFd image, uint64_t size_bytes, std::string copy)
    : Actor(loop), image_(std::move(image)), size_bytes_(size_bytes), copy_(std::move(copy)) {}

void BorrowedImage::Ask(Order order) {
  const bool is_flush = order.kind == Order::kFlush;
  if (!is_flush && order.offset + order.length > size_bytes_) Close();
  if (is_closed_) return order.done(false, {});
  if (!is_flush) IsGranted(order);  // ask early, so that queued writes share one mark update
  waiting_.push_back({std::move(order), ++last_});
  Wake();
}

std::vector<uint32_t> BorrowedImage::TakeOld(std::span<uint8_t> target) {
  std::vector<uint32_t> blocks;
  for (; !old_.empty() && target.size() >= kBlockBytes; old_.pop_front()) {
    blocks.push_back(old_.front().first);
    std::memcpy(target.data(), old_.front().second.data(), kBlockBytes);
    target = target.subspan(kBlockBytes);
  }
  is_saving_ = !blocks.empty();
  return blocks;
}

void BorrowedImage::Grant(uint32_t want, std::span<const uint32_t> sums,
                          std::span<const uint32_t> unsaved) {
  if (want % kWants <= kToWrite) {
    if (sums.size() != kPageBlocks) throw std::invalid_argument("sums must be those of a page");
    const auto [page, is_new] = pages_.try_emplace(want / kWants);
    if (is_new) std::copy(sums.begin(), sums.end(), page->second.begin());
    asked_[want - want % kWants + kToRead] = true;
  }
  if (want % kWants == kSave) {
    asked_.erase(want);
    unsaved_[want / kWants / kPageBlocks].reset(want / kWants % kPageBlocks);
  } else {
    asked_[want] = true;
  }
  for (const uint32_t block : unsaved) unsaved_[block / kPageBlocks].set(block % kPageBlocks);
  // Ask for the blocks of all queued writes now, so that they are saved with the same flush.
  for (const Job& job : waiting_) {
    if (unsaved.empty()) break;
    if (job.kind == Order::kWrite) IsGranted(job);
  }
  Wake();
}

void BorrowedImage::Close() {
  if (std::exchange(is_closed_, true)) return;
  Wake();
}

bool BorrowedImage::IsGranted(const Order& order) {
  bool is_granted = true;
  const auto need = [&](Want kind, uint64_t unit) {
    for (uint64_t at = order.offset / unit; at * unit < order.offset + order.length; at++) {
      if (kind == kSave && !IsUnsaved(at)) continue;
      const auto [want, is_new] = asked_.try_emplace(static_cast<uint32_t>(at * kWants + kind));
      is_granted &= want->second;
      if (!is_new) continue;
      if (kind == kSave && order.length < kChunkBytes) {
        unread_.push_back(static_cast<uint32_t>(at));
        continue;
      }
      wants_.push_back(want->first);
      Tell();
    }
  };
  need(order.kind == Order::kWrite ? kToWrite : kToRead, kPageBytes);
  if (order.kind == Order::kWrite) need(kMark, kMarkBytes);
  if (order.kind == Order::kWrite && !unsaved_.empty()) need(kSave, kBlockBytes);
  return is_granted;
}

bool BorrowedImage::IsUnsaved(uint64_t block) const {
  const auto page = unsaved_.find(block / kPageBlocks);
  return page != unsaved_.end() && page->second.test(block % kPageBlocks);
}

bool BorrowedImage::MustWait(const Order& order) const {
  return running_.size() >= kRunningMax ||
         std::any_of(running_.begin(), running_.end(), [&](const Job& other) {
           return (order.kind == Order::kWrite || other.kind == Order::kWrite) &&
                  order.offset < other.offset + other.length &&
                  other.offset < order.offset + order.length;
         });
}

void BorrowedImage::Run() {
  if (is_closed_) {
    waiting_.splice(waiting_.end(), flushes_);
    for (const Job& job : std::exchange(waiting_, {})) job.done(false, {});
    if (is_over()) Tell();
    return;
  }
  while (!waiting_.empty()) {
    const auto job = waiting_.begin();
    if (job->kind == Order::kFlush) {
      flushes_.splice(flushes_.end(), waiting_, job);
      continue;
    }
    if (!IsGranted(*job) || MustWait(*job)) break;
    running_.splice(running_.end(), waiting_, job);
    Start(job);
  }
  for (; !unread_.empty() && running_.size() < kRunningMax; unread_.pop_front()) {
    ReadOld(unread_.front());
  }
  Flush();
}

// Reads an unsaved block, which no write can change meanwhile.
void BorrowedImage::ReadOld(uint32_t block) {
  const auto done = [this, block](bool is_done, const Bytes& bytes) {
    if (!is_done) return;
    old_.emplace_back(block, bytes);
    if (!is_saving_) Tell();
  };
  const Order read{Order::kRead, 0, uint64_t{block} * kBlockBytes, kBlockBytes, {}, done};
  Start(running_.insert(running_.end(), Job{read, 0}));
}

void BorrowedImage::Start(std::list<Job>::iterator job) {
  const bool is_read = job->kind == Order::kRead;
  if (is_read) job->bytes = loop_.pool.Take(job->length);
  const auto ended = [this, self = shared_from_this(), job, is_read](int result) {
    if (!Settle(*job, result)) Close();
    job->done(!is_closed_, is_read && !is_closed_ ? job->bytes : Bytes{});
    if (!is_read && !is_closed_) WriteBack(*job);
    running_.erase(job);
    Wake();
  };
  io_uring_sqe& entry =
      loop_.ring.Add(is_read ? IORING_OP_READ : IORING_OP_WRITE, image_.get(), ended);
  entry.addr = reinterpret_cast<uintptr_t>(job->bytes.data());
  entry.len = job->length;
  entry.off = job->offset;
}

// Verifies the checksums of a read, or updates those of the blocks that a write completed. Returns
// false on a mismatch or a short result.
bool BorrowedImage::Settle(const Job& job, int result) {
  const size_t count = std::max(result, 0);
  for (size_t at = 0; at + kBlockBytes <= count; at += kBlockBytes) {
    const uint64_t block = (job.offset + at) / kBlockBytes;
    uint32_t& sum = pages_.at(static_cast<uint32_t>(block / kPageBlocks))[block % kPageBlocks];
    const uint32_t found = SumOf(job.bytes.data() + at);
    if (job.kind == Order::kWrite) sum = found;
    if (found != (sum == kHoleSum ? kZeroSum : sum)) return false;
  }
  return count == job.length;
}

// Starts the writeback of sequential writes, so that the next flush has less to wait for. This
// makes nothing durable. It does not wait for the disk, so errors are left for that flush to
// report.
void BorrowedImage::WriteBack(const Job& job) {
  if (job.offset != run_end_) run_start_ = job.offset;
  run_end_ = job.offset + job.length;
  if (run_end_ - run_start_ < kWriteBackBytes || std::exchange(is_writing_back_, true)) return;
  const auto ended = [this, self = shared_from_this()](int) {
    is_writing_back_ = false;
    Wake();
  };
  io_uring_sqe& entry = loop_.ring.Add(IORING_OP_SYNC_FILE_RANGE, image_.get(), ended);
  entry.off = run_start_;
  entry.len = static_cast<uint32_t>(run_end_ - run_start_);
  entry.sync_range_flags = SYNC_FILE_RANGE_WRITE;
  run_start_ = run_end_;
}

void BorrowedImage::Flush() {
  if (is_flushing_ || flushes_.empty()) return;
  for (const Job& job : running_) {
    if (job.kind == Order::kWrite && job.number < flushes_.front().number) return;
  }
  const auto ended = [this, self = shared_from_this(), done = flushes_.front().done](int result) {
    is_flushing_ = false;
    // ECANCELED means that the kernel could not start a worker, so the disk is not at fault.
    has_flush_failed_ = result < 0 && result != -ECANCELED;
    if (result < 0) Close();
    done(!is_closed_, {});
    Wake();
  };
  flushes_.pop_front();
  is_flushing_ = true;
  loop_.ring.Add(IORING_OP_FSYNC, image_.get(), ended).fsync_flags = IORING_FSYNC_DATASYNC;
}

}  // namespace mycelium::storage
