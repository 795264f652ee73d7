/** Hosts of one VM in this process: real leases, channels and memory, and no QEMU. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { LeaseView, NodeId, VmPort } from '@mycelium/interface'
import {
  createLeaseClient,
  createLeaseServer,
  type HeldLease,
  type LeaseClient,
  LeaseOutcomeUnknownError,
  type LeaseServer,
  LeaseUnavailableError,
} from '@mycelium/lease'
import { createBoottimeClock, type Region } from '@mycelium/ram'
import { createSystemRandom } from '@mycelium/identity'
import { createUnixChannels, type UnixChannels } from '@mycelium/rhizomorph'
import { createVmPort } from '@mycelium/gateway'
import { onTestFinished } from 'vitest'
import type { DiskInit } from '../src/core/qemu-command.ts'
import { VmHost } from '../src/host.ts'
import type { EndophyteEvents, HeldLeases, VmConfig } from '../src/index.ts'
import { delayChannels } from './delayed-channels.ts'
import { LinkCable } from './link-cable.ts'
import { DISK_BYTES, MemoryMachine } from './memory-machine.ts'

/** Bound on one wait. */
const PATIENCE_MS = 30_000
const TTL_MS = 1_500

export const VM = 'tested'

type EventName = keyof EndophyteEvents

export interface Blockade {
  /** Settles when something has tried. */
  readonly isReached: Promise<void>
  end(): void
}

/** A host with all that is its own, and what it told. */
export class RoleNode {
  readonly id: NodeId
  readonly host: VmHost
  readonly leases: LeaseClient
  readonly channels: UnixChannels
  /** If the world has a gateway. */
  readonly port: VmPort | undefined
  readonly #told = new Map<EventName, unknown[]>()
  readonly #checks = new Set<() => void>()
  #machine: MemoryMachine | undefined
  ended: Error | undefined | 'not yet' = 'not yet'
  /** Updates of the record that are reported as failed: without, or after, having happened. */
  failingUpdates: 'none' | 'not done' | 'done' = 'none'
  failedUpdates = 0
  /** Reads of the lease fail, as when nobody answers. */
  isFailingReads = false
  failedReads = 0
  /** What it is told of a lease that was read. */
  onRead: (view: LeaseView) => LeaseView = (view) => view
  /** Awaited before each message of replication leaves. */
  onSend: (to: NodeId) => Promise<void> | undefined = () => undefined
  /** Called with each event, at once. */
  onEvent: (name: EventName) => void = () => {}

