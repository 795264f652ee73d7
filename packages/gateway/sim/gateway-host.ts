/** A simulated host: a guest, its checkpoints, and the I/O around a `HostPort`. */
import type { CheckpointName } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import type { FrameBatch } from '../src/core/frame-batch.ts'
import type { HostPort, HostPortInput } from '../src/core/host-port.ts'
import {
  type Authority,
  type Faults,
  type GatewayNode,
  type Image,
  makeFrames,
  namesOf,
} from './gateway-world.ts'

const INTERVAL_MS_MAX = 60

export interface HostDeps {
  readonly world: World
  readonly faults: Faults
  readonly authority: Authority
  readonly gateways: readonly GatewayNode[]
  readonly peers: () => readonly HostNode[]
  readonly Port: typeof HostPort
}

interface Cable {
  readonly id: number
  isCut: boolean
  /** The last delivery time in each direction, which keeps messages in order. */
  lastAt: [number, number]
}

let cables = 0

/** One host process, which either holds a checkpoint or runs the guest. */
export class HostNode {
  readonly id: string
  readonly #deps: HostDeps
  readonly #port: HostPort<GatewayNode>
  readonly #cables = new Map<GatewayNode, Cable>()
  held: Image | undefined
  isAlive = true
  /** The actions that are queued while the host is frozen. */
  #frozen: (() => void)[] | undefined
  #life: { readonly fencing: bigint; readonly parent: Image | undefined } | undefined
  sent = 0
  #got = new Map<GatewayNode, Set<number>>()
  /** The frames that QEMU has received but the guest has not. */
  #card: { readonly gateway: GatewayNode; readonly frames: FrameBatch; checkpoint: number }[] = []
  #checkpoint = 0
  #holders: readonly HostNode[] = []
  /** The first checkpoint after output began to be held, as in the core of `endophyte`. */
  #heldFrom: number | undefined = 0
  readonly #attached = new Set<HostNode>()

  constructor(deps: HostDeps, id: string) {
    this.id = id
    this.#deps = deps
    this.#port = new deps.Port<GatewayNode>()
    for (const gateway of deps.gateways) this.#connect(gateway)
  }

  get isActive(): boolean {
    return this.#life !== undefined
  }

  // ---- faults

  kill(): void {
    this.isAlive = false
    const { world, faults } = this.#deps
    for (const [gateway, cable] of this.#cables) {
      // Messages in flight may still arrive.
      if (world.random.below(2) === 0) cable.isCut = true
      const at = Math.max(
        cable.lastAt[0],
        world.clock.now() + world.random.below(faults.delayMsMax),
      )
      world.clock.schedule(at, () => gateway.disconnect(cable.id))
    }
  }

  freeze(): void {
    this.#frozen ??= []
  }

  thaw(): void {
    const waiting = this.#frozen ?? []
    this.#frozen = undefined
    for (const action of waiting) this.#run(action)
  }

