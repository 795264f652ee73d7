/** Hosts of one VM in this process: real leases, channels and memory, and no QEMU. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Clock, LeaseView, NodeId, VmPort } from '@mycelium/interface'
import {
  createLeaseClient,
  createLeaseServer,
  type HeldLease,
  type LeaseClient,
  LeaseOutcomeUnknownError,
  type LeaseServer,
  LeaseUnavailableError,
} from '@mycelium/lease'
import type { Region } from '@mycelium/ram'
import { createSystemRandom } from '@mycelium/identity'
import { createUnixChannels, type UnixChannels } from '@mycelium/rhizomorph'
import { createVmPort } from '@mycelium/gateway'
import { onTestFinished } from 'vitest'
import type { DiskInit } from '../src/core/disk/disk-init.ts'
import { VmHost } from '../src/host.ts'
import type { EndophyteEvents, HeldLeases, VmConfig } from '../src/index.ts'
import { delayChannels } from './delayed-channels.ts'
import { LinkCable } from './link-cable.ts'
import { DISK_BYTES, MemoryMachine } from './memory-machine.ts'
import { createRunningClock } from './running-clock.ts'

/** The time limit for one wait. */
const PATIENCE_MS = 30_000
const TTL_MS = 1_500

export const VM = 'tested'

type EventName = keyof EndophyteEvents

export interface Blockade {
  /** Resolves when the first message has been blocked. */
  readonly isReached: Promise<void>
  end(): void
}

/** A host with its own leases and channels, and the events that it has emitted. */
export class RoleNode {
  readonly id: NodeId
  readonly host: VmHost
  readonly leases: LeaseClient
  readonly channels: UnixChannels
  /** The port to the gateway, if the world has one. */
  readonly port: VmPort | undefined
  readonly #told = new Map<EventName, unknown[]>()
  readonly #checks = new Set<() => void>()
  #machine: MemoryMachine | undefined
  ended: Error | undefined | 'not yet' = 'not yet'
  /** Makes record updates report failure, either without or after taking effect. */
  failingUpdates: 'none' | 'not done' | 'done' = 'none'
  failedUpdates = 0
  /** Makes lease reads fail, as when the server does not respond. */
  isFailingReads = false
  failedReads = 0
  /** Transforms the result of each lease read. */
  onRead: (view: LeaseView) => LeaseView = (view) => view
  /** Awaited before each replication message is sent. */
  onSend: (to: NodeId) => Promise<void> | undefined = () => undefined
  /** Called synchronously with each event. */
  onEvent: (name: EventName) => void = () => {}
  /** Reports, as a failure detector would, on the peer that this host watched last. */
  reportPeer: (isDown: boolean) => void = () => assert.fail(`${this.id} watches no peer`)
  watches = 0
  /** The signal that ends the last watch. */
  watchSignal: AbortSignal | undefined
  /** Awaited before each update of the record. */
  onUpdate: () => Promise<void> | undefined = () => undefined
  /** Awaited after each update of the record, before this host learns the result. */
  onUpdated: () => Promise<void> | undefined = () => undefined
  /** Awaited before each request for the lease. */
  onAcquire: () => Promise<void> | undefined = () => undefined

