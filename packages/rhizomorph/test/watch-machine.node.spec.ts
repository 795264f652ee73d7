import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import type { Clock } from '@mycelium/interface'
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

test('a message postpones the timer, but not that of a due measurement', async () => {
  await using server = createServer((socket) => socket.on('error', () => {})).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  let now = 0
  const timersAt: number[] = []
  const clock: Clock = {
    now: () => now,
    unixMs: () => now,
    schedule: (at) => {
      timersAt.push(at)
      return () => {}
    },
  }
  const answer = Promise.withResolvers<void>()
  let listener = (): void => {}
  watchMachine(
    {
      clock,
      targets: () => [{ host: '127.0.0.1', port }],
      heardAt: () => now,
      onHeard: (given) => (listener = given),
      answered: answer.resolve,
      changed: () => {},
    },
    { quietMs: 130, probes: 3, signal: new AbortController().signal },
  )
  await answer.promise
  expect(timersAt.splice(0).at(-1)).toBe(130)
  for (now of [100, 101, 200, 9_900, 9_990, 10_100]) listener()
  expect(timersAt).toEqual([230, 330, 10_000])
})
