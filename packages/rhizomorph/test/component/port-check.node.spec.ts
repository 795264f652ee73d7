import { createServer } from 'node:net'
import type { NodeId } from '@mycelium/interface'
import { listenOnOne, portOf } from '@mycelium/interface/net'
import { createSystemClock } from '@mycelium/interface/system'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { peerDepsOf } from '@mycelium/test-support/peer-deps'
import { expect, it, onTestFinished } from 'vitest'
import { PortCheck, type PortCheckDeps, TARGETS_MAX } from '../../src/component/port-check.ts'

const [A, B, OLD] = ['a', 'b', 'old'] as [NodeId, NodeId, NodeId]
/** Nothing else uses these addresses, so a free port stays free. */
const [HOST, CLOSED] = ['127.0.64.1', '127.0.64.2']

async function listen(): Promise<{ port: number; close: () => void }> {
  const server = createServer((socket) => socket.destroy())
  onTestFinished(() => void server.close())
  await listenOnOne(server, [0], HOST)
  return { port: portOf([server]) ?? 0, close: () => server.close() }
}

const use = (setting: string, port: number, usedBy: 'members' | 'users' = 'members') =>
  ({ setting, usedBy, protocol: 'tcp', first: port, last: port }) as const

/** Creates two nodes and one that does not know the test. Returns the first. */
function pair(...given: Partial<PortCheckDeps>[]): PortCheck {
  const clock = createSystemClock()
  const { transports } = createMemoryTransports({ clock }, [A, B, OLD])
  const hosts = () => ({ listen: [HOST], reachable: [HOST] })
  const [first] = transports.slice(0, 2).map((transport, at) => {
    const deps = { ...peerDepsOf(), clock, transport: () => transport }
    return new PortCheck({ ...deps, hosts, ports: () => [], mayName: () => true, ...given[at] })
  })
  return first ?? expect.unreachable()
}

it('tests ports that are not in use, and those of users only if they are', async () => {
  const [idle, page, off] = [await listen(), await listen(), await listen()]
  for (const one of [idle, off]) one.close()
  const ports = [
    use('volumePort', idle.port),
    use('pagePort', page.port, 'users'),
    use('sshPort', off.port, 'users'),
  ]
  const [outbound] = await pair({}, { ports: () => ports }).check([B])
  expect(outbound?.tests.map(({ setting, host, error }) => [setting, host, error])).toEqual([
    ['volumePort', HOST, undefined],
    ['pagePort', HOST, undefined],
  ])
  // The temporary listener is gone.
  const again = createServer()
  await listenOnOne(again, [idle.port], HOST)
  again.close()
})

it.each([
  [[CLOSED], { host: CLOSED, error: 'ECONNREFUSED' }],
  [[CLOSED, HOST], { host: HOST }],
])('has a member connect to this node at %j', async (reachable, outcome) => {
  const { port } = await listen()
  const own = { hosts: () => ({ listen: [HOST], reachable }), ports: () => [use('listen', port)] }
  const [, inbound] = await pair(own).check([B])
  const tests = [{ setting: 'listen', first: port, last: port, port, ...outcome }]
  expect(inbound).toEqual({ from: B, to: A, tests })
})

it('limits the hosts and the number of ports that a member may have tested', async () => {
  const one = { ...use('listen', (await listen()).port), isBound: true }
  const inboundOf = async (count: number, isAllowed: boolean) => {
    const ports = () => Array.from({ length: count }, () => one)
    return (await pair({ ports }, { mayName: () => isAllowed }).check([B]))[1]
  }
  expect(await inboundOf(1, false)).toEqual({ from: B, to: A, tests: [] })
  expect((await inboundOf(TARGETS_MAX, true))?.tests).toHaveLength(TARGETS_MAX)
  expect(await inboundOf(TARGETS_MAX + 1, true)).toHaveProperty('failure')
})

it('says that a member does not know the test', async () => {
  const failure = expect.stringContaining('older release') as string
  expect(await pair().check([OLD])).toMatchObject([{ failure }, { failure }])
})
