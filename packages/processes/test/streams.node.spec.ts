/** Connections, standard streams, timers and limits of real programs. */
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { createSystemClock } from '@mycelium/interface/system'
import { beforeEach, expect, it } from 'vitest'
import { WINDOW_BYTES } from '../src/constants.ts'
import type { ProcessHost } from '../src/index.ts'
import { A, asker, B, C, D, exchange, sample, startCluster } from './cluster.ts'
import { noBinaryen, program } from './program/kit/modules.ts'

beforeEach(({ skip }) => skip(noBinaryen !== undefined, noBinaryen))

async function logsOf(host: ProcessHost, name: string, follows = false) {
  const logs = { stdout: '', stderr: '' }
  await host.logs(name, { follows, output: (bytes, to) => void (logs[to] += Buffer.from(bytes)) })
  return logs
}

it('serves connections from any node, through the loss of the leader', async () => {
  const cluster = await startCluster([A, B, C, D])
  const host = cluster.on(A)
  const spec = { name: 'counter', module: await sample('counter'), listens: true, nodes: [B, C, D] }
  await host.run(spec)
  await expect(host.run(spec)).rejects.toThrow('there is already a process counter')
  expect(await text(cluster.on(B).connect('counter').end('\n\n'))).toBe('count 1\ncount 2\n')
  const connection = host.connect('counter')
  const ask = asker(connection)
  expect(await ask()).toBe('count 3')
  const { statuses } = await cluster.until('counter', (one) =>
    [...one.statuses.values()].some(({ isLeader }) => isLeader),
  )
  await cluster.stop([B, C, D].find((node) => statuses.get(node)?.isLeader)!)
  expect(await ask()).toBe('count 4')
  await cluster.until('counter', ({ state }) => state === 'degraded')
  const [[error]] = await Promise.all([once(connection, 'error'), host.kill('counter')])
  expect(error.code).toBe('ERR_PROCESS_NOT_FOUND')
  await expect(host.kill('counter')).rejects.toThrow('there is no process counter')
})

it('gives the standard streams to one client at a time, and keeps logs', async () => {
  const cluster = await startCluster([A, B, C, D], {
    depsOf: () => ({ policy: { mayControl: (node) => node !== D } }),
  })
  const host = cluster.on(A)
  await host.run({ name: 'cat', module: await sample('cat') })
  const followed = logsOf(host, 'cat', true)
  expect(await exchange(host, 'cat', 'one\n')).toEqual({ text: 'one\n' })
  await host.attach('cat', {
    input: [Buffer.from('two\n')],
    output: () => expect(exchange(cluster.on(B), 'cat', 'no')).rejects.toThrow('another client'),
  })
  await expect(exchange(cluster.on(D), 'cat', 'no')).rejects.toThrow('may not use')
  await expect(logsOf(cluster.on(D), 'cat')).rejects.toThrow('fewer than two')
  await expect(text(host.connect('cat'))).rejects.toThrow('without a listening socket')
  expect(await exchange(host, 'cat', 'three\n', 'close')).toEqual({
    text: 'three\n',
    exit: { code: 0 },
  })
  expect(await followed).toEqual({ stdout: 'one\ntwo\nthree\n', stderr: '' })
})

it('fires timers after a wrong clock, drops unread output, and reports a trap', async () => {
  const system = createSystemClock()
  const clock = { ...system, unixMs: () => system.unixMs() + 86_400_000 }
  const cluster = await startCluster([A, B, C, D], {
    depsOf: (node) => (node === A ? { clock } : {}),
  })
  const module = await program(
    `(i32.store #120 #1) (i32.store #128 #20000000)
    (drop (call $poll_oneoff #104 #200 #1 #8))
    (i32.store #0 #1024) (i32.store #4 #${2 * WINDOW_BYTES})
    (drop (call $fd_write #2 #0 #1 #8))
    (unreachable)`,
    '(memory 9)',
  )
  await cluster.on(A).run({ name: 'noisy', module, listens: true, nodes: [B, C, D] })
  const { exit } = await cluster.until('noisy', ({ state }) => state === 'exited')
  expect(exit).toEqual({ code: 134, trap: expect.stringContaining('unreachable') })
  expect((await logsOf(cluster.on(A), 'noisy')).stderr).toHaveLength(WINDOW_BYTES)
  await expect(text(cluster.on(A).connect('noisy'))).rejects.toThrow('noisy has exited')
})

it('removes a process that cannot start, and says why', async () => {
  const cluster = await startCluster([A, B, C])
  const [host, spec] = [cluster.on(A), { name: 'spin', module: await program('(loop $l (br $l))') }]
  await expect(host.run({ ...spec, computeMsMax: 20 })).rejects.toThrow('more than 20 ms')
  await expect(host.run({ ...spec, nodes: [D] })).rejects.toThrow('d is unreachable')
  await expect(host.run({ ...spec, name: 'No' })).rejects.toThrow(RangeError)
  await cluster.stop(C)
  await expect(host.run(spec)).rejects.toThrow(
    'three reachable nodes with room for a replica, and found 2',
  )
  expect(await host.list()).toEqual([])
})
