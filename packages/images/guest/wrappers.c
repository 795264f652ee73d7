/*
 * Stands in for the programs that the Compose guest's engine starts. The name under which it is
 * started selects its job:
 *
 *   crun, runc          prepares the guest for a container, and runs the real runtime
 *   iptables            collects the rules of the engine's start: see firewall.c
 *   modprobe            runs the real one at fixed addresses, also when the kernel starts it
 *   libnetwork-setkey   reports a container's network namespace to the engine: see network-hook.c
 *
 * The guest's scripts run it under its own name:
 *
 *   wrappers reserve    sets the limits of the disks: see reserve.c
 *   wrappers firewall   applies the rules that have been collected, and collects no more
 *
 * An emulator translates a program anew for each address at which it is loaded. So the guest's own
 * programs run without address space randomization, and containers get it back here (ADR 193).
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "firewall.h"
#include "network-hook.h"
#include "reserve.h"

#define RUNC_FEATURES "/etc/guest/runc-features"

/* The default of Linux. The engine has more, which containers must not inherit. */
static const unsigned long TIMER_SLACK_NS = 50000;

/* Returns the place of a word among the arguments, or NULL. */
static char **find_argument(char **arguments, const char *word) {
  while (*++arguments)
    if (!strcmp(*arguments, word)) return arguments;
  return NULL;
}

static int run_real(const char *name, char **arguments) {
  char path[PATH_MAX];
  snprintf(path, sizeof path, "/usr/bin/%s", name);
  if (access(path, X_OK) < 0) snprintf(path, sizeof path, "/usr/sbin/%s", name);
  arguments[0] = path;
  execv(path, arguments);
  perror(path);
  return 127;
}

/* A command in a container would otherwise inherit the engine's protection from the OOM killer. */
static void give_up_protection(void) {
  int file = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
  if (file < 0) return;
  if (write(file, "0", 1) < 0) perror("oom_score_adj");
  close(file);
}

static int wrap_runtime(const char *name, int count, char **arguments) {
  /* The engine asks twice at its start. ../src/compose/boot-files.ts has stored the answer. */
  if (!strcmp(name, "runc") && count == 2 && find_argument(arguments, "features") &&
      access(RUNC_FEATURES, R_OK) == 0)
    return run_real("cat", (char *[]){"cat", RUNC_FEATURES, NULL});
  char **bundle = find_argument(arguments, "--bundle");
  if (bundle && bundle[1]) {
    if (end_collecting() < 0) return 1;
    replace_network_hook(bundle[1]);
  }
  if (find_argument(arguments, "exec")) give_up_protection();
  int is_start = find_argument(arguments, "start") != NULL;
  /* No process of a container descends from these two commands. */
  if (is_start || find_argument(arguments, "delete")) {
    renew_reserve(is_start ? arguments[count - 1] : NULL);
  } else if (personality(PER_LINUX) < 0 || prctl(PR_SET_TIMERSLACK, TIMER_SLACK_NS) < 0) {
    perror(name);
    return 1;
  }
  return run_real(name, arguments);
}

int main(int count, char **arguments) {
  const char *name = basename(arguments[0]);
  if (!strcmp(name, "crun") || !strcmp(name, "runc")) return wrap_runtime(name, count, arguments);
  if (!strcmp(name, "libnetwork-setkey")) return report_namespace(count, arguments);
  if (!strcmp(name, "wrappers")) {
    if (find_argument(arguments, "reserve")) return set_reserve() < 0;
    return find_argument(arguments, "firewall") ? end_collecting() < 0 : 2;
  }
  personality(PER_LINUX | ADDR_NO_RANDOMIZE);
  int code = strcmp(name, "iptables") ? NOT_COLLECTED : collect_rule(arguments + 1);
  return code == NOT_COLLECTED ? run_real(name, arguments) : code;
}
