// TLS 1.3 with a pre-shared key that was generated for this connection (RFC 8446, 2.2).
#pragma once

#include <openssl/bio.h>

#include "storage/stream.h"

namespace mycelium::storage {

class Tls : public Stream {
 public:
  static constexpr size_t kKeyBytes = 32;
  // The bytes sent before a key update. AES-GCM is safe for 2^24.5 records (RFC 8446, 5.5), which a
  // lane soon reaches, and OpenSSL does not update keys by itself.
  static constexpr size_t kBytesPerKey = 64 << 20;

  Tls(Loop& loop, UniqueFd socket, std::span<const uint8_t> key, bool is_server);
  // True between handshake and close. JavaScript is notified of both.
  bool is_open() const { return has_shaken_ && !is_closed(); }

 protected:
  // Does the subclass's work in place of `Run`, while the connection is open.
  virtual void Proceed() = 0;
  // Like `Fill`, but reads decrypted data.
  bool Read(void* to, size_t size, size_t& filled);
  void Write(const void* from, size_t size);

 private:
  void Run() final;
  void Encrypt(const uint8_t* from, size_t size);
  // Returns true if an OpenSSL call succeeded. Otherwise it closes, unless more input is needed.
  bool IsDone(int outcome);
  static const BIO_METHOD* Carrier();
  static unsigned GiveKey(SSL* ssl, const char*, unsigned char* key, unsigned room);

  std::array<uint8_t, kKeyBytes> key_;
  std::shared_ptr<SSL> ssl_;
  // The plaintext of short messages, which is collected into one record.
  std::vector<uint8_t> gathered_;
  size_t bytes_under_key_ = 0;
  bool has_shaken_ = false;
};

}  // namespace mycelium::storage
