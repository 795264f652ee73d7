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
  using enum TlsStream::Next;
  for (auto next = kAgain; next == kAgain || next == kSoon;) next = stream.Run();
}

Part PartOf(std::string_view text) {
  return {reinterpret_cast<const uint8_t*>(text.data()), text.size()};
}

std::array<int, 2> MakeSockets() {
  std::array<int, 2> sockets{};
  CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sockets.data()) == 0);
  return sockets;
}

// Two connected streams, of which the client writes.
struct Pair {
  const std::array<int, 2> sockets = MakeSockets();
  TlsStream client = MakeStream(sockets[0], false);
  TlsStream server = MakeStream(sockets[1], true);

  void Open() {
    for (TlsStream* stream : {&client, &server, &client, &server}) RunUntilIdle(*stream);
    CHECK(server.Take().opened.has_value());
  }

  bool Write(std::string_view text) { return client.Write(std::array{PartOf(text)}); }

  // Returns all that has arrived at the server.
  std::string Read() {
    const auto* memory = reinterpret_cast<const char*>(server.memory().get());
    for (std::string text;;) {
      server.Ready(true, false);
      RunUntilIdle(server);
      const Report report = server.Take();
      if (report.filled.empty()) return text;
      for (const auto [block, bytes] : report.filled) {
        text.append(memory + block * 1024, bytes);
        server.Free(block);
      }
    }
  }
};

}  // namespace

TEST("tls stream: sends up to one record at once, and does not report it") {
  Pair pair;
  pair.Open();
  const std::string text(16 * 1024 - 1, 'a');
  CHECK(pair.client.Write(std::array{PartOf(text), PartOf(""), PartOf("b")}));
  CHECK(pair.Read() == text + "b");
  RunUntilIdle(pair.client);
  CHECK_EQ(pair.client.Take().written, size_t{0});
}

TEST("tls stream: queues a small write until all earlier ones are reported") {
  Pair pair;
  pair.Open();
  const std::string large(16 * 1024 + 1, 'a');
  CHECK(!pair.Write(large));
  CHECK(!pair.Write("b"));
  RunUntilIdle(pair.client);
  CHECK(!pair.Write("c"));
  RunUntilIdle(pair.client);
  CHECK_EQ(pair.client.Take().written, size_t{3});
  CHECK(pair.Write("d"));
  CHECK(pair.Read() == large + "bcd");
}

TEST("tls stream: queues small writes when the socket is full, and loses none") {
  Pair pair;
  pair.Open();
  std::string text;
  std::string sent;
  do {
    text = std::to_string(sent.size()) + std::string(10'000, ' ');
    sent += text;
    CHECK(sent.size() < 100'000'000);
  } while (pair.Write(text));
  const std::string first = pair.Read();
  pair.client.Ready(false, true);
  RunUntilIdle(pair.client);
  CHECK(first + pair.Read() == sent);
}

TEST("tls stream: closes with the error of a small write, and takes none afterwards") {
  Pair pair;
  pair.Open();
  CHECK(shutdown(pair.sockets[1], SHUT_RD) == 0);
  CHECK(!pair.Write("a"));
  RunUntilIdle(pair.client);
  CHECK_EQ(pair.client.Take().error, std::string("Broken pipe"));
  CHECK(!pair.Write("b"));
}

TEST("tls stream: sends nothing at once after an end or a close") {
  for (const auto stop : {&TlsStream::End, &TlsStream::Close}) {
    Pair pair;
    pair.Open();
    (pair.client.*stop)();
    RunUntilIdle(pair.client);
    CHECK(!pair.Write("a"));
    CHECK(pair.Read().empty());
  }
}

TEST("tls stream: reads the data that arrives together with the end of the handshake") {
  auto [sockets, client, server] = Pair{};
  constexpr std::string_view kGreeting = "hello";
  CHECK(!client.Write(std::array{PartOf(kGreeting)}));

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
