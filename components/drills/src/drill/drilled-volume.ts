import { codeOf } from '@mycelium/component'
import type { EngineName } from '@mycelium/storage/component'
import { BLOCK_BYTES } from '../core/block-ledger.ts'
import type { CommandResult } from '../node-client.ts'
import { DISK_BYTES, type DiskWorkload } from './disk-workload.ts'
import type { DrillNode } from './drill-node.ts'
import type { Formation } from './formation.ts'
import { NbdDisk } from './nbd-disk.ts'
import { DrillFailedError } from './until.ts'

const name = 'drill'

interface DrilledVolumeDeps {
  readonly formation: Formation
  readonly user: DiskWorkload
}

/** The volume under test, on Ceph or on all nodes. The workload follows its owner. */
export class DrilledVolume {
  owner: DrillNode
  readonly #formation: Formation
  readonly #user: DiskWorkload
  readonly #ttlMs: number
  readonly #isOnCeph: boolean
  #attached: CommandResult<'volume.attach'> | undefined

  constructor({ formation, user }: DrilledVolumeDeps, ttlMs: number, engine?: EngineName) {
    const [first] = formation.nodes
    if (first === undefined) throw new TypeError('formation must have nodes')
    this.owner = first
    this.#formation = formation
    this.#user = user
    this.#ttlMs = ttlMs
    this.#isOnCeph = engine === 'ceph'
  }

  async create(): Promise<void> {
    const where = this.#isOnCeph
      ? { engine: 'ceph' as const }
      : { copies: this.#formation.nodes.length }
    const wanted = { name, sizeBytes: DISK_BYTES, ...where }
    await this.#bounded('making the volume', this.owner.command('volume.create', wanted))
    await this.takeOver(this.owner)
  }

  /** Moves the volume to another owner gracefully. */
  async handOver(node: DrillNode): Promise<void> {
    if (node === this.owner) return
    await this.#user.stop()
    await this.#bounded('detaching', this.owner.command('volume.detach', { name }))
    await this.takeOver(node)
  }

  /** Prepares for the owner's failure. Returns an extra connection to it, to test fencing. */
  async expectOwnerFailure(): Promise<NbdDisk> {
    const disk = this.#connect()
    await this.#bounded('a read', disk.read(0, BLOCK_BYTES))
    this.#user.expectErrors()
    return disk
  }

  /** Attaches the volume on `node`, keeping all acknowledged writes, flushed or not. */
  async takeOver(node: DrillNode): Promise<void> {
    const what = `the takeover by ${node.name}`
    const resume = this.#attached && { resume: this.#attached.continuity }
    const attach = async (): Promise<undefined> => {
      this.#attached = await node.command('volume.attach', {
        name,
        ttlMs: this.#ttlMs,
        wait: true,
        ...resume,
      })
    }
    await this.#formation.wait(() => this.#bounded(what, attach().catch(whyNotYet)), what)
    this.owner = node
    await this.#user.use(this.#connect())
    await this.waitFlushes()
  }

  /** Checks that a replaced owner refuses both reads and writes. */
  async expectFenced(old: NbdDisk): Promise<void> {
    const asked = Promise.allSettled([
      old.read(0, BLOCK_BYTES),
      old.write(0, new Uint8Array(BLOCK_BYTES).fill(1)),
    ])
    const results = await this.#bounded('the refusal by the old owner', asked).finally(() =>
      old.close(),
    )
    if (results.every(({ status }) => status === 'rejected')) return
    this.#user.counts.stale++
    throw new DrillFailedError('the old owner still answers')
  }

  /** Waits until writes that start after this call have been flushed. */
  async waitFlushes(): Promise<void> {
    const { counts } = this.#user
    const wanted = counts.flushes + 2
    const check = (): Promise<string | undefined> =>
      Promise.resolve(counts.flushes < wanted ? `${this.owner.name} does not answer` : undefined)
    await this.#formation.wait(check, 'writing and flushing')
  }

  async waitInSync(): Promise<void> {
    const check = async (): Promise<string | undefined> => {
      const { state, message } = await this.owner.command('volume.show', { name })
      return state === 'healthy' ? undefined : message
    }
    await this.#formation.wait(() => check().catch(whyNotYet), 'catching up')
  }

  /** Checks that all replicas catch up and are equal, and that every block reads correctly. */
  async check(): Promise<void> {
    await this.waitInSync()
    if (!this.#isOnCeph) await this.#compareReplicas()
    this.#user.readAll()
    await this.waitFlushes()
  }

  async #compareReplicas(): Promise<void> {
    const { repairedBytes, lostBytes } = await this.#bounded(
      'comparing the replicas',
      this.owner.command('volume.scrub', { name }),
    )
    if (repairedBytes + lostBytes > 0) {
      throw new DrillFailedError(`in-sync replicas differ in ${repairedBytes + lostBytes} bytes`)
    }
  }

  #connect(): NbdDisk {
    if (this.#attached === undefined) throw new TypeError('the volume is not attached')
    return new NbdDisk(this.#attached)
  }

  /** Adds a timeout, since a volume waits for as long as waiting may help. */
  async #bounded<Result>(what: string, work: Promise<Result>): Promise<Result> {
    let missing: string | undefined = 'no answer'
    const settled = work.finally(() => (missing = undefined))
    await Promise.race([settled, this.#formation.wait(() => Promise.resolve(missing), what)])
    return await settled
  }
}

/** Allows a retry if the daemon is starting or has no leader. Storage errors are final. */
function whyNotYet(error: unknown): string {
  if (error instanceof DrillFailedError && !codeOf(error.cause).startsWith('ERR_STORAGE_'))
    return error.message
  throw error
}