  /** Breaks the connection to one gateway, and loses the messages in flight. */
  cut(gateway: GatewayNode): void {
    const cable = this.#cables.get(gateway)
    if (cable === undefined || cable.isCut) return
    cable.isCut = true
    const { world, faults } = this.#deps
    const later = (): number => world.clock.now() + world.random.below(faults.delayMsMax + 1)
    world.clock.schedule(later(), () => gateway.disconnect(cable.id))
    this.#after(world.random.below(faults.delayMsMax + 1), () => {
      this.#step({ type: 'gone', gateway })
      this.#after(world.random.below(50), () => this.#connect(gateway))
    })
  }

  // ---- the network -----------------------------------------------------------------------------

  #connect(gateway: GatewayNode): void {
    const cable: Cable = { id: ++cables, isCut: false, lastAt: [0, 0] }
    this.#cables.set(gateway, cable)
    gateway.connect(cable.id, (message) => {
      this.#deliver(cable, 1, () =>
        this.#run(() => {
          if (!cable.isCut) this.#step({ type: 'told', gateway, message })
        }),
      )
    })
    this.#step({ type: 'connected', gateway })
  }

  #deliver(cable: Cable, way: 0 | 1, action: () => void): void {
    const { clock, random } = this.#deps.world
    const at = Math.max(cable.lastAt[way], clock.now() + random.below(this.#deps.faults.delayMsMax))
    cable.lastAt[way] = at
    clock.schedule(at, () => {
      if (!cable.isCut) action()
    })
  }

  #step(input: HostPortInput<GatewayNode>): void {
    for (const effect of this.#port.step(input)) {
      switch (effect.type) {
        case 'tell': {
          const { gateway, message } = effect
          const cable = this.#cables.get(gateway)
          if (cable) this.#deliver(cable, 0, () => gateway.told(cable.id, message))
          break
        }
        case 'deliver':
          if (input.type !== 'told') throw new TypeError('nothing came')
          this.#card.push({
            gateway: input.gateway,
            frames: effect.frames,
            checkpoint: this.#checkpoint,
          })
          break
        case 'fenced':
          this.#deps.world.coverage.hit('a zombie was fenced')
          this.kill()
      }
    }
  }

  // ---- the guest -------------------------------------------------------------------------------

  /** Runs the guest, from its checkpoint or by booting it. */
  activate(fencing: bigint, isBoot: boolean): void {
    const parent = isBoot ? undefined : this.held
    this.#life = { fencing, parent }
    this.#got = new Map([...(parent?.got ?? [])].map(([gateway, got]) => [gateway, new Set(got)]))
    this.held = undefined
    const from: CheckpointName | undefined = parent?.name
    this.#step({ type: 'activate', fencing, ...(from && { from }) })
    const { random } = this.#deps.world
    // Update the lease record to say that no standby is in sync.
    this.#after(random.below(this.#deps.faults.updateMsMax), () => this.#protect(0, []))
    this.#send()
    this.#nextCheckpoint()
    for (const peer of this.#deps.peers()) this.#join(peer)
  }

  #send(): void {
    const { random } = this.#deps.world
    this.#after(1 + random.below(12), () => {
      const count = 1 + random.below(3)
      const life = Number(this.#life?.fencing)
      this.#step({ type: 'send', frames: makeFrames({ life, number: this.sent + 1 }, count) })
      this.sent += count
      this.#take(random.below(this.#card.length + 1))
      this.#send()
    })
  }

  /** Delivers the first `count` queued frames to the guest. */
  #take(count: number): void {
    for (const { gateway, frames } of this.#card.splice(0, count)) {
      const got = this.#got.get(gateway) ?? new Set()
      this.#got.set(gateway, got)
      for (const { number } of namesOf(frames)) got.add(number)
    }
  }

  // ---- checkpoints -----------------------------------------------------------------------------

  /** Returns the guest's current state. */
  image(): Image {
    const { fencing = 0n, parent } = this.#life ?? {}
    const got = new Map([...this.#got].map(([gateway, numbers]) => [gateway, new Set(numbers)]))
    return { name: { fencing, counter: this.#checkpoint }, sent: this.sent, got, parent }
  }

  #capture(): Image {
    // Whatever was in the card at the last checkpoint has reached the guest since.
    const old = this.#card.findLastIndex(({ checkpoint }) => checkpoint < this.#checkpoint)
    this.#take(old + 1)
    this.#checkpoint++
    this.#step({ type: 'capture' })
    return this.image()
  }

  #nextCheckpoint(): void {
    const { random } = this.#deps.world
    this.#after(5 + random.below(INTERVAL_MS_MAX), () => {
      const targets = [...this.#attached]
      if (targets.length === 0) this.#nextCheckpoint()
      else this.#replicate(this.#capture(), targets)
    })
  }

  #replicate(image: Image, targets: readonly HostNode[]): void {
    const { world, faults } = this.#deps
    const delay = (): number => world.random.below(faults.delayMsMax + 1)
    const awaited = new Set(targets)
    const by: HostNode[] = []
    const answered = (peer: HostNode, isHeld: boolean): void => {
      if (!awaited.delete(peer)) return
      if (isHeld) by.push(peer)
      if (awaited.size > 0) return
      this.#protect(image.name.counter, by)
      this.#nextCheckpoint()
    }
    for (const peer of targets) {
      world.clock.schedule(world.clock.now() + delay(), () => {
        const isHeld = peer.#apply(image)
        this.#after(delay(), () => {
          if (!isHeld) this.#leave(peer)
          answered(peer, isHeld)
        })
      })
    }
  }

  #apply(image: Image): boolean {
    const isNewer = image.name.fencing >= (this.held?.name.fencing ?? 0n)
    if (!this.isAlive || this.#life !== undefined || !isNewer) return false
    this.held = image
    return true
  }

  #join(peer: HostNode): void {
    if (peer === this) return
    const { random } = this.#deps.world
    this.#after(random.below(300), () => {
      if (peer.isAlive) this.#attached.add(peer)
    })
  }

  /** Adds a restarted node as a standby. */
  meet(peer: HostNode): void {
    if (this.#life !== undefined) this.#join(peer)
  }

  #leave(peer: HostNode): void {
    this.#attached.delete(peer)
    this.#holders = this.#holders.filter((one) => one !== peer)
  }

  /** A simplified output commit. `by` are the standbys that have the checkpoint. */
  #protect(checkpoint: number, by: readonly HostNode[]): void {
    const { authority } = this.#deps
    const fencing = this.#life?.fencing ?? 0n
    this.#holders = by
    if (by.length > 0 && this.#heldFrom === undefined) {
      this.#heldFrom = checkpoint + 1
      this.#step({ type: 'hold' })
    }
    const isCovered = this.#heldFrom !== undefined && checkpoint >= this.#heldFrom
    // A replaced host can neither update the record nor release output.
    if (!authority.update(fencing, isCovered ? this.#holders : [])) return
    if (this.#heldFrom === undefined) return
    if (this.#holders.length === 0) {
      this.#heldFrom = undefined
      this.#step({ type: 'open' })
    } else if (isCovered) this.#step({ type: 'release', checkpoint })
  }

  // ---- time ------------------------------------------------------------------------------------

  #after(ms: number, action: () => void): void {
    const { clock } = this.#deps.world
    clock.schedule(clock.now() + ms, () => this.#run(action))
  }

  #run(action: () => void): void {
    if (!this.isAlive) return
    if (this.#frozen) this.#frozen.push(action)
    else action()
  }
}
