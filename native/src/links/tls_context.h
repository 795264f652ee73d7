// The TLS configuration that all connections with one certificate share.
#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>

namespace mycelium {

struct TlsInit {
  std::string certificate;  // PEM
  std::string private_key;  // PEM
  std::string alpn;         // the only accepted protocol
  std::string ciphers;      // TLS 1.3 suites, best first, separated by colons
};

struct FreeSsl {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  void operator()(SSL* ssl) const { SSL_free(ssl); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(BIO* bio) const { BIO_free(bio); }
};
template <typename T>
using SslPtr = std::unique_ptr<T, FreeSsl>;

// A context for mutual TLS 1.3 without resumption. Chains and names are not verified, so the caller
// must check the peer's key.
class TlsContext {
 public:
  // Throws CodedFailure `ERR_RHIZOMORPH_CREDENTIALS`.
  explicit TlsContext(const TlsInit& init);

  SSL_CTX* get() const { return context_.get(); }

 private:
  static int ChooseAlpn(SSL*, const unsigned char** out, unsigned char* out_length,
                        const unsigned char* in, unsigned int in_length, void* self);

  SslPtr<SSL_CTX> context_;
  std::string alpn_;  // in wire format, with a length prefix
};

// Returns the text of this thread's last OpenSSL error, and clears its error queue.
std::string LastSslError();

}  // namespace mycelium
