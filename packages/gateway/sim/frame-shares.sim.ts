/**
 * Simulates which frames each gateway gets. Connections move between gateways, channels break, and
 * the guest resumes from a checkpoint. One gateway is of an earlier release, and gets every frame.
 *
 * Safety: the others release only what that one releases, and each connection's frames in order.
 * Liveness: a connection's gateway has all its frames, and every gateway has its last segment and
 * those that are not plain data. Cost: a gateway has little else.
 */
import assert from 'node:assert/strict'
import { joinBytes } from '@mycelium/interface/bytes'
import { createWorld, type SimulationResult, type World } from '@mycelium/simulator'
import { batchOf, framesIn, readBatch } from '../src/core/frame-batch.ts'
import { GatewayPort, type GatewayPortInput } from '../src/core/gateway-port.ts'
import { HostPort, type HostPortInput } from '../src/core/host-port.ts'
import { ACK, FIN, PUSH, RESET, segmentFrame, SYN } from '../src/core/tcp-segment.ts'

export const name = 'frame-shares'

const STEPS = 300
/** The MAC addresses of the gateways end in 1, 2 and 3, and the first is the guest's router. */
const [ROUTER_MAC, CLIENT_MAC] = [1, 9]
const [GUEST, CLIENT] = [0x0a4d_0002, 0xc0a8_0109]
const DATA = new Uint8Array(1_400)

interface Gateway {
  readonly mac: number
  readonly port: GatewayPort
  readonly passed: Set<Sent>
  /** The last frame that it has passed of each connection. */
  readonly last: Map<Connection, number>
  isConnected: boolean
}

interface Connection {
  readonly port: number
  readonly vlan: number
  /** `routed` arrives through a gateway's machine, and is answered through the guest's router. */
  readonly kind: 'virtual IP' | 'local' | 'routed'
  /** The gateway through which the guest has last heard of it, while that one is connected. */
  heardBy: Gateway | undefined
}

interface Sent {
  readonly id: number
  readonly connection: Connection
  readonly isPlain: boolean
  /** The gateways that must pass it on. */
  readonly senders: Set<Gateway>
  /** The gateways whose channel was broken at some time before its checkpoint. */
  readonly excused: Set<Gateway>
}

class Site {
  readonly #world: World
  readonly #gateways: readonly Gateway[]
  readonly #released: Gateway
  readonly #connections: readonly Connection[]
  readonly #sent: Sent[] = []
  /** The frames since the last capture. */
  #recent: Sent[] = []
  #host = new HostPort<Gateway>()
  #fencing = 0n
  #checkpoint = 0
  #isOpen = false

