// The CNI plugin that a container runtime calls. It forwards the call to the daemon, which listens
// at `mycelium.sock` beside this program, and prints the response. See src/wire.ts.
#define _GNU_SOURCE
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "conntrack.h"

// CNI error code 11 means "try again later".
#define FAILURE(why) "{\"cniVersion\":\"1.0.0\",\"code\":11,\"msg\":\"" why "\"}\n"

// The time limit of a call. It matters only for runtimes that have no shorter limit of their own.
enum { kSecondsMax = 300 };

static bool Put(int to, const char* bytes, size_t length) {
  while (length > 0) {
    const ssize_t written = write(to, bytes, length);
    if (written < 0) return false;
    bytes += written;
    length -= (size_t)written;
  }
  return true;
}

static bool Copy(int from, int to) {
  char part[16384];
  ssize_t length;
  while ((length = read(from, part, sizeof part)) > 0) {
    if (!Put(to, part, (size_t)length)) return false;
  }
  return length == 0;
}

static int Say(const char* text, int status) {
  return Put(STDOUT_FILENO, text, strlen(text)) ? status : EXIT_FAILURE;
}

// Connects to the daemon by a relative path, since the full one may not fit in a socket address.
static int Connect(void) {
  char self[PATH_MAX] = {0};
  if (readlink("/proc/self/exe", self, sizeof self - 1) < 0 || chdir(dirname(self)) != 0) return -1;
  const struct sockaddr_un to = {.sun_family = AF_UNIX, .sun_path = "mycelium.sock"};
  const int daemon = socket(AF_UNIX, SOCK_STREAM, 0);
  return daemon >= 0 && connect(daemon, &to, sizeof to) == 0 ? daemon : -1;
}

static const char* Variable(const char* name) {
  const char* value = getenv(name);
  return value == NULL ? "" : value;
}

static bool Ask(int daemon) {
  const char* names[] = {"CNI_COMMAND", "CNI_CONTAINERID", "CNI_NETNS", "CNI_IFNAME", "CNI_ARGS"};
  for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
    const char* value = Variable(names[i]);
    if (!Put(daemon, value, strlen(value) + 1)) return false;
  }
  return Copy(STDIN_FILENO, daemon) && shutdown(daemon, SHUT_WR) == 0;
}

int main(int count, char** arguments) {
  // Only the daemon uses these subcommands. A runtime passes no arguments.
  if (count == 2 && strcmp(arguments[1], "list-flows") == 0) return ListFlows();
  if (count == 2 && strcmp(arguments[1], "delete-flows") == 0) return DeleteFlows();
  const char* command = Variable("CNI_COMMAND");
  if (*command == '\0') return Say("A CNI plugin: container runtimes call it.\n", EXIT_FAILURE);
  if (strcmp(command, "VERSION") == 0) {
    return Say("{\"cniVersion\":\"1.0.0\",\"supportedVersions\":[\"0.3.1\",\"0.4.0\",\"1.0.0\"]}\n",
               EXIT_SUCCESS);
  }
  signal(SIGPIPE, SIG_IGN);
  alarm(kSecondsMax);
  const int daemon = Connect();
  if (daemon < 0) return Say(FAILURE("the mycelium daemon does not run"), EXIT_FAILURE);
  char status;
  if (!Ask(daemon) || read(daemon, &status, 1) != 1) {
    return Say(FAILURE("the mycelium daemon did not answer"), EXIT_FAILURE);
  }
  return Copy(daemon, STDOUT_FILENO) && status == '0' ? EXIT_SUCCESS : EXIT_FAILURE;
}
