/**
 * Keeps a day of the costs of this machine's VMs. The active host measures them, and the other
 * hosts fetch them, so the history outlasts a takeover.
 */
import {
  isReachable,
  mayWriteFormat,
  type NodeContext,
  ReconcileLoop,
  type SharedState,
} from '@mycelium/component'
import type { NodeId } from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import {
  type Cost,
  CostHistory,
  type CostSlot,
  type CostSummary,
  SLOT_MS,
  slotOf,
  summarize,
} from '../../core/costs/cost-history.ts'
import { CostMeter, type CostMeterDeps, type MeteredVm } from './meter.ts'
import { COSTS, type CostsRequest, type CostsResponse } from './peer-rpc.ts'
import { readCosts, writeCosts } from './store.ts'

/** The time between two readings, and so the most that is lost with a process or a machine. */
const READING_MS = 60_000
/** The time between two writes of the file. The other hosts have what a crash loses of it. */
const SAVING_MS = 900_000
/** How long a daemon that stops waits for its last write. */
const LAST_SAVE_MS = 2_000

type Context = NodeContext & Pick<SharedState, 'directory'>

export interface CostReport {
  /** The time of the report, in ms since 1970. */
  readonly at: number
  readonly slots: CostSlot[]
  readonly cost: CostSummary | undefined
  readonly translatedMebibytes: ReadonlyMap<NodeId, number | undefined>
}

interface Kept {
  readonly history: CostHistory
  /** The slot in which each other host has last answered. */
  readonly fetchedIn: Map<NodeId, number>
}

export class CostRecorder implements AsyncDisposable {
  readonly #context: Context
  readonly #vms: CostMeterDeps['vms']
  readonly #hosts: CostMeterDeps['hosts']
  readonly #meter: CostMeter
  readonly #stopped = new AbortController()
  readonly #served: Disposable
  /** The kept costs, by the id of the VM. */
  readonly #kept = new Map<string, Kept>()
  /** The file's operations in order. At most two wait, so a hung disk blocks only one thread. */
  #disk: Promise<void> = Promise.resolve()
  #isDiskBusy = false
  #saved = '{}'
  #savedAt: number

