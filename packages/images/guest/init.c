/*
 * Process 1 of a single-program guest. It sets up the system, runs the program, and powers off when
 * the program has ended.
 *
 * The file /guest configures it, with zero-terminated KEY=VALUE records:
 *   module=PATH        a kernel module, in load order as far as that is known
 *   disk=DEVICE        the program's ext4 root file system; by default the directory /root
 *   system=PATH        replaces the program: the init of the system on the disk, which takes over
 *   arg=TEXT           an argument of the program, starting with its name
 *   env=NAME=VALUE     a variable of its otherwise empty environment
 *   directory=PATH     its working directory
 *   uid=N, gid=N, group=N   its user; `group` is repeated for each supplementary group
 * /guest is the last file of the initramfs, so it is missing if the files do not fit in memory.
 * The kernel command line has the settings that may differ at each boot:
 *   guest.name=NAME           the host name
 *   guest.address=A.B.C.D/N   the address of eth0
 *   guest.gateway=A.B.C.D     the default gateway
 *   guest.dns=A.B.C.D         the DNS server
 *   guest.restart=always      or on-failure: restarts the program when it ends
 *   guest.grow=1              grows the root file system to the size of its device
 *   guest.lan=1               eth1 is a card on the LAN: see lan.c
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <net/if.h>
#include <net/route.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/reboot.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <termios.h>
#include <time.h>
#include <unistd.h>

#include "clock.h"
#include "lan.h"

/* From linux/module.h. */
#define MODULE_INIT_COMPRESSED_FILE 4
/* From linux/ext4.h, which older headers lack. The argument is the new number of blocks. */
#define EXT4_IOC_RESIZE_FS _IOW('f', 16, uint64_t)

/*
 * A device appears once its module has probed it, which takes milliseconds, or more under
 * emulation.
 */
enum { DEVICE_WAITS_MAX = 1000, DEVICE_WAIT_NS = 10000000 };

enum { GROUPS_MAX = 64 };

/* The restart delay, as in Docker. It is reset once the program has run for RESTART_WELL_S. */
enum { RESTART_MS_MIN = 100, RESTART_MS_MAX = 60000, RESTART_WELL_S = 10 };

static char *description;
static size_t description_bytes;

/* The words of the kernel command line, each terminated by a zero. */
static char *settings;
static size_t settings_bytes;

static void end_others(void) {
  kill(-1, SIGKILL);
  while (wait(NULL) > 0) continue;
}

static void power_off(void) {
  /* With no writers left, the file system can be left clean. */
  end_others();
  /* The last output may still be buffered in the console. */
  tcdrain(STDOUT_FILENO);
  sync();
  mount(NULL, "/", NULL, MS_REMOUNT | MS_RDONLY, NULL);
  reboot(RB_POWER_OFF);
  for (;;) pause();
}

static void fail(const char *what, const char *which) {
  printf("guest: cannot %s %s: %s\n", what, which, strerror(errno));
  power_off();
}

static void mount_or_fail(const char *type, const char *source, const char *target, int flags) {
  mkdir(target, 0755);
  if (mount(source, target, type, (unsigned long)flags, NULL) < 0) fail("mount", target);
}

/* Reads a whole file and appends a zero. It cannot rely on the size, which files in /proc lack. */
static char *read_file(const char *path, size_t *length) {
  size_t room = 65536;
  char *text = malloc(room + 1);
  int file = open(path, O_RDONLY | O_CLOEXEC);
  ssize_t count = -1;
  *length = 0;
  while (file >= 0 && text && (count = read(file, text + *length, room - *length)) > 0) {
    *length += (size_t)count;
    if (*length == room) text = realloc(text, (room *= 2) + 1);
  }
  if (count != 0) fail("read", path);
  close(file);
  text[*length] = 0;
  return text;
}

/* Returns the value of the next record with this key, at or after `record`. */
static char *find_value(const char *key, char *record, char *end) {
  size_t length = strlen(key);
  for (; record < end; record += strlen(record) + 1)
    if (!strncmp(record, key, length) && record[length] == '=') return record + length + 1;
  return NULL;
}

/* Returns the key's next value after `previous`, or its first value if `previous` is NULL. */
static char *next_value(const char *key, char *previous) {
  char *start = previous ? previous + strlen(previous) + 1 : description;
  return find_value(key, start, description + description_bytes);
}

