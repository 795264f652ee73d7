// The NBD clients of one volume, after their handshake. Under a mandate, ordinary requests are
// answered here. Any other ends it; without one, all are passed on to JavaScript as they came.
#pragma once

#include <optional>

#include "storage/mandate.h"
#include "storage/stream.h"

namespace mycelium::storage {

class Client;

// Tells now and then while it `is_busy`, when it `IsDrained`, and when the mandate has ended.
class Front : public Actor {
 public:
  using Actor::Actor;

  void Join(const std::shared_ptr<Client>& client);
  // So many ordinary requests were passed on in a row that a mandate would pay.
  bool is_busy() const;
  // Requests wait until `Serve` or `Recall`.
  void Hold();
  // It holds, and JavaScript has answered all.
  bool IsDrained() const;
  // Throws unless it is drained.
  void Serve(const MandateInit& init);
  // Requests are passed on again, the unanswered ones first. Gives up the mandate, if there is one.
  std::shared_ptr<const Mandate> Recall();
  void Close() override { Recall(); }
  // None once it has ended.
  Mandate* mandate() const { return mandate_ && !mandate_->has_ended() ? mandate_.get() : nullptr; }

 private:
  friend class Client;
  void Run() override;
  void Changed();
  void CountPassed(bool is_ordinary);

  std::vector<std::weak_ptr<Client>> clients_;
  std::shared_ptr<Mandate> mandate_;
  size_t ordinary_in_a_row_ = 0;
  bool is_holding_ = false;
};

// Tells when there is something to take, when replies have left, and when it is over.
class Client : public Stream {
 public:
  struct Init {
    std::shared_ptr<Front> front;
    bool is_structured;
    // Read from the socket already, and not yet written to it.
    std::span<const uint8_t> received;
    std::span<const uint8_t> unsent;
  };

  Client(Loop& loop, UniqueFd socket, const Init& init);

  std::vector<uint8_t> TakePassed();
  // Nothing more will be passed on.
  bool is_exhausted() const { return has_ended() && open_.empty() && passed_.empty(); }
  // The whole reply to one request that was passed on.
  void Reply(std::span<const uint8_t> bytes);
  // Whether at most so many bytes wait to be sent. If not, it tells when that is so.
  bool HasSent(size_t left_bytes);
  void Close() override;

 private:
  friend class Front;
  // Big-endian, as on the wire.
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
  // Each says whether it has got on.
  bool TakeRequest();
  bool PassPayload();
  bool Begin(Mandate& mandate);
  void Answer(uint64_t number, const Bytes& bytes);
  void Pass(const Head& head);
  void PassOpen();

  const std::shared_ptr<Front> front_;
  const bool is_structured_;
  Head head_{};
  size_t head_filled_ = 0;
  Bytes payload_;
  size_t payload_filled_ = 0;
  // With the mandate, by number.
  std::map<uint64_t, Head> open_;
  uint64_t last_ = 0;
  size_t reading_bytes_ = 0;
  std::vector<uint8_t> passed_;
  // Of a write that is not ordinary: passed on as they come.
  size_t passing_bytes_ = 0;
  size_t unreplied_ = 0;
  std::optional<size_t> awaited_left_bytes_;
};

}  // namespace mycelium::storage
