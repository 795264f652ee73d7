/** Tests guest/reclaim.c in a model. A step stands for 10 s. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'

const [MINUTE, HOUR] = [6, 360]
const folder = mkdtempSync(join(tmpdir(), 'reclaim-'))
const model = join(folder, 'model')

beforeAll(() => {
  const sources = ['../programs/reclaim-model.c', '../../guest/reclaim.c']
  const paths = sources.map((path) => join(import.meta.dirname, path))
  execFileSync('gcc', ['-Wall', '-Wextra', '-Werror', '-o', model, ...paths])
})
afterAll(() => rmSync(folder, { recursive: true }))

/** All sizes are in MiB. */
function run({ steps = HOUR, hot = 0, period = 1, cold = 0, growth = 0 }) {
  const output = execFileSync(model, [steps, hot, period, cold, growth].map(String))
  const lines = String(output).trim().split('\n')
  const column = (index: number) => lines.map((line) => Number(line.split(' ')[index]))
  return { sizes: column(0), refaults: column(1) }
}

test('files that have passed stay for a minute, and are gone after two', () => {
  const { sizes, refaults } = run({ hot: 8, cold: 450 })
  expect(sizes[MINUTE - 1]).toBe(458)
  expect(sizes[2 * MINUTE]).toBe(12)
  expect(refaults.at(-1)).toBe(0)
})

test('a cache that grows fast is left alone, and a slowly growing log is not', () => {
  expect(run({ steps: 100, growth: 5 }).sizes.at(-1)).toBe(500)
  expect(run({ steps: 100, growth: 1 }).sizes.at(-1)).toBeLessThan(16)
})

test('a cache that is all in use never loses more than a twentieth', () => {
  const { sizes, refaults } = run({ steps: 2 * HOUR, hot: 500 })
  expect(Math.min(...sizes)).toBeGreaterThan(475)
  expect((refaults.at(-1) ?? 0) - (refaults[HOUR] ?? 0)).toBeLessThan(500)
})

test('files that are read every few minutes soon stay, and the others go', () => {
  const { sizes, refaults } = run({ hot: 40, period: 5 * MINUTE, cold: 400 })
  expect(sizes.at(-1)).toBeLessThanOrEqual(40)
  // Without a memory of what was needed, each of the twelve reads would miss 28 MiB.
  expect(refaults.at(-1)).toBeLessThan(3 * 28)
})
