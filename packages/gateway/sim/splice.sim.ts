/**
 * Simulates spliced connections through three gateways. The LAN loses, reorders, duplicates and
 * corrupts frames. Gateways miss frames of guests, hand the address over, die, and return without
 * their table. Clients reuse their ports, and a hostile guest forges SYN-ACKs for those ports.
 *
 * Safety: each end gets only the right bytes, windows and SACK blocks, and the hostile guest gets
 * no bytes. Liveness: every connection finishes, unless the holder changed during its handshake.
 */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { formatIpv4 } from '@mycelium/interface/ipv4'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { addressOf, readPacket } from '../src/core/packet.ts'
import { type SpliceEffect, SpliceRoutes } from '../src/core/splice-routes.ts'
import { Splicer } from '../src/core/splice.ts'
import {
  ACK,
  isIntact,
  readSegment,
  segmentFrame,
  SYN,
  type TcpSegment,
} from '../src/core/tcp-segment.ts'
import { clientHello } from '@mycelium/test-support/client-hello'
import { TcpEnd } from './tcp-end.ts'

export const name = 'splice'

const FAULTS_MS = 30_000
const HEALING_MS = 10_000
const TIMEOUT_MS = 200
/** No frame is under way for this long, so a port can be reused after it. */
const REUSE_MS = 1_500
const STEPS_MAX = 400_000
const CLIENT = addressOf('192.168.1.9')
const PORTS = [40_000, 40_001, 40_002]
const GUEST_PORT = 61_443
/** The two honest guests have the next addresses. */
const HOSTILE = addressOf('10.77.0.2')
const LINK = { mtu: 1_500, isLocal: () => true }
const ROUTES = new SpliceRoutes({
  address: '192.168.1.240',
  guestPorts: { https: GUEST_PORT },
  guests: [HOSTILE, HOSTILE + 1, HOSTILE + 2].map((guest) => ({
    mac: '02:00:00:00:00:01',
    address: `${formatIpv4(guest)}/24`,
    names: [`${guest}.test`],
    isPublic: false,
  })),
})

interface Connection {
  readonly guest: number
  readonly client: TcpEnd
  /** True if the holder changed before the guest had the ClientHello. */
  isExcused: boolean
  readonly helloBytes: number
  server?: TcpEnd
}

function segmentOf(frame: Uint8Array): TcpSegment {
  const packet = readPacket(frame)
  return (packet && readSegment(packet)) ?? assert.fail('a frame is malformed')
}

class Site {
  readonly #world: World
  readonly #gateways: Splicer[]
  /** The count of misses at which each gateway last fetched the tables. */
  readonly #fetched = new WeakMap<Splicer, number>()
  /** The guests' ends by guest and port. They stay after their connection, as in TIME-WAIT. */
  readonly #servers = new Map<string, TcpEnd>()
  readonly connections = new Map<number, Connection>()
  readonly #percent: number
  #holder = 0
  hasFaults = true

  constructor(world: World) {
    const { random } = world
    this.#world = world
    this.#percent = random.below(9)
    this.#gateways = [0, 1, 2].map(() => this.#boot())
    for (const port of PORTS) this.#connect(port)
    this.#every(TIMEOUT_MS, () => this.#tick())
    this.#every(700 + random.below(8_000), () => this.#changeHolder())
    this.#every(100 + random.below(2_000), () => this.#forge())
  }