  constructor(
    world: RoleWorld,
    id: string,
    peers: readonly string[],
    folder: string = world.folder,
  ) {
    this.id = id as NodeId
    const { clock, server } = world
    const socketPath = world.leaseSockets.get(id) ?? server.socketPath
    this.leases = createLeaseClient({ clock }, { self: this.id, socketPath })
    this.channels = createUnixChannels(
      { clock, random: createSystemRandom() },
      { local: this.id, folder, keepAliveMs: 200, silenceMs: 1_000, graceMs: world.graceMs },
    )
    const leases: HeldLeases = {
      acquire: (...args) => this.#acquire(...args),
      read: async (...args) => {
        if (!this.isFailingReads) return this.onRead(await this.leases.read(...args))
        this.failedReads++
        this.#check()
        throw new LeaseUnavailableError(args[0])
      },
      watch: async function* (this: RoleNode, ...args: Parameters<HeldLeases['watch']>) {
        for await (const view of this.leases.watch(...args)) {
          yield world.isFollowed ? view : { ...view, record: new Uint8Array() }
        }
      }.bind(this),
    }
    const { channels } = this
    if (world.gateway) {
      this.port = createVmPort({ channels, clock }, { vm: VM, gateways: [world.gateway] })
    }
    this.host = new VmHost(
      {
        leases,
        channels: delayChannels(channels, (_, to) => this.onSend(to)),
        clock,
        watchPeer: ({ signal }, changed) => {
          this.watches++
          Object.assign(this, { watchSignal: signal, reportPeer: changed })
        },
        ...(this.port && { port: this.port }),
      },
      {
        vm: VM,
        self: this.id,
        peers: peers as readonly NodeId[],
        ...(world.hasInterval && { intervalMs: 10 }),
        ttlMs: TTL_MS,
        verify: true,
        ...world.config,
      },
      (role, region) => {
        if (role === 'try') return this.#tryOut(region)
        return (this.#machine = new MemoryMachine(world.diskOf(id), region ?? world.newRegion()))
      },
    )
    for (const name of EVENTS) {
      this.host.addEventListener(name, ({ detail }) => {
        this.#told.set(name, [...this.told(name), detail])
        if (name === 'output') world.show(this.told('output').at(-1)?.lines ?? [])
        this.onEvent(name)
        this.#check()
      })
    }
    void this.host.ended.then((reason) => {
      this.ended = reason
      this.#check()
    })
  }

  /** Called during a trial load, which only checks that a state can be loaded. */
  onTry: () => void | Promise<void> = () => {}
  trials = 0

  #tryOut(region: Region | undefined): MemoryMachine {
    const machine = new MemoryMachine(undefined, region)
    machine.load = async () => {
      await Promise.resolve()
      this.trials++
      await this.onTry()
    }
    return machine
  }

  get machine(): MemoryMachine {
    assert.ok(this.#machine, `${this.id} has no machine yet`)
    return this.#machine
  }

  get hasMachine(): boolean {
    return this.#machine !== undefined
  }

  told<Name extends EventName>(name: Name): readonly EndophyteEvents[Name][] {
    return (this.#told.get(name) ?? []) as readonly EndophyteEvents[Name][]
  }

  get status(): readonly string[] {
    return this.told('status').map(({ text }) => text)
  }

  get inSync(): readonly string[] {
    return this.told('in-sync').at(-1)?.members ?? []
  }

  /** Waits until `find` returns a value. It is called after each event of this host. */
  async until<T>(what: string, find: () => T | undefined | false): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const check = (): void => {
      const found = find()
      if (found !== undefined && found !== false) resolve(found)
    }
    const timer = setTimeout(() => {
      const facts = `ended: ${String(this.ended)}; said: ${this.status.join('; ')}`
      reject(new Error(`${this.id} waited in vain: ${what}; ${facts}`))
    }, PATIENCE_MS)
    this.#checks.add(check)
    check()
    try {
      return await promise
    } finally {
      this.#checks.delete(check)
      clearTimeout(timer)
    }
  }

  async protectedBy(...ids: readonly string[]): Promise<void> {
    await this.until(`${ids.join()} in sync`, () => [...this.inSync].sort().join() === ids.join())
  }

  /** Waits until `count` more lines have been released. */
  async shows(count: number): Promise<void> {
    const from = this.told('output').flatMap(({ lines }) => lines).length
    await this.until(
      'output',
      () => this.told('output').flatMap(({ lines }) => lines).length >= from + count,
    )
  }

  async over(): Promise<Error | undefined> {
    return await this.until(
      'its end',
      () => this.ended !== 'not yet' && { reason: this.ended },
    ).then(({ reason }) => reason)
  }

  /** Simulates a crash of its process: it goes silent and its lease expires. */
  async crash(): Promise<void> {
    this.machine.die('SIGKILL')
    await this.disconnect()
  }

  #check(): void {
    for (const check of [...this.#checks]) check()
  }

  /** Blocks all messages to its standbys from now on. */
  block(): Blockade {
    const reached = Promise.withResolvers<void>()
    const ended = Promise.withResolvers<void>()
    this.onSend = () => {
      reached.resolve()
      return ended.promise
    }
    return {
      isReached: reached.promise,
      end: () => {
        this.onSend = () => undefined
        ended.resolve()
      },
    }
  }

  async disconnect(): Promise<void> {
    await Promise.all([this.leases.stop(), this.channels.stop()])
    await this.port?.[Symbol.asyncDispose]()
  }

  async #acquire(...args: Parameters<HeldLeases['acquire']>): Promise<HeldLease> {
    await this.onAcquire()
    const lease = await this.leases.acquire(...args)
    const update: HeldLease['update'] = async (record, options) => {
      await this.onUpdate()
      if (this.failingUpdates !== 'not done') await lease.update(record, options)
      await this.onUpdated()
      if (this.failingUpdates === 'none') return
      this.failedUpdates++
      throw new LeaseOutcomeUnknownError(lease.name)
    }
    return Object.create(lease, { update: { value: update } }) as HeldLease
  }
}

/** One VM with its lease server, its hosts and the output that has been released. */
export class RoleWorld {
  readonly clock: Clock
  readonly folder: string
  readonly server: LeaseServer
  readonly nodes: RoleNode[] = []
  readonly cables: LinkCable[] = []
  readonly shown: string[] = []
  /** The sockets through which hosts reach the lease server, if not directly. */
  readonly leaseSockets = new Map<string, string>()
  /** The first tick after each takeover. */
  readonly #resumed = new Set<number>()
  /** The configuration of hosts that are created from now on. */
  config: Partial<VmConfig> = {}
  /** If true, checkpoints are taken regularly even if the guest is quiet. */
  hasInterval = true
  /** How long a channel lasts without a link. */
  graceMs = 1_000
  /** The node of the VM's gateway; set before the first host. */
  gateway: NodeId | undefined

