import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { expect, it, vi } from 'vitest'

const program = fileURLToPath(new URL('../programs/probing.ts', import.meta.url))

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

it("a probe's child process exits with its parent, even after SIGKILL", async () => {
  const line = ['--conditions=@mycelium/source', program]
  const prober = spawn(process.execPath, line, { stdio: ['ignore', 'pipe', 'inherit'] })
  const [text] = (await once(prober.stdout, 'data')) as [Buffer]
  const pid = Number(text)
  expect(isAlive(pid)).toBe(true)
  prober.kill('SIGKILL')
  await vi.waitUntil(() => !isAlive(pid), { timeout: 10_000 })
})
