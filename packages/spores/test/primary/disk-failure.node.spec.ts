import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'

const PROGRAM = fileURLToPath(new URL('../programs/failing-primary.ts', import.meta.url))

it("a disk failure stops the node's replica, but not the node", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'spores-'))
  const args = ['--conditions=@mycelium/source', PROGRAM, folder]
  const child = spawn(process.execPath, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    // Coverage and the compile cache are off, because the process could not write them at exit.
    env: { ...process.env, NODE_V8_COVERAGE: undefined, NODE_COMPILE_CACHE: undefined },
  })
  onTestFinished(() => {
    child.kill('SIGKILL')
    rmSync(folder, { recursive: true, force: true })
  })
  const complaint = text(child.stderr)
  let output = ''
  const leads = new Promise<void>((resolve) => {
    child.stdout.setEncoding('utf8').on('data', (words: string) => {
      output += words
      if (output.includes('leads\n')) resolve()
    })
  })
  const exited = once(child, 'exit')
  await Promise.race([leads, exited])
  // From now on, the process cannot write beyond the first byte of any file.
  execFileSync('prlimit', ['--pid', `${child.pid}`, '--fsize=1'])
  const [code] = (await exited) as [number | null]
  expect({ complaint: await complaint, code }).toEqual({ complaint: '', code: 0 })
  const [first, status, ...rest] = output.trimEnd().split('\n')
  expect(first).toBe('leads')
  expect(status).toMatch(/^failed, leads no more: .*ERR_RAFT_DISK|^failed, leads no more: .*EFBIG/)
  expect(rest).toEqual(['does not answer', 'stopped'])
})
