// What the core of an owner lends while all is well (packages/storage/src/core/delegation.ts): to
// number writes, send them to all copies, and answer when all have them. It decides nothing: at the
// first refusal, or when its time is over, it stops, and its state is the account for the core.
#pragma once

#include "storage/cipher.h"
#include "storage/keeper.h"
#include "storage/loop.h"

namespace mycelium::storage {

struct MandateInit {
  uint64_t loan;
  uint64_t size_bytes;
  size_t piece_bytes;
  size_t log_bytes_max;
  double until_ms;
  // The first is read from.
  std::vector<std::shared_ptr<Keeper>> keepers;
  std::span<const uint8_t> key;
};

class Mandate : public Actor {
 public:
  // Never called after the end.
  using Answer = std::function<void(const Bytes&)>;
  struct Change {
    uint64_t offset;
    Bytes bytes;
  };
  struct Copy {
    std::shared_ptr<Keeper> keeper;
    // It has confirmed all changes up to these; they are numbered from 1.
    uint64_t applied = 0;
    uint64_t durable = 0;
    // For each change after `applied`, whether it has confirmed it.
    std::deque<bool> confirmed = {};
    // When each order was given that it has not answered.
    std::multiset<double> asked_ms = {};
    bool is_flushing = false;

    double WaitedMs() const { return asked_ms.empty() ? 0 : NowMs() - *asked_ms.begin(); }
  };

  // `changed`: it has ended, or has room again.
  Mandate(Loop& loop, const MandateInit& init, std::function<void()> changed);

  bool Covers(uint64_t offset, size_t length) const { return offset + length <= size_bytes_; }
  bool HasRoom(size_t length) const { return log_bytes_ + length <= log_bytes_max_; }
  void Read(uint64_t offset, uint32_t length, Answer answer);
  // It is in the log on return, and its bytes are the mandate's.
  void Write(uint64_t offset, const Bytes& bytes, bool is_durable, Answer answer);
  void Flush(Answer answer);
  void Extend(double until_ms) { until_ms_ = until_ms; }
  void Close() override;

  bool has_ended() const { return has_ended_; }
  // So many changes are durable everywhere. The log has all others.
  uint64_t forgotten() const { return last_ - log_.size(); }
  const std::deque<Change>& log() const { return log_; }
  const std::vector<Copy>& copies() const { return copies_; }
  // Regions of `kMarkBytes` that were written to.
  const std::set<uint32_t>& touched() const { return touched_; }

 private:
  using Waiters = std::deque<std::pair<uint64_t, Answer>>;

  void Run() override;
  // `then` runs if it was done, and the mandate has not ended.
  template <typename Then>
  void Ask(Copy& copy, Order::Kind kind, const Change& change, size_t length, Then then);
  void Release(Waiters& waiters, uint64_t sequence);

  const uint64_t loan_;
  const uint64_t size_bytes_;
  const size_t piece_bytes_;
  const size_t log_bytes_max_;
  const Cipher encrypt_;
  const Cipher decrypt_;
  const std::function<void()> changed_;
  double until_ms_;
  std::vector<Copy> copies_;
  std::deque<Change> log_;
  size_t log_bytes_ = 0;
  uint64_t last_ = 0;
  uint64_t wanted_durable_ = 0;
  std::set<uint32_t> touched_;
  Waiters until_applied_;
  Waiters until_durable_;
  std::vector<std::pair<Bytes, Answer>> read_;
  bool was_refused_ = false;
  bool has_ended_ = false;
};

}  // namespace mycelium::storage
