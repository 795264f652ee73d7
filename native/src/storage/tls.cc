#include "storage/tls.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/auxv.h>

#include <cstdio>
#include <stdexcept>

namespace mycelium::storage {

namespace {

constexpr size_t kRecordBytes = 16 << 10;

// Returns the cipher suites. They use SHA-256, which the PSK callbacks below require.
const char* Ciphers() {
#if defined(__aarch64__)
  const bool has_aes = (getauxval(AT_HWCAP) & HWCAP_AES) != 0;
#else
  const bool has_aes = __builtin_cpu_supports("aes");
#endif
  return has_aes ? "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256"
                 : "TLS_CHACHA20_POLY1305_SHA256";
}

void Require(bool is_right) {
  ERR_clear_error();
  if (!is_right) throw std::runtime_error("OpenSSL refuses TLS 1.3 with a shared key");
}

}  // namespace

Tls::Tls(Loop& loop, UniqueFd socket, std::span<const uint8_t> key, bool is_server)
    : Stream(loop, std::move(socket)) {
  if (key.size() != kKeyBytes) throw std::invalid_argument("key must have 32 bytes");
  std::copy(key.begin(), key.end(), key_.begin());
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  Require(context != nullptr);
  SSL* ssl = SSL_new(context.get());
  ssl_.reset(ssl, SSL_free);
  Require(ssl != nullptr && SSL_set_min_proto_version(ssl, TLS1_3_VERSION) == 1 &&
          SSL_set_ciphersuites(ssl, Ciphers()) == 1 && SSL_set_num_tickets(ssl, 0) == 1);
  BIO* carrier = BIO_new(Carrier());
  Require(carrier != nullptr);
  BIO_set_data(carrier, this);
  BIO_set_init(carrier, 1);
  SSL_set_bio(ssl, carrier, carrier);
  if (is_server) {
    SSL_set_psk_server_callback(ssl, GiveKey);
    SSL_set_accept_state(ssl);
    return;
  }
  SSL_set_psk_client_callback(ssl, [](SSL* own, const char*, char* name, unsigned name_room,
                                      unsigned char* to, unsigned room) {
    std::snprintf(name, name_room, "lane");
    return GiveKey(own, name, to, room);
  });
  SSL_set_connect_state(ssl);
}

unsigned Tls::GiveKey(SSL* ssl, const char*, unsigned char* key, unsigned room) {
  if (room < kKeyBytes) return 0;
  std::memcpy(key, static_cast<Tls*>(BIO_get_data(SSL_get_rbio(ssl)))->key_.data(), kKeyBytes);
  return kKeyBytes;
}

const BIO_METHOD* Tls::Carrier() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "lane");
    Require(made != nullptr);
    BIO_meth_set_read(made, [](BIO* bio, char* to, int size) {
      const size_t count = static_cast<Tls*>(BIO_get_data(bio))->Take(to, size);
      BIO_clear_retry_flags(bio);
      if (count == 0) BIO_set_retry_read(bio);
      return count == 0 ? -1 : static_cast<int>(count);
    });
    BIO_meth_set_write(made, [](BIO* bio, const char* from, int size) {
      static_cast<Tls*>(BIO_get_data(bio))->Put(from, size);
      return size;
    });
    BIO_meth_set_ctrl(made,
                      [](BIO*, int what, long, void*) { return long{what == BIO_CTRL_FLUSH}; });
    return made;
  }();
  return method;
}

bool Tls::IsDone(int outcome) {
  if (outcome == 1) return true;
  if (SSL_get_error(ssl_.get(), outcome) == SSL_ERROR_WANT_READ && !has_ended()) return false;
  ERR_clear_error();
  Close();
  return false;
}

void Tls::Run() {
  if (!has_shaken_ && !is_closed() && IsDone(SSL_do_handshake(ssl_.get()))) {
    // A server could ignore the key and present a certificate, which proves nothing here.
    if (SSL_session_reused(ssl_.get()) != 1) Close();
    has_shaken_ = true;
    Tell();
  }
  if (is_open()) Proceed();
  Encrypt(gathered_.data(), gathered_.size());
  gathered_.clear();
  Send();
}

bool Tls::Read(void* to, size_t size, size_t& filled) {
  for (size_t count = 0; filled < size; filled += count) {
    uint8_t* rest = static_cast<uint8_t*>(to) + filled;
    if (!is_open() || !IsDone(SSL_read_ex(ssl_.get(), rest, size - filled, &count))) return false;
  }
  return is_open();
}

void Tls::Write(const void* from, size_t size) {
  const auto* bytes = static_cast<const uint8_t*>(from);
  const size_t first = std::min(size, kRecordBytes - gathered_.size());
  gathered_.insert(gathered_.end(), bytes, bytes + first);
  Wake();
  if (first == size) return;
  const size_t whole = (size - first) / kRecordBytes * kRecordBytes;
  Encrypt(gathered_.data(), gathered_.size());
  Encrypt(bytes + first, whole);
  gathered_.assign(bytes + first + whole, bytes + size);
}

void Tls::Encrypt(const uint8_t* from, size_t size) {
  if (size == 0 || !is_open()) return;
  if (bytes_under_key_ + size > kBytesPerKey) {
    if (!IsDone(SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_NOT_REQUESTED))) return Close();
    bytes_under_key_ = 0;
  }
  size_t count = 0;
  if (!IsDone(SSL_write_ex(ssl_.get(), from, size, &count))) Close();
  bytes_under_key_ += count;
}

}  // namespace mycelium::storage
