/*
 * The engine's hook is its own program of 94 MB. That initializes itself for seconds under
 * emulation, and then sends one line to the engine. This file sends the same line (Moby 26.1:
 * `withLibnetwork` in `daemon/oci_linux.go`, and `libnetwork/sandbox_externalkey_unix.go`).
 */
#define _GNU_SOURCE
#include "network-hook.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* This follows the hook's path, "/proc/PID/exe". No string can hold it, because of its quotes. */
#define AFTER_PATH ",\"args\":[\"libnetwork-setkey\",\"-exec-root="
/* compose/main.sh links it to this program. It is shorter than any path that it replaces. */
#define OWN_PATH "\"/run/hook\""
#define ROOT_OPTION "-exec-root="

/* The state of a container has its pid before its annotations, which may be long. */
enum { STATE_BYTES_MAX = 4096, ANSWER_BYTES_MAX = 1024 };

void replace_network_hook(const char *bundle) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, "%s/config.json", bundle);
  int file = open(path, O_RDWR | O_CLOEXEC);
  if (file < 0) return;
  size_t size = (size_t)lseek(file, 0, SEEK_END);
  char *text = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  close(file);
  if (text == MAP_FAILED) return;
  char *end = memmem(text, size, AFTER_PATH, strlen(AFTER_PATH));
  char *start = end && end > text ? memrchr(text, '"', (size_t)(end - 1 - text)) : NULL;
  if (start && !strncmp(start, "\"/proc/", 7) && (size_t)(end - start) >= strlen(OWN_PATH)) {
    memset(start, ' ', (size_t)(end - start));
    memcpy(start, OWN_PATH, strlen(OWN_PATH));
  }
  munmap(text, size);
}

/* Reads the container's state to its end, and returns its pid, or 0. */
static long read_pid(void) {
  char state[STATE_BYTES_MAX];
  state[fread(state, 1, sizeof state - 1, stdin)] = 0;
  while (getchar() != EOF) continue;
  const char *field = strstr(state, "\"pid\":");
  return field ? strtol(strchr(field, ':') + 1, NULL, 10) : 0;
}

int report_namespace(int count, char **arguments) {
  long pid = read_pid();
  if (count != 4 || strncmp(arguments[1], ROOT_OPTION, strlen(ROOT_OPTION)) || pid <= 0) {
    fprintf(stderr, "libnetwork-setkey needs three arguments, and a state with a pid\n");
    return 2;
  }
  struct sockaddr_un address = {.sun_family = AF_UNIX};
  snprintf(address.sun_path, sizeof address.sun_path, "%s/libnetwork/%s.sock",
           arguments[1] + strlen(ROOT_OPTION), arguments[3]);
  char answer[ANSWER_BYTES_MAX] = "";
  int engine = socket(AF_UNIX, SOCK_STREAM, 0);
  if (connect(engine, (struct sockaddr *)&address, sizeof address) < 0 ||
      dprintf(engine, "{\"ContainerID\":\"%s\",\"Key\":\"/proc/%ld/ns/net\"}\n", arguments[2],
              pid) < 0 ||
      read(engine, answer, sizeof answer - 1) < 0) {
    perror(address.sun_path);
    return 1;
  }
  if (!strcmp(answer, "success")) return 0;
  fprintf(stderr, "%s\n", *answer ? answer : "the engine has closed the connection");
  return 1;
}
