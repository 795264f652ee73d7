/** Setup for vitest's workers: after each test file, it writes the lines that have run. */
import { randomUUID } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll } from 'vitest'

const directory = process.env['MYCELIUM_WORKER_COVERAGE']

if (directory !== undefined) {
  afterAll(() => {
    // The markers of worker-coverage.ts set these flags.
    const { linesRun = {} } = globalThis as { linesRun?: Record<string, Uint8Array> }
    const report: Record<string, number[]> = {}
    for (const [file, flags] of Object.entries(linesRun)) {
      if (!flags.includes(1)) continue
      report[file] = [...flags.keys()].filter((line) => flags[line] === 1)
      flags.fill(0)
    }
    mkdirSync(directory, { recursive: true })
    writeFileSync(join(directory, `${randomUUID()}.json`), JSON.stringify(report))
  })
}
