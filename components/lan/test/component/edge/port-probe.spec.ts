import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import type { Clock } from '@mycelium/interface'
import { expect, it, onTestFinished, vi } from 'vitest'
import { FAILURES_MAX, PortProbe } from '../../../src/component/edge/port-probe.ts'

it('calls a port closed after several failures, until it answers again', async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const timers = new Set<() => void>()
  const schedule: Clock['schedule'] = (_, run) => (timers.add(run), () => void timers.delete(run))
  const [probe, stopped, seen] = [new PortProbe(), new AbortController(), [] as boolean[]]
  onTestFinished(() => (stopped.abort(), void server.close()))
  // The server does not listen on the second address.
  let host = '127.0.0.2'
  const targetOf = () => (seen.push(probe.isClosed), { host, port })
  void probe.run({ now: () => 0, unixMs: () => 0, schedule }, targetOf, stopped.signal)
  const runUntil = (isDone: () => boolean) =>
    vi.waitUntil(() => {
      for (const run of [...timers]) if (timers.delete(run)) run()
      return isDone()
    }, 30_000)
  await runUntil(() => seen.length > FAILURES_MAX)
  expect(seen.indexOf(true)).toBe(FAILURES_MAX)
  host = '127.0.0.1'
  await runUntil(() => !probe.isClosed)
})