static char *setting(const char *key) {
  return find_value(key, settings, settings + settings_bytes);
}

static void read_settings(void) {
  settings = read_file("/proc/cmdline", &settings_bytes);
  for (char *next = settings; (next = strpbrk(next, " \n")); next++) *next = 0;
}

/* @returns a NULL-terminated array of the values of all records with this key */
static char **all_values(const char *key) {
  size_t count = 0;
  char *value = NULL;
  while ((value = next_value(key, value))) count++;
  char **values = calloc(count + 1, sizeof *values);
  if (!values) fail("remember", key);
  for (char **next = values; (value = next_value(key, value)); next++) *next = value;
  return values;
}

static unsigned number_of(const char *key) {
  const char *value = next_value(key, NULL);
  return value ? (unsigned)strtoul(value, NULL, 10) : 0;
}

/*
 * Loads a kernel module, and frees the memory of its file.
 * @returns 0 if it needs another module that is not loaded yet
 */
static int insert(const char *path) {
  int file = open(path, O_RDONLY | O_CLOEXEC);
  int flags = strcmp(path + strlen(path) - 3, ".ko") ? MODULE_INIT_COMPRESSED_FILE : 0;
  if (file < 0) fail("open", path);
  int is_inserted = syscall(SYS_finit_module, file, "", flags) == 0 || errno == EEXIST;
  if (!is_inserted && errno != ENOENT) fail("insert", path);
  close(file);
  if (is_inserted) unlink(path);
  return is_inserted;
}

/*
 * Loads the modules in rounds while there is progress, because dependencies vary between kernels.
 */
static void insert_modules(void) {
  char **left = all_values("module");
  for (size_t count = 0, before = SIZE_MAX; left[0]; before = count, count = 0) {
    for (char **next = left; *next; next++)
      if (!insert(*next)) left[count++] = *next;
    left[count] = NULL;
    errno = ENOENT;
    if (count == before) fail("insert", left[0]);
  }
}

static void wait_for(const char *path) {
  struct timespec step = {.tv_nsec = DEVICE_WAIT_NS};
  for (int waits = 0; access(path, F_OK) < 0; waits++) {
    if (waits == DEVICE_WAITS_MAX) fail("find", path);
    nanosleep(&step, NULL);
  }
}

/*
 * Moves the new root over the root of the initramfs. In a plain chroot, the program could not
 * create user namespaces.
 */
static void enter_root(void) {
  const char *disk = next_value("disk", NULL);
  if (disk) {
    wait_for(disk);
    mount_or_fail("ext4", disk, "/root", 0);
  } else {
    mount_or_fail(NULL, "/root", "/root", MS_BIND);
  }
  if (chdir("/root") < 0 || mount(".", "/", NULL, MS_MOVE, NULL) < 0 || chroot(".") < 0)
    fail("enter", "/root");
  mount_or_fail("proc", "proc", "/proc", 0);
  mount_or_fail("sysfs", "sysfs", "/sys", 0);
  mount_or_fail("devtmpfs", "devtmpfs", "/dev", 0);
  mount_or_fail("devpts", "devpts", "/dev/pts", 0);
  mount_or_fail("tmpfs", "tmpfs", "/dev/shm", 0);
  /* Programs log to /dev/stdout. */
  if (symlink("/proc/self/fd", "/dev/fd") || symlink("fd/0", "/dev/stdin") ||
      symlink("fd/1", "/dev/stdout") || symlink("fd/2", "/dev/stderr"))
    fail("link", "/dev/fd");
}

/* Grows the root file system to its device, if that is larger. On failure the guest still runs. */
static void grow_root(const char *disk) {
  int device = open(disk, O_RDONLY | O_CLOEXEC), root = open("/", O_RDONLY | O_CLOEXEC);
  off_t bytes = lseek(device, 0, SEEK_END);
  struct statfs files;
  if (bytes < 0 || fstatfs(root, &files) < 0 ||
      ioctl(root, EXT4_IOC_RESIZE_FS, &(uint64_t){(uint64_t)(bytes / files.f_bsize)}) < 0)
    printf("guest: cannot grow the file system of %s: %s\n", disk, strerror(errno));
  close(device);
  close(root);
}

