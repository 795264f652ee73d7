// A program in place of a guest, which writes memory and disk as fast as it can.
//
// Descriptor 3 is its memory, and descriptor 4 a connection to the NBD server of its disk. It takes
// commands of one byte on standard input, and replies on standard output. Its main thread is the
// vCPU, and the other threads do what QEMU does. They share no lock, so a throttled vCPU delays
// none of them.
#include <endian.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MEMORY_FD = 3, DISK_FD = 4 };
enum { PAGE_BYTES = 4096, REQUEST_BYTES = 128 * 1024, REQUESTS_MAX = 8 };
enum { WRITES_MEMORY = 1, WRITES_DISK = 2 };
enum { NBD_WRITE = 1, NBD_FLUSH = 3 };

// The digits 0 to 3 are commands too, and set `load`. Each command of these is echoed when done.
enum { PAUSE = 'p', RESUME = 'r', ANSWER = 'a' };

static const uint64_t FLUSH_COOKIE = UINT64_MAX;

static atomic_int load;
static atomic_bool is_pausing = true;
static atomic_uint unanswered;
static atomic_uint_fast64_t submitted, completed;
static sem_t vcpu_wake, vcpu_parked, vcpu_resume, disk_submitted, disk_completed, disk_flushed;

// The requests' data lies outside the guest's memory, so that no page equals a block of the disk.
static uint64_t requests[REQUESTS_MAX][REQUEST_BYTES / 8];
static uint64_t disk_bytes;

static void fail(const char* what) {
  perror(what);
  _exit(1);
}

// Ends the program if the host has gone.
static void receive(int fd, void* bytes, size_t length) {
  for (size_t at = 0; at < length;) {
    ssize_t count = read(fd, (char*)bytes + at, length - at);
    if (count > 0) at += count;
    if (count == 0 || (count < 0 && errno != EINTR)) _exit(0);
  }
}

static void transmit(int fd, const void* bytes, size_t length) {
  for (size_t at = 0; at < length;) {
    ssize_t count = write(fd, (const char*)bytes + at, length - at);
    if (count >= 0) at += count;
    if (count < 0 && errno != EINTR) fail("write");
  }
}

static void echo(char command) { transmit(STDOUT_FILENO, &command, 1); }

static void await(sem_t* semaphore) {
  while (sem_wait(semaphore) != 0) continue;
}

// Fills with SplitMix64, which is a bijection of its counter. So no word ever repeats.
static void fill(uint64_t* words, size_t bytes) {
  static uint64_t counter;
  uint64_t state = counter;
  for (size_t at = 0; at < bytes / 8; at++) {
    uint64_t word = state += 0x9e3779b97f4a7c15;
    word = (word ^ (word >> 30)) * 0xbf58476d1ce4e5b9;
    word = (word ^ (word >> 27)) * 0x94d049bb133111eb;
    words[at] = word ^ (word >> 31);
  }
  counter = state;
}

// Selects the export without a name, by the fixed newstyle handshake without zeroes.
static void open_disk(void) {
  static const char OPTION[] = "\0\0\0\3IHAVEOPT\0\0\0\1\0\0\0\0";
  char greeting[18];
  uint16_t flags;
  receive(DISK_FD, greeting, sizeof greeting);
  transmit(DISK_FD, OPTION, sizeof OPTION - 1);
  receive(DISK_FD, &disk_bytes, sizeof disk_bytes);
  receive(DISK_FD, &flags, sizeof flags);
  disk_bytes = be64toh(disk_bytes);
}

static void send_header(uint16_t type, uint64_t cookie, uint64_t offset, uint32_t length) {
  struct __attribute__((packed)) {
    uint32_t magic;
    uint16_t flags, type;
    uint64_t cookie, offset;
    uint32_t length;
  } header = {htobe32(0x25609513), 0, htobe16(type), cookie, htobe64(offset), htobe32(length)};
  transmit(DISK_FD, &header, sizeof header);
}

