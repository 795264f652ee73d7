/* Sets a socket's keep-alive time and interval to 15 s, as Go does, and prints what it has got. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

static int ask(int fd, int option) {
  int seconds = 15;
  socklen_t size = sizeof seconds;
  if (setsockopt(fd, IPPROTO_TCP, option, &seconds, size) != 0) abort();
  if (getsockopt(fd, IPPROTO_TCP, option, &seconds, &size) != 0) abort();
  return seconds;
}

int main(void) {
  const int fd = socket(AF_INET, SOCK_STREAM, 0);
  printf("%d %d", ask(fd, TCP_KEEPIDLE), ask(fd, TCP_KEEPINTVL));
}
