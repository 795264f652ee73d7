/** Serves the requests for this node's copies of VM disks. */
import {
  CallClient,
  type CallMessage,
  ConflictError,
  type HeavyWork,
  NotReadyError,
} from '@mycelium/component'
import type { IdleDisk, LastLease } from '@mycelium/endophyte'
import type { NodeId } from '@mycelium/interface'
import { within } from '@mycelium/interface/system'
import { performDiskRequest } from '@mycelium/storage/component'
import type { VmDefinition } from '../definition.ts'
import { diskNameOf } from '../disks/disk-folders.ts'
import { snapshotsPurpose } from '../../host-protocol/purposes.ts'
import type { VmManager } from '../vm-manager.ts'
import {
  type CopyRequest,
  type IdleRequest,
  idleRequest,
  performSnapshotRequest,
  scrubRequest,
  snapshotRequest,
} from '../../host-protocol/snapshot-requests.ts'

/** How long a host process has to accept a channel. One of an earlier release never does. */
const OPEN_MS_MAX = 5_000

/** Names the copy of a disk. A later VM of the same name, or a converted one, has another. */
export interface CopyName {
  readonly vm: string
  readonly folder: string
}

export const copyNameOf = (vm: VmDefinition): CopyName => ({ vm: vm.name, folder: diskNameOf(vm) })

/** The state of one caller's requests for one copy. */
export class LocalCopy implements Disposable {
  readonly #vms: VmManager
  readonly #self: NodeId
  readonly #name: CopyName
  readonly #heavyWork: HeavyWork | undefined
  #host: Promise<CallClient> | undefined
  /** The definition under which this caller has erased or resumed the copy, and may fill it. */
  #filled: VmDefinition | undefined

  constructor(vms: VmManager, self: NodeId, name: CopyName, heavyWork?: HeavyWork) {
    this.#heavyWork = heavyWork
    this.#vms = vms
    this.#self = self
    this.#name = name
  }

  /** Validates and executes a {@link CopyRequest}. */
  async perform(
    { value, bytes }: Required<CallMessage>,
    signal: AbortSignal,
  ): Promise<CallMessage> {
    const vms = this.#vms
    const { data: idle } = idleRequest.safeParse(value)
    if (idle) return (await this.#performIdle(idle, bytes, signal)) ?? {}
    const { data: scrub } = scrubRequest.safeParse(value)
    if (scrub) return await this.#scrub(scrub, signal)
    const request = snapshotRequest.parse(value)
    if (vms.hosts.isHosting(this.#name.vm)) {
      this.#check(vms.definitions.get(this.#name.vm))
      return await (await this.#connect(signal)).call({ value: request }, { signal })
    }
    if (request.type === 'take') throw new NotReadyError(`${this.#name.vm} does not run here`)
    const result = await vms.idleDisks.use(await this.#known(signal), async (disk) =>
      disk === undefined && request.type === 'list'
        ? { value: [] }
        : await performSnapshotRequest(present(disk).volume, request, signal),
    )
    return result ?? {}
  }

  [Symbol.dispose](): void {
    this.#host?.then((host) => host[Symbol.dispose]()).catch(() => {})
  }

  /**
   * Has the VM's host process compare its disk with those of the standbys. A scheduled comparison
   * first waits for its turn in this machine's queue of heavy work. A user's starts at once.
   */
  async #scrub(request: { isScheduled: boolean }, signal: AbortSignal): Promise<CallMessage> {
    const { vm } = this.#name
    const job = { kind: 'upkeep', name: `the scrub of ${vm}` } as const
    using _turn = request.isScheduled ? await this.#heavyWork?.turn(job, { signal }) : undefined
    this.#check(this.#vms.definitions.get(vm))
    const host = await this.#connect(signal)
    return await host.call({ value: request }, { signal })
  }

  async #connect(signal: AbortSignal): Promise<CallClient> {
    const { vm } = this.#name
    const opening = (this.#host ??= within(OPEN_MS_MAX, signal, async (until) => {
      return new CallClient(await this.#vms.hosts.open(vm, snapshotsPurpose(vm), until))
    }))
    const host = await opening.catch(() => undefined)
    if (host && !host.ended.aborted) return host
    if (this.#host === opening) this.#host = undefined
    throw new NotReadyError(`the host process of ${vm} does not answer`, {
      fix: `if it was started by an earlier release, stop and start ${vm}`,
    })
  }

  async #performIdle(
    request: IdleRequest,
    bytes: Uint8Array,
    signal: AbortSignal,
  ): Promise<CallMessage | void> {
    const { idleDisks } = this.#vms
    if (request.type === 'fill') {
      if (this.#filled === undefined) throw new ConflictError('that disk was not erased')
      if (request.request.type === 'write') await idleDisks.checkRoom()
      return await idleDisks.use(this.#filled, (disk) =>
        performDiskRequest(present(disk).volume, request.request, { bytes, signal }),
      )
    }
    const { vm, last } = await this.#stopped(signal)
    const isComplete = (disk?: IdleDisk): boolean => !!last && !!disk?.isComplete(last, this.#self)
    switch (request.type) {
      case 'is-complete':
        return { value: await idleDisks.use(vm, async (disk) => isComplete(disk)) }
      case 'take-idle':
        return await idleDisks.use(vm, async (disk) => {
          if (!isComplete(disk)) throw new NotReadyError('its copy of the disk is not complete')
          return await performSnapshotRequest(disk?.volume, { ...request, type: 'take' }, signal)
        })
      case 'roll-back':
        if (vm.rollback?.to !== request.id || !last)
          throw new ConflictError('that rollback is over')
        // A rollback that fails midway is finished by the next open.
        return await idleDisks
          .use(vm, (disk) => present(disk).rollBack(request.id, last, this.#self))
          .finally(() => idleDisks.close(vm))
      case 'erase':
      case 'resume':
      case 'finish':
        if (!vm.isFilling) throw new ConflictError(`${vm.name} has its disk already`)
        if (request.type === 'finish')
          return await idleDisks.use(vm, (disk) => present(disk).finish(0n))
        this.#filled = vm
        return await idleDisks.use(vm, async (disk) => void present(disk), {
          isErased: request.type === 'erase',
        })
    }
  }

  /** Returns the VM's definition, from the cache if that has it as stopped. */
  async #known(signal: AbortSignal): Promise<VmDefinition> {
    const { definitions } = this.#vms
    const cached = definitions.get(this.#name.vm)
    return this.#check(
      cached?.isStopped ? cached : await definitions.find(this.#name.vm, { signal }),
    )
  }

  /** Reads the definition and the lease, and rejects unless the guest has ended. */
  async #stopped(signal: AbortSignal): Promise<{ vm: VmDefinition; last?: LastLease }> {
    const { definitions, leases, hosts } = this.#vms
    const vm = this.#check(await definitions.find(this.#name.vm, { signal }))
    const { view, record, active } = await leases.view(vm.name)
    const isHeld = active !== undefined && !vm.isFilling
    if (!vm.isStopped || isHeld || hosts.isHosting(vm.name))
      throw new NotReadyError(`${vm.name} has not stopped there yet`)
    return { vm, ...(record && { last: { epoch: view.epoch, record } }) }
  }

  #check(vm: VmDefinition | undefined): VmDefinition {
    if (vm?.disk && diskNameOf(vm) === this.#name.folder) return vm
    throw new NotReadyError(`it does not know that disk of ${this.#name.vm}`)
  }
}

function present(disk: IdleDisk | undefined): IdleDisk {
  if (disk) return disk
  throw new NotReadyError('it has no copy of the disk')
}
