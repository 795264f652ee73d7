/** A fake of the snapshots of one VM, whose disk is the state of its fake engine. */
import { UsageError } from '@mycelium/component'
import type { NewSnapshot, SnapshotView } from '@mycelium/storage/component'
import { type DiskContent, type VmTemplate, vmTemplate } from '@mycelium/vms'
import type { Vm } from '../../src/component/context.ts'
import type { StandInEngine } from './fake-engine.ts'

interface Guest {
  readonly clock: { unixMs(): number }
  readonly engine: StandInEngine
  readonly vm: Vm | undefined
  createGuest(settings: Record<string, unknown>): void
}

export class FakeVmDisks {
  readonly snapshots: SnapshotView[] = []
  /** The error with which taking a snapshot fails. */
  failure: Error | undefined
  /** Is called before a rollback begins, and after the disk has changed. */
  onRollBack = (_isDone: boolean): unknown => undefined
  readonly #guest: Guest
  readonly #restorers = new Map<string, () => void>()

  constructor(guest: Guest) {
    this.#guest = guest
  }

  async list(): Promise<SnapshotView[]> {
    return [...this.snapshots]
  }

  async take(_: string, wish: NewSnapshot): Promise<SnapshotView> {
    if (this.failure) throw this.failure
    const { reason, name = `${reason}-${this.#restorers.size + 1}` } = wish
    const details: unknown = JSON.parse(JSON.stringify(wish.details ?? null))
    const time = this.#guest.clock.unixMs()
    const snapshot = { id: name, name, time, reason, sizeBytes: 0, nodes: [], details }
    this.snapshots.push(snapshot)
    this.#restorers.set(name, this.#guest.engine.saveDisk())
    return snapshot
  }

  async rollBack(vm: string, name: string, options: { details?: unknown; signal?: AbortSignal }) {
    const { details, signal } = options
    await this.onRollBack(false)
    signal?.throwIfAborted()
    const restore = this.#restorers.get(name)
    if (restore === undefined) throw new UsageError(`${vm} has no snapshot ${name}`)
    const undo = await this.take(vm, { reason: 'rollback', details })
    restore()
    this.#guest.engine.disconnect()
    await this.onRollBack(true)
    signal?.throwIfAborted()
    return undo
  }

  async templates(): Promise<VmTemplate[]> {
    const { vm } = this.#guest
    if (vm === undefined) return []
    const settings = { name: vm.name, image: 'compose', belongsTo: vm.belongsTo }
    const flags = { isStopped: false, isIsolated: false, hasDisk: true }
    return [vmTemplate.parse({ id: vm.name, settings, imageDigest: '0'.repeat(64), ...flags })]
  }

  async createFrom({ settings, isIsolated }: VmTemplate, { fill }: DiskContent): Promise<void> {
    this.#guest.createGuest({ ...settings, isIsolated })
    await fill(undefined as never)
  }
}
