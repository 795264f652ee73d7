/**
 * The model of the gateway simulation: frames, guest checkpoints, gateways and their invariants.
 */
import assert from 'node:assert/strict'
import type { CheckpointName } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import { FRAME_BYTES_MIN } from '../src/constants.ts'
import { type FrameBatch, LENGTH_BYTES, readBatch, selectFrames } from '../src/core/frame-batch.ts'
import type { GatewayMessage, GatewayPort, HostMessage } from '../src/core/gateway-port.ts'

/** Identifies a frame. `life` is the sender's fencing epoch, or 0 for inbound frames. */
export interface FrameName {
  readonly life: number
  readonly number: number
}

export function makeFrames({ life, number }: FrameName, count: number): FrameBatch {
  const step = LENGTH_BYTES + FRAME_BYTES_MIN
  const view = new DataView(new ArrayBuffer(step * count))
  for (let index = 0; index < count; index++) {
    const at = index * step
    view.setUint32(at, FRAME_BYTES_MIN)
    view.setUint32(at + LENGTH_BYTES, life)
    view.setUint32(at + LENGTH_BYTES + 4, number + index)
  }
  return readBatch(new Uint8Array(view.buffer))
}

export function namesOf(batch: FrameBatch): readonly FrameName[] {
  const names: FrameName[] = []
  selectFrames(batch, ({ buffer, byteOffset }) => {
    const view = new DataView(buffer, byteOffset)
    names.push({ life: view.getUint32(0), number: view.getUint32(4) })
    return true
  })
  return names
}

/** The guest's state at a checkpoint. */
export interface Image {
  readonly name: CheckpointName
  /** The number of frames sent under this fencing epoch. */
  readonly sent: number
  /** The numbers of the inbound frames that it has received, by gateway. */
  readonly got: ReadonlyMap<GatewayNode, ReadonlySet<number>>
  readonly parent: Image | undefined
}

function hasSent(image: Image | undefined, { life, number }: FrameName): boolean {
  for (let at = image; at !== undefined; at = at.parent) {
    if (at.name.fencing === BigInt(life)) return number <= at.sent
  }
  return false
}

export interface Faults {
  /** The mean times between faults. Undefined means never. */
  cutMs: number | undefined
  killMs: number | undefined
  freezeMs: number | undefined
  gatewayRestartMs: number | undefined
  delayMsMax: number
  /** The longest delay of the first record update after a takeover. */
  updateMsMax: number
  /** The mean time between inbound frames. */
  arrivalMs: number | undefined
}

/** The part of a host that the invariants inspect. */
interface NamedHost {
  readonly id: string
  readonly held: Image | undefined
}

/**
 * The lease: its epoch, and the hosts that may take over. Updates are atomic here; `endophyte`
 * simulates them in detail.
 */
export class Authority {
  fencing = 0n
  record: ReadonlySet<NamedHost> = new Set()

  /** @returns false if a newer lease was granted */
  update(fencing: bigint, record: readonly NamedHost[]): boolean {
    if (fencing !== this.fencing) return false
    this.record = new Set(record)
    return true
  }
}

type Port = typeof GatewayPort

/** A simulated gateway, with checks on the frames that it forwards. */
export class GatewayNode {
  readonly name: string
  readonly #world: World
  readonly #authority: Authority
  readonly #Port: Port
  #core: GatewayPort
  #restarts = 0
  /** The connected hosts, by connection number. */
  readonly #cables = new Map<number, (message: GatewayMessage) => void>()
  /** The fencing epoch at which the VM last booted. */
  bootLife = 0
  #lastLife = 0
  #passed = new Map<number, number>()
  /** The frames received from the active host since the last restart. */
  #came: FrameName[] = []
  #passedSince = new Set<string>()
  /** The fencing epochs whose activation it has received. */
  readonly #activations = new Set<number>()
  /** The range of inbound frames that the guest must have received. */
  #first = 1
  #last = 0