  #after(ms: number, act: () => void): void {
    this.#world.clock.schedule(this.#world.clock.now() + ms, act)
  }

  #every(ms: number, act: () => void): void {
    this.#after(ms, () => {
      act()
      this.#every(ms, act)
    })
  }

  #fails(): boolean {
    return this.hasFaults && this.#world.random.below(100) < this.#percent
  }

  #boot(): Splicer {
    const hasher = (text: string): number => hash('sha256', text, 'buffer').readUInt32BE()
    return new Splicer(hasher, ROUTES, this.#world.clock.now())
  }

  /** Returns an initial sequence number, which is sometimes about to wrap. */
  #first(): number {
    const { random } = this.#world
    return random.below(4) === 0 ? 2 ** 32 - 1 - random.below(4_000) : random.below(2 ** 32)
  }

  #connect(port: number): void {
    const { random } = this.#world
    if (!this.hasFaults) return
    const guest = HOSTILE + 1 + random.below(2)
    const hello = clientHello({
      name: `${guest}.test`,
      paddingBytes: random.below(2_500),
      recordBytes: 50 + random.below(3_000),
    })
    const client = new TcpEnd({
      from: { address: CLIENT, port },
      to: { address: ROUTES.address, port: 443 },
      first: this.#first(),
      scale: random.below(12),
      sends: Buffer.concat([hello, random.bytes(random.below(20_000))]),
      expects: Buffer.from(random.bytes(1 + random.below(20_000))),
      send: (frame) => this.#cross(frame, (segment) => this.#atHolder(segment)),
    })
    this.connections.set(port, { guest, client, isExcused: false, helloBytes: hello.length })
  }

  #tick(): void {
    const { clock, coverage, trace } = this.#world
    for (const [index, gateway] of this.#gateways.entries()) {
      this.#execute(gateway.tick(index === this.#holder, clock.now()))
      if (this.#fetched.get(gateway) !== gateway.stats.missed) this.#fetch(gateway)
    }
    for (const [port, { client, server, isExcused }] of this.connections) {
      client.timeOut()
      server?.timeOut()
      assert(isExcused || client.state !== 'reset', `the connection of port ${port} was reset`)
      if (!isExcused && !client.isDone) continue
      trace.add(`${clock.now()} ${port} ended after ${client.received} bytes`)
      coverage.hit(isExcused ? 'lost in its handshake' : 'finished')
      this.connections.delete(port)
      this.#after(REUSE_MS, () => this.#connect(port))
    }
  }

  #fetch(gateway: Splicer): void {
    const now = this.#world.clock.now()
    this.#fetched.set(gateway, gateway.stats.missed)
    for (const other of this.#gateways) {
      const table = other.exportTable(now)
      this.#after(this.#world.random.below(100), () => gateway.importTable(table, now))
    }
  }

  #changeHolder(): void {
    const { random, coverage } = this.#world
    if (!this.hasFaults) return
    if (random.below(3) > 0) this.#gateways[this.#holder] = this.#boot()
    // The next holder may be the gateway that has just returned.
    this.#holder = random.below(this.#gateways.length)
    for (const one of this.connections.values()) {
      if ((one.server?.received ?? 0) < one.helloBytes) one.isExcused = true
      else coverage.hit('taken over')
    }
  }

  #forge(): void {
    const { random } = this.#world
    const to = { address: CLIENT, port: PORTS[random.below(PORTS.length)] ?? 0 }
    const numbers = { sequence: random.below(2 ** 32), ack: random.below(2 ** 32) }
    const from = { address: HOSTILE, port: GUEST_PORT }
    this.#fromGuest(segmentFrame({ from, to }, { flags: SYN | ACK, ...numbers }))
  }

  /** Carries a frame over the LAN. */
  #cross(sent: Uint8Array, arrive: (segment: TcpSegment) => void): void {
    for (let copies = this.#fails() ? 2 : 1; copies > 0 && !this.#fails(); copies--) {
      const segment = segmentOf(new Uint8Array(sent))
      if (this.#fails() && this.#fails()) segment.packet.frame.fill(0, segment.dataAt).fill(1, -1)
      const delayMs = this.#fails() ? this.#world.random.below(400) : 10
      this.#after(delayMs, () => arrive(segment))
    }
  }

  #atHolder(segment: TcpSegment): void {
    const now = this.#world.clock.now()
    const effects = this.#gateways[this.#holder]?.fromLan(segment.packet, LINK, now) ?? []
    if (isIntact(segment))
      for (const { frame } of effects) assert(isIntact(segmentOf(frame)), 'a checksum is wrong')
    this.#execute(effects)
  }

  /** Shows a frame to the gateways in order, after the output commit. One of them may miss it. */
  #fromGuest(frame: Uint8Array): void {
    const { clock, random } = this.#world
    this.#after(20, () => {
      const blind = this.#fails() ? random.below(this.#gateways.length) : undefined
      const { packet } = segmentOf(frame)
      for (const [index, gateway] of this.#gateways.entries())
        if (index !== blind)
          this.#execute(gateway.fromGuest(packet, index === this.#holder, clock.now()) ?? [])
    })
  }

  #execute(effects: readonly SpliceEffect[]): void {
    for (const { type, frame } of effects) {
      if (type === 'to-client') this.#cross(frame, (segment) => this.#atClient(segment))
      else if (!this.#fails()) this.#after(1, () => this.#atGuest(segmentOf(frame)))
    }
  }

  #atClient(segment: TcpSegment): void {
    if (isIntact(segment)) this.connections.get(segment.packet.to.port)?.client.take(segment)
  }

  #atGuest(segment: TcpSegment): void {
    const { from, to } = segment.packet
    const [key, connection] = [`${to.address} ${from.port}`, this.connections.get(from.port)]
    assert.notEqual(to.address, HOSTILE, 'the hostile guest got a segment')
    const before = this.#servers.get(key)
    if (!isIntact(segment)) return
    const isFree =
      !before ||
      before.state === 'reset' ||
      (before.state === 'accepting' && before !== connection?.server)
    if (segment.flags !== SYN || !isFree || !connection) return before?.take(segment)
    assert.equal(to.address, connection.guest, 'a SYN went to the wrong guest')
    if (before?.state === 'reset') this.#world.coverage.hit('an earlier connection was reset')
    const { sends: expects, expects: sends } = connection.client.init
    const send = (frame: Uint8Array): void => this.#fromGuest(frame)
    const own = { first: this.#first(), scale: this.#world.random.below(12) }
    connection.server = new TcpEnd({ from: to, to: from, ...own, sends, expects, send }, segment)
    this.#servers.set(key, connection.server)
  }
}

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const site = new Site(world)
  world.clock.advanceSync(FAULTS_MS, { stepsMax: STEPS_MAX })
  site.hasFaults = false
  world.clock.advanceSync(HEALING_MS, { stepsMax: STEPS_MAX })
  assert.deepEqual([...site.connections.keys()], [], 'connections are stuck')
  return world.result()
}
