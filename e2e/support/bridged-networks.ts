/**
 * Two independent networks for a program that `runContained` runs: `parents` can be reached, and
 * `garden` is behind a NAT router. Each calls its bridge by the name of the other.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BridgeView } from '@mycelium/bridge/component'
import { askCommand } from '@mycelium/component'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { shell } from './vpn-device.ts'

export const BRIDGE_PORT = 7_753

type Place = Awaited<ReturnType<typeof createWire>>['places'][number]

export interface SideInit {
  readonly machines: number
  /** How many of the machines, from the last, are light nodes. @default 0 */
  readonly light?: number
  /** The `config.yaml` of its nodes. @default no VMs */
  readonly config?: object
}

interface Setting {
  readonly folder: string
  readonly signal: AbortSignal
}

/** One of the two networks. */
export class Side {
  readonly name: string
  readonly nodes: readonly DrillNode[]
  readonly places: readonly Place[]
  /** The nodes that run. Commands go to the first. */
  living: readonly DrillNode[]
  readonly #formation: Formation
  readonly #signal: AbortSignal
  readonly #light: readonly DrillNode[]

  constructor(name: string, places: readonly Place[], init: SideInit & Setting) {
    const { signal, config = { vms: false }, light = 0 } = init
    const folder = join(init.folder, name)
    mkdirSync(join(folder, 'no-config'), { recursive: true })
    writeFileSync(join(folder, 'no-config/config.yaml'), JSON.stringify(config))
    this.name = name
    this.places = places
    this.#signal = signal
    this.living = this.nodes = places.map((place, at) => {
      const args = ['--node-name', `${name}${at}`]
      return new DrillNode({ name: `${name}${at}`, place, folder, signal, args })
    })
    this.#light = this.nodes.slice(places.length - light)
    const nodes = this.nodes
    this.#formation = new Formation({ signal, progress: console.log }, { nodes, slack: 2 })
  }

  get node(): DrillNode {
    return this.living[0] ?? assert.fail(`no node of ${this.name} runs`)
  }

  /** Creates the network, and waits until its full nodes vote. */
  async form(): Promise<void> {
    await this.#formation.gather(this.#light)
    await this.settle()
  }

  async settle(): Promise<void> {
    const context = { signal: this.#signal, progress: console.log }
    const nodes = this.nodes.filter((node) => !this.#light.includes(node))
    await new Formation(context, { nodes, slack: 2 }).waitVoters()
  }

  ask(name: string, input: object = {}, { socket } = this.node): Promise<unknown> {
    return askCommand(socket, name, input, { signal: this.#signal, silenceMs: 90_000 })
  }

  /** Returns its first bridge. */
  async bridge(): Promise<BridgeView> {
    const { bridges } = (await this.ask('bridge.list')) as { bridges: BridgeView[] }
    return bridges[0] ?? assert.fail(`${this.name} has no bridge`)
  }

  /** Returns the address at which this process reaches a node's machine, by a cable of its own. */
  cableTo(node: DrillNode): string {
    return `10.205.${node.address.split('.')[3]}.2`
  }

  /** Waits until `read` returns `wanted`, and returns the milliseconds that this took. */
  async until(what: string, read: () => unknown, wanted: unknown = true): Promise<number> {
    const ms = await this.#formation.wait(async () => {
      const found = await Promise.resolve().then(read).catch(String)
      return found === wanted ? undefined : String(found)
    }, what)
    console.log(`${Math.round(process.uptime())} s: ${what} after ${ms} ms`)
    return ms
  }
}

/** Builds the machines and the router, and forms both networks. They have no bridge yet. */
export async function createTwoNetworks(
  init: Setting & Record<'parents' | 'garden', SideInit>,
): Promise<Record<'parents' | 'garden', Side>> {
  const count = init.parents.machines + init.garden.machines
  const { places } = await createWire(count + 1, init.signal)
  const router = places[count] ?? assert.fail('no router')
  assert(router.signalAll, 'there are no network namespaces')
  const inside = ({ address }: Place): string => address.replace('10.203', '10.204')
  const nat = 'type nat hook postrouting priority 100; ip saddr 10.204.0.0/24 masquerade;'
  shell(
    router,
    `nft 'table ip home { chain leaving { ${nat} }; }'`,
    'echo 1 > /proc/sys/net/ipv4/ip_forward',
    'echo 0 | tee /proc/sys/net/ipv4/conf/*/send_redirects',
  )
  const machines = places.slice(0, count).map((place, at): Place => {
    const cable = `10.205.${at + 1}`
    shell(
      place,
      `ip link add test type veth peer name cable${at} netns ${process.pid}`,
      `ip address add ${cable}.2/24 dev test; ip link set test up`,
    )
    execFileSync('ip', ['address', 'add', `${cable}.1/24`, 'dev', `cable${at}`])
    execFileSync('ip', ['link', 'set', `cable${at}`, 'up'])
    if (at < init.parents.machines) {
      shell(place, `ip address delete ${inside(place)}/24 dev eth0`)
      return place
    }
    shell(
      place,
      `ip address delete ${place.address}/24 dev eth0`,
      `ip route add default via ${inside(router)}`,
    )
    return { ...place, address: inside(place), listen: place.other?.listen ?? '' }
  })
  const [first, rest] = [machines.splice(0, init.parents.machines), machines]
  const parents = new Side('parents', first, { ...init, ...init.parents })
  const garden = new Side('garden', rest, { ...init, ...init.garden })
  await Promise.all([parents.form(), garden.form()])
  return { parents, garden }
}

/** Makes the bridge with the command line. `flags` go to both commands. */
export async function pair(parents: Side, garden: Side, ...flags: string[]): Promise<string> {
  const at = parents.nodes.flatMap(({ address }) => ['--at', `${address}:${BRIDGE_PORT}`])
  const token = await parents.node.type(['bridge', 'invite', 'garden', ...at, ...flags])
  const accept = ['bridge', 'accept', 'parents', '--token-file', '-', ...flags]
  assert.match(await garden.node.type(accept, token), /^parents: connected/)
  return token.trim()
}
