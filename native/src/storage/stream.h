// An actor with a connected socket. It is woken when bytes have been received or sent.
#pragma once

#include <sys/socket.h>

#include <span>

#include "storage/loop.h"

namespace mycelium::storage {

class Stream : public Actor {
 public:
  // `early` holds bytes that were already read from the socket.
  Stream(Loop& loop, UniqueFd socket, std::span<const uint8_t> early = {});

  void Close() override;
  bool is_closed() const { return is_closed_; }
  size_t unsent_bytes() const { return unsent_bytes_; }

 protected:
  // Copies up to `size` received bytes and returns their count. If there are none, it reads more.
  size_t Take(void* to, size_t size);
  // Continues to fill `to`, and returns true when it is full. `filled` must be a member variable.
  bool Fill(void* to, size_t size, size_t& filled);
  // Like the above, but the kernel writes long payloads directly into `to`.
  bool Fill(const Bytes& to, size_t& filled);
  // True if the peer has finished sending and all its data has been consumed.
  bool has_ended() const { return has_ended_; }

  void Put(const void* from, size_t size);
  void Put(const Bytes& bytes);
  // Starts sending the data queued by `Put`.
  void Send();

 private:
  void Receive(const Bytes& to, int flags, size_t& filled);
  void Sent(int result);

  UniqueFd socket_;
  Bytes inbox_;
  size_t received_ = 0;
  size_t taken_ = 0;
  // True after a long payload. Another usually follows, so little is read into the inbox next.
  bool was_long_ = false;
  std::deque<Bytes> outbox_;
  // The unused rest of the buffer into which `Put` copies.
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
