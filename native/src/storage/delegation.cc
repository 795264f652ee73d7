#include "storage/delegation.h"

namespace mycelium::storage {

Delegation::Delegation(Loop& loop, const DelegationInit& init, std::function<void()> changed)
    : Actor(loop),
      loan_(init.loan),
      size_bytes_(init.size_bytes),
      piece_bytes_(init.piece_bytes),
      log_bytes_max_(init.log_bytes_max),
      encrypt_(init.key, Cipher::kEncrypt),
      decrypt_(init.key, Cipher::kDecrypt),
      changed_(std::move(changed)),
      until_ms_(init.until_ms) {
  if (init.replicas.empty() || !IsOrdinaryRange(0, piece_bytes_) ||
      log_bytes_max_ < 2 * kRequestBytesMax) {
    throw std::invalid_argument(
        "delegation must have a replica, whole-block pieces and a larger log");
  }
  for (const auto& replica : init.replicas) copies_.push_back({replica});
}

template <typename Then>
void Delegation::Ask(Copy& copy, Order::Kind kind, const Change& change, size_t length, Then then) {
  const auto asked = copy.asked_ms.insert(copy.asked_ms.end(), NowMs());
  auto done = [this, weak = weak_from_this(), &copy, asked, then = std::move(then)](
                  bool is_done, const Bytes& bytes) {
    if (weak.expired() || has_ended_) return;
    copy.asked_ms.erase(asked);
    was_refused_ |= !is_done;
    if (is_done) then(bytes);
    Wake();
  };
  copy.replica->Ask(
      {kind, loan_, change.offset, static_cast<uint32_t>(length), change.bytes, std::move(done)});
}

void Delegation::Read(uint64_t offset, uint32_t length, Answer answer) {
  Ask(copies_.front(), Order::kRead, {offset, {}}, length,
      [this, offset, answer = std::move(answer)](const Bytes& bytes) {
        decrypt_.Apply(offset, bytes);
        read_.emplace_back(bytes, answer);
      });
}

void Delegation::Write(uint64_t offset, const Bytes& bytes, bool is_durable, Answer answer) {
  encrypt_.Apply(offset, bytes);
  for (uint64_t at = offset / kMarkBytes; at * kMarkBytes < offset + bytes.size; at++) {
    touched_.insert(static_cast<uint32_t>(at));
  }
  log_bytes_ += bytes.size;
  for (size_t at = 0; at < bytes.size; at += piece_bytes_) {
    const size_t length = std::min(piece_bytes_, bytes.size - at);
    log_.push_back({offset + at, bytes.Part(at, length)});
    const uint64_t sequence = ++last_;
    for (Copy& copy : copies_) {
      copy.confirmed.push_back(false);
      Ask(copy, Order::kWrite, log_.back(), length, [&copy, sequence](const Bytes&) {
        copy.confirmed[sequence - copy.applied - 1] = true;
        for (; !copy.confirmed.empty() && copy.confirmed.front(); copy.applied++) {
          copy.confirmed.pop_front();
        }
      });
    }
  }
  if (is_durable) return Flush(std::move(answer));
  until_applied_.emplace_back(last_, std::move(answer));
}

void Delegation::Flush(Answer answer) {
  wanted_durable_ = last_;
  until_durable_.emplace_back(last_, std::move(answer));
  Wake();
}

void Delegation::Close() {
  if (std::exchange(has_ended_, true)) return;
  until_applied_.clear();
  until_durable_.clear();
  read_.clear();
  changed_();
}

void Delegation::Release(Waiters& waiters, uint64_t sequence) {
  for (; !waiters.empty() && waiters.front().first <= sequence; waiters.pop_front()) {
    waiters.front().second({});
  }
}

// Sends all replies, so that each is preceded by the deadline check.
void Delegation::Run() {
  if (has_ended_ || was_refused_ || !(NowMs() < until_ms_)) return Close();
  uint64_t applied = last_;
  uint64_t durable = last_;
  for (const Copy& copy : copies_) {
    applied = std::min(applied, copy.applied);
    durable = std::min(durable, copy.durable);
  }
  for (const auto& [bytes, answer] : read_) answer(bytes);
  read_.clear();
  Release(until_applied_, applied);
  Release(until_durable_, durable);
  if (forgotten() < durable) changed_();
  for (; forgotten() < durable; log_.pop_front()) log_bytes_ -= log_.front().bytes.size;
  if (log_bytes_ >= log_bytes_max_ / 2 && durable >= wanted_durable_) wanted_durable_ = last_;
  // Each replica runs one flush at a time. Requests that arrive meanwhile share the next.
  for (Copy& copy : copies_) {
    if (copy.durable >= wanted_durable_ || std::exchange(copy.is_flushing, true)) continue;
    Ask(copy, Order::kFlush, {}, 0, [&copy, sequence = last_](const Bytes&) {
      copy.is_flushing = false;
      copy.durable = std::min(sequence, copy.applied);
    });
  }
}

}  // namespace mycelium::storage
