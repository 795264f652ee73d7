/** Runs the programs of end-to-end tests in their own PID and network namespaces. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { hasPasst, whyNotContained } from '@mycelium/drills/testing'
import { expect } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { Place } from '../../packages/node/test/commands-kit.ts'

const CONTAINER = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc']

const why = process.geteuid?.() === 0 ? whyNotContained() : 'it needs root'
/** A suffix for the name of a skipped test, or an empty string if it can run. */
export const NOT_CONTAINED = why && ` (not tried: ${why})`

/** The same kind of suffix, for a test whose gateway needs passt. */
export const NO_PASST = hasPasst() ? '' : ' (not tried: passt is not installed)'

/**
 * Runs a program from the directory `programs/` beside the current test file, as the first process
 * of a PID namespace, and expects its success.
 */
export async function runContained(
  name: string,
  signal: AbortSignal,
  ...args: readonly string[]
): Promise<string> {
  const program = join(expect.getState().testPath ?? '', `../programs/${name}.ts`)
  await using place = new Place()
  chmodSync(place.folder, 0o711) // QEMU runs as another user
  const line = [process.execPath, '--conditions=@mycelium/source', program, BUNDLE, place.folder]
  const child = spawn('unshare', [...CONTAINER, ...line, ...args], {
    signal,
    killSignal: 'SIGKILL',
  })
  const [said, complaint] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit').catch((error: unknown) => signal.aborted || Promise.reject(error)),
  ])
  // The test has run out of time and has been reported, but only this output says where it was.
  if (signal.aborted) process.stderr.write(complaint + said)
  expect(child.exitCode, complaint + said).toBe(0)
  return said
}