  /** If true, hosts are notified of changes to the lease record. Otherwise they must read it. */
  isFollowed = true

  /** If true, the guests of hosts that are created from now on have a disk. */
  hasDisk = false

  constructor(clock: Clock, folder: string, server: LeaseServer) {
    this.clock = clock
    this.folder = folder
    this.server = server
  }

  /** The memory of hosts that are created from now on, if it is larger than the guest's pages. */
  newRegion: () => Region | undefined = () => undefined

  /** Returns the configuration of the guest's disk on a host. */
  diskOf(id: string): DiskInit | undefined {
    return this.hasDisk ? { folder: `${this.folder}-disk-${id}`, sizeBytes: DISK_BYTES } : undefined
  }

  get lastShown(): number {
    return Number(/^tick (\d+)$/.exec(this.shown.at(-1) ?? '')?.[1] ?? 0)
  }

  show(lines: readonly string[]): void {
    this.shown.push(...lines)
  }

  /** @param folder - the directory for its channels; by default the shared one */
  async node(id: string, peers: readonly string[] = [], folder?: string): Promise<RoleNode> {
    const node = new RoleNode(this, id, peers, folder)
    this.nodes.push(node)
    await node.channels.start()
    return node
  }

  async active(id: string, peers: readonly string[] = []): Promise<RoleNode> {
    const node = await this.node(id, peers)
    await node.host.startActive()
    return node
  }

  async standby(id: string): Promise<RoleNode> {
    const node = await this.node(id)
    await node.host.startStandby()
    return node
  }

  /** Starts an active host and an in-sync standby, and waits for released output. */
  async pair(): Promise<{ readonly active: RoleNode; readonly standby: RoleNode }> {
    const standby = await this.standby('b')
    const active = await this.active('a', ['b'])
    await active.protectedBy('b')
    await active.shows(5)
    return { active, standby }
  }

  /** Like {@link pair}, but the hosts are connected by a cable that can be cut. */
  async cabledPair(): Promise<{
    readonly active: RoleNode
    readonly standby: RoleNode
    readonly cable: LinkCable
  }> {
    const standby = await this.standby('b')
    const cable = new LinkCable(standby.channels.socketPath(standby.id))
    this.cables.push(cable)
    const active = await this.node('a', ['b'], `${this.folder}-of-a`)
    await cable.listen(active.channels.socketPath(standby.id))
    await active.host.startActive()
    await active.protectedBy('b')
    await active.shows(5)
    return { active, standby, cable }
  }