  constructor(world: World) {
    this.#world = world
    const gateway = (mac: number, port: GatewayPort): Gateway => {
      return { mac, port, passed: new Set(), last: new Map(), isConnected: true }
    }
    this.#released = gateway(3, new GatewayPort(1))
    this.#gateways = [...[1, 2].map((mac) => gateway(mac, new GatewayPort(1, mac))), this.#released]
    // Two connections differ only in their private network.
    this.#connections = [
      { port: 1, vlan: 0, kind: 'virtual IP', heardBy: undefined },
      { port: 2, vlan: 0, kind: 'routed', heardBy: undefined },
      { port: 3, vlan: 0, kind: 'local', heardBy: undefined },
      { port: 4, vlan: 7, kind: 'virtual IP', heardBy: undefined },
      { port: 4, vlan: 8, kind: 'virtual IP', heardBy: undefined },
    ]
    this.#resume()
  }

  step(): void {
    const chance = this.#world.random.below(100)
    if (chance < 50) this.#send(this.#any(this.#connections), this.#anyBurst())
    else if (chance < 80) this.#arrive(this.#any(this.#connections))
    else if (chance < 90) this.#capture()
    else if (chance < 95) this.#release()
    else if (chance < 97) this.#toggleChannel(this.#any(this.#gateways.slice(0, 2)))
    else if (chance < 99) this.#toggleMode()
    else this.#resume()
  }

  /** Runs one download without faults, and checks what it costs a gateway that stands by. */
  download(): void {
    const [holder, other] = this.#gateways
    const [connection] = this.#connections
    assert(holder && other && connection)
    this.#resume()
    this.#release()
    const before = other.passed.size
    const full = { flags: ACK, data: DATA }
    this.#send(connection, [full])
    this.#arrive(connection, holder)
    for (let count = 0; count < 10; count++)
      this.#send(
        connection,
        Array.from({ length: 30 }, () => full),
      )
    this.#capture()
    this.#release()
    assert.equal(other.passed.size - before, 2, 'it needs only the first and the last segment')
  }

  #any<T>(things: readonly T[]): T {
    return things[this.#world.random.below(things.length)] ?? assert.fail()
  }

  #anyBurst(): { flags: number; data: Uint8Array }[] {
    const { random } = this.#world
    return Array.from({ length: 1 + random.below(30) }, () => ({
      flags: random.below(20) > 0 ? ACK : ACK | this.#any([PUSH, SYN, FIN, RESET]),
      data: DATA.subarray(0, random.below(10) > 0 ? DATA.length : this.#any([0, 1])),
    }))
  }

  #send(connection: Connection, burst: readonly { flags: number; data: Uint8Array }[]): void {
    const { port, vlan, kind, heardBy } = connection
    const ends = { from: { address: GUEST, port: 80 }, to: { address: CLIENT, port } }
    const senders = heardBy ? [kind === 'routed' ? this.#gateways[0] : heardBy] : this.#gateways
    const frames = burst.map(({ flags, data }) => {
      const id = this.#sent.length
      const sent: Sent = {
        id,
        connection,
        isPlain: data.length > 0 && (flags & ~PUSH) === ACK,
        senders: new Set(senders.filter((one) => one !== undefined)),
        excused: new Set(this.#gateways.filter(({ isConnected }) => !isConnected)),
      }
      this.#sent.push(sent)
      this.#recent.push(sent)
      const frame = segmentFrame(ends, { flags, sequence: id, data })
      frame[5] = kind === 'local' ? (heardBy?.mac ?? ROUTER_MAC) : ROUTER_MAC
      return tagged(frame, vlan)
    })
    this.#atHost({ type: 'send', frames: readBatch(batchOf(frames)) })
  }

  #arrive(connection: Connection, through?: Gateway): void {
    const { port, vlan, kind, heardBy } = connection
    const isMoved = heardBy === undefined || this.#world.random.below(8) === 0
    const gateway = through ?? (isMoved ? this.#any(this.#gateways) : heardBy)
    if (!gateway.isConnected) return
    const ends = { from: { address: CLIENT, port }, to: { address: GUEST, port: 80 } }
    const frame = segmentFrame(ends, { flags: ACK, sequence: 0 })
    frame[11] = kind === 'virtual IP' ? CLIENT_MAC : gateway.mac
    this.#atGateway(gateway, { type: 'arrived', frames: readBatch(batchOf([tagged(frame, vlan)])) })
  }

  /** The host may still have frames for the former gateway, which need not go there any more. */
  #hear(gateway: Gateway, frame: Uint8Array): void {
    const vlan = frame[12] === 0x81 ? frame[15] : 0
    const port = frame[vlan === 0 ? 35 : 39]
    const connection = this.#connections.find((one) => one.port === port && one.vlan === vlan)
    if (connection === undefined || connection.heardBy === gateway) return
    this.#world.coverage.hit('a connection moved')
    connection.heardBy = gateway
    for (const sent of this.#recent) if (sent.connection === connection) sent.senders.clear()
  }

  #capture(): void {
    this.#atHost({ type: 'capture' })
    this.#checkpoint++
    this.#recent = []
  }

  #release(): void {
    if (!this.#isOpen) this.#atHost({ type: 'release', checkpoint: this.#checkpoint })
  }

  #toggleMode(): void {
    this.#isOpen = !this.#isOpen
    this.#atHost({ type: this.#isOpen ? 'open' : 'hold' })
  }

  #toggleChannel(gateway: Gateway): void {
    gateway.isConnected = !gateway.isConnected
    for (const sent of this.#recent) sent.excused.add(gateway)
    for (const one of this.#connections) if (one.heardBy === gateway) one.heardBy = undefined
    this.#atHost({ type: gateway.isConnected ? 'connected' : 'gone', gateway })
  }

  /** Resumes the guest from its last checkpoint, on another host or on the same one. */
  #resume(): void {
    const from = { fencing: this.#fencing++, counter: this.#checkpoint }
    const isSame = from.fencing > 0n && this.#world.random.below(2) === 0
    this.#world.coverage.hit(isSame ? 'resumed on the same host' : 'resumed on another host')
    if (!isSame) this.#host = new HostPort()
    this.#checkpoint = 0
    this.#isOpen = false
    this.#recent = []
    for (const one of this.#connections) one.heardBy = undefined
    this.#atHost({ type: 'activate', fencing: this.#fencing, ...(from.fencing > 0n && { from }) })
    for (const gateway of this.#gateways) {
      if (isSame && gateway.isConnected) continue
      gateway.isConnected = true
      this.#atHost({ type: 'connected', gateway })
    }
  }

  #atHost(input: HostPortInput<Gateway>): void {
    const released: Sent[] = []
    for (const effect of this.#host.step(input)) {
      if (effect.type === 'deliver' && input.type === 'told')
        for (const frame of framesIn(effect.frames.bytes)) this.#hear(input.gateway, frame)
      if (effect.type !== 'tell') continue
      const { gateway, message } = effect
      const passed = this.#atGateway(gateway, { type: 'told', host: 1, message })
      if (gateway === this.#released) released.push(...passed)
    }
    this.#check(released)
  }

  /** @returns the frames that it has passed on */
  #atGateway(gateway: Gateway, input: GatewayPortInput): Sent[] {
    const passed: Sent[] = []
    for (const effect of gateway.port.step(input)) {
      if (effect.type === 'tell') this.#atHost({ type: 'told', gateway, message: effect.message })
      else for (const frame of framesIn(effect.frames.bytes)) passed.push(this.#sentAs(frame))
    }
    for (const sent of passed) {
      const { id, connection } = sent
      assert(id > (gateway.last.get(connection) ?? -1), `frame ${id} came after a later one`)
      gateway.last.set(connection, id)
      gateway.passed.add(sent)
    }
    return passed
  }

  #sentAs(frame: Uint8Array): Sent {
    const id = Buffer.from(frame).readUInt32BE(frame[12] === 0x81 ? 42 : 38)
    return this.#sent[id] ?? assert.fail('a frame is malformed')
  }

  #check(released: readonly Sent[]): void {
    const last = new Map(released.map((sent) => [sent.connection, sent]))
    for (const gateway of this.#gateways.filter(({ isConnected }) => isConnected)) {
      for (const sent of released) {
        if (gateway.passed.has(sent) || sent.excused.has(gateway)) continue
        const lacks = `gateway ${gateway.mac} lacks frame ${sent.id}`
        assert(sent.isPlain, `${lacks}, which is not plain data`)
        assert(last.get(sent.connection) !== sent, `${lacks}, the last of its connection`)
        assert(!sent.senders.has(gateway), `${lacks}, which it must send`)
        this.#world.coverage.hit('a frame was left out')
      }
    }
    this.#world.trace.add(`${released.length} released`)
  }

  /** Checks that no frame was passed on which a resumed guest has not sent. */
  checkNothingUndone(): void {
    for (const { passed } of this.#gateways)
      for (const sent of passed) assert(this.#released.passed.has(sent), `${sent.id} was undone`)
  }
}

function tagged(frame: Uint8Array, vlan: number): Uint8Array {
  const tag = Uint8Array.of(0x81, 0, 0, vlan)
  return vlan === 0 ? frame : joinBytes([frame.subarray(0, 12), tag, frame.subarray(12)])
}

export function simulate(seed: number): SimulationResult {
  const world = createWorld({ seed })
  const site = new Site(world)
  for (let step = 0; step < STEPS; step++) site.step()
  site.download()
  site.checkNothingUndone()
  return world.result()
}
