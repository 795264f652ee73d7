import { PeerChannel, type PeerChannelDeps } from '@mycelium/component/peers'
import { receiveDisk, sendDisk, setAsideIfAhead } from '@mycelium/endophyte'
import type { BulkChannel, FencingEpoch, NodeId } from '@mycelium/interface'
import type { VmDefinition } from '../definition.ts'
import { diskOf } from './disk-folders.ts'
import type { VmView } from '../leases/vm-view.ts'

/** The channel purpose, followed by the VM's id and its last fencing epoch. */
const PREFIX = 'vm-disk/1/'

export const DISK_COPIES = new PeerChannel({
  name: PREFIX,
  summary: 'fetch the disk of a stopped VM, if it is a host of that VM',
  callers: 'members',
})

export interface DiskCopiesDeps extends PeerChannelDeps {
  readonly self: NodeId
  readonly diskFolder: string
  /** Reads the VM's lease, and rejects if that fails. */
  readonly view: (name: string) => Promise<VmView>
  /** Returns true if a host process of the VM is running or starting on this node. */
  readonly isHosting: (name: string) => boolean
}

interface Transfer {
  readonly controller: AbortController
  /** Never rejects. */
  readonly done: Promise<void>
}

/** Transfers the disks of stopped VMs to and from their other hosts. */
export class DiskCopies implements AsyncDisposable {
  readonly #deps: DiskCopiesDeps
  readonly #stopped = new AbortController()
  /** The running transfers, by VM id. Only one at a time may have a disk open. */
  readonly #transfers = new Map<string, Transfer>()
  /** The stopped VMs that this node hosts, by id. */
  #vms = new Map<string, VmDefinition>()
  #serving: Promise<void> = Promise.resolve()

  constructor(deps: DiskCopiesDeps) {
    this.#deps = deps
  }

  start(): void {
    this.#serving = DISK_COPIES.serve(this.#deps, (one) => this.#serve(one), this.#stopped.signal)
  }

  /**
   * Sets the hosted VMs, and aborts the transfers of all VMs that are not stopped ones among them.
   */
  follow(hosted: readonly VmDefinition[]): void {
    this.#vms = new Map(hosted.filter((vm) => vm.isStopped).map((vm) => [vm.id, vm]))
    for (const [id, { controller }] of this.#transfers) {
      if (!this.#vms.has(id)) controller.abort(new Error('the VM is not stopped here any more'))
    }
  }

  /**
   * Returns true while a transfer has the disk open, which keeps a host process from opening it.
   */
  isOpen({ id }: VmDefinition): boolean {
    return this.#transfers.has(id)
  }

  /**
   * Starts to fetch the disk from the first of `sources` that sends it.
   *
   * @returns false if there is no source, or the local disk is in use
   */
  fetch(vm: VmDefinition, epoch: FencingEpoch, sources: readonly NodeId[]): boolean {
    const { channels, diskFolder, logger } = this.#deps
    const disk = diskOf(vm, diskFolder)
    if (disk === undefined || sources.length === 0 || !this.#isFree(vm)) return false
    const receive = async (node: NodeId, signal: AbortSignal): Promise<void> => {
      await setAsideIfAhead(disk, epoch)
      await using channel = await channels.open(node, `${PREFIX}${vm.id}/${epoch}`, { signal })
      await untilAborted(channel, signal, () => receiveDisk(channel, disk, epoch))
    }
    this.#begin(vm, async (signal) => {
      for (const node of sources) {
        try {
          await receive(node, signal)
          return logger.log('info', 'disk of a VM copied', { vm: vm.name, from: node })
        } catch (error) {
          logger.log('info', 'disk of a VM not copied', { vm: vm.name, node, error: String(error) })
        }
      }
    })
    return true
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    this.follow([])
    await this.#serving
    await Promise.all([...this.#transfers.values()].map(({ done }) => done))
  }

  #isFree(vm: VmDefinition): boolean {
    return this.#vms.has(vm.id) && !this.isOpen(vm) && !this.#deps.isHosting(vm.name)
  }

  #begin({ id }: VmDefinition, work: (signal: AbortSignal) => Promise<void>): void {
    const controller = new AbortController()
    const done = work(controller.signal).finally(() => this.#transfers.delete(id))
    this.#transfers.set(id, { controller, done })
  }

  #serve(channel: BulkChannel): void {
    const [id = '', epoch = ''] = channel.purpose.slice(PREFIX.length).split('/')
    const vm = this.#vms.get(id)
    if (!vm?.hosts.includes(channel.remote) || !this.#isFree(vm))
      throw new Error('that disk is not available now')
    this.#begin(vm, (ended) => this.#give(channel, vm, epoch, ended))
  }

  async #give(channel: BulkChannel, vm: VmDefinition, epoch: string, signal: AbortSignal) {
    const { self, diskFolder, view, logger } = this.#deps
    try {
      const { view: lease, active, record } = await view(vm.name)
      const disk = diskOf(vm, diskFolder)
      if (!disk || !record || active !== undefined || String(lease.epoch) !== epoch) {
        throw new Error(`${vm.name} has not stopped under lease epoch ${epoch}`)
      }
      await untilAborted(channel, signal, async () => {
        await sendDisk(channel, disk, { last: { epoch: lease.epoch, record }, self })
        await channel.close()
      })
    } catch (error) {
      channel.abort(error as Error)
      logger.log('info', 'disk of a VM not sent', { vm: vm.name, error: String(error) })
    }
  }
}

/** Does work on a channel, which is aborted with `signal`. */
async function untilAborted(
  channel: BulkChannel,
  signal: AbortSignal,
  work: () => Promise<void>,
): Promise<void> {
  signal.throwIfAborted()
  signal.addEventListener('abort', () => channel.abort(signal.reason as Error))
  await work()
}
