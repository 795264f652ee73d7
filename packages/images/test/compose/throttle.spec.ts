/** Tests guest/throttle.c. All sizes are in MiB. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'throttle-'))
const program = join(folder, 'steps')
const IDLE = { seconds: 0, total: 256, available: 96, inBalloon: 700, held: 32 }
const FULL = { available: 20, held: 108 }

beforeAll(() => {
  const sources = ['../programs/throttle-steps.c', '../../guest/throttle.c']
  const paths = sources.map((path) => join(import.meta.dirname, path))
  execFileSync('gcc', ['-Wall', '-Wextra', '-Werror', '-o', program, ...paths])
})
afterAll(() => rmSync(folder, { recursive: true }))

/** Returns the limit after each sample. A sample names what differs from an idle guest. */
function limitsAfter(...samples: Partial<typeof IDLE>[]): string[] {
  const input = samples.map((one) => Object.values({ ...IDLE, ...one }).join(' ')).join('\n')
  return String(execFileSync(program, { input })).trim().split('\n')
}

test('containers are throttled before the guest is full, unless its balloon is empty', () => {
  expect(limitsAfter({}, FULL, { inBalloon: 0 })).toEqual(['96', '96', 'none'])
})

test('the margin that a host grants leaves room to containers of any size', () => {
  const sizes = [0, 100, 1_000, 30_000]
  const limits = limitsAfter(...sizes.map((held) => ({ held, available: 80 })))
  for (const [index, held] of sizes.entries()) {
    expect(Number(limits[index])).toBeGreaterThanOrEqual(held + 16)
  }
})

test('the limit ends after 30 s without more memory, and returns when there is room', () => {
  const waiting = [29, 30, 40].map((seconds) => ({ ...FULL, seconds }))
  expect(limitsAfter({}, ...waiting, { seconds: 50 })).toEqual(['96', '96', 'none', 'none', '96'])
})

test('containers keep waiting while the guest grows, however slowly', () => {
  const growing = [1, 2, 3, 4].map((step) => ({ ...FULL, seconds: 20 * step, total: 256 + step }))
  expect(limitsAfter({}, ...growing)).not.toContain('none')
})