  constructor(
    world: RoleWorld,
    id: string,
    peers: readonly string[],
    folder: string = world.folder,
  ) {
    this.id = id as NodeId
    const { clock, server } = world
    this.leases = createLeaseClient({ clock }, { self: this.id, socketPath: server.socketPath })
    this.channels = createUnixChannels(
      { clock, random: createSystemRandom() },
      { local: this.id, folder, keepAliveMs: 200, silenceMs: 1_000, graceMs: 1_000 },
    )
    const leases: HeldLeases = {
      acquire: async (...args) => this.#wrap(await this.leases.acquire(...args)),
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
        return (this.#machine = new MemoryMachine(world.diskOf(id), region))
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

  /** Called when a state is loaded only to see whether it can be. */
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

  /** Waits until `find` finds something; asks at each event of this host. */
  async until<T>(what: string, find: () => T | undefined | false): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    const check = (): void => {
      const found = find()
      if (found !== undefined && found !== false) resolve(found)
    }
    const timer = setTimeout(() => {
      reject(new Error(`${this.id} waited in vain: ${what}; said: ${this.status.join('; ')}`))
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

  /** More lines that nothing will undo. */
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

  /** As if its process had died: nobody hears of it any more, and its lease runs out. */
  async crash(): Promise<void> {
    this.machine.die('SIGKILL')
    await this.disconnect()
  }

  #check(): void {
    for (const check of [...this.#checks]) check()
  }

  /** From now on nothing reaches its backups. */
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

  #wrap(lease: HeldLease): HeldLease {
    const update: HeldLease['update'] = async (record, options) => {
      if (this.failingUpdates !== 'not done') await lease.update(record, options)
      if (this.failingUpdates === 'none') return
      this.failedUpdates++
      throw new LeaseOutcomeUnknownError(lease.name)
    }
    return Object.create(lease, { update: { value: update } }) as HeldLease
  }
}

/** One VM, its lease server, and what the world has seen of it. */
export class RoleWorld {
  readonly clock = createBoottimeClock()
  readonly folder: string
  readonly server: LeaseServer
  readonly nodes: RoleNode[] = []
  readonly cables: LinkCable[] = []
  readonly shown: string[] = []
  /** First ticks after a takeover. */
  readonly #resumed = new Set<number>()
  /** Of the hosts made from now on. */
  config: Partial<VmConfig> = {}
  /** Epochs come regularly, also of a quiet guest. */
  hasInterval = true
  /** The node of the VM's gateway; set before the first host. */
  gateway: NodeId | undefined

  /** Hosts hear what the record of the lease becomes; else they must read it. */
  isFollowed = true

  /** Guests of hosts that are made from now on have a disk. */
  hasDisk = false

  constructor(folder: string, server: LeaseServer) {
    this.folder = folder
    this.server = server
  }

  /** Of the guest on a host. */
  diskOf(id: string): DiskInit | undefined {
    return this.hasDisk ? { folder: `${this.folder}-disk-${id}`, sizeBytes: DISK_BYTES } : undefined
  }

  get lastShown(): number {
    return Number(/^tick (\d+)$/.exec(this.shown.at(-1) ?? '')?.[1] ?? 0)
  }

  show(lines: readonly string[]): void {
    this.shown.push(...lines)
  }

  /** @param folder - of its channels; by default that of all */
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

  async backup(id: string): Promise<RoleNode> {
    const node = await this.node(id)
    await node.host.startBackup()
    return node
  }

  /** An active and a backup in sync; what the guest prints is shown. */
  async pair(): Promise<{ readonly active: RoleNode; readonly backup: RoleNode }> {
    const backup = await this.backup('b')
    const active = await this.active('a', ['b'])
    await active.protectedBy('b')
    await active.shows(5)
    return { active, backup }
  }

  /** As {@link pair}; what goes from one to the other goes through a cable. */
  async cabledPair(): Promise<{
    readonly active: RoleNode
    readonly backup: RoleNode
    readonly cable: LinkCable
  }> {
    const backup = await this.backup('b')
    const cable = new LinkCable(backup.channels.socketPath(backup.id))
    this.cables.push(cable)
    const active = await this.node('a', ['b'], `${this.folder}-of-a`)
    await cable.listen(active.channels.socketPath(backup.id))
    await active.host.startActive()
    await active.protectedBy('b')
    await active.shows(5)
    return { active, backup, cable }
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

  /** Waits for the takeover, and holds it to what the world has seen. */
  async takenOverBy(backup: RoleNode): Promise<void> {
    // Before the new active shows anything: its guest still stands where it was loaded.
    let seen = 0
    let count = 0
    backup.onEvent = (name) => {
      if (name !== 'takeover') return
      seen = this.lastShown
      count = backup.machine.count
    }
    const takeover = await backup.until('its takeover', () => backup.told('takeover').at(0))
    assert.ok(count >= seen, `it runs on from ${count}, and ${seen} was seen`)
    this.#resumed.add(count + 1)
    assert.equal(takeover.mismatchPages, 0)
    assert.equal(backup.machine.errors, 0)
    assert.ok(backup.machine.isBound)
    await backup.shows(3)
  }

  /**
   * What the world has seen is what one guest could have printed that never died, but for lines
   * that a dead host held back: they are part of the checkpoint, and nobody prints them again.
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

/** Everything ends with the test. */
export async function makeRoleWorld(): Promise<RoleWorld> {
  const folder = await mkdtemp(join(tmpdir(), 'mycelium-roles-'))
  const server = createLeaseServer(
    { clock: createBoottimeClock() },
    { folder: join(folder, 'leases') },
  )
  await server.start()
  const world = new RoleWorld(join(folder, 'channels'), server)
  onTestFinished(async () => {
    await Promise.all(world.nodes.map(({ host }) => host.stop()))
    await Promise.all(world.nodes.map((node) => node.disconnect()))
    await Promise.all(world.cables.map((cable) => cable.close()))
    await server.stop()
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
} satisfies Record<EventName, 0>) as EventName[]
