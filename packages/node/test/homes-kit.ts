/**
 * Two homes behind NAT routers, and a rented server and a visitor on the network between those. The
 * routers forward no port. All are network namespaces, from which no route leads out.
 */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import type { Pebble } from '@mycelium/test-support/pebble'

type Wire = Awaited<ReturnType<typeof createWire>>
export type Place = Wire['places'][number]

export const SERVER = '203.0.113.7'
export const VISITOR = '203.0.113.9'
/** The public address of the first home. */
const ROUTER = '203.0.113.1'
const SLACK = 10
export const MEGABITS = 100

/** As in a home's router, only replies come in. */
const NAT = `nft -f - <<END
table ip router {
  chain leaving { type nat hook postrouting priority 100; oifname eth0 masquerade; }
  chain own { type filter hook input priority 0; iifname eth0 drop; }
  chain passing {
    type filter hook forward priority 0
    iifname eth0 ct state != { established, related } drop
  }
}
END`

export interface HomesInit {
  readonly folder: string
  readonly signal: AbortSignal
  readonly note: (line: string) => void
  /** The round trip between any two public addresses. Without it there is only a limit of rate. */
  readonly roundTripMs?: number
}

/** Runs a program on a machine, and resolves to its output. */
export async function runAt(
  { prefix }: Pick<Place, 'prefix'>,
  ...words: string[]
): Promise<string> {
  const [program = '', ...args] = [...prefix, ...words]
  return (await promisify(execFile)(program, args)).stdout
}

export const shellAt = (place: Place, ...lines: string[]): Promise<string> =>
  runAt(place, 'sh', '-ec', lines.join('\n'))

async function readdress(place: Place, address: string, router?: string): Promise<Place> {
  const route = router ? [`ip route add default via ${router}`] : []
  await shellAt(place, 'ip -4 addr flush dev eth0', `ip addr add ${address}/24 dev eth0`, ...route)
  return { ...place, address, listen: `/ip4/${address}/tcp/7752` }
}

/** Makes a LAN whose router is `outside`, and returns its other machines. */
async function createHome(lan: Wire, outside: Place, subnet: string): Promise<Place[]> {
  const [port, ...machines] = lan.places
  const namespace = outside.prefix[1]?.replace('--net=', '')
  await shellAt(port!, `ip link set eth0 down name lan0`, `ip link set lan0 netns ${namespace}`)
  await shellAt(
    outside,
    `ip addr add ${subnet}.1/24 dev lan0; ip link set lan0 up`,
    'echo 1 > /proc/sys/net/ipv4/ip_forward',
    // Packets for the other home's private addresses vanish, as on the Internet.
    'ip route add blackhole default',
    NAT,
  )
  const addressed = machines.map((one, at) => readdress(one, `${subnet}.${at + 2}`, `${subnet}.1`))
  return await Promise.all(addressed)
}

export class Homes implements AsyncDisposable {
  /** `ann` and `bob` are in the first home, and `cat` is in the second. */
  readonly ann: DrillNode
  readonly bob: DrillNode
  readonly cat: DrillNode
  readonly server: DrillNode
  readonly laptop: Place
  readonly visitor: Place
  /** The machine of `cat`. */
  readonly secondHome: Place
  readonly formation: Formation
  readonly #init: HomesInit
  readonly #internet: Wire
  readonly #ends: AsyncDisposableStack

  private constructor(
    init: HomesInit,
    places: Place[],
    internet: Wire,
    ends: AsyncDisposableStack,
  ) {
    const { folder, signal, note: progress } = init
    const nodeAt = (name: string, at: number, args = ['--node-name', name]): DrillNode =>
      new DrillNode({ name, place: places[at]!, folder, signal, args })
    this.ann = nodeAt('ann', 0)
    this.bob = nodeAt('bob', 1)
    this.laptop = places[2]!
    this.cat = nodeAt('cat', 3)
    this.secondHome = places[3]!
    this.server = nodeAt('server', 4)
    this.visitor = places[5]!
    const nodes = [this.ann, this.bob, this.cat]
    this.formation = new Formation({ signal, progress }, { nodes, slack: SLACK })
    this.#init = init
    this.#internet = internet
    this.#ends = ends
  }

