#include "tap/socket_pair.h"

#include <sys/socket.h>

#include "core/failure.h"

namespace mycelium {

std::array<UniqueFd, 2> OpenSocketPair(int bytes) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) ThrowErrno("socketpair");
  std::array<UniqueFd, 2> pair{UniqueFd(ends[0]), UniqueFd(ends[1])};
  if (setsockopt(ends[1], SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof bytes) != 0 &&
      setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes) != 0) {
    ThrowErrno("setsockopt");
  }
  return pair;
}

}  // namespace mycelium
