/** A gateway and hosts over real channels, in this process. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock, createSystemRandom } from '@mycelium/identity'
import type { Clock, Logger, NodeId } from '@mycelium/interface'
import { createUnixChannels, type UnixChannels } from '@mycelium/rhizomorph'
import { onTestFinished } from 'vitest'
import {
  createGateway,
  createVmPort,
  type Gateway,
  type GatewayDeps,
  type GatewaysVmPort,
  type GatewayVm,
} from '../src/index.ts'
import type { Segment } from '../src/tap.ts'
import { batch, GUEST, marksIn } from './frames.ts'

/** The time limit for one wait. */
const PATIENCE_MS = 20_000

export const VM = 'vm'
export const GUEST_VM: GatewayVm = { vm: VM, mac: GUEST.mac, addresses: [GUEST.address] }

export const clock = createSystemClock()
const deps = { clock, random: createSystemRandom() }
/** A port goes on without its gateways after 300 ms, which a busy machine can exceed. */
const slowClock: Clock = {
  ...clock,
  schedule: (at, run) => clock.schedule(clock.now() + 100 * (at - clock.now()), run),
}

/** Polls until `isSo` returns true. */
export async function until(what: string, isSo: () => boolean): Promise<void> {
  const giveUpAt = clock.now() + PATIENCE_MS
  while (!isSo()) {
    if (clock.now() > giveUpAt) throw new Error(`waited in vain until ${what}`)
    await new Promise((resolve) => clock.schedule(clock.now() + 1, () => resolve(undefined)))
  }
}

/** Collects the batches of frames that a component emits. */
export class Outlet {
  readonly batches: Uint8Array[] = []

  readonly take = (frames: Uint8Array): void => {
    this.batches.push(frames)
  }

  get marks(): readonly number[] {
    return marksIn(this.batches)
  }

  async shows(...marks: readonly number[]): Promise<void> {
    await until(`${marks.join()} is seen; it was ${this.marks.join()}`, () => {
      return this.marks.length >= marks.length
    })
    if (this.marks.join() !== marks.join()) throw new Error(`saw ${this.marks.join()}`)
  }
}

/** An in-memory fake of the network outside a gateway. */
export class MemorySegment extends Outlet implements Segment {
  isClosed = false
  #deliver: (frames: Uint8Array) => void = () => {}
  lose: (error: Error) => void = () => {}

  send(frames: Uint8Array): void {
    this.take(frames)
  }

  receive(deliver: (frames: Uint8Array) => void, lost: (error: Error) => void): void {
    this.#deliver = deliver
    this.lose = lost
  }

  close(): void {
    this.isClosed = true
  }

  /** Injects frames from outside. */
  arrive(...frames: readonly Uint8Array[]): void {
    this.#deliver(batch(...frames))
  }
}

export interface TestGateway {
  readonly gateway: Gateway
  readonly booted: string[]
  /** The warnings that it has logged. */
  readonly logged: string[]
  readonly segment: MemorySegment
  stop(): Promise<void>
}

/** Nodes whose sockets share one directory. They are stopped when the test ends. */
export class World {
  readonly #folder: string
  readonly #stack = new AsyncDisposableStack()

  constructor(folder: string) {
    this.#folder = folder
  }

  async channels(name: string): Promise<UnixChannels> {
    const channels = createUnixChannels(deps, { local: name as NodeId, folder: this.#folder })
    this.#stack.use(channels)
    await channels.start()
    return channels
  }

  async gateway(
    name = 'gateway',
    vms: readonly GatewayVm[] = [GUEST_VM],
    more: Partial<GatewayDeps> = {},
  ): Promise<TestGateway> {
    const channels = await this.channels(name)
    const segment = new MemorySegment()
    const logged: string[] = []
    const booted: string[] = []
    const logger: Logger = { log: (_, event) => logged.push(event) }
    const gateway = createGateway(
      { channels, segment, clock, logger, booted: (vm) => booted.push(vm), ...more },
      { vms, mac: '02:00:00:00:00:09' },
    )
    this.#stack.use(gateway)
    await gateway.start()
    const stop = async (): Promise<void> => {
      await gateway.stop()
      await channels.stop()
    }
    return { gateway, segment, logged, booted, stop }
  }

  async host(
    name: string,
    vm = VM,
    gateways: readonly string[] = ['gateway'],
    portClock: Clock = slowClock,
  ): Promise<GatewaysVmPort> {
    const channels = await this.channels(name)
    const port = createVmPort(
      { channels, clock: portClock },
      { vm, gateways: gateways as NodeId[] },
    )
    this.#stack.use(port)
    return port
  }

  async stop(): Promise<void> {
    await this.#stack.disposeAsync()
    await rm(this.#folder, { recursive: true, force: true })
  }
}

export async function makeWorld(): Promise<World> {
  const world = new World(await mkdtemp(join(tmpdir(), 'mycelium-gateway-')))
  onTestFinished(async () => {
    await world.stop()
  })
  return world
}