  constructor(context: Context, sources: Omit<CostMeterDeps, 'clock'>) {
    const { clock } = context
    this.#context = context
    this.#vms = sources.vms
    this.#hosts = sources.hosts
    this.#savedAt = clock.now()
    this.#meter = new CostMeter({ ...sources, clock }, ({ id }, cost) =>
      this.#keptOf(id).history.add(cost, clock.unixMs()),
    )
    this.#served = COSTS.serve(context, (request, { signal }) =>
      unlessAborted(this.#answer(request), signal),
    )
  }

  start(): void {
    const { clock, paths } = this.#context
    this.#useDisk(async () => {
      const saved = await readCosts(paths.dataFolder)
      this.#saved = JSON.stringify(saved)
      for (const [id, slots] of Object.entries(saved))
        this.#keptOf(id).history.merge(slots, clock.unixMs())
    })
    const times = { intervalMs: READING_MS, firstDelayMs: READING_MS }
    const init = { name: 'VM costs', ...times, signal: this.#stopped.signal }
    void new ReconcileLoop(this.#context, init).run(() => this.#record())
  }

  /** Call it when a process or its role has changed. Measuring then begins at once. */
  changed(): void {
    this.#meter.read(() => false)
  }

  /** See {@link CostMeter.followVolume}. */
  readonly followVolume: CostMeter['followVolume'] = (...given) =>
    this.#meter.followVolume(...given)

  /** Returns what the processes of each VM on this machine have cost under this daemon. */
  totals(): readonly (readonly [string, Cost])[] {
    this.#meter.read(() => true)
    return this.#meter.totals
  }

  /** Asks the hosts of a VM, on any node. One that does not answer is left out. */
  async ask({ id, hosts, isStopped }: MeteredVm, withCode: boolean): Promise<CostReport> {
    const { clock } = this.#context
    const history = new CostHistory()
    const answers = hosts.map(async (node) => {
      const answer = await this.#askHost(node, { id, since: 0, withCode })
      history.merge(answer?.slots ?? [], clock.unixMs())
      return [node, answer?.translatedMebibytes] as const
    })
    const translatedMebibytes = new Map(await Promise.all(answers))
    const at = Math.floor(clock.unixMs())
    const slots = history.slots(at)
    const cost = summarize(slots, at)
    return { at, slots, cost: cost && isStopped ? { day: cost.day } : cost, translatedMebibytes }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the node stops'))
    this.#served[Symbol.dispose]()
    this.#meter.read(() => true)
    this.#useDisk(() => this.#save())
    const limit = { clock: this.#context.clock, ms: LAST_SAVE_MS }
    await withTimeout(limit, (signal) => unlessAborted(this.#disk, signal)).catch(() => {})
  }

  async #answer({ id, since, withCode }: CostsRequest): Promise<CostsResponse> {
    this.#meter.read((vm) => vm.id === id)
    const slots = this.#kept.get(id)?.history.slots(this.#context.clock.unixMs()) ?? []
    return {
      slots: slots.filter(({ at }) => at >= since),
      translatedMebibytes: withCode ? await this.#meter.translatedMebibytes(id) : undefined,
    }
  }

  async #record(): Promise<void> {
    const { clock, membership } = this.#context
    this.#meter.read(() => true)
    if (clock.now() >= this.#savedAt + SAVING_MS && !this.#isDiskBusy) {
      this.#savedAt = clock.now()
      this.#useDisk(() => this.#save())
    }
    const slot = slotOf(clock.unixMs())
    for (const vm of this.#vms() ?? []) {
      if (vm.isStopped || !vm.hosts.includes(membership.node)) continue
      // The active host only catches up on earlier times, for which once in a slot is enough.
      const isActive = this.#hosts().get(vm.name)?.state.role === 'active'
      const { fetchedIn } = this.#keptOf(vm.id)
      const others = vm.hosts.filter(
        (node) => node !== membership.node && !(isActive && fetchedIn.get(node) === slot),
      )
      await Promise.all(others.map((node) => this.#fetch(vm.id, node, slot)))
    }
  }

  async #fetch(id: string, node: NodeId, slot: number): Promise<void> {
    const { history, fetchedIn } = this.#keptOf(id)
    // The other clock may be a little behind, and so still have been in the slot before.
    const since = (fetchedIn.get(node) ?? 0) - SLOT_MS
    const answer = await this.#askHost(node, { id, since, withCode: false })
    if (answer === undefined) return
    history.merge(answer.slots, this.#context.clock.unixMs())
    fetchedIn.set(node, slot)
  }

  async #askHost(node: NodeId, request: CostsRequest): Promise<CostsResponse | undefined> {
    const context = this.#context
    if (!isReachable(context, node)) return undefined
    return await COSTS.ask(context, node, request, this.#stopped).catch((error: unknown) => {
      context.logger.log('debug', 'no report of costs', { node, error: String(error) })
      return undefined
    })
  }

  async #save(): Promise<void> {
    const { clock, paths } = this.#context
    const known = this.#vms()?.map(({ id }) => id)
    for (const id of this.#kept.keys()) if (known?.includes(id) === false) this.#kept.delete(id)
    const all = [...this.#kept].map(
      ([id, { history }]) => [id, history.slots(clock.unixMs())] as const,
    )
    const saved = Object.fromEntries(all.filter(([, slots]) => slots.length > 0))
    const text = JSON.stringify(saved)
    if (text === this.#saved || !mayWriteFormat(this.#context, 'vm-costs', 1)) return
    await writeCosts(paths.dataFolder, saved)
    this.#saved = text
  }

  #useDisk(operation: () => Promise<void>): void {
    this.#isDiskBusy = true
    this.#disk = this.#disk
      .then(operation)
      .catch((error: unknown) => {
        this.#context.logger.log('debug', 'costs of VMs not kept', { error: String(error) })
      })
      .finally(() => (this.#isDiskBusy = false))
  }

  #keptOf(id: string): Kept {
    return this.#kept.getOrInsertComputed(id, () => ({
      history: new CostHistory(),
      fetchedIn: new Map(),
    }))
  }
}
