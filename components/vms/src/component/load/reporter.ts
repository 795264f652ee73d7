/** Measures this machine and its guests, and answers the nodes that ask. */
import { availableParallelism } from 'node:os'
import type { PeerRequestDeps } from '@mycelium/component/peers'
import { measureMemory } from '@mycelium/fabric'
import { CpuMeter } from '../../core/load/cpu-meter.ts'
import type { MachineLoad } from '../../core/load/machine-load.ts'
import type { GuestUse } from '../../core/memory/memory-ledger.ts'
import type { HostState } from '../../host-protocol/host-wire.ts'
import { LOADS } from './peer-rpc.ts'
import { readCpuTicks, readUsedBytes, readUsedMs, readWaitedMs } from './proc-files.ts'

const MEBIBYTE = 2 ** 20

/** A host process and its QEMU, as far as they have reported. */
export interface MeasuredHost {
  readonly pid: number | undefined
  readonly qemuPid: number | undefined
  readonly vcpuThreads: readonly number[]
  readonly state: HostState
}

/** The host processes on this machine, by the name of their VM. */
export type MeasuredHosts = ReadonlyMap<string, MeasuredHost>

export const pidsOf = ({ pid, qemuPid }: MeasuredHost): number[] =>
  [pid ?? [], qemuPid ?? []].flat()
export const identityOf = (host: MeasuredHost): string => [host.state.role, ...pidsOf(host)].join()

export function measureGuest(host: MeasuredHost): GuestUse {
  const { own, shared } = readUsedBytes(pidsOf(host))
  return { ram: shared / MEBIBYTE, processes: own / MEBIBYTE }
}

const totalOf = ({ ram, processes }: GuestUse): number => Math.round(ram + processes)

/** It reads the processes from outside, so it also measures those of an older release. */
export class LoadReporter implements Disposable {
  readonly #deps: PeerRequestDeps
  readonly #hosts: () => MeasuredHosts
  readonly #meter = new CpuMeter()
  readonly #served: Disposable

  constructor(deps: PeerRequestDeps, hosts: () => MeasuredHosts) {
    this.#deps = deps
    this.#hosts = hosts
    this.#served = LOADS.serve(deps, () => this.#report())
  }

  /** Reads the CPU counters if that is due. Call it every few seconds. */
  poll(): void {
    const at = this.#deps.clock.now()
    if (!this.#meter.isDue(at)) return
    const guests = [...this.#hosts()].map(([name, host]) => {
      const waitedMs = host.qemuPid ? readWaitedMs(host.qemuPid, host.vcpuThreads) : 0
      const usedMs = readUsedMs(pidsOf(host))
      return [name, { identity: identityOf(host), usedMs, waitedMs }] as const
    })
    this.#meter.add({ at, ...readCpuTicks(), guests: new Map(guests) })
  }

  [Symbol.dispose](): void {
    this.#served[Symbol.dispose]()
  }

  /** Memory is read only here, so it costs nothing while nobody asks. */
  #report(): MachineLoad {
    const hosts = [...this.#hosts()]
    const guests = hosts.map(([name, host]) => ({
      name,
      isActive: host.state.role === 'active',
      usedMebibytes: totalOf(measureGuest(host)),
      wantedMilliCores: this.#meter.ofGuest(name, identityOf(host)),
    }))
    const cores = availableParallelism()
    const identities = new Map(hosts.map(([name, host]) => [name, identityOf(host)]))
    const { totalBytes, availableBytes } = measureMemory()
    const memoryMebibytes = Math.floor(totalBytes / MEBIBYTE)
    const usedMebibytes = memoryMebibytes - Math.floor(availableBytes / MEBIBYTE)
    const cpu = this.#meter.ofMachine(cores, identities)
    return { cores, memoryMebibytes, usedMebibytes, ...cpu, guests }
  }
}
