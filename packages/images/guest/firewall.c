/*
 * The engine builds its firewall with some 160 runs of iptables before it starts a container. Most
 * of them ask whether a rule exists, or add one. At a boot the tables are empty, so a journal of
 * the commands answers those questions, and iptables-restore applies many rules at once (ADR 193).
 *
 * Each table has a journal in FOLDER for as long as commands are collected. It is also the input of
 * iptables-restore, which skips the lines that begin with `#`:
 *
 *   -A CHAIN RULE   a command that is pending; the others are -I, -D and -N
 *   #A CHAIN RULE   one that has been applied
 *   ## CHAIN RULE   a rule that has been deleted since
 *
 * A command of any other form ends the collecting, and so does the first container.
 */
#define _GNU_SOURCE
#include "firewall.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* The test has its own paths. */
#ifndef FOLDER
#define FOLDER "/run/firewall"
#define RESTORE "/usr/sbin/xtables-nft-multi"
#define FIRST_NAMESPACE "/proc/1/ns/net"
#endif

/* A network takes about 1 KiB of the journals, and a published port 300 bytes. */
enum { JOURNAL_BYTES_MAX = 1 << 20, LINE_BYTES_MAX = 512 };
/* A result besides exit codes and NOT_COLLECTED: the journal cannot stand in for this command. */
enum { UNKNOWN = -2 };
/* The exit codes of iptables for a missing rule or chain, and for a failure of the kernel. */
enum { MISSING = 1, FAILED = 4 };

struct table {
  const char *name, *path;
  /* Its built-in chains, each between spaces. */
  const char *chains;
};

static const struct table TABLES[] = {
    {"filter", FOLDER "/filter", " INPUT FORWARD OUTPUT "},
    {"nat", FOLDER "/nat", " PREROUTING INPUT OUTPUT POSTROUTING "},
};
enum { TABLE_COUNT = sizeof TABLES / sizeof *TABLES };

/* The journal that has been read last. It ends with a zero. */
static char journal[JOURNAL_BYTES_MAX + 1];

static int fail(const char *what) {
  perror(what);
  return -1;
}

