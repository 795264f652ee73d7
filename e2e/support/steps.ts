/** The steps of an end-to-end program, which goes on after a failure. */
import assert from 'node:assert/strict'

const failures: string[] = []

export const note = (line: string): void =>
  console.log(`${Math.round(process.uptime())} s: ${line}`)

/**
 * Runs a step. A failure does not end the program, because its guests took minutes to boot.
 * `details` returns what to print after one.
 */
export async function step(
  name: string,
  work: () => Promise<unknown>,
  details = (): string => '',
): Promise<void> {
  try {
    await work()
    note(`ok: ${name}`)
  } catch (error) {
    failures.push(name)
    note(`FAILED: ${name}: ${String(error)}${details()}`)
  }
}

/** Exiting ends the PID namespace, and with it every process that was started. */
export function finish(): never {
  assert.deepEqual(failures, [])
  process.exit(0)
}
