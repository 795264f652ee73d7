// An actor with a connected socket. It is woken when bytes have come or gone.
#pragma once

#include <sys/socket.h>

#include <span>

#include "storage/loop.h"

namespace mycelium::storage {

class Stream : public Actor {
 public:
  // `early` was read from the socket before.
  Stream(Loop& loop, UniqueFd socket, std::span<const uint8_t> early = {});

  void Close() override;
  bool is_closed() const { return is_closed_; }
  size_t unsent_bytes() const { return unsent_bytes_; }

 protected:
  // Of what has come. If that is nothing, more is asked for.
  size_t Take(void* to, size_t size);
  // Whether `filled`, a member that says how far it is, has reached the end.
  bool Fill(void* to, size_t size, size_t& filled);
  // The same; long ones are filled by the kernel.
  bool Fill(const Bytes& to, size_t& filled);
  // The peer sends no more, and all is taken.
  bool has_ended() const { return has_ended_; }

  void Put(const void* from, size_t size);
  void Put(const Bytes& bytes);
  // What was put.
  void Send();

 private:
  void Receive(const Bytes& to, int flags, size_t& filled);
  void Sent(int result);

  UniqueFd socket_;
  Bytes inbox_;
  size_t received_ = 0;
  size_t taken_ = 0;
  // After a long payload comes another, as a rule: little of that should pass the inbox.
  bool was_long_ = false;
  std::deque<Bytes> outbox_;
  // What is left of the memory into which `Put` copies.
  Bytes room_;
  bool is_room_next_ = false;
  size_t unsent_bytes_ = 0;
  std::array<iovec, 64> parts_{};
  msghdr message_{};
  bool is_receiving_ = false;
  bool is_sending_ = false;
  bool has_ended_ = false;
  bool is_closed_ = false;
};

}  // namespace mycelium::storage
