import { readFileSync } from 'node:fs'
import { isatty } from 'node:tty'
import type { Paths } from '@mycelium/component'
import { type CommandContext, hasMember } from '@mycelium/component/cli'
import { isForeground, type Situation } from './core/setup-plan.ts'

/** Finds out whether questions may be asked, and whether they are already answered. */
export async function situationOf(
  init: { readonly paths: Paths; readonly yes?: boolean | undefined },
  { isLive }: CommandContext,
): Promise<Situation> {
  // `up &` has a terminal too. Without job control it even stays in the foreground process group,
  // but then the shell redirects its input.
  // `isTTY` is not used, because it is undefined for a pipe although its type is boolean.
  const hasTerminal = isLive && isatty(0) && isatty(2)
  return {
    isMember: await hasMember(init.paths.dataFolder),
    isAttended: hasTerminal && isForeground(readFileSync('/proc/self/stat', 'utf8')),
    isUnit: process.env['SYSTEMD_EXEC_PID'] === String(process.pid),
    isAgreed: init.yes === true,
  }
}
