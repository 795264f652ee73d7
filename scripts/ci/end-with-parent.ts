/**
 * Global setup for vitest. It ends the run when its parent is gone (npm was killed) or its output
 * is closed. However the run ends, it also kills all processes that the tests started, because a
 * killed worker would leave its guests running as orphans.
 */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import type { Socket } from 'node:net'

/** How often the parent process is checked. */
const POLL_MS = 500

/** The environment variable that marks every process of this test run. */
const MARK = 'MYCELIUM_TEST_RUN'

/**
 * A script that waits until its standard input closes, which means that vitest has exited, and then
 * kills the processes with the mark `$1`. It repeats, because a killed process may just have
 * started another. The rounds are bounded, because a survivor belongs to another user or is blocked
 * on a disk.
 */
const SWEEP = `
cat >/dev/null
for round in 1 2 3 4 5 6 7 8 9 10; do
  found=$(grep -lszxF "$1" /proc/[0-9]*/environ)
  [ -n "$found" ] || exit 0
  for file in $found; do
    pid=\${file#/proc/}
    kill -KILL "\${pid%/environ}"
  done
  sleep 0.1
done
`

export function setup(): void {
  const parent = process.ppid
  const end = (): void => {
    process.kill(process.pid, 'SIGTERM')
  }
  setInterval(() => {
    if (process.ppid !== parent) end()
  }, POLL_MS).unref()
  process.stdout.on('error', end)
  sweepAfterwards()
}

function sweepAfterwards(): void {
  const { [MARK]: _, ...env } = process.env
  const run = randomUUID()
  // The sweeper gets its own session, so that Ctrl-C does not end it before it has cleaned up.
  const sweeper = spawn('sh', ['-c', SWEEP, 'sweeper', `${MARK}=${run}`], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env,
  })
  sweeper.unref()
  const input = sweeper.stdin as Socket
  input.unref()
  process.env[MARK] = run
}
