/*
 * An LD_PRELOAD library for swtpm that lets the host process store the TPM's permanent state. It
 * wraps two functions of the public interface of libtpms.
 *
 * MYCELIUM_TPM_SOCKET is the number of a socket to the host. A message is a big-endian length of
 * four bytes, and that many bytes.
 *
 * 1. The host sends the state with which the TPM starts. It is empty for a new TPM, and for one
 *    that gets its state from QEMU. The library answers with an empty message.
 * 2. After each command that has changed the state, the library sends it. The response of that
 *    command waits until the host has answered with an empty message.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* TPMLIB_STATE_PERMANENT of libtpms/tpm_library.h. */
#define PERMANENT 1
#define EXPORTED __attribute__((visibility("default")))

struct state {
  unsigned char *bytes;
  uint32_t length;
};

static uint32_t (*main_init)(void);
static uint32_t (*process)(unsigned char **, uint32_t *, uint32_t *, unsigned char *, uint32_t);
static uint32_t (*get_state)(int, unsigned char **, uint32_t *);
static uint32_t (*set_state)(int, const unsigned char *, uint32_t);
static int host;
/* The state to start with, until the TPM has started. */
static struct state initial;
/* The state that the host has stored last. */
static struct state stored;

/* Ends swtpm, since no response may leave a TPM whose state is not stored. */
static void require(int is_so, const char *complaint) {
  if (is_so) return;
  fprintf(stderr, "%s\n", complaint);
  _exit(EXIT_FAILURE);
}

static void transfer(void *bytes, size_t length, int is_sending) {
  for (size_t at = 0; at < length;) {
    char *rest = (char *)bytes + at;
    const ssize_t count =
        is_sending ? write(host, rest, length - at) : read(host, rest, length - at);
    if (count < 0 && errno == EINTR) continue;
    require(count > 0, "the host process has closed its socket");
    at += (size_t)count;
  }
}

static void send_message(struct state message) {
  uint32_t length = htonl(message.length);
  transfer(&length, sizeof length, 1);
  transfer(message.bytes, message.length, 1);
}

static struct state receive_message(void) {
  uint32_t length;
  transfer(&length, sizeof length, 0);
  struct state message = {NULL, ntohl(length)};
  if (message.length == 0) return message;
  message.bytes = malloc(message.length);
  require(message.bytes != NULL, "there is no memory for the state");
  transfer(message.bytes, message.length, 0);
  return message;
}

__attribute__((constructor)) static void greet_host(void) {
  const char *number = getenv("MYCELIUM_TPM_SOCKET");
  require(number != NULL, "MYCELIUM_TPM_SOCKET is not set");
  for (; *number != '\0'; number++) host = host * 10 + *number - '0';
  main_init = dlsym(RTLD_NEXT, "TPMLIB_MainInit");
  process = dlsym(RTLD_NEXT, "TPMLIB_Process");
  get_state = dlsym(RTLD_NEXT, "TPMLIB_GetState");
  set_state = dlsym(RTLD_NEXT, "TPMLIB_SetState");
  require(main_init && process && get_state && set_state, "it has no shared libtpms");
  initial = receive_message();
  send_message((struct state){NULL, 0});
}

/* Each reset of the machine calls this again, and libtpms then reads swtpm's own copy. */
EXPORTED uint32_t TPMLIB_MainInit(void) {
  if (initial.bytes != NULL) {
    require(set_state(PERMANENT, initial.bytes, initial.length) == 0,
            "libtpms refuses the stored state, which a later version may have written");
    free(initial.bytes);
    initial.bytes = NULL;
  }
  return main_init();
}

EXPORTED uint32_t TPMLIB_Process(unsigned char **response, uint32_t *length, uint32_t *capacity,
                                 unsigned char *command, uint32_t command_length) {
  const uint32_t result = process(response, length, capacity, command, command_length);
  struct state now = {NULL, 0};
  require(get_state(PERMANENT, &now.bytes, &now.length) == 0 && now.length > 0,
          "libtpms does not give its state");
  if (now.length != stored.length || memcmp(now.bytes, stored.bytes, now.length) != 0) {
    send_message(now);
    free(receive_message().bytes);
  }
  free(stored.bytes);
  stored = now;
  return result;
}
