// A delegation: the fast path that an owner's core hands to native code while the volume is healthy
// (packages/storage/src/core/owner/delegation.ts). It sequences writes, sends them to all replicas,
// and replies when all have them. It makes no decisions: at the first rejection or at its deadline
// it stops, and the core takes over its state.
#pragma once

#include "storage/cipher.h"
#include "storage/loop.h"
#include "storage/replica.h"

namespace mycelium::storage {

struct DelegationInit {
  uint64_t loan;
  uint64_t size_bytes;
  size_t piece_bytes;
  size_t log_bytes_max;
  double until_ms;
  // The replicas. Reads go to the first.
  std::vector<std::shared_ptr<Replica>> replicas;
  std::span<const uint8_t> key;
};

class Delegation : public Actor {
 public:
  // The reply callback. It is never called after the delegation has ended.
  using Answer = std::function<void(const Bytes&)>;
  struct Change {
    uint64_t offset;
    Bytes bytes;
  };
  struct Copy {
    std::shared_ptr<Replica> replica;
    // The last writes up to which the replica has applied and flushed all. They are numbered from
    // 1.
    uint64_t applied = 0;
    uint64_t durable = 0;
    // Whether the replica has confirmed each write after `applied`.
    std::deque<bool> confirmed = {};
    // The start times of its unanswered requests.
    std::multiset<double> asked_ms = {};
    bool is_flushing = false;

    double WaitedMs() const { return asked_ms.empty() ? 0 : NowMs() - *asked_ms.begin(); }
  };

  // `changed` is called when the delegation ends or its log has room again.
  Delegation(Loop& loop, const DelegationInit& init, std::function<void()> changed);

  bool Covers(uint64_t offset, size_t length) const { return offset + length <= size_bytes_; }
  bool HasRoom(size_t length) const { return log_bytes_ + length <= log_bytes_max_; }
  void Read(uint64_t offset, uint32_t length, Answer answer);
  // Starts a write, which is in the log on return. It takes ownership of `bytes`.
  void Write(uint64_t offset, const Bytes& bytes, bool is_durable, Answer answer);
  void Flush(Answer answer);
  void Extend(double until_ms) { until_ms_ = until_ms; }
  void Close() override;

  bool has_ended() const { return has_ended_; }
  // The number of writes that are durable on every replica. The log holds all later ones.
  uint64_t forgotten() const { return last_ - log_.size(); }
  const std::deque<Change>& log() const { return log_; }
  const std::vector<Copy>& copies() const { return copies_; }
  // Regions of `kMarkBytes` that were written to.
  const std::set<uint32_t>& touched() const { return touched_; }

 private:
  using Waiters = std::deque<std::pair<uint64_t, Answer>>;

  void Run() override;
  // Sends a request to a replica. `then` runs if it succeeds before the delegation ends.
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
