#include "links/tls_stream.h"

#include <openssl/err.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <new>
#include <numeric>
#include <utility>

namespace mycelium {

namespace {

constexpr size_t kExportedBytes = 32;
// The most plaintext in one TLS record (RFC 8446, 5.1).
constexpr size_t kRecordBytes = 16 * 1024;
// The plaintext bytes encrypted per call.
constexpr size_t kPieceBytes = 4 * kRecordBytes;
// The encrypted bytes collected for one send.
constexpr size_t kSendBytes = 256 * 1024;
// The most bytes fetched by one recv.
constexpr size_t kReceiveBytes = 256 * 1024;
// Under heavy traffic, the owner is notified after this many bytes or this much time, because
// waking it costs more than handling a few records. Otherwise it is notified at once.
constexpr size_t kToldBytes = 1024 * 1024;
constexpr std::chrono::milliseconds kToldAfter{1};
// The bytes per kToldAfter above which traffic counts as heavy.
constexpr size_t kFlowBytes = 512 * 1024;
// The owner is notified at once if this much was written and the queue is empty, because it may be
// waiting for that before it writes more.
constexpr size_t kGivenBytes = 256 * 1024;

}  // namespace

TlsStream::TlsStream(StreamInit init)
    : context_(std::move(init.context)),
      socket_(std::move(init.socket)),
      exporter_label_(std::move(init.exporter_label)),
      block_bytes_(init.block_bytes),
      memory_(new uint8_t[init.blocks * init.block_bytes]),
      tell_(std::move(init.tell)),
      ssl_(SSL_new(context_->get())),
      free_(init.blocks) {
  std::iota(free_.begin(), free_.end(), 0);
  BIO* carrier = BIO_new(CarryingMethod());
  if (ssl_ == nullptr || carrier == nullptr) throw std::bad_alloc();
  BIO_set_data(carrier, this);
  BIO_set_init(carrier, 1);
  SSL_set_bio(ssl_.get(), carrier, carrier);
  if (init.is_server) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
  }
}

// ---- the owner's thread

Report TlsStream::Take() {
  const std::lock_guard lock(mutex_);
  is_told_ = false;
  return std::exchange(report_, {});
}

bool TlsStream::Write(std::span<const Part> parts) {
  if (WriteAtOnce(parts)) return true;
  const std::lock_guard lock(mutex_);
  given_.insert(given_.end(), parts.begin(), parts.end());
  return false;
}

// Encrypts and sends up to one record on this thread, which takes less time than waking the loop
// and being woken by it. Returns false if earlier parts are not reported yet, or if the stream
// fails.
bool TlsStream::WriteAtOnce(std::span<const Part> parts) {
  size_t bytes = 0;
  for (const Part& part : parts) bytes += part.size();
  if (bytes == 0 || bytes > kRecordBytes) return false;
  const std::unique_lock working(work_mutex_, std::try_to_lock);
  if (!working || !is_open_ || !error_.empty()) return false;
  if (!parts_.empty() || !collected_.empty() || news_.written > 0) return false;
  {
    const std::lock_guard lock(mutex_);
    if (!given_.empty() || report_.written > 0 || is_ending_ || is_closing_) return false;
  }
  std::array<uint8_t, kRecordBytes> record;
  auto end = record.begin();
  for (const Part& part : parts) end = std::copy(part.begin(), part.end(), end);
  ERR_clear_error();
  // If the socket is full, the loop sends the rest when epoll reports room.
  if (IsDone(SSL_write_ex(ssl_.get(), record.data(), bytes, &bytes), "write")) {
    Flush();
  } else {
    Fail("the connection was closed");
  }
  return error_.empty();
}

bool TlsStream::Free(uint32_t block) {
  const std::lock_guard lock(mutex_);
  freed_.push_back(block);
  return std::exchange(is_starving_, false);
}

void TlsStream::End() {
  const std::lock_guard lock(mutex_);
  is_ending_ = true;
}

void TlsStream::Close() {
  const std::lock_guard lock(mutex_);
  is_closing_ = true;
}

void TlsStream::WaitUntilOver() {
  std::unique_lock lock(mutex_);
  over_.wait(lock, [this] { return is_over_; });
}

// ---- the loop's thread

void TlsStream::Ready(bool readable, bool writable) {
  const std::lock_guard working(work_mutex_);
  can_read_ |= readable;
  can_write_ |= writable;
}

TlsStream::Next TlsStream::Run() {
  const std::lock_guard working(work_mutex_);
  const Next next = Work();
  if (next != Next::kOver) return next;
  ssl_.reset();
  shutdown(socket_.get(), SHUT_RDWR);  // works even if a duplicate descriptor is open
  parts_.clear();
  news_.is_closed = true;
  news_.error = error_;
  Tell();
  {
    const std::lock_guard lock(mutex_);
    is_over_ = true;
    over_.notify_all();
  }
  return next;
}

