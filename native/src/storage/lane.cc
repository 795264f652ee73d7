#include "storage/lane.h"

#include "storage/borrowed_image.h"

namespace mycelium::storage {

void Lane::Post(const Frame& frame, const Bytes& bytes) {
  Write(&frame, sizeof frame);
  Write(bytes.data(), bytes.size);
}

void Lane::Proceed() {
  while (HasRoom() && Read(&frame_, sizeof frame_, frame_filled_)) {
    const int64_t length = Measure(frame_);
    if (length < 0) return Close();
    if (length > 0 && bytes_.size == 0) bytes_ = loop_.pool.Take(length);
    if (!Read(bytes_.data(), bytes_.size, bytes_filled_)) return;
    frame_filled_ = bytes_filled_ = 0;
    Handle(frame_, std::exchange(bytes_, {}));
  }
}

void OwnerLane::Ask(Order order) {
  if (!is_open()) return order.done(false, {});
  asked_[++last_] = {order.kind == Order::kRead ? order.length : 0, std::move(order.done)};
  Post({order.kind, order.length, last_, order.loan, order.offset}, order.bytes);
}

void OwnerLane::Close() {
  Lane::Close();
  for (const auto& [id, asked] : std::exchange(asked_, {})) asked.done(false, {});
}

int64_t OwnerLane::Measure(const Frame& frame) const {
  const auto found = asked_.find(frame.id);
  if (found == asked_.end()) return -1;
  if (frame.kind == Frame::kDone && frame.length == found->second.reply_bytes) return frame.length;
  return frame.kind == Frame::kRefused && frame.length == 0 ? 0 : -1;
}

void OwnerLane::Handle(const Frame& frame, Bytes bytes) {
  asked_.extract(frame.id).mapped().done(frame.kind == Frame::kDone, bytes);
}

bool CopyLane::HasRoom() const { return held_bytes_ + unsent_bytes() < 2 * kRequestBytesMax; }

int64_t CopyLane::Measure(const Frame& frame) const {
  if (frame.kind == Order::kFlush) return frame.length == 0 ? 0 : -1;
  if (frame.kind > Order::kFlush || !IsOrdinaryRange(frame.offset, frame.length)) return -1;
  return frame.kind == Order::kWrite ? frame.length : 0;
}

void CopyLane::Handle(const Frame& frame, Bytes bytes) {
  held_bytes_ += kBlockBytes + frame.length;
  const auto done = [this, self = shared_from_this(), frame](bool is_done, const Bytes& read) {
    held_bytes_ -= kBlockBytes + frame.length;
    const uint32_t kind = is_done ? Frame::kDone : Frame::kRefused;
    Post({kind, static_cast<uint32_t>(read.size), frame.id, 0, 0}, read);
  };
  const auto loan = loop_.Find<BorrowedImage>(frame.loan);
  if (loan == nullptr || loan->copy() != copy_) return done(false, {});
  loan->Ask(
      {Order::Kind{frame.kind}, frame.loan, frame.offset, frame.length, std::move(bytes), done});
}

}  // namespace mycelium::storage
