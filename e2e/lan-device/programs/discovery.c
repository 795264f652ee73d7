/*
 * The small programs of a device in the tests of `--lan-device`.
 *
 *   echo PORT            returns what each TCP client sends, over IPv4 and IPv6
 *   ssdp NAME            answers each SSDP search, and ignores the group's other packets
 *   avahi SOCKET LINE    prints avahi's answer to a line, such as `RESOLVE-HOSTNAME-IPV4 a.local`
 */
#include <arpa/inet.h>
#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

static char buffer[65536];

static void echo(uint16_t port) {
  const struct sockaddr_in6 any = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
  int server = socket(AF_INET6, SOCK_STREAM, 0);
  assert(bind(server, (const struct sockaddr *)&any, sizeof any) == 0 && listen(server, 8) == 0);
  signal(SIGCHLD, SIG_IGN);
  for (int client;; close(client)) {
    client = accept(server, NULL, NULL);
    if (fork() != 0) continue;
    for (ssize_t bytes; (bytes = read(client, buffer, sizeof buffer)) > 0;)
      assert(write(client, buffer, (size_t)bytes) == bytes);
    exit(0);
  }
}

/* It names no interface, as many programs do. Without a route for the group it tries again. */
static void answer_searches(const char *name) {
  const struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(1900)};
  const struct ip_mreq group = {.imr_multiaddr.s_addr = inet_addr("239.255.255.250")};
  int server = socket(AF_INET, SOCK_DGRAM, 0);
  assert(bind(server, (const struct sockaddr *)&any, sizeof any) == 0);
  while (setsockopt(server, IPPROTO_IP, IP_ADD_MEMBERSHIP, &group, sizeof group) != 0) sleep(1);
  for (;;) {
    struct sockaddr from;
    socklen_t from_bytes = sizeof from;
    char target[200], reply[512];
    const ssize_t bytes = recvfrom(server, buffer, sizeof buffer - 1, 0, &from, &from_bytes);
    buffer[bytes > 0 ? bytes : 0] = 0;
    const char *line = strstr(buffer, "\r\nST:");
    if (strncmp(buffer, "M-SEARCH", 8) || !line || sscanf(line + 5, "%199s", target) != 1) continue;
    const int length = snprintf(reply, sizeof reply,
                                "HTTP/1.1 200 OK\r\nST: %s\r\nUSN: uuid:%s\r\n"
                                "LOCATION: http://127.0.0.1:1/%s\r\n\r\n",
                                target, name, name);
    sendto(server, reply, (size_t)length, 0, &from, from_bytes);
  }
}

static void ask_avahi(const char *path, const char *line) {
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  strncpy(address.sun_path, path, sizeof address.sun_path - 1);
  int avahi = socket(AF_UNIX, SOCK_STREAM, 0);
  assert(connect(avahi, (const struct sockaddr *)&address, sizeof address) == 0);
  dprintf(avahi, "%s\n", line);
  if (read(avahi, buffer, sizeof buffer - 1) > 0) fputs(buffer, stdout);
}

int main(int count, char **words) {
  assert(count >= 3);
  if (!strcmp(words[1], "echo")) echo((uint16_t)atoi(words[2]));
  if (!strcmp(words[1], "ssdp")) answer_searches(words[2]);
  if (!strcmp(words[1], "avahi")) ask_avahi(words[2], words[3]);
  return 0;
}