  /** Connects a host that is created later to the lease server by a cable that can be cut. */
  async leaseCable(id: string): Promise<LinkCable> {
    const cable = new LinkCable(this.server.socketPath)
    const path = `${this.folder}-leases-of-${id}`
    this.cables.push(cable)
    this.leaseSockets.set(id, path)
    await cable.listen(path)
    return cable
  }

  /** Accepts a gap in the output after the host that showed the last line has returned. */
  resumedAt(count: number): void {
    this.#resumed.add(count + 1)
  }

  async firstToTakeOver(nodes: readonly RoleNode[]): Promise<RoleNode> {
    const { promise, resolve } = Promise.withResolvers<RoleNode>()
    for (const node of nodes) {
      node.onEvent = (name) => {
        if (name === 'takeover') resolve(node)
      }
    }
    return await promise
  }

  /** Waits for the takeover, and checks it against the output released so far. */
  async takenOverBy(standby: RoleNode): Promise<void> {
    // Sample at the takeover event, while the guest is still in the state that was loaded.
    let seen = 0
    let count = 0
    standby.onEvent = (name) => {
      if (name !== 'takeover') return
      seen = this.lastShown
      count = standby.machine.count
    }
    const takeover = await standby.until('its takeover', () => standby.told('takeover').at(0))
    assert.ok(count >= seen, `it runs on from ${count}, and ${seen} was seen`)
    this.#resumed.add(count + 1)
    assert.equal(takeover.mismatchPages, 0)
    assert.equal(standby.machine.errors, 0)
    assert.ok(standby.machine.isBound)
    await standby.shows(3)
  }

  /**
   * Asserts that a guest without failures could have printed the released output. The only gaps
   * allowed are lines that a failed host still held: the checkpoint contains them, so they are not
   * printed again.
   */
  checkOutput(): void {
    const ticks = this.shown
      .map((line) => /^tick (\d+)$/.exec(line)?.[1])
      .filter((text) => text !== undefined)
      .map(Number)
    assert.ok(ticks.length > 0)
    for (const [index, tick] of ticks.entries()) {
      const before = ticks[index - 1] ?? tick - 1
      const isNext = tick === before + 1 || (tick > before && this.#resumed.has(tick))
      assert.ok(isNext, `after ${before} came ${tick}`)
    }
  }

  async holder(): Promise<string | undefined> {
    const client = createLeaseClient(
      { clock: this.clock },
      { self: 'reader' as NodeId, socketPath: this.server.socketPath },
    )
    try {
      return (await client.read(VM)).holder
    } finally {
      await client.stop()
    }
  }
}

/** Creates a world that is torn down when the test ends. */
export async function makeRoleWorld(): Promise<RoleWorld> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-roles-'))
  const clock = createRunningClock()
  const server = createLeaseServer({ clock }, { folder: join(folder, 'leases') })
  await server.start()
  const world = new RoleWorld(clock, join(folder, 'channels'), server)
  onTestFinished(async () => {
    await Promise.all(world.nodes.map(({ host }) => host.stop()))
    await Promise.all(world.nodes.map((node) => node.disconnect()))
    await Promise.all(world.cables.map((cable) => cable.close()))
    await server.stop()
    clock[Symbol.dispose]()
    await rm(folder, { recursive: true, force: true })
  })
  return world
}

const EVENTS: readonly EventName[] = Object.keys({
  status: 0,
  lease: 0,
  machine: 0,
  fault: 0,
  tracker: 0,
  backup: 0,
  copy: 0,
  excluded: 0,
  'disk-hung': 0,
  'in-sync': 0,
  pacing: 0,
  epoch: 0,
  reset: 0,
  console: 0,
  output: 0,
  applied: 0,
  'refused-takeover': 0,
  takeover: 0,
  moved: 0,
  stayed: 0,
  'lease-pause': 0,
} satisfies Record<EventName, 0>) as EventName[]