/* The lock ends with this process, or when it runs another program. */
static int lock_folder(void) {
  int folder = open(FOLDER, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  return folder < 0 || flock(folder, LOCK_EX) < 0 ? fail(FOLDER) : folder;
}

static int read_journal(const struct table *table) {
  int file = open(table->path, O_RDONLY | O_CLOEXEC);
  ssize_t count = file < 0 ? -1 : read(file, journal, JOURNAL_BYTES_MAX);
  if (count < 0) return -1;
  journal[count] = 0;
  return close(file);
}

/* A journal never shrinks, so it is overwritten in place. */
static int write_journal(const struct table *table) {
  int file = open(table->path, O_WRONLY | O_CLOEXEC);
  ssize_t count = (ssize_t)strlen(journal);
  if (file < 0 || write(file, journal, (size_t)count) != count) return fail(table->path);
  return close(file);
}

static char *next_line(char *line) { return strchr(line, '\n') + 1; }

/* Returns the first line that has one of the commands, followed by exactly this text. */
static char *find_line(const char *commands, const char *text) {
  size_t length = strlen(text);
  for (char *line = journal; *line; line = next_line(line))
    if (strchr(commands, line[1]) && !strncmp(line + 2, text, length) && line[2 + length] == '\n')
      return line;
  return NULL;
}

/* Applies the pending commands of the journal. The kernel takes all of them or none. */
static int apply(const struct table *table) {
  if (*journal != '-' && !strstr(journal, "\n-")) return 0;
  int input = memfd_create("rules", MFD_CLOEXEC), status;
  if (input < 0 || dprintf(input, "*%s\n%sCOMMIT\n", table->name, journal) < 0)
    return fail("rules");
  lseek(input, 0, SEEK_SET);
  pid_t child = vfork();
  if (child == 0) {
    dup2(input, STDIN_FILENO);
    execl(RESTORE, "iptables-restore", "--noflush", NULL);
    _exit(127);
  }
  if (child < 0 || waitpid(child, &status, 0) < 0) return fail(RESTORE);
  close(input);
  if (status != 0) {
    fprintf(stderr, "iptables-restore cannot apply the rules of the table %s\n", table->name);
    return -1;
  }
  for (char *line = journal; *line; line = next_line(line)) *line = '#';
  return write_journal(table);
}

/* The caller holds the lock. The journals stay until both tables are complete. */
static int apply_all(void) {
  for (int index = 0; index < TABLE_COUNT; index++) {
    const struct table *table = &TABLES[index];
    if (read_journal(table) < 0) return errno == ENOENT ? 0 : fail(table->path);
    if (apply(table) < 0) return -1;
  }
  for (int index = 0; index < TABLE_COUNT; index++) unlink(TABLES[index].path);
  return 0;
}

static int is_collecting(void) { return access(TABLES[TABLE_COUNT - 1].path, F_OK) == 0; }

int end_collecting(void) {
  if (!is_collecting()) return 0;
  int lock = lock_folder();
  if (lock < 0) return -1;
  int result = apply_all();
  close(lock);
  return result;
}

/* Joins the words, each after a space. It fails if one would need quotes, or if they do not fit. */
static int join(char **words, char text[LINE_BYTES_MAX]) {
  static const char PLAIN[] =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.,:/!-";
  size_t length = 0;
  for (*text = 0; *words; words++) {
    size_t count = strlen(*words);
    if (count == 0 || strspn(*words, PLAIN) < count || length + count + 2 > LINE_BYTES_MAX)
      return -1;
    length += (size_t)sprintf(text + length, " %s", *words);
  }
  return 0;
}

static int is_built_in(const struct table *table, const char *chain) {
  char word[LINE_BYTES_MAX + 2];
  snprintf(word, sizeof word, " %s ", chain);
  return strstr(table->chains, word) != NULL;
}

static int has_chain(const struct table *table, const char *chain) {
  char text[LINE_BYTES_MAX + 1];
  snprintf(text, sizeof text, " %s", chain);
  return is_built_in(table, chain) || find_line("N", text);
}

static void append(char command, const char *text) {
  sprintf(strchr(journal, 0), "-%c%s\n", command, text);
}

/*
 * Carries a command out on the journal.
 * @param words - the chain, and then the rule if the command has one
 */
static int record(const struct table *table, char command, char **words) {
  char text[LINE_BYTES_MAX];
  if (join(words, text) < 0 || strlen(journal) + LINE_BYTES_MAX + 3 > JOURNAL_BYTES_MAX)
    return UNKNOWN;
  int is_chain = has_chain(table, words[0]);
  if (!words[1] && !is_chain && strchr("LFX", command)) return MISSING;
  if (!words[1] && command == 'L') return 0;
  /* Anything but an option after the chain may be the number of a rule. */
  if (words[1] && !strchr("-!", *words[1])) return UNKNOWN;
  char *rule = find_line("AI", text);
  if (command == 'C') return rule ? 0 : MISSING;
  if (command == 'D') {
    if (!rule) return MISSING;
    if (*rule == '#') append(command, text);
    memcpy(rule, "##", 2);
  } else if (command == 'N' ? !is_chain && !words[1] : strchr("AI", command) && is_chain && !rule) {
    append(command, text);
  } else {
    return UNKNOWN;
  }
  if (write_journal(table) < 0) return FAILED;
  /*
   * The engine relies on these rules at once. It next listens on the published port without ever
   * accepting, and deletes the connections that the kernel has tracked without the rule.
   */
  return strstr(text, " -j DNAT") && apply(table) < 0 ? FAILED : 0;
}

/* The engine also runs iptables in the network namespaces of containers. */
static int is_in_first_namespace(void) {
  struct stat own, first;
  return stat("/proc/self/ns/net", &own) == 0 && stat(FIRST_NAMESPACE, &first) == 0 &&
         own.st_ino == first.st_ino;
}

static int is_word(char **words, const char *word) { return *words && !strcmp(*words, word); }

/* Accepts only the forms that the engine uses: [--wait] [-t TABLE] [-n] COMMAND CHAIN [RULE]. */
static int handle(char **words) {
  const struct table *table = &TABLES[0];
  if (is_word(words, "--wait")) words++;
  if (is_word(words, "-t") && words[1]) {
    while (table < TABLES + TABLE_COUNT && strcmp(table->name, words[1])) table++;
    if (table == TABLES + TABLE_COUNT) return NOT_COLLECTED;
    words += 2;
  }
  /* The engine has just turned forwarding on, so its policy must not wait. */
  if (is_word(words, "-P")) return NOT_COLLECTED;
  /* This is the engine's test for `--wait`. It reads the output of no listing. */
  if (is_word(words, "-L") && is_word(words + 1, "-n") && !words[2]) return 0;
  if (is_word(words, "-n")) words++;
  const char *option = is_word(words, "-nL") ? "-L" : *words;
  if (!option || *option != '-' || strlen(option) != 2 || !words[1]) return UNKNOWN;
  return read_journal(table) < 0 ? UNKNOWN : record(table, option[1], words + 1);
}

int collect_rule(char **words) {
  if (!is_collecting() || !is_in_first_namespace()) return NOT_COLLECTED;
  if (lock_folder() < 0) return FAILED;
  int result = is_collecting() ? handle(words) : NOT_COLLECTED;
  if (result != UNKNOWN) return result;
  return apply_all() < 0 ? FAILED : NOT_COLLECTED;
}