  static async create(init: HomesInit): Promise<Homes> {
    const { signal, roundTripMs } = init
    await using ends = new AsyncDisposableStack()
    const line = roundTripMs ? { delayMs: roundTripMs / 2, megabits: MEGABITS } : undefined
    const internet = ends.use(await createWire(4, signal, line))
    assert(internet.places[0]?.signalAll, `the machines run ${internet.description}`)
    const addresses = [ROUTER, '203.0.113.2', SERVER, VISITOR]
    const [first, second, server, visitor] = await Promise.all(
      internet.places.map((one, at) => readdress(one, addresses[at]!)),
    )
    if (!line) for (const one of internet.places) await one.limitInput?.(MEGABITS)
    const places = [
      ...(await createHome(ends.use(await createWire(4, signal)), first!, '192.168.1')),
      ...(await createHome(ends.use(await createWire(2, signal)), second!, '192.168.2')),
    ]
    return new Homes(init, [...places, server!, visitor!], internet, ends.move())
  }

  async setRoundTrip(ms: number): Promise<void> {
    await this.#internet.changeLine?.({ delayMs: ms / 2 })
  }

  /** Waits until `check` resolves. */
  async until(what: string, check: () => Promise<unknown>, timeoutMs = 20_000): Promise<number> {
    return await this.formation.wait(() => check().then(() => undefined, String), what, timeoutMs)
  }

  /** Lets a node join with a token of another, and starts it. */
  async join(node: DrillNode, issuer: DrillNode, nodeType?: 'rhizomorph'): Promise<void> {
    await node.join((await issuer.command('token.create', nodeType ? { nodeType } : {})).token)
    node.up()
  }

  /** Founds the network in the first home, makes the server its edge, and adds the second home. */
  async formWithEdge(): Promise<void> {
    const { ann, bob, cat, server, formation } = this
    await ann.found('garden')
    ann.up()
    await formation.waitReady([ann])
    await this.join(bob, ann)
    await server.type(
      ['edge', 'enable', '--token-file', '-'],
      await ann.type(['edge', 'add', SERVER]),
    )
    server.up()
    await this.untilRelayed(ann)
    await this.join(cat, ann)
    await formation.waitVoters()
    await ann.command('house.range', { range: '192.168.1.240-249' })
    this.#init.note('two homes and an edge form one network')
  }

  async untilRelayed(node: DrillNode): Promise<void> {
    await this.until('the edge', async () => assert.match(await node.type(['edge']), /and relays/))
  }

  /** Sets the domain `example.test`, with an ACME server on the laptop. Resolves to its CA. */
  async setDomain(): Promise<string> {
    const { folder } = this.#init
    const module = import.meta.resolve('@mycelium/test-support/pebble')
    const code = `import { startPebble } from '${module}'
      console.log(JSON.stringify(await startPebble({ defer: () => {} }, '${this.laptop.address}')))`
    const [program = '', ...args] = [...this.laptop.prefix, process.execPath, '--eval', code]
    const child = spawn(program, args, {
      stdio: [0, 'pipe', 2],
      env: { ...process.env, TMPDIR: folder },
    })
    const { account, root } = JSON.parse(String(await once(child.stdout!, 'data'))) as Pebble
    const [login, ca] = [join(folder, 'token.env'), join(folder, 'acme.pem')]
    const lines = Object.entries(account.credentials).map((pair) => pair.join('='))
    writeFileSync(login, lines.join('\n'))
    writeFileSync(ca, account.serverCa)
    const dns = ['--dns', 'acmeproxy', '--env-file', login, '--dns-wait', '1']
    const acme = ['--acme-server', account.server, '--acme-ca', ca]
    await this.ann.type(['domain', 'set', 'example.test', ...dns, ...acme])
    return root
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.formation.nodes, this.server].map((node) => node.failMachine()))
    for (const one of [this.laptop, this.visitor]) one.signalAll?.('SIGKILL')
    await this.#ends.disposeAsync()
  }
}
