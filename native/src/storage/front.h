// The NBD front end of one volume, which serves its clients after their handshake. During a
// delegation, it handles ordinary reads, writes and flushes natively. Any other request
// ends the delegation. Without one, all requests are passed to JavaScript unchanged.
#pragma once

#include <optional>

#include "storage/delegation.h"
#include "storage/stream.h"

namespace mycelium::storage {

class Client;

// Notifies JavaScript periodically while `is_busy`, when `IsDrained`, and when a delegation ends.
class Front : public Actor {
 public:
  using Actor::Actor;

  void Join(const std::shared_ptr<Client>& client);
  // True if enough consecutive ordinary requests were passed on to justify a delegation.
  bool is_busy() const;
  // Holds back new requests until `Serve` or `Recall`.
  void Hold();
  // True if requests are held back and JavaScript has answered all earlier ones.
  bool IsDrained() const;
  // Starts a delegation. Throws unless the front end is drained.
  void Serve(const DelegationInit& init);
  // Ends and returns the delegation, if any. Requests go to JavaScript again, unanswered ones
  // first.
  std::shared_ptr<const Delegation> Recall();
  void Close() override { Recall(); }
  // Returns the bytes that delegations have written to each replica since the last call.
  uint64_t TakeWritten() { return std::exchange(written_bytes_, 0); }
  // Returns the active delegation, or null.
  Delegation* delegation() const {
    return delegation_ && !delegation_->has_ended() ? delegation_.get() : nullptr;
  }

 private:
  friend class Client;
  void Run() override;
  void Changed();
  void CountPassed(bool is_ordinary);

  std::vector<std::weak_ptr<Client>> clients_;
  std::shared_ptr<Delegation> delegation_;
  size_t ordinary_in_a_row_ = 0;
  uint64_t written_bytes_ = 0;
  bool is_holding_ = false;
};

// One NBD connection. It notifies JavaScript when it has requests to pass on, when replies have
// been sent, and when it ends.
class Client : public Stream {
 public:
  struct Init {
    std::shared_ptr<Front> front;
    bool is_structured;
    // The bytes already read from the socket, and those still to be written to it.
    std::span<const uint8_t> received;
    std::span<const uint8_t> unsent;
  };

  Client(Loop& loop, UniqueFd socket, const Init& init);

  std::vector<uint8_t> TakePassed();
  // True if no more requests will be passed on.
  bool is_exhausted() const { return has_ended() && open_.empty() && passed_.empty(); }
  // Queues the complete reply to a request that was passed on.
  void Reply(std::span<const uint8_t> bytes);
  // Returns true if at most `left_bytes` are unsent. Otherwise it notifies when that is so.
  bool HasSent(size_t left_bytes);
  void Close() override;

 private:
  friend class Front;
  // An NBD request header, big-endian as on the wire.
  struct [[gnu::packed]] Head {
    uint32_t magic;
    uint16_t flags;
    uint16_t command;
    uint64_t cookie;
    uint64_t offset;
    uint32_t length;

    bool IsOrdinary() const;
  };

  void Run() override;
  // Each of these returns true if it made progress.
  bool TakeRequest();
  bool PassPayload();
  bool Begin(Delegation& delegation);
  void Answer(uint64_t number, const Bytes& bytes);
  void Pass(const Head& head);
  void PassOpen();

  const std::shared_ptr<Front> front_;
  const bool is_structured_;
  Head head_{};
  size_t head_filled_ = 0;
  Bytes payload_;
  size_t payload_filled_ = 0;
  // The requests that the delegation is handling, by sequence number.
  std::map<uint64_t, Head> open_;
  uint64_t last_ = 0;
  size_t reading_bytes_ = 0;
  std::vector<uint8_t> passed_;
  // The remaining payload of a non-ordinary write, which is passed on as it arrives.
  size_t passing_bytes_ = 0;
  size_t unreplied_ = 0;
  std::optional<size_t> awaited_left_bytes_;
};

}  // namespace mycelium::storage
