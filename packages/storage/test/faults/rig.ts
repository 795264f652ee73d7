import assert from 'node:assert/strict'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createLeaseClient, createLeaseServer, type LeaseClient } from '@mycelium/lease'
import { createNodeCertificate } from '@mycelium/rhizomorph'
import { JumpingClock } from '@mycelium/rhizomorph/testing'
import { copyOn, type CopyState, decodeRecord, isInSync } from '../../src/core/record.ts'
import type { RigInit, Workload } from './container.ts'
import { Machine } from './machine.ts'
import { ROOT, run, until } from './tools.ts'
import { type Durable, USED_BYTES, Users } from './users.ts'

/**
 * The space after the workloads' part of the volume, which gives a resyncing replica work to do.
 */
export const BALLAST_BYTES: number = 12 * 2 ** 20
/**
 * The TTL is so long that no load makes a lease expire. After an owner is killed, the grantor's
 * clock jumps.
 */
const TTL_MS = 60_000
/** A fixed port is safe, because the rig has its own network namespace. */
const PORT = 7_000

/** The test rig: four machines, a lease grantor, and one volume at a time with its users. */
export class Rig {
  /** The first three hold replicas. */
  readonly machines: readonly [Machine, Machine, Machine, Machine]
  /** False if the replicas use a block store without snapshots. */
  readonly hasSnapshots: boolean
  workloads: readonly Workload[]
  id = ''
  uri = ''
  owner: Machine
  users!: Users
  readonly #clock = new JumpingClock()
  readonly #grantor = createLeaseServer({ clock: this.#clock }, { folder: join(ROOT, 'leases') })
  readonly #note: (line: string) => void
  #leases!: LeaseClient
  #volumes = 0

  constructor(
    { workloads, dataPath, ignoresFlush = false }: RigInit,
    note: (line: string) => void,
  ) {
    const nodes = (['a', 'b', 'c', 'd'] as NodeId[]).map((node, at) => {
      const listen = { host: `127.0.0.${at + 2}`, port: PORT }
      return { node, ...createNodeCertificate(node), listen, paths: [listen] }
    })
    const { socketPath } = this.#grantor
    this.machines = nodes.map((own) => {
      const channels = {
        ...own,
        local: own.node,
        isRefusalFinal: true,
        peers: nodes.filter((one) => one !== own),
      }
      const engine = {
        self: own.node,
        folder: join(ROOT, own.node),
        dataPath,
        lanes: { hosts: [own.listen.host] },
      }
      return new Machine({ engine, channels, socketPath, ignoresFlush }, note)
    }) as [Machine, Machine, Machine, Machine]
    this.workloads = workloads
    this.hasSnapshots = !ignoresFlush
    this.owner = this.machines[0]
    this.#note = note
  }

  get keepers(): readonly Machine[] {
    return this.machines.slice(0, 3)
  }

  async start(): Promise<void> {
    await this.#grantor.start()
    this.#leases = createLeaseClient(
      {},
      { self: 'rig' as NodeId, socketPath: this.#grantor.socketPath },
    )
    await this.#leases.ready()
    await each(this.machines, async (machine) => {
      await machine.format()
      await machine.mount()
      await machine.start()
    })
  }

  async create(on: readonly Machine[], copiesMin = 1): Promise<void> {
    this.id = `volume${++this.#volumes}`
    const spec = { sizeBytes: USED_BYTES + BALLAST_BYTES, copiesMin }
    await this.owner.order(
      'create',
      this.id,
      spec,
      on.map(({ name }) => name),
    )
  }

  async attach(owner: Machine, ttlMs: number = TTL_MS): Promise<void> {
    this.owner = owner
    this.uri = await owner.order('attach', this.id, ttlMs)
  }

  /** Starts the workloads, and resolves when they have verified all durable data. */
  async startUsers(durable?: Durable): Promise<void> {
    this.#note(`users start from ${JSON.stringify(durable)}`)
    this.users = new Users(this.uri, this.workloads, durable)
    await this.users.start()
  }

  /** Waits until the workloads use the data path under test. */
  async onPath(): Promise<void> {
    const before = await this.owner.order('look')
    if (before.dataPath !== 'native') return
    this.#note('waits for the native path')
    await until(async () => (await this.owner.order('look')).nativeRequests > before.nativeRequests)
  }

  /** Crashes the workloads with their owner, and restarts them on its successor. */
  async failOver(successor: Machine, death: () => Promise<void>): Promise<void> {
    void this.users.expectErrors()
    await death()
    await this.users.crash()
    this.#clock.jump(2 * TTL_MS)
    await this.attach(successor)
    await this.startUsers(this.users.durable)
  }

  /** Waits until the lease record shows this state for all these machines at once. */
  async recorded(
    state: CopyState | 'behind',
    machines: readonly Machine[] = this.keepers,
  ): Promise<void> {
    this.#note(`waits for ${machines.map(({ name }) => name).join()} to be ${state}`)
    for await (const view of this.#leases.watch(`volume/${this.id}`)) {
      const copies = machines.map(({ name }) => copyOn(decodeRecord(view.record), name))
      if (copies.every((copy) => (state === 'behind' ? !isInSync(copy) : copy?.state === state)))
        return
    }
  }

  /**
   * Checks that all replicas catch up and are identical, and that another owner finds all durable
   * data.
   */
  async conclude(): Promise<void> {
    await this.users.progress()
    await this.recorded('in-sync')
    await this.users.crash()
    await this.owner.order('detach')
    // A busy machine may have dropped a replica at the last moment.
    const record = decodeRecord((await this.#leases.read(`volume/${this.id}`)).record)
    const [first, ...others] = this.keepers.filter(({ name }) => isInSync(copyOn(record, name)))
    await each(others, (other) => run(['cmp', first!.imageOf(this.id), other.imageOf(this.id)]))
    await this.verify(this.machines[2], this.users.durable)
  }

  /** Verifies a volume, which is closed before and after this call. */
  async verify(owner: Machine, durable: Durable): Promise<void> {
    await this.attach(owner)
    const { repairedBytes, lostBytes } = await owner.order('scrub')
    assert.deepEqual({ repairedBytes, lostBytes }, { repairedBytes: 0, lostBytes: 0 })
    await this.startUsers(durable)
    await this.users.crash()
    await owner.order('detach')
  }
}

/** Runs `work` on all machines concurrently. */
export async function each(
  machines: readonly Machine[],
  work: (machine: Machine, index: number) => Promise<void>,
): Promise<void> {
  await Promise.all(machines.map(work))
}
