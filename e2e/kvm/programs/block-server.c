/* The only program of a guest, which loads its network card and its disk. A request is a block of
 * 4,096 bytes that begins with two numbers: the block to write it to (0: none), and the block to
 * respond with. Writes must come in order, so that a guest whose memory is stale gives itself away.
 *
 * Reads bypass the page cache and go to pages that the guest's CPU never writes, so only a tracker
 * that sees the writes of QEMU's devices finds them. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PORT = 7000, BLOCK_BYTES = 4096, BUFFERS = 256 };

static uint32_t request[BLOCK_BYTES / 4] __attribute__((aligned(BLOCK_BYTES)));
static char buffers[BUFFERS][BLOCK_BYTES] __attribute__((aligned(BLOCK_BYTES)));

static int serve_request(int client, int file) {
  static uint32_t written, requests;
  if (recv(client, request, BLOCK_BYTES, MSG_WAITALL) != BLOCK_BYTES) return 0;
  const off_t write_at = (off_t)request[0] * BLOCK_BYTES, read_at = (off_t)request[1] * BLOCK_BYTES;
  if (request[0] != 0) {
    if (request[0] != ++written) return 0;
    if (pwrite(file, request, BLOCK_BYTES, write_at) != BLOCK_BYTES) return 0;
  }
  char *buffer = buffers[requests++ % BUFFERS];
  return pread(file, buffer, BLOCK_BYTES, read_at) == BLOCK_BYTES &&
         send(client, buffer, BLOCK_BYTES, MSG_NOSIGNAL) == BLOCK_BYTES;
}

int main(void) {
  const int file = open("/blocks", O_RDWR | O_CREAT | O_DIRECT | O_DSYNC, 0600);
  const int server = socket(AF_INET, SOCK_STREAM, 0), on = 1;
  const struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
  if (file < 0 || setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) < 0 ||
      bind(server, (const struct sockaddr *)&address, sizeof address) < 0 ||
      listen(server, 1) < 0) {
    perror("block-server");
    return 1;
  }
  puts("block-server: ready");
  fflush(stdout);
  for (;;) {
    const int client = accept(server, NULL, NULL);
    while (serve_request(client, file)) continue;
    close(client);
  }
}
