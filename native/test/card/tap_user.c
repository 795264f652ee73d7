/* Uses the socket at descriptor 3 as QEMU uses a TAP device, for the tests in
 * `card-library.node.spec.ts`.
 *
 *   send     writes each packet from the standard input to it
 *   receive  copies its packets to the standard output, one for each time that it is readable
 *
 * Both streams have the length of each packet before it, in four big-endian bytes. */
#include <arpa/inet.h>
#include <assert.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

enum { CARD = 3 };
static char packet[1 << 17];

static void send_packets(void) {
  for (uint32_t length; fread(&length, sizeof length, 1, stdin) == 1;) {
    const size_t bytes = fread(packet, 1, ntohl(length), stdin), first = bytes / 3;
    const struct iovec parts[] = {{packet, first}, {packet + first, bytes - first}};
    assert(writev(CARD, parts, 2) == (ssize_t)bytes);
  }
}

static void receive_packets(void) {
  struct pollfd ends[] = {{.fd = CARD, .events = POLLIN}, {.fd = STDIN_FILENO, .events = POLLIN}};
  while (poll(ends, 2, -1) > 0 && ends[0].revents != 0) {
    const ssize_t bytes = read(CARD, packet, 69632);
    if (bytes <= 0) continue;
    const uint32_t length = htonl((uint32_t)bytes);
    fwrite(&length, sizeof length, 1, stdout);
    fwrite(packet, 1, (size_t)bytes, stdout);
    fflush(stdout);
  }
}

int main(int count, char **arguments) {
  struct ifreq request;
  int header_bytes = 12;
  assert(count == 2 && ioctl(CARD, TUNGETIFF, &request) == 0 && request.ifr_flags & IFF_VNET_HDR);
  assert(ioctl(CARD, TUNSETVNETHDRSZ, &header_bytes) == 0);
  if (strcmp(arguments[1], "send") == 0) {
    send_packets();
  } else {
    receive_packets();
  }
  return 0;
}
