/** The component on two test networks, which reach each other on loopback. */
import { mkdtemp, rm } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { accessComponent } from '@mycelium/access/component'
import type { NodeContext } from '@mycelium/component'
import { createTestNetwork, type TestNode, type TestNodeType } from '@mycelium/component/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { freePorts } from '@mycelium/test-support/member-process'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { expect, onTestFinished } from 'vitest'
import type { BridgeView } from '../../src/component/commands.ts'
import { bridgesComponent } from '../../src/component/index.ts'
import { Guests } from './guests.ts'

type Types = readonly TestNodeType[]

export async function createFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-bridges-'))
  onTestFinished(() => rm(folder, { recursive: true, force: true }))
  return folder
}

/** Connects to a port of loopback. `echo` rejects once the connection has ended. */
export function dial(port: number | undefined, localAddress = '127.0.0.1') {
  const socket: Socket = connect({ host: '127.0.0.1', port: port ?? 0, localAddress })
  onTestFinished(() => void socket.destroy())
  const chunks = socket
    .on('error', () => {})
    .setEncoding('utf8')
    [Symbol.asyncIterator]()
  const echo = async (text: string): Promise<string> => {
    socket.write(text)
    const next = await chunks.next()
    if (next.done) throw new Error('the connection has ended')
    return next.value as string
  }
  return { echo }
}

/** `home` invites, and calls the bridge `parents`. `away` accepts, and calls it `garden`. */
export async function openNetworks(homeTypes: Types = ['full'], awayTypes: Types = ['full']) {
  const clock = createVirtualClock({ startUnixMs: Date.now() })
  const time = new VirtualTime(clock)
  const open = async (nodes: Types) => {
    const [guests, ids] = [new Guests(), new Set<string>()]
    // All full nodes listen at the port of a bridge, so each needs an address of its own.
    const extendContext = ({ membership: { node } }: NodeContext) => ({
      listen: [`/ip4/127.0.0.${[...ids.add(node)].indexOf(node) + 1}/tcp/0`],
    })
    const components = [accessComponent, ...guests.components, bridgesComponent]
    const init = { components, nodes, settings: { accessPort: 0 }, extendContext }
    const network = await createTestNetwork({ clock }, init)
    onTestFinished(() => time.during(Promise.resolve(network[Symbol.asyncDispose]())))
    const [one, two] = network.nodes as [TestNode, TestNode]
    const say = async (line: string, node = one): Promise<string> =>
      (await time.during(node.run(...line.split(' ')))).stdout
    const view = async (node = one): Promise<BridgeView | undefined> =>
      ((await time.during(node.call('bridge.list'))) as { bridges: BridgeView[] }).bridges[0]
    return { network, one, two, guests, say, view }
  }
  const [home, away] = [await open(homeTypes), await open(awayTypes)]
  const [port = 0, localPort = 0] = await freePorts(2)
  const invite = async (more = ''): Promise<string> => {
    const at = `--at 127.0.0.1:${port} --at 127.0.0.2:${port}`
    return (await home.say(`bridge invite parents ${at} ${more}`.trim())).trim()
  }
  /** Returns the token that it has used. */
  const pair = async ({ replace = false } = {}): Promise<string> => {
    const token = await invite(replace ? '--replace' : '')
    await time.during(away.one.call('bridge.accept', { name: 'garden', token, replace }))
    await time.until(async () => expect(await away.view()).toMatchObject({ state: 'connected' }))
    return token
  }
  return { clock, time, home, away, port, localPort, invite, pair }
}

export const problemsOf = (node: TestNode): string =>
  node
    .problems()
    .map(({ message, fix }) => `${message}. To do: ${fix}`)
    .join('\n')