static struct sockaddr address_of(uint32_t address) {
  struct sockaddr_in internet = {.sin_family = AF_INET, .sin_addr.s_addr = address};
  struct sockaddr any;
  memcpy(&any, &internet, sizeof any);
  return any;
}

static struct sockaddr parse_address(const char *text) {
  struct in_addr address;
  errno = EINVAL;
  if (inet_pton(AF_INET, text, &address) != 1) fail("use address", text);
  return address_of(address.s_addr);
}

static void set_up(int control, const char *name) {
  struct ifreq request = {.ifr_flags = IFF_UP | IFF_RUNNING};
  strncpy(request.ifr_name, name, IFNAMSIZ - 1);
  if (ioctl(control, SIOCSIFFLAGS, &request) < 0) fail("start", name);
}

/* @param network - ADDRESS/PREFIX */
static void configure_card(int control, char *network) {
  struct ifreq request = {.ifr_name = "eth0"};
  char *slash = strchr(network, '/');
  long prefix = slash ? strtol(slash + 1, NULL, 10) : 32;
  if (slash) *slash = 0;
  if (prefix < 1 || prefix > 32) prefix = 32;
  wait_for("/sys/class/net/eth0");
  request.ifr_addr = parse_address(network);
  if (ioctl(control, SIOCSIFADDR, &request) < 0) fail("set address", network);
  request.ifr_netmask = address_of(htonl(~(uint32_t)0 << (32 - prefix)));
  if (ioctl(control, SIOCSIFNETMASK, &request) < 0) fail("set mask of", network);
  set_up(control, "eth0");
}

static void configure_network(void) {
  char *address = setting("guest.address"), *gateway = setting("guest.gateway");
  int control = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  set_up(control, "lo");
  if (address) configure_card(control, address);
  if (gateway) {
    struct rtentry route = {.rt_flags = RTF_UP | RTF_GATEWAY};
    route.rt_dst = route.rt_genmask = address_of(INADDR_ANY);
    route.rt_gateway = parse_address(gateway);
    if (ioctl(control, SIOCADDRT, &route) < 0) fail("go through", gateway);
  }
  close(control);
}

/*
 * Opens a file in /etc that images expect the runtime to fill.
 * @returns -1 if the image has its own content, or the file cannot be written
 */
static int open_empty(const char *path) {
  struct stat status;
  int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (file >= 0 && fstat(file, &status) == 0 && status.st_size == 0) return file;
  close(file);
  return -1;
}

/*
 * Sets the host name and fills /etc/hosts.
 * @param address - without its prefix length
 */
static void name_host(const char *name, const char *address) {
  if (name && sethostname(name, strlen(name)) < 0) fail("take the name", name);
  mkdir("/etc", 0755);
  int hosts = open_empty("/etc/hosts");
  if (hosts < 0) return;
  dprintf(hosts, "127.0.0.1\tlocalhost\n::1\tlocalhost\n");
  if (name) dprintf(hosts, "%s\t%s\n", address ? address : "127.0.1.1", name);
  close(hosts);
}

static void name_server(const char *address) {
  struct stat status;
  /* Remove a dangling link to a file that the image's own init system would have written. */
  if (stat("/etc/resolv.conf", &status) < 0) unlink("/etc/resolv.conf");
  int file = open_empty("/etc/resolv.conf");
  if (file >= 0) dprintf(file, "nameserver %s\n", address);
  close(file);
}

/* Sets the same limits as systemd, so programs can ask for more files than select(2) supports. */
static void limit_files(void) {
  struct rlimit files = {.rlim_cur = 1024, .rlim_max = 524288};
  if (setrlimit(RLIMIT_NOFILE, &files) < 0) fail("limit", "open files");
}

static void become_user(void) {
  gid_t groups[GROUPS_MAX];
  size_t count = 0;
  for (char *group = NULL; count < GROUPS_MAX && (group = next_value("group", group));)
    groups[count++] = (gid_t)strtoul(group, NULL, 10);
  unsigned uid = number_of("uid"), gid = number_of("gid");
  /* The program may reopen /dev/stdout. */
  if (fchown(STDOUT_FILENO, uid, gid) < 0) fail("hand over", "the console");
  if (setgroups(count, groups) < 0 || setgid(gid) < 0 || setuid(uid) < 0) fail("become", "user");
}