static void* send_requests(void* unused) {
  for (uint64_t count = 0;; count++) {
    await(&disk_submitted);
    send_header(NBD_WRITE, count, count * REQUEST_BYTES % disk_bytes, REQUEST_BYTES);
    transmit(DISK_FD, requests[count % REQUESTS_MAX], REQUEST_BYTES);
  }
  return unused;
}

static void* receive_replies(void* unused) {
  for (;;) {
    struct {
      uint32_t magic, error;
      uint64_t cookie;
    } reply;
    receive(DISK_FD, &reply, sizeof reply);
    errno = be32toh(reply.error);
    if (errno != 0) fail("a request to the disk");
    if (reply.cookie == FLUSH_COOKIE) {
      sem_post(&disk_flushed);
    } else {
      completed++;
      sem_post(&disk_completed);
      sem_post(&vcpu_wake);
    }
  }
  return unused;
}

// Like QEMU, this stops the vCPU, waits for all pending requests, and flushes twice.
static void pause_guest(void) {
  if (atomic_exchange(&is_pausing, true)) return;
  sem_post(&vcpu_wake);
  await(&vcpu_parked);
  while (completed != submitted) await(&disk_completed);
  for (int count = 0; count < 2; count++) {
    send_header(NBD_FLUSH, FLUSH_COOKIE, 0, 0);
    await(&disk_flushed);
  }
}

static void* take_commands(void* unused) {
  await(&vcpu_parked);
  for (;;) {
    char command;
    receive(STDIN_FILENO, &command, 1);
    if (command == PAUSE) {
      pause_guest();
      echo(PAUSE);
    } else if (command == RESUME) {
      if (atomic_exchange(&is_pausing, false)) sem_post(&vcpu_resume);
      echo(RESUME);
    } else {
      if (command == ANSWER) unanswered++;
      if (command != ANSWER) load = command - '0';
      sem_post(&vcpu_wake);
    }
  }
  return unused;
}

// The first word of the memory counts the written bytes. The other pages are written in turn.
static void run_vcpu(uint64_t* memory, size_t pages) {
  for (size_t page = 0;;) {
    if (is_pausing) {
      sem_post(&vcpu_parked);
      await(&vcpu_resume);
    }
    for (; unanswered > 0; unanswered--) echo(ANSWER);
    if ((load & WRITES_DISK) && submitted - completed < REQUESTS_MAX) {
      fill(requests[submitted % REQUESTS_MAX], REQUEST_BYTES);
      submitted++;
      sem_post(&disk_submitted);
      memory[0] += REQUEST_BYTES;
    } else if (load & WRITES_MEMORY) {
      page = page % (pages - 1) + 1;
      fill(memory + page * (PAGE_BYTES / 8), PAGE_BYTES);
      memory[0] += PAGE_BYTES;
    } else if (!is_pausing) {
      await(&vcpu_wake);
    }
  }
}

int main(void) {
  struct stat status;
  if (fstat(MEMORY_FD, &status) != 0) fail("fstat");
  void* memory = mmap(NULL, status.st_size, PROT_READ | PROT_WRITE, MAP_SHARED, MEMORY_FD, 0);
  if (memory == MAP_FAILED) fail("mmap");
  sem_t* semaphores[] = {&vcpu_wake,      &vcpu_parked,    &vcpu_resume,
                         &disk_submitted, &disk_completed, &disk_flushed};
  for (size_t at = 0; at < sizeof semaphores / sizeof *semaphores; at++) {
    sem_init(semaphores[at], 0, 0);
  }
  open_disk();
  void* (*const threads[])(void*) = {send_requests, receive_replies, take_commands};
  for (size_t at = 0; at < sizeof threads / sizeof *threads; at++) {
    pthread_t thread;
    errno = pthread_create(&thread, NULL, threads[at], NULL);
    if (errno != 0) fail("pthread_create");
  }
  run_vcpu(memory, status.st_size / PAGE_BYTES);
}
