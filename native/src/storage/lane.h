// A connection from the thread of an owner to that of a copy: orders go, replies come back.
#pragma once

#include <string>
#include <unordered_map>

#include "storage/keeper.h"
#include "storage/tls.h"

namespace mycelium::storage {

// As on the wire. The bytes of a write, or of the reply to a read, follow.
struct Frame {
  enum Reply : uint32_t { kDone = 128, kRefused };

  uint32_t kind;  // an `Order::Kind` or a `Reply`
  uint32_t length;
  uint64_t id;
  uint64_t loan;
  uint64_t offset;
};
static_assert(sizeof(Frame) == 32 && std::endian::native == std::endian::little);

// A frame that makes no sense closes it.
class Lane : public Tls {
 public:
  using Tls::Tls;

 protected:
  virtual bool HasRoom() const { return true; }
  // The bytes that follow it; below 0: it makes no sense.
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

class OwnerLane : public Lane, public Keeper {
 public:
  OwnerLane(Loop& loop, UniqueFd socket, std::span<const uint8_t> key)
      : Lane(loop, std::move(socket), key, false) {}

  void Ask(Order order) override;
  void Close() override;
  // All orders are answered, those of mandates that have ended too.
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
  // Of orders under way; each counts a block more than it has.
  size_t held_bytes_ = 0;
};

}  // namespace mycelium::storage
