// The sample counter as a Linux program. For each newline from any connection, it increments one
// counter and answers "count N". Like the module, it has one thread that polls its connections.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

enum { kSocketsMax = 256 };

// Answers the requests that have arrived, and returns 0 at the end of the connection.
static int Serve(int fd) {
  static unsigned long long count = 0;
  char input[32];
  char output[1024];
  int length = 0;
  ssize_t size = read(fd, input, sizeof input);
  for (ssize_t at = 0; at < size; at++) {
    if (input[at] == '\n') length += sprintf(output + length, "count %llu\n", ++count);
  }
  return size > 0 && write(fd, output, length) == length;
}

int main(void) {
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
  int on = 1;
  int server = socket(AF_INET, SOCK_STREAM, 0);
  signal(SIGPIPE, SIG_IGN);
  if (setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
      bind(server, (struct sockaddr*)&address, sizeof address) != 0 ||
      listen(server, kSocketsMax) != 0) {
    perror("counter");
    return 1;
  }
  struct pollfd sockets[kSocketsMax] = {{.fd = server, .events = POLLIN}};
  for (int used = 1; poll(sockets, used, -1) > 0;) {
    for (int at = used - 1; at > 0; at--) {
      if (sockets[at].revents == 0 || Serve(sockets[at].fd)) continue;
      close(sockets[at].fd);
      sockets[at] = sockets[--used];
    }
    int fd = sockets[0].revents != 0 && used < kSocketsMax ? accept(server, NULL, NULL) : -1;
    if (fd >= 0) sockets[used++] = (struct pollfd){.fd = fd, .events = POLLIN};
  }
  return 1;
}
