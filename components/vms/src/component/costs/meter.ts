/** Measures what the VMs on this machine send, write and compute. */
import type { Clock } from '@mycelium/interface'
import type { VolumeWrites } from '@mycelium/storage'
import { addCosts, type Cost, costBetween, NO_COST } from '../../core/costs/cost-history.ts'
import type { VmDefinition } from '../definition.ts'
import { readTranslatedBytes, readUsedMs, readWrittenBytes } from '../load/proc-files.ts'
import { identityOf, type MeasuredHosts, pidsOf } from '../load/reporter.ts'

export type MeteredVm = Pick<VmDefinition, 'id' | 'name' | 'hosts' | 'isStopped' | 'survive'>

export interface CostMeterDeps {
  readonly clock: Clock
  /** Returns the VMs of the network, or undefined until they are known. */
  readonly vms: () => readonly MeteredVm[] | undefined
  readonly hosts: () => MeasuredHosts
}

interface Reading {
  /** A text that changes whenever the counters start anew, or change their meaning. */
  readonly identity: string
  readonly counters: Cost
  /** The cost in any role, since this daemon has started. */
  readonly total: Cost
}

export class CostMeter {
  readonly #deps: CostMeterDeps
  readonly #measured: (vm: MeteredVm, cost: Cost) => void
  /** The last reading of each VM, by id. */
  #readings = new Map<string, Reading>()
  /** The counters of the volumes that this daemon serves, by the name of their VM. */
  readonly #volumes = new Map<string, VolumeWrites>()
  /** Callers share a measurement, so that a QEMU that hangs blocks only one thread. */
  readonly #translated = new Map<number, Promise<number>>()

  /** @param measured - gets what a VM that runs here has cost since its last reading */
  constructor(deps: CostMeterDeps, measured: (vm: MeteredVm, cost: Cost) => void) {
    this.#deps = deps
    this.#measured = measured
  }

  /** The totals at the last reading, by the name of each VM that has a process here. */
  get totals(): (readonly [string, Cost])[] {
    return this.#hosted().flatMap(({ vm: { id, name } }) => {
      const reading = this.#readings.get(id)
      return reading ? [[name, reading.total] as const] : []
    })
  }

  /** Adds the writes of a VM's volume to its cost, until the result is disposed of. */
  followVolume(name: string, writes: VolumeWrites): Disposable {
    const set = (now: VolumeWrites | undefined): void => {
      this.read((vm) => vm.name === name)
      if (now) this.#volumes.set(name, now)
      else this.#volumes.delete(name)
      this.read(() => false)
    }
    set(writes)
    return { [Symbol.dispose]: () => void (this.#volumes.get(name) === writes && set(undefined)) }
  }

  /** Reads the counters of the VMs that `isDue` selects, and of all that have a new identity. */
  read(isDue: (vm: MeteredVm) => boolean): void {
    const readings = this.#hosted().map(({ vm, host }): [string, Reading] => {
      const last = this.#readings.get(vm.id)
      const volume = this.#volumes.get(vm.name)
      const identity = `${identityOf(host)} ${volume !== undefined}`
      const isSame = last?.identity === identity
      if (isSame && !isDue(vm)) return [vm.id, last]
      const { role, sentBytes } = host.state
      const [isActive, pids] = [role === 'active', pidsOf(host)]
      // Linux counts a whole folio of its cache, up to 2 MiB, for a small write to a large file.
      const reported = isActive ? host.state.writtenBytes : undefined
      const own = { sentBytes, writtenBytes: reported ?? readWrittenBytes(pids) }
      const counters = {
        ...{ ms: this.#deps.clock.now(), cpuMs: readUsedMs(pids) },
        ...(vm.survive === undefined ? own : volume && withVolume(own, volume)),
      }
      const cost = isSame ? costBetween({ from: last.counters, to: counters }) : NO_COST
      if (isActive && cost.ms > 0) this.#measured(vm, cost)
      return [vm.id, { identity, counters, total: addCosts(last?.total ?? NO_COST, cost) }]
    })
    this.#readings = new Map(readings)
  }

  /** Returns the MiB of a VM's translated code on this machine, or undefined if it has no QEMU. */
  async translatedMebibytes(id: string): Promise<number | undefined> {
    const pid = this.#hosted().find(({ vm }) => vm.id === id)?.host.qemuPid
    if (pid === undefined) return undefined
    const bytes =
      this.#translated.get(pid) ??
      readTranslatedBytes(pid).finally(() => this.#translated.delete(pid))
    this.#translated.set(pid, bytes)
    return Math.round((await bytes) / 2 ** 20)
  }

  #hosted() {
    const hosts = this.#deps.hosts()
    return (this.#deps.vms() ?? []).flatMap((vm) => {
      const host = hosts.get(vm.name)
      return host ? [{ vm, host }] : []
    })
  }
}

/** The daemon writes and sends the blocks of a volume, so the VM's own processes lack them. */
function withVolume(
  { sentBytes = 0, writtenBytes = 0 }: Pick<Cost, 'sentBytes' | 'writtenBytes'>,
  { localBytes, remoteBytes }: VolumeWrites,
): Pick<Cost, 'sentBytes' | 'writtenBytes'> {
  return { sentBytes: sentBytes + remoteBytes, writtenBytes: writtenBytes + localBytes }
}
