// A lane: the connection from an owner's storage thread to a replica's, for requests and replies.
#pragma once

#include <string>
#include <unordered_map>

#include "storage/replica.h"
#include "storage/tls.h"

namespace mycelium::storage {

// A frame header, as on the wire. The data of a write, or of a read's reply, follows.
struct Frame {
  enum Reply : uint32_t { kDone = 128, kRefused };

  uint32_t kind;  // an `Order::Kind` or a `Reply`
  uint32_t length;
  uint64_t id;
  uint64_t loan;
  uint64_t offset;
};
static_assert(sizeof(Frame) == 32 && std::endian::native == std::endian::little);

// The framing that both ends of a lane share. An invalid frame closes the connection.
class Lane : public Tls {
 public:
  using Tls::Tls;

 protected:
  virtual bool HasRoom() const { return true; }
  // Returns the length of the frame's payload, or a negative value if the frame is invalid.
  virtual int64_t Measure(const Frame& frame) const = 0;
  virtual void Handle(const Frame& frame, Bytes bytes) = 0;
  void Post(const Frame& frame, const Bytes& bytes);

 private:
  void Proceed() final;

  Frame frame_{};
  size_t frame_filled_ = 0;
  Bytes bytes_;
  size_t bytes_filled_ = 0;
};

class OwnerLane : public Lane, public Replica {
 public:
  OwnerLane(Loop& loop, UniqueFd socket, std::span<const uint8_t> key)
      : Lane(loop, std::move(socket), key, false) {}

  void Ask(Order order) override;
  void Close() override;
  // True if all requests are answered, including those of delegations that have ended.
  bool is_idle() const { return asked_.empty(); }

 private:
  struct Asked {
    uint32_t reply_bytes;
    Order::Done done;
  };

  int64_t Measure(const Frame& frame) const override;
  void Handle(const Frame& frame, Bytes bytes) override;

  std::unordered_map<uint64_t, Asked> asked_;
  uint64_t last_ = 0;
};

class CopyLane : public Lane {
 public:
  CopyLane(Loop& loop, UniqueFd socket, std::span<const uint8_t> key, std::string copy)
      : Lane(loop, std::move(socket), key, true), copy_(std::move(copy)) {}

 private:
  bool HasRoom() const override;
  int64_t Measure(const Frame& frame) const override;
  void Handle(const Frame& frame, Bytes bytes) override;

  const std::string copy_;
  // The size of the requests in progress, plus one block of overhead for each.
  size_t held_bytes_ = 0;
};

}  // namespace mycelium::storage
