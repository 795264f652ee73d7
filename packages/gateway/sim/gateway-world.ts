/**
 * The model of the gateway simulation: frames, guest checkpoints, gateways and their invariants.
 */
import assert from 'node:assert/strict'
import type { CheckpointName } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import { FRAME_BYTES_MIN } from '../src/constants.ts'
import { type FrameBatch, LENGTH_BYTES, readBatch, selectFrames } from '../src/core/frame-batch.ts'
import type { GatewayMessage, GatewayPort, HostMessage } from '../src/core/gateway-port.ts'

/** `number` counts the frames that one life of the guest sent, or those from outside (life 0). */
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

/** What a guest has gone through when its checkpoint was taken. */
export interface Image {
  readonly name: CheckpointName
  /** Frames that this life had sent. */
  readonly sent: number
  /** Numbers of frames from outside, by the gateway over which they came. */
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
  /** Mean times; none: never. */
  cutMs: number | undefined
  killMs: number | undefined
  freezeMs: number | undefined
  gatewayRestartMs: number | undefined
  delayMsMax: number
  /** Of the first update of the record after a takeover. */
  updateMsMax: number
  /** Between frames from outside. */
  arrivalMs: number | undefined
}

/** A host, as far as others look at it. */
interface NamedHost {
  readonly id: string
  readonly held: Image | undefined
}

/** Who runs the guest, and who may after it. Updates are atomic: `endophyte` simulates them. */
export class Authority {
  fencing = 0n
  record: ReadonlySet<NamedHost> = new Set()

  /** @returns false: a newer lease was granted */
  update(fencing: bigint, record: readonly NamedHost[]): boolean {
    if (fencing !== this.fencing) return false
    this.record = new Set(record)
    return true
  }
}

type Port = typeof GatewayPort

/** A gateway, and what was seen outside of it. */
export class GatewayNode {
  readonly name: string
  readonly #world: World
  readonly #authority: Authority
  readonly #Port: Port
  #core: GatewayPort
  #restarts = 0
  /** Hosts with a connection, by its number. */
  readonly #cables = new Map<number, (message: GatewayMessage) => void>()
  /** The first life of this VM. */
  bootLife = 0
  #lastLife = 0
  #passed = new Map<number, number>()
  /** Frames of the active that came, since the last restart. */
  #came: FrameName[] = []
  #passedSince = new Set<string>()
  /** Lives of which it has heard. */
  readonly #activations = new Set<number>()
  /** Numbers of the frames from outside that the guest must have had. */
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

  /** Everything that it knew is gone. */
  restart(): void {
    this.#core = this.#makeCore()
    this.#cables.clear()
    this.#came = []
    this.#passedSince.clear()
    this.#first = this.#last + 1
    this.#lastLife = 0
  }

  /** A VM was started from nothing. */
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
    // Who boots from nothing gets nothing that came before.
    if (message.type === 'activate') this.#activations.add(Number(message.fencing))
    const isBoot = message.type === 'activate' && message.from === undefined
    if (isBoot && message.fencing > this.#core.fencing) this.#first = this.#last + 1
    if (message.type === 'sent' && isActive) this.#came.push(...namesOf(message.frames))
    this.#step({ type: 'told', host: cable, message })
  }

  /** Frames from outside. */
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
    if (life < this.bootLife) return // of a VM that is no more
    for (const { id, held } of this.#authority.record) {
      if (held === undefined) continue
      assert.ok(hasSent(held, frame), `${where} was seen, and ${id} may take over without it`)
    }
  }

  /**
   * All that came and that a guest at `image` has sent was seen, but for what came before a host
   * that this gateway has never heard of: nobody can tell it what that one ran on from.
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
