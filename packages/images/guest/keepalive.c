/*
 * Runs a program whose TCP connections use the kernel's keep-alive time, whatever it asks for.
 * The engine has no setting for that time, and probes each idle connection every 15 s. Every probe
 * of a replicated guest costs a checkpoint. This needs CAP_SYS_ADMIN, and so need not forbid new
 * privileges, which the engine's builds may use.
 *
 * usage: keepalive PROGRAM [ARGUMENT...]
 */
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifdef __x86_64__
#define ARCHITECTURE AUDIT_ARCH_X86_64
#else
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#endif

/* Allows the call unless the field has this value. An argument's low half comes first. */
#define ALLOW_UNLESS(field, value)                                          \
  BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field)), \
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0),                     \
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)

int main(int count, char **arguments) {
  if (count < 2) return 2;
  struct sock_filter steps[] = {
      ALLOW_UNLESS(arch, ARCHITECTURE),
      ALLOW_UNLESS(nr, SYS_setsockopt),
      ALLOW_UNLESS(args[1], IPPROTO_TCP),
      ALLOW_UNLESS(args[2], TCP_KEEPIDLE),
      /* With the error 0, the call succeeds and does nothing. */
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO),
  };
  const struct sock_fprog filter = {.len = sizeof steps / sizeof *steps, .filter = steps};
  if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0) perror("keepalive: seccomp");
  execvp(arguments[1], arguments + 1);
  perror(arguments[1]);
  return 127;
}