TlsStream::Next TlsStream::Work() {
  bool is_ending = false;
  {
    const std::lock_guard lock(mutex_);
    if (is_closing_) return Next::kOver;
    is_ending = is_ending_;
    parts_.insert(parts_.end(), given_.begin(), given_.end());
    given_.clear();
    free_.insert(free_.end(), freed_.begin(), freed_.end());
    freed_.clear();
  }
  if (!is_open_ && !Handshake()) return error_.empty() ? Next::kWait : Next::kOver;
  const bool reads_on = Read();
  const bool writes_on = error_.empty() && Write();
  if (!error_.empty()) return Next::kOver;
  if (is_ending && parts_.empty() && !is_end_said_) {
    is_end_said_ = true;
    SSL_shutdown(ssl_.get());
    if (!Flush()) return error_.empty() ? Next::kWait : Next::kOver;
  }
  if (is_end_said_ && has_ended_ && collected_.empty()) return Next::kOver;
  const bool owes_news = !TellInTime();
  if (reads_on || writes_on) return Next::kAgain;
  return owes_news ? Next::kSoon : Next::kWait;
}

bool TlsStream::Handshake() {
  ERR_clear_error();
  const int outcome = SSL_do_handshake(ssl_.get());
  const bool is_done = IsDone(outcome, "handshake");
  if (has_ended_) return Fail("the connection was closed in its handshake");
  if (!Flush() || !is_done) return false;
  is_open_ = true;
  // The handshake reads whether or not the socket was reported as readable. It may have taken the
  // peer's first records from the socket with its last one, and epoll will not report those.
  can_read_ = true;
  Opened opened;
  const SslPtr<X509> certificate(SSL_get1_peer_certificate(ssl_.get()));
  const int bytes = certificate == nullptr ? 0 : i2d_X509(certificate.get(), nullptr);
  if (bytes <= 0) return Fail("the peer has no certificate");
  opened.certificate.resize(static_cast<size_t>(bytes));
  unsigned char* end = opened.certificate.data();
  i2d_X509(certificate.get(), &end);
  const unsigned char* alpn = nullptr;
  unsigned int alpn_bytes = 0;
  SSL_get0_alpn_selected(ssl_.get(), &alpn, &alpn_bytes);
  if (alpn_bytes == 0) return Fail("the peer speaks another protocol");
  opened.exported.resize(kExportedBytes);
  if (SSL_export_keying_material(ssl_.get(), opened.exported.data(), kExportedBytes,
                                 exporter_label_.data(), exporter_label_.size(), nullptr, 0,
                                 1) != 1) {
    return Fail("nothing can be exported: " + LastSslError());
  }
  news_.opened = std::move(opened);
  Tell();
  return true;
}

// Decrypts up to the end of one block. Returns true if there may be more to read.
bool TlsStream::Read() {
  if (!can_read_ || has_ended_) return false;
  if (news_.filled.empty() || news_.filled.back().bytes == block_bytes_) {
    if (free_.empty()) {
      if (!news_.filled.empty()) Tell();
      const std::lock_guard lock(mutex_);
      is_starving_ = freed_.empty();
      return !is_starving_;
    }
    news_.filled.push_back({free_.back(), 0});
    free_.pop_back();
  }
  Filled& filled = news_.filled.back();
  uint8_t* const start = memory_.get() + filled.block * block_bytes_;
  while (filled.bytes < block_bytes_) {
    size_t bytes = 0;
    ERR_clear_error();
    const size_t room = block_bytes_ - filled.bytes;
    if (!IsDone(SSL_read_ex(ssl_.get(), start + filled.bytes, room, &bytes), "read")) break;
    filled.bytes += static_cast<uint32_t>(bytes);
    untold_bytes_ += bytes;
  }
  if (filled.bytes == 0) {
    free_.push_back(filled.block);
    news_.filled.pop_back();
  }
  if (has_ended_) {
    news_.has_ended = true;
    Tell();
  }
  return can_read_ && !has_ended_ && error_.empty();
}

// Encrypts and sends one batch. Returns true if more is queued and the socket accepts more.
bool TlsStream::Write() {
  if (!can_write_) return false;
  while (!parts_.empty() && collected_.size() < kSendBytes) {
    if (!Encrypt()) return false;
    if (parts_.front().empty()) {
      parts_.pop_front();
      news_.written++;
    }
  }
  return Flush() && !parts_.empty();
}

bool TlsStream::Encrypt() {
  Part& part = parts_.front();
  size_t bytes = 0;
  ERR_clear_error();
  const size_t size = std::min(part.size(), kPieceBytes);
  if (!IsDone(SSL_write_ex(ssl_.get(), part.data(), size, &bytes), "write")) return false;
  part = part.subspan(bytes);
  untold_bytes_ += bytes;
  unsaid_bytes_ += bytes;
  return true;
}

