#include "storage/stream.h"

#include <fcntl.h>

namespace mycelium::storage {

namespace {

constexpr size_t kBoxBytes = 256 << 10;
// The size from which copying a buffer costs more than an extra ring entry.
constexpr size_t kLongBytes = 32 << 10;

}  // namespace

Stream::Stream(Loop& loop, UniqueFd socket, std::span<const uint8_t> early)
    : Actor(loop),
      socket_(std::move(socket)),
      inbox_(loop.pool.Take(std::max(kBoxBytes, early.size()))),
      received_(early.size()) {
  std::copy(early.begin(), early.end(), inbox_.data());
  // Older io_uring versions return EAGAIN for a non-blocking socket instead of waiting.
  fcntl(socket_.get(), F_SETFL, fcntl(socket_.get(), F_GETFL) & ~O_NONBLOCK);
}

void Stream::Close() {
  if (std::exchange(is_closed_, true)) return;
  shutdown(socket_.get(), SHUT_RDWR);
  Tell();
}

size_t Stream::Take(void* to, size_t size) {
  const size_t count = std::min(size, received_ - taken_);
  std::memcpy(to, inbox_.data() + taken_, count);
  taken_ += count;
  if (count == 0 && !is_receiving_) {
    received_ = taken_ = 0;
    Receive(std::exchange(was_long_, false) ? inbox_.Part(0, kBlockBytes) : inbox_, 0, received_);
  }
  return count;
}

bool Stream::Fill(void* to, size_t size, size_t& filled) {
  while (filled < size) {
    const size_t count = Take(static_cast<uint8_t*>(to) + filled, size - filled);
    if (count == 0) return false;
    filled += count;
  }
  return true;
}

bool Stream::Fill(const Bytes& to, size_t& filled) {
  if (to.size - filled < received_ - taken_ + kLongBytes) return Fill(to.data(), to.size, filled);
  if (received_ > taken_) filled += Take(to.data() + filled, to.size - filled);
  was_long_ = true;
  Receive(to.Part(filled, to.size - filled), MSG_WAITALL, filled);
  return false;
}

void Stream::Receive(const Bytes& to, int flags, size_t& filled) {
  if (is_closed_ || has_ended_ || std::exchange(is_receiving_, true)) return;
  const auto received = [this, self = shared_from_this(), to, &filled](int result) {
    is_receiving_ = false;
    if (result > 0) filled += result;
    if (result == 0) has_ended_ = true;
    if (result < 0 && result != -EINTR) Close();
    Wake();
  };
  io_uring_sqe& entry = loop_.ring.Add(IORING_OP_RECV, socket_.get(), received);
  entry.addr = reinterpret_cast<uintptr_t>(to.data());
  entry.len = static_cast<uint32_t>(to.size);
  entry.msg_flags = flags;
}

void Stream::Put(const void* from, size_t size) {
  if (is_closed_ || size == 0) return;
  if (room_.size < size) {
    room_ = loop_.pool.Take(std::max(size, kBoxBytes));
    is_room_next_ = false;
  }
  if (!std::exchange(is_room_next_, true) || outbox_.empty()) outbox_.push_back(room_.Part(0, 0));
  std::memcpy(room_.data(), from, size);
  room_ = room_.Part(size, room_.size - size);
  outbox_.back().size += size;
  unsent_bytes_ += size;
}

void Stream::Put(const Bytes& bytes) {
  if (is_closed_ || bytes.size < kLongBytes) return Put(bytes.data(), bytes.size);
  outbox_.push_back(bytes);
  is_room_next_ = false;
  unsent_bytes_ += bytes.size;
}

void Stream::Send() {
  if (is_closed_ || outbox_.empty() || std::exchange(is_sending_, true)) return;
  message_.msg_iov = parts_.data();
  message_.msg_iovlen = std::min(parts_.size(), outbox_.size());
  for (size_t at = 0; at < message_.msg_iovlen; at++) {
    parts_[at] = {outbox_[at].data(), outbox_[at].size};
  }
  const auto sent = [this, self = shared_from_this()](int result) { Sent(result); };
  io_uring_sqe& entry = loop_.ring.Add(IORING_OP_SENDMSG, socket_.get(), sent);
  entry.addr = reinterpret_cast<uintptr_t>(&message_);
  entry.len = 1;
  entry.msg_flags = MSG_NOSIGNAL;
}

void Stream::Sent(int result) {
  is_sending_ = false;
  Wake();
  if (result == -EINTR) return;
  if (result <= 0) return Close();
  unsent_bytes_ -= result;
  for (size_t left = result; left > 0;) {
    Bytes& first = outbox_.front();
    const size_t count = std::min(left, first.size);
    left -= count;
    first = first.Part(count, first.size - count);
    if (first.size == 0) outbox_.pop_front();
  }
}

}  // namespace mycelium::storage
