/*
 * Synchronizes the guest's clock with its host. The guest requests the time with an Ethernet frame
 * to its own address, which no switch forwards. Its host responds, and from then on sends the time
 * whenever the guest has been paused. The other end is
 * packages/endophyte/src/core/network/host-time.ts.
 *
 * The clock is slewed, so that programs see no jump, and stepped only if that is too slow. Steps
 * affect only CLOCK_REALTIME: CLOCK_MONOTONIC never goes back.
 */
#define _GNU_SOURCE
#include "clock.h"

#include <arpa/inet.h>
#include <endian.h>
#include <linux/if_packet.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

/* The EtherType for local experiments (IEEE 802). */
#define TYPE_TIME 0x88b5
/* An offset is made up within this time. It is also the shortest silence before the guest asks. */
#define SLEW_US 250000
/* The longest silence. A new host sends the time at once, but those of earlier releases do not. */
#define SILENCE_US_MAX 4000000
/* The silence doubles after an offset below this, and halves after any other. */
#define CLOSE_NS 12000000
/* Larger offsets are stepped, because slewing would take too long. */
#define STEP_NS 30000000

/* The length of a tick (100 per second) in microseconds, and the range that the kernel allows. */
enum { TICK_US = 10000, TICK_US_MIN = 9000, TICK_US_MAX = 11000 };

struct message {
  uint8_t to[6], from[6];
  uint16_t type;
  uint8_t mark[4];  /* "time" */
  uint64_t host_ns; /* since 1970, big-endian; 0 in a request */
  uint8_t padding[34];
} __attribute__((packed));

static int64_t now(clockid_t clock) {
  struct timespec time;
  clock_gettime(clock, &time);
  return (int64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

/*
 * Opens a raw socket on eth0 and fills in `question`, the time request.
 * @returns the socket, or -1
 */
static int open_card(struct message *question) {
  struct ifreq request = {.ifr_name = "eth0"};
  struct sockaddr_ll address = {.sll_family = AF_PACKET, .sll_protocol = htons(TYPE_TIME)};
  int card = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
  if (card < 0 || ioctl(card, SIOCGIFHWADDR, &request) < 0) return -1;
  *question = (struct message){.type = htons(TYPE_TIME), .mark = "time"};
  memcpy(question->to, request.ifr_hwaddr.sa_data, sizeof question->to);
  memcpy(question->from, request.ifr_hwaddr.sa_data, sizeof question->from);
  if (ioctl(card, SIOCGIFINDEX, &request) < 0) return -1;
  address.sll_ifindex = request.ifr_ifindex;
  if (bind(card, (struct sockaddr *)&address, sizeof address) < 0) return -1;
  return card;
}

static void set_speed(int64_t tick_us) {
  if (tick_us < TICK_US_MIN) tick_us = TICK_US_MIN;
  if (tick_us > TICK_US_MAX) tick_us = TICK_US_MAX;
  struct timex change = {.modes = ADJ_TICK, .tick = tick_us};
  adjtimex(&change);
}

static void step(int64_t ns) {
  struct timex change = {.modes = ADJ_SETOFFSET | ADJ_NANO};
  change.time.tv_sec = ns / 1000000000;
  change.time.tv_usec = ns % 1000000000; /* in nanoseconds; must not be negative */
  if (change.time.tv_usec < 0) {
    change.time.tv_usec += 1000000000;
    change.time.tv_sec--;
  }
  adjtimex(&change);
}

/* The measurements taken at the host's last message. */
struct comparison {
  int64_t host_ns, raw_ns, ahead_ns;
};

/* Steps or slews the clock towards the host's time. */
static void correct(struct comparison *last, int64_t host_ns) {
  int64_t raw_ns = now(CLOCK_MONOTONIC_RAW), ahead_ns = host_ns - now(CLOCK_REALTIME);
  /* A message is stale if the guest was paused since, so a single one never sets the clock back. */
  if (ahead_ns > STEP_NS || (ahead_ns < -STEP_NS && last->ahead_ns < -STEP_NS)) {
    step(ahead_ns);
    ahead_ns = 0;
  }
  /* Match the rate of the host's clock, and make up the offset by the next message. */
  const int64_t gap_ns = raw_ns - last->raw_ns, slew_ns = (int64_t)SLEW_US * 1000;
  if (gap_ns > 0 && last->raw_ns != 0)
    set_speed((host_ns - last->host_ns) * TICK_US / gap_ns +
              ahead_ns * TICK_US / (gap_ns < slew_ns ? gap_ns : slew_ns));
  *last = (struct comparison){host_ns, raw_ns, ahead_ns};
}

/* Returns the time in the host's next message, or 0 if none comes within `wait_us`. */
static int64_t receive(int card, int wait_us) {
  struct message said;
  if (poll(&(struct pollfd){.fd = card, .events = POLLIN}, 1, wait_us / 1000) != 1) return 0;
  if (recv(card, &said, sizeof said, MSG_DONTWAIT) != sizeof said) return 0;
  return memcmp(said.mark, "time", sizeof said.mark) ? 0 : (int64_t)be64toh(said.host_ns);
}

static void follow(int card, const struct message *question) {
  struct comparison last = {0};
  for (int silence_us = SLEW_US;;) {
    int64_t host_ns = receive(card, SLEW_US);
    if (host_ns == 0) {
      set_speed(TICK_US);
      host_ns = receive(card, silence_us - SLEW_US);
    }
    if (host_ns == 0) {
      send(card, question, sizeof *question, 0);
      continue;
    }
    const int is_close = llabs(host_ns - now(CLOCK_REALTIME)) < CLOSE_NS;
    if (is_close && silence_us < SILENCE_US_MAX) silence_us *= 2;
    if (!is_close && silence_us > SLEW_US) silence_us /= 2;
    correct(&last, host_ns);
  }
}

int follow_host_clock(void) {
  pid_t follower = fork();
  if (follower != 0) return follower;
  struct message question;
  struct sched_param first = {.sched_priority = 1};
  setsid();
  prctl(PR_SET_NAME, "host-clock");
  for (int file = 0; file < 3; file++) close(file);
  /* Use real-time priority, so that this runs even in a busy guest. */
  sched_setscheduler(0, SCHED_FIFO, &first);
  int card = open_card(&question);
  if (card >= 0) follow(card, &question);
  /* There is no network card. Do not exit, because the parent would restart this process. */
  for (;;) pause();
}
