#include "links/tls_context.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "core/failure.h"

namespace mycelium {

namespace {

void Require(bool is_right, const char* what) {
  if (is_right) return;
  throw CodedFailure("ERR_RHIZOMORPH_CREDENTIALS", std::string(what) + ": " + LastSslError());
}

SslPtr<BIO> Reading(const std::string& text) {
  return SslPtr<BIO>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

// Accepts every certificate chain, because the caller verifies the peer's key itself.
int AcceptAnyChain(int, X509_STORE_CTX*) { return 1; }

}  // namespace

std::string LastSslError() {
  const unsigned long error = ERR_peek_last_error();
  ERR_clear_error();
  if (error == 0) return "no reason given";
  const char* reason = ERR_reason_error_string(error);
  return reason == nullptr ? "error " + std::to_string(error) : reason;
}

TlsContext::TlsContext(const TlsInit& init)
    : context_(SSL_CTX_new(TLS_method())), alpn_(static_cast<char>(init.alpn.size()) + init.alpn) {
  ERR_clear_error();
  SSL_CTX* context = context_.get();
  Require(context != nullptr, "no context");
  const SslPtr<X509> certificate(
      PEM_read_bio_X509(Reading(init.certificate).get(), nullptr, nullptr, nullptr));
  Require(certificate != nullptr && SSL_CTX_use_certificate(context, certificate.get()) == 1,
          "certificate");
  const SslPtr<EVP_PKEY> key(
      PEM_read_bio_PrivateKey(Reading(init.private_key).get(), nullptr, nullptr, nullptr));
  Require(key != nullptr && SSL_CTX_use_PrivateKey(context, key.get()) == 1, "private key");
  Require(SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1 &&
              SSL_CTX_set_max_proto_version(context, TLS1_3_VERSION) == 1 &&
              SSL_CTX_set_ciphersuites(context, init.ciphers.c_str()) == 1,
          "TLS 1.3");
  // Disable session resumption: no tickets and no session cache.
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, AcceptAnyChain);
  const auto* alpn = reinterpret_cast<const unsigned char*>(alpn_.data());
  SSL_CTX_set_alpn_protos(context, alpn, static_cast<unsigned int>(alpn_.size()));  // 0 is success
  SSL_CTX_set_alpn_select_cb(context, ChooseAlpn, this);
  // The protocol above TLS signals the end of its data itself.
  SSL_CTX_set_options(context, SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);  // idle links hold no buffers
}

int TlsContext::ChooseAlpn(SSL*, const unsigned char** out, unsigned char* out_length,
                           const unsigned char* in, unsigned int in_length, void* self) {
  const std::string& own = static_cast<const TlsContext*>(self)->alpn_;
  unsigned char* chosen = nullptr;
  const int outcome =
      SSL_select_next_proto(&chosen, out_length, reinterpret_cast<const unsigned char*>(own.data()),
                            static_cast<unsigned int>(own.size()), in, in_length);
  *out = chosen;
  return outcome == OPENSSL_NPN_NEGOTIATED ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_ALERT_FATAL;
}

}  // namespace mycelium
