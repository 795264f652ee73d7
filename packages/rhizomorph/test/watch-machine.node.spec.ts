import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { expect, onTestFinished, test, vi } from 'vitest'
import { watchMachine } from '../src/index.ts'

const LISTENER = `require('net').createServer((socket) => socket.on('error', () => {}))
  .listen(0, '127.0.0.1', function () { console.log(this.address().port) })`

test('a paused process is not reported, and a killed one is', async () => {
  const child = spawn(process.execPath, ['-e', LISTENER], { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = new AbortController()
  onTestFinished(() => {
    ended.abort()
    child.kill('SIGKILL')
  })
  const port = Number(String(await once(child.stdout, 'data')))
  child.kill('SIGSTOP')
  const changes: boolean[] = []
  let probes = 0
  const targets = () => {
    probes++
    return [{ host: '127.0.0.1', port }]
  }
  watchMachine(
    { targets, changed: (isDown) => void changes.push(isDown) },
    { quietMs: 10, probes: 3, signal: ended.signal },
  )
  await vi.waitUntil(() => probes > 20, { timeout: 60_000 })
  expect(changes).toEqual([])
  child.kill('SIGKILL')
  await vi.waitUntil(() => changes.length > 0, { timeout: 60_000 })
  expect(changes).toEqual([true])
})
