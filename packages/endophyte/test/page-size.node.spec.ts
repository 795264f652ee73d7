/** Hosts with a different page size than this machine's. */
import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, expect, test } from 'vitest'

const SOURCE = fileURLToPath(new URL('../../../native/test/page_size.c', import.meta.url))
const PROGRAM = fileURLToPath(new URL('programs/paged-machines.ts', import.meta.url))

let folder: string
let library: string
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'page-size-'))
  chmodSync(folder, 0o755) // When root starts QEMU, it runs as another user.
  library = join(folder, 'page-size.so')
  const flags = ['-shared', '-fPIC', '-O1', '-Wall', '-Werror']
  execFileSync('gcc', [...flags, SOURCE, '-o', library])
})
afterAll(() => rmSync(folder, { recursive: true }))

test.each([
  [4_096, 16_384],
  [16_384, 4_096],
])('a VM from a host with %i-byte pages loads on one with %i-byte pages', (from, to) => {
  const args = ['--conditions=@mycelium/source', PROGRAM, `${to}`]
  const env = { ...process.env, LD_PRELOAD: library, PAGE_BYTES: `${from}` }
  expect(execFileSync(process.execPath, args, { env, encoding: 'utf8' })).toBe('loaded')
})