// Sends the encrypted bytes. Returns true if the kernel has accepted them all.
bool TlsStream::Flush() {
  while (sent_ < collected_.size()) {
    const ssize_t bytes = send(socket_.get(), collected_.data() + sent_, collected_.size() - sent_,
                               MSG_NOSIGNAL | MSG_DONTWAIT);
    if (bytes >= 0) {
      sent_ += static_cast<size_t>(bytes);
    } else if (errno == EAGAIN) {
      can_write_ = false;
      return false;
    } else if (errno != EINTR) {
      return Fail(strerror(errno));
    }
  }
  collected_.clear();
  sent_ = 0;
  return true;
}

// Notifies the owner if that is due. Returns false if a notification was deferred.
bool TlsStream::TellInTime() {
  if (news_.filled.empty() && news_.written == 0) return true;
  const auto now = std::chrono::steady_clock::now();
  const auto elapsed = now - told_at_;
  const bool is_dry = parts_.empty() && unsaid_bytes_ >= kGivenBytes;
  if (flows_ && !is_dry && untold_bytes_ < kToldBytes && elapsed < kToldAfter) return false;
  flows_ = untold_bytes_ > kFlowBytes * (std::chrono::duration<double>(elapsed) / kToldAfter);
  told_at_ = now;
  Tell();
  return true;
}

void TlsStream::Tell() {
  untold_bytes_ = unsaid_bytes_ = 0;
  {
    const std::lock_guard lock(mutex_);
    if (news_.opened) report_.opened = std::move(news_.opened);
    report_.filled.insert(report_.filled.end(), news_.filled.begin(), news_.filled.end());
    report_.written += news_.written;
    report_.has_ended |= news_.has_ended;
    report_.is_closed |= news_.is_closed;
    report_.error = news_.error;
    news_ = {};
    if (std::exchange(is_told_, true)) return;
  }
  tell_();
}

bool TlsStream::Fail(const std::string& why) {
  if (error_.empty()) error_ = why;
  return false;
}

bool TlsStream::IsDone(int outcome, const char* what) {
  const int system_error = errno;
  if (outcome == 1) return true;
  switch (SSL_get_error(ssl_.get(), outcome)) {
    case SSL_ERROR_WANT_READ:
      can_read_ = false;
      return false;
    case SSL_ERROR_WANT_WRITE:
      return false;
    case SSL_ERROR_ZERO_RETURN:
      has_ended_ = true;
      return false;
    case SSL_ERROR_SYSCALL:
      return Fail(system_error == 0 ? "the connection was closed" : strerror(system_error));
    default:
      return Fail(std::string(what) + ": " + LastSslError());
  }
}

// ---- The BIO that OpenSSL uses: buffers that are exchanged with the kernel in large pieces.
// OpenSSL's own read-ahead would move all buffered data for every record.

int TlsStream::Draw(BIO* bio, char* to, size_t size, size_t* drawn) {
  auto* self = static_cast<TlsStream*>(BIO_get_data(bio));
  BIO_clear_retry_flags(bio);
  if (self->drawn_ == self->received_ && !self->Receive()) {
    if (self->is_socket_ended_ || errno != EAGAIN) return 0;
    BIO_set_retry_read(bio);
    return 0;
  }
  *drawn = std::min(size, self->received_ - self->drawn_);
  memcpy(to, self->receiving_.get() + self->drawn_, *drawn);
  self->drawn_ += *drawn;
  return 1;
}

// Refills the receive buffer. Returns false if nothing arrived, with errno set unless at EOF.
bool TlsStream::Receive() {
  drawn_ = received_ = 0;
  if (receiving_ == nullptr) receiving_.reset(new uint8_t[kReceiveBytes]);
  ssize_t bytes = 0;
  do {
    bytes = recv(socket_.get(), receiving_.get(), kReceiveBytes, MSG_DONTWAIT);
  } while (bytes < 0 && errno == EINTR);
  if (bytes > 0) {
    received_ = static_cast<size_t>(bytes);
    return true;
  }
  is_socket_ended_ = bytes == 0;
  return false;
}

int TlsStream::Collect(BIO* bio, const char* data, size_t size, size_t* written) {
  std::vector<uint8_t>& collected = static_cast<TlsStream*>(BIO_get_data(bio))->collected_;
  const auto* bytes = reinterpret_cast<const uint8_t*>(data);
  collected.insert(collected.end(), bytes, bytes + size);
  *written = size;
  return 1;
}

long TlsStream::Control(BIO* bio, int command, long, void*) {
  if (command == BIO_CTRL_EOF) {
    return static_cast<TlsStream*>(BIO_get_data(bio))->is_socket_ended_ ? 1 : 0;
  }
  return command == BIO_CTRL_FLUSH ? 1 : 0;
}

BIO_METHOD* TlsStream::CarryingMethod() {
  // It is never freed, because connections may use it until the process exits.
  static BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "carrying");
    if (made == nullptr) throw std::bad_alloc();
    BIO_meth_set_read_ex(made, Draw);
    BIO_meth_set_write_ex(made, Collect);
    BIO_meth_set_ctrl(made, Control);
    return made;
  }();
  return method;
}

}  // namespace mycelium