/* Explains an ENOENT that is caused by a script's missing interpreter. */
static void explain(const char *script) {
  char line[256] = "";
  int file = open(script, O_RDONLY | O_CLOEXEC);
  ssize_t length = read(file, line, sizeof line - 1);
  if (length < 2 || strncmp(line, "#!", 2)) return;
  line[strcspn(line, "\n")] = 0;
  if (strchr(line, '\r'))
    printf("guest: the first line of %s ends with a carriage return, as Windows writes it\n",
           script);
  else
    printf("guest: the first line of %s names a program that is not there: %s\n", script, line + 2);
}

static void run_program(void) {
  char **arguments = all_values("arg");
  const char *directory = next_value("directory", NULL);
  environ = all_values("env");
  setsid();
  limit_files();
  become_user();
  if (directory && chdir(directory) < 0) fail("go to", directory);
  execvp(arguments[0], arguments);
  printf("guest: cannot run %s: %s\n", arguments[0], strerror(errno));
  if (errno == ENOENT) explain(arguments[0]);
  fflush(stdout);
  _exit(127);
}

static time_t time_since_boot(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec;
}

/* Starts the DHCP client of the card on the LAN, if the guest has one. */
static void use_lan(void) {
  if (!setting("guest.lan")) return;
  wait_for("/sys/class/net/eth1");
  if (join_lan(setting("guest.name"), setting("guest.address")) < 0) fail("set up", "eth1");
}

/* @returns the exit code, or 128 plus the signal number, as in shells */
static int wait_for_program(pid_t program, const char *name, pid_t *clock) {
  int status;
  for (pid_t ended; (ended = wait(&status)) != program;) {
    if (ended < 0 && errno != EINTR) fail("wait for", "the program");
    if (ended == *clock) *clock = follow_host_clock();
  }
  if (WIFSIGNALED(status)) {
    printf("guest: %s was ended by signal %d\n", name, WTERMSIG(status));
    return 128 + WTERMSIG(status);
  }
  printf("guest: %s ended with exit code %d\n", name, WEXITSTATUS(status));
  return WEXITSTATUS(status);
}

/* Runs the program and restarts it according to the restart policy, with exponential backoff. */
static void keep_running(void) {
  const char *name = next_value("arg", NULL), *restart = setting("guest.restart");
  int is_always = restart && !strcmp(restart, "always");
  int is_wanted = is_always || (restart && !strcmp(restart, "on-failure"));
  pid_t clock = follow_host_clock();
  for (unsigned pause_ms = RESTART_MS_MIN;;) {
    use_lan();
    time_t started = time_since_boot();
    pid_t program = fork();
    if (program == 0) run_program();
    if (program < 0) fail("start", "the program");
    int code = wait_for_program(program, name, &clock);
    if (!is_wanted || (code == 0 && !is_always)) return;
    /* Its child processes may still hold its ports. */
    end_others();
    clock = follow_host_clock();
    if (time_since_boot() - started >= RESTART_WELL_S) pause_ms = RESTART_MS_MIN;
    printf("guest: %s starts again in %u.%u s\n", name, pause_ms / 1000, pause_ms / 100 % 10);
    struct timespec pause = {.tv_sec = pause_ms / 1000, .tv_nsec = pause_ms % 1000 * 1000000};
    nanosleep(&pause, NULL);
    pause_ms = pause_ms * 2 < RESTART_MS_MAX ? pause_ms * 2 : RESTART_MS_MAX;
  }
}

int main(void) {
  setvbuf(stdout, NULL, _IOLBF, 0);
  mount_or_fail("devtmpfs", "devtmpfs", "/dev", 0);
  if (access("/guest", F_OK) < 0) {
    printf("guest: its files do not fit into its memory: it needs more\n");
    power_off();
  }
  description = read_file("/guest", &description_bytes);
  insert_modules();
  enter_root();
  read_settings();
  char *disk = next_value("disk", NULL);
  if (disk && setting("guest.grow")) grow_root(disk);
  configure_network();
  char *address = setting("guest.address"), *dns = setting("guest.dns");
  char *system = next_value("system", NULL);
  name_host(setting("guest.name"), address);
  if (system) {
    follow_host_clock();
    use_lan();
    execl(system, system, NULL);
    fail("run", system);
  }
  if (dns) name_server(dns);
  keep_running();
  power_off();
}
