// Tests of TlsStream. They call it in place of the event loop, so the order of events is exact.
#include "links/tls_stream.h"

#include <openssl/pem.h>
#include <sys/socket.h>

#include <array>
#include <string_view>

#include "../harness.h"

namespace mycelium {

namespace {

std::string TextOf(BIO* bio) {
  char* text = nullptr;
  const long bytes = BIO_get_mem_data(bio, &text);
  return std::string(text, static_cast<size_t>(bytes));
}

// Makes a context with a new self-signed certificate.
std::shared_ptr<const TlsContext> MakeContext() {
  const SslPtr<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"));
  const SslPtr<X509> certificate(X509_new());
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 3600);
  CHECK(X509_set_pubkey(certificate.get(), key.get()) == 1);
  CHECK(X509_sign(certificate.get(), key.get(), nullptr) > 0);
  const SslPtr<BIO> certificate_pem(BIO_new(BIO_s_mem()));
  const SslPtr<BIO> key_pem(BIO_new(BIO_s_mem()));
  CHECK(PEM_write_bio_X509(certificate_pem.get(), certificate.get()) == 1);
  CHECK(PEM_write_bio_PrivateKey(key_pem.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr) ==
        1);
  return std::make_shared<const TlsContext>(TlsInit{
      TextOf(certificate_pem.get()), TextOf(key_pem.get()), "test", "TLS_AES_128_GCM_SHA256"});
}

TlsStream MakeStream(int socket, bool is_server) {
  return TlsStream({MakeContext(), UniqueFd(socket), is_server, "test", 2, 1024, [] {}});
}

void RunUntilIdle(TlsStream& stream) {
  while (stream.Run() == TlsStream::Next::kAgain) {
  }
}

}  // namespace

TEST("tls stream: reads the data that arrives together with the end of the handshake") {
  std::array<int, 2> sockets{};
  CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets.data()) == 0);
  TlsStream client = MakeStream(sockets[0], false);
  TlsStream server = MakeStream(sockets[1], true);
  constexpr std::string_view kGreeting = "hello";
  const Part part(reinterpret_cast<const uint8_t*>(kGreeting.data()), kGreeting.size());
  client.Write({&part, 1});

  RunUntilIdle(client);  // It sends its ClientHello.
  RunUntilIdle(server);  // It answers, and then finds its socket empty.
  RunUntilIdle(client);  // It sends the end of its handshake and the greeting.
  CHECK_EQ(client.Take().written, size_t{1});
  // The server runs without a call of Ready(). Its handshake empties the socket, so epoll would
  // never report the greeting.
  RunUntilIdle(server);

  const Report report = server.Take();
  CHECK(report.opened.has_value());
  CHECK_EQ(report.filled.size(), size_t{1});
  const auto* block = reinterpret_cast<const char*>(server.memory().get());
  CHECK_EQ(std::string_view(block + report.filled[0].block * 1024, report.filled[0].bytes),
           kGreeting);
}

}  // namespace mycelium
