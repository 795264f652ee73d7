// TLS 1.3 between two who share a key that was made for this connection (RFC 8446, 2.2).
#pragma once

#include <openssl/bio.h>

#include "storage/stream.h"

namespace mycelium::storage {

class Tls : public Stream {
 public:
  static constexpr size_t kKeyBytes = 32;
  // Sent under one key. AES-GCM is good for 2^24.5 records (RFC 8446, 5.5), which a lane soon has,
  // and OpenSSL changes no key by itself.
  static constexpr size_t kBytesPerKey = 64 << 20;

  Tls(Loop& loop, UniqueFd socket, std::span<const uint8_t> key, bool is_server);
  // Tells when it begins to be, and when it is closed.
  bool is_open() const { return has_shaken_ && !is_closed(); }

 protected:
  // In the place of `Run`, while it is open.
  virtual void Proceed() = 0;
  // As `Fill`.
  bool Read(void* to, size_t size, size_t& filled);
  void Write(const void* from, size_t size);

 private:
  void Run() final;
  void Encrypt(const uint8_t* from, size_t size);
  // Closes, unless the call of OpenSSL has succeeded or waits for bytes.
  bool IsDone(int outcome);
  static const BIO_METHOD* Carrier();
  static unsigned GiveKey(SSL* ssl, const char*, unsigned char* key, unsigned room);

  std::array<uint8_t, kKeyBytes> key_;
  std::shared_ptr<SSL> ssl_;
  // Short messages share a record.
  std::vector<uint8_t> gathered_;
  size_t bytes_under_key_ = 0;
  bool has_shaken_ = false;
};

}  // namespace mycelium::storage
