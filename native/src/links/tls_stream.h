// A TLS 1.3 connection whose I/O and encryption run on a background thread, except for small
// writes.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/unique_fd.h"
#include "links/tls_context.h"

namespace mycelium {

// A buffer to write. Its owner must leave it unchanged until it is reported as written.
using Part = std::span<const uint8_t>;

// A block of the stream's memory that holds received data. `Free` returns it.
struct Filled {
  uint32_t block;
  uint32_t bytes;
};

struct Opened {
  std::vector<uint8_t> certificate;  // the peer's certificate, in DER
  std::vector<uint8_t> exported;     // exported keying material (RFC 8446, 7.5)
};

// The events since the previous report.
struct Report {
  std::optional<Opened> opened;
  std::vector<Filled> filled;
  size_t written = 0;      // the number of parts whose memory is released
  bool has_ended = false;  // the peer has finished sending
  bool is_closed = false;  // the final report: no buffer is accessed any more
  std::string error;       // the reason, unless the close was clean
};

struct StreamInit {
  std::shared_ptr<const TlsContext> context;
  UniqueFd socket;  // connected
  bool is_server;
  std::string exporter_label;
  size_t blocks;
  size_t block_bytes;
  std::function<void()> tell;  // called on the loop's thread when a report is ready
};

// The first group of methods is for the owner's thread, and the second for the loop's.
class TlsStream {
 public:
  explicit TlsStream(StreamInit init);

  Report Take();
  // Returns true if the parts were sent at once, so that no report counts them. Otherwise they are
  // queued, and the loop must be woken. It never blocks.
  bool Write(std::span<const Part> parts);
  // Returns a block. True means that reading is stalled on it, so the loop must be woken.
  bool Free(uint32_t block);
  // Sends close_notify once all queued data is written.
  void End();
  // Closes the connection without flushing.
  void Close();
  // Blocks until no buffer is accessed any more, which is soon after `Close`.
  void WaitUntilOver();
  const std::shared_ptr<uint8_t[]>& memory() const { return memory_; }

  int socket() const { return socket_.get(); }
  void Ready(bool readable, bool writable);
  // When to call `Run` next. `kSoon` means within a millisecond, even without an event.
  enum class Next { kAgain, kSoon, kWait, kOver };
  Next Run();

 private:
  bool WriteAtOnce(std::span<const Part> parts);
  Next Work();
  bool Handshake();
  bool Read();
  bool Write();
  // Encrypts the next piece of the parts.
  bool Encrypt();
  bool Flush();
  bool TellInTime();
  void Tell();
  bool Fail(const std::string& why);
  // Checks the result of an SSL call. Returns false if it would block or has failed.
  bool IsDone(int outcome, const char* what);
  static int Draw(BIO* bio, char* to, size_t size, size_t* drawn);
  bool Receive();
  static int Collect(BIO* bio, const char* data, size_t size, size_t* written);
  static long Control(BIO* bio, int command, long number, void* pointer);
  static BIO_METHOD* CarryingMethod();

  const std::shared_ptr<const TlsContext> context_;
  UniqueFd socket_;
  const std::string exporter_label_;
  const size_t block_bytes_;
  const std::shared_ptr<uint8_t[]> memory_;
  const std::function<void()> tell_;

  std::mutex mutex_;  // guards the fields up to the next empty line
  Report report_;
  bool is_told_ = false;
  std::vector<Part> given_;
  std::vector<uint32_t> freed_;
  bool is_starving_ = false;
  bool is_ending_ = false;
  bool is_closing_ = false;
  bool is_over_ = false;
  std::condition_variable over_;

  std::mutex work_mutex_;  // guards all fields below, and is locked before `mutex_`
  SslPtr<SSL> ssl_;
  bool is_open_ = false;
  bool can_read_ = true;
  bool can_write_ = true;
  bool has_ended_ = false;
  bool is_end_said_ = false;
  std::string error_;
  std::vector<uint32_t> free_;
  std::deque<Part> parts_;
  // The received ciphertext, valid up to `received_` and consumed by OpenSSL up to `drawn_`.
  std::unique_ptr<uint8_t[]> receiving_;
  size_t received_ = 0;
  size_t drawn_ = 0;
  bool is_socket_ended_ = false;
  // The events not yet reported to the owner, and the state that times the next report.
  Report news_;
  size_t untold_bytes_ = 0;
  size_t unsaid_bytes_ = 0;  // the part of `untold_bytes_` that was written
  std::chrono::steady_clock::time_point told_at_;
  bool flows_ = false;
  // The outgoing ciphertext, which the kernel has accepted up to `sent_`.
  std::vector<uint8_t> collected_;
  size_t sent_ = 0;
};

}  // namespace mycelium
