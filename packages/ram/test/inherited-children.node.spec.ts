import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { expect, it, onTestFinished, vi } from 'vitest'

const MODULE = new URL('../src/inherited-children.ts', import.meta.url).href
const PROGRAM = `(await import(process.argv[1])).reapInheritedChildren()
  console.log(process.argv[2])
  process.stdin.resume()`

it('leaves no zombie of a child process that the former program had started', async () => {
  const node = [process.execPath, '--conditions=@mycelium/source', '--eval', PROGRAM, MODULE]
  const parent = spawn('sh', ['-c', 'sleep 600 >/dev/null & exec "$@" $!', 'sh', ...node], {
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  onTestFinished(() => void parent.kill())
  const child = Number(String(await once(parent.stdout, 'data')))
  process.kill(child)
  await vi.waitFor(() => expect(existsSync(`/proc/${child}`)).toBe(false), { timeout: 20_000 })
  expect(parent.exitCode).toBeNull()
})