  constructor(world: World, authority: Authority, name: string, Port: Port) {
    this.name = name
    this.#world = world
    this.#authority = authority
    this.#Port = Port
    this.#core = this.#makeCore()
  }

  #makeCore(): GatewayPort {
    return new this.#Port(++this.#restarts * 1_000_000)
  }

  /** Restarts the gateway without its state. */
  restart(): void {
    this.#core = this.#makeCore()
    this.#cables.clear()
    this.#came = []
    this.#passedSince.clear()
    this.#first = this.#last + 1
    this.#lastLife = 0
  }

  /** Records that the VM has booted. */
  booted(life: number): void {
    this.bootLife = life
    this.#first = this.#last + 1
  }

  connect(cable: number, tell: (message: GatewayMessage) => void): void {
    this.#cables.set(cable, tell)
  }

  disconnect(cable: number): void {
    if (this.#cables.delete(cable)) this.#step({ type: 'gone', host: cable })
  }

  told(cable: number, message: HostMessage): void {
    if (!this.#cables.has(cable)) return
    const isActive = message.fencing >= this.#core.fencing
    // A freshly booted guest receives no earlier frames.
    if (message.type === 'activate') this.#activations.add(Number(message.fencing))
    const isBoot = message.type === 'activate' && message.from === undefined
    if (isBoot && message.fencing > this.#core.fencing) this.#first = this.#last + 1
    if (message.type === 'sent' && isActive) this.#came.push(...namesOf(message.frames))
    this.#step({ type: 'told', host: cable, message })
  }

  /** Injects inbound frames. */
  arrive(count: number): void {
    const frames = makeFrames({ life: 0, number: this.#last + 1 }, count)
    this.#last += count
    this.#step({ type: 'arrived', frames })
  }

  #step(input: Parameters<GatewayPort['step']>[0]): void {
    for (const effect of this.#core.step(input)) {
      if (effect.type === 'tell') {
        this.#world.coverage.hit(`gateway tells: ${effect.message.type}`)
        this.#cables.get(effect.host)?.(effect.message)
      } else for (const frame of namesOf(effect.frames)) this.#see(frame)
    }
  }

  #see(frame: FrameName): void {
    const { life, number } = frame
    const where = `${this.#world.clock.now()} ${this.name}: frame ${number} of life ${life}`
    this.#world.trace.add(where)
    assert.ok(life >= this.#lastLife, `${where} was seen after one of life ${this.#lastLife}`)
    this.#lastLife = life
    assert.ok(number > (this.#passed.get(life) ?? 0), `${where} was seen after a later one`)
    this.#passed.set(life, number)
    this.#passedSince.add(`${life}/${number}`)
    if (life < this.bootLife) return // from before the last boot
    for (const { id, held } of this.#authority.record) {
      if (held === undefined) continue
      assert.ok(hasSent(held, frame), `${where} was seen, and ${id} may take over without it`)
    }
  }

  /**
   * Asserts that every received frame which a guest at `image` has sent was forwarded. Frames from
   * before a host whose activation never arrived are exempt, since the gateway cannot know its
   * checkpoint.
   */
  checkNothingLost(image: Image): void {
    let firstLife = this.bootLife
    for (let at: Image | undefined = image; at !== undefined; at = at.parent) {
      const life = Number(at.name.fencing)
      if (!this.#activations.has(life)) firstLife = Math.max(firstLife, life)
    }
    for (const frame of this.#came) {
      if (frame.life < firstLife || !hasSent(image, frame)) continue
      const isSeen = this.#passedSince.has(`${frame.life}/${frame.number}`)
      assert.ok(isSeen, `${this.name}: frame ${frame.number} of life ${frame.life} was lost`)
    }
    const got = image.got.get(this)
    for (let number = this.#first; number <= this.#last; number++) {
      assert.ok(got?.has(number), `${this.name}: frame ${number} from outside was lost`)
    }
  }

  hasSeen({ life, number }: FrameName): boolean {
    return (this.#passed.get(life) ?? 0) >= number
  }
}
