/** Queues the boots and copies of this machine's guests with its other heavy work. */
import { once } from 'node:events'
import type { HeavyWork } from '@mycelium/component'
import type { Clock, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import type { VmDefinition } from '../definition.ts'
import { readUsedMs, readWaitedMs } from '../load/proc-files.ts'
import { type MeasuredHost, measureGuest } from '../load/reporter.ts'
import type { TurnRequest } from './local-host.ts'

/** How long a boot waits for a guest that comes earlier in the order, and has not asked yet. */
const EARLIER_MS_MAX = 60_000
const EARLIER_POLL_MS = 500
/** A boot is over when its guest has wanted less than this share of a core for this long. */
const QUIET = { share: 0.25, ms: 3_000 } as const
/**
 * A guest that stays busy loses its turn after this much CPU time, or after this much time. On a
 * slow core, boots that began beside it sooner would delay it further, and then each other.
 */
const BUSY = { usedMs: 120_000, ms: 300_000 } as const

export interface GuestTurnsDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly heavyWork?: HeavyWork | undefined
  readonly definitions: () => readonly Pick<VmDefinition, 'name' | 'hosts' | 'isStopped'>[]
  readonly hostOf: (vm: string) => MeasuredHost | undefined
  /** Returns true if this machine keeps the memory with which a waiting guest boots. */
  readonly keepsMemoryFor: (vm: string) => boolean
  /** Returns the node that holds a guest's lease. */
  readonly activeOf: (vm: string) => Promise<NodeId | undefined>
}

/** Returns a guest's place in the owner's order. Those that it does not name share the last one. */
export function bootRankOf(vm: string, order: readonly string[]): number {
  return order.includes(vm) ? order.indexOf(vm) : order.length
}

export class GuestTurns {
  readonly #deps: GuestTurnsDeps
  readonly #order: readonly string[]
  /** The guests whose boot is in the queue or under way. */
  readonly #queued = new Set<string>()

  /** @param order - the guests that boot before all others, the first one first */
  constructor(deps: GuestTurnsDeps, order: readonly string[]) {
    this.#deps = deps
    this.#order = order
  }

  /** Waits for a turn, and holds it until its work has ended. Never rejects. */
  async serve(vm: string, request: TurnRequest): Promise<void> {
    try {
      await (request.kind === 'boot' ? this.#boot(vm, request) : this.#copy(vm, request))
    } catch {
      // Only the request's signal ends a wait.
    }
  }

  async #copy(vm: string, { grant, signal }: TurnRequest): Promise<void> {
    const { heavyWork, hostOf } = this.#deps
    const host = hostOf(vm)
    const rank = host ? measureGuest(host).ram * 2 ** 20 : 0
    const job = { kind: 'copy', name: `the copy of ${vm}`, rank } as const
    using _turn = await heavyWork?.turn(job, { signal })
    grant()
    if (!signal.aborted) await once(signal, 'abort')
  }

  async #boot(vm: string, request: TurnRequest): Promise<void> {
    const { grant, signal, isEarly } = request
    // Memory is claimed under the lease, and the host asks again when it has that.
    if (isEarly && !this.#deps.keepsMemoryFor(vm)) return
    const rank = bootRankOf(vm, this.#order)
    await this.#awaitEarlier(this.#order.slice(0, rank), request)
    this.#queued.add(vm)
    try {
      const job = { kind: 'boot', name: `the boot of ${vm}`, rank } as const
      using _turn = await this.#deps.heavyWork?.turn(job, { signal })
      grant()
      await this.#untilQuiet(vm, signal)
    } finally {
      this.#queued.delete(vm)
    }
  }

  /** After a power failure the host processes ask in any order, and the first finds a free core. */
  async #awaitEarlier(earlier: readonly string[], request: TurnRequest): Promise<void> {
    const { clock } = this.#deps
    const { signal, isEarly = false } = request
    const until = clock.now() + EARLIER_MS_MAX
    for (const vm of earlier) {
      while (!signal.aborted && clock.now() < until && (await this.#isAboutToBoot(vm, isEarly)))
        await pause(EARLIER_POLL_MS, signal, clock)
    }
  }

  async #isAboutToBoot(vm: string, isEarly: boolean): Promise<boolean> {
    const { self, definitions, hostOf, activeOf } = this.#deps
    const definition = definitions().find(({ name }) => name === vm)
    if (!definition?.hosts.includes(self) || definition.isStopped) return false
    if (this.#queued.has(vm) || hostOf(vm)?.state.role === 'active') return false
    // A host that has just failed still holds its leases.
    if (isEarly) return true
    return await activeOf(vm).then(
      (node) => node === undefined || node === self,
      () => false, // Without a majority it cannot get its lease.
    )
  }

  /** A guest does not say when it has booted, so this waits until its QEMU has little to do. */
  async #untilQuiet(vm: string, signal: AbortSignal): Promise<void> {
    const { clock, hostOf } = this.#deps
    const wantedMs = (): number | undefined => {
      const { qemuPid, vcpuThreads = [] } = hostOf(vm) ?? {}
      return qemuPid && readUsedMs([qemuPid]) + readWaitedMs(qemuPid, vcpuThreads)
    }
    const until = clock.now() + BUSY.ms
    while (!signal.aborted && clock.now() < until) {
      const before = wantedMs()
      await pause(QUIET.ms, signal, clock)
      if (before !== undefined && (wantedMs() ?? 0) - before < QUIET.share * QUIET.ms) return
      const { qemuPid } = hostOf(vm) ?? {}
      if (qemuPid !== undefined && readUsedMs([qemuPid]) >= BUSY.usedMs) return
    }
  }
}
