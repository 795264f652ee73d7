import { writeFileSync } from 'node:fs'

/**
 * The kernel never kills a process with -1000. A daemon's other children inherit its score, and one
 * of those must remain a last resort, or the kernel would panic. See proc_pid_oom_score_adj(5).
 */
const SCORES = { host: -1_000, daemon: -999 } as const

/** Makes the machine's OOM killer choose other processes than this one and its later children. */
export function shieldFromOomKiller(role: keyof typeof SCORES): void {
  try {
    writeFileSync('/proc/self/oom_score_adj', `${SCORES[role]}`)
  } catch {
    // It needs CAP_SYS_RESOURCE. Without that, the score from the systemd unit applies.
  }
}
