import { readFileSync } from 'node:fs'
import { NotReadyError } from '@mycelium/component'
import { allowedCpusIn } from '@mycelium/vms/core'
import { round } from '../demo/statistics.ts'
import type { CommandResult } from '../node-client.ts'
import { DrillNode } from './drill-node.ts'
import { BOOT_MS_MAX, MEMORY_MIB, PROTECTED_MS_MAX, REDIS_PORT } from './failover-options.ts'
import type { FailoverDeps } from './failover.ts'
import { Formation } from './formation.ts'
import type { RebalancedGuest, RebalanceReport } from './rebalance-report.ts'
import { DrillFailedError } from './until.ts'
import { VM_IMAGES } from './vm-images.ts'
import { createWire, type Place } from './wire.ts'
import { WriterProcess } from './writer-process.ts'

const MACHINES = 3
const VMS = ['busy-1', 'busy-2'] as const
const GATEWAY_ADDRESS = '10.77.0.1/24'
/** A machine reports its load 60 to 75 s after its guests have changed. */
const MEASURED_MS_MAX = 240_000

export interface RebalanceInit {
  /** The factor by which time limits are multiplied. */
  readonly slack: number
}

type Deps = Omit<FailoverDeps, 'clock' | 'show'>
type Plan = CommandResult<'placement.plan'>

/** A guest, and the client that keeps it busy. */
interface Guest {
  readonly name: string
  readonly writer: WriterProcess
  readonly runId: string
}

/**
 * Runs two busy guests on one of three machines, and has `rebalance --load` separate them under
 * their clients. A violated guarantee goes into the report. Rejects if the drill is aborted or
 * cannot continue.
 */
export async function drillRebalance(init: RebalanceInit, deps: Deps): Promise<RebalanceReport> {
  await using wire = await createWire(MACHINES, deps.signal)
  await using drill = new RebalanceDrill(init, deps, withOwnCpus(wire.places))
  return await drill.run()
}

/**
 * Confines each machine to one CPU, since a daemon measures the CPUs on which it may run. On a
 * computer with two, the first machine has one for itself and the others share the second.
 */
function withOwnCpus(places: readonly Place[]): Place[] {
  const cpus = allowedCpusIn(readFileSync('/proc/self/status', 'latin1'))
  if (cpus.length < 2) throw new NotReadyError('the drill needs two CPUs, but may use only one')
  return places.map((place, at) => {
    const cpu = `${cpus[Math.min(at, cpus.length - 1)]}`
    return { ...place, prefix: [...place.prefix, 'taskset', '--cpu-list', cpu] }
  })
}

class RebalanceDrill implements AsyncDisposable {
  readonly #init: RebalanceInit
  readonly #deps: Deps
  readonly #formation: Formation
  /** The machine on which both guests begin. */
  readonly #crowded: DrillNode
  readonly #gateway: DrillNode
  readonly #gatewayPrefix: readonly string[]
  readonly #writers = new AsyncDisposableStack()

  constructor(init: RebalanceInit, deps: Deps, places: readonly Place[]) {
    const { folder, signal, note: progress } = deps
    const nodes = places.map((place, at) => {
      const args = at === MACHINES - 1 ? ['--gateway', GATEWAY_ADDRESS] : []
      return new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args })
    })
    const [crowded, gateway] = [nodes[0], nodes[MACHINES - 1]]
    if (!crowded || !gateway) throw new TypeError('the test network has too few machines')
    this.#init = init
    this.#deps = deps
    this.#crowded = crowded
    this.#gateway = gateway
    this.#gatewayPrefix = places[MACHINES - 1]?.prefix ?? []
    this.#formation = new Formation({ signal, progress }, { nodes, slack: init.slack })
  }

  async run(): Promise<RebalanceReport> {
    const { note } = this.#deps
    await this.#formation.form()
    let moves: string[] = []
    try {
      const guests = await this.#crowd()
      note(`${this.#crowded.name} runs both, and a client keeps each busy`)
      const before = await this.#ratesDuring(guests, () => this.#untilPlanned(true))
      moves = (await this.#rebalance()).moves.map(({ message }) => this.#withNames(message))
      for (const move of moves) note(move)
      const hosts = await Promise.all(VMS.map((name) => this.#waitProtected(name)))
      if (hosts[0] === hosts[1]) throw new DrillFailedError('both guests still share a machine')
      const waits = await Promise.all(guests.map((one) => this.#progressOf(one)))
      note('the guests are apart and protected, and the machines measure their load again')
      const after = await this.#ratesDuring(guests, () => this.#expectSettled(hosts))
      const failures: string[] = []
      const results: RebalancedGuest[] = []
      for (const [at, { name, writer, runId }] of guests.entries()) {
        const { acknowledged, missing, ...end } = await writer.conclude(runId, this.#init.slack)
        failures.push(...end.failures.map((failure) => `${name}: ${failure}`))
        const rates = { beforePerSecond: before[at] ?? 0, afterPerSecond: after[at] ?? 0 }
        const [node, clientGapMs] = [hosts[at]?.name ?? '', waits[at]?.gapMs ?? 0]
        results.push({ name, node, ...rates, clientGapMs, acknowledged, missing })
      }
      return { ok: failures.length === 0, moves, guests: results, failures }
    } catch (error) {
      if (!(error instanceof DrillFailedError)) throw error
      return { ok: false, moves, guests: [], failures: [error.message] }
    }
  }

  /** Kills every process, since the VMs would outlive their daemons. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writers.disposeAsync()
    await Promise.all(this.#formation.nodes.map((node) => node.failMachine()))
  }

  /** Creates the guests, moves them to one machine, and makes them busy. */
  async #crowd(): Promise<Guest[]> {
    const wanted = { image: VM_IMAGES.rebalance, memoryMebibytes: MEMORY_MIB }
    await this.#formation.wait(async () => {
      const plan = { ...wanted, name: VMS[0], backups: MACHINES - 1 }
      const { hosts } = await this.#gateway.command('vm.plan', plan)
      return hosts.length === MACHINES ? undefined : `there are ${hosts.length}`
    }, 'finding hosts')
    this.#deps.note(`${this.#gateway.name} creates two VMs that run Redis, and is their gateway`)
    const addresses: string[] = []
    for (const name of VMS) {
      const { vm } = await this.#gateway.command('vm.create', { ...wanted, name })
      addresses.push(vm.address ?? '')
      if ((await this.#waitProtected(name)) === this.#crowded) continue
      await this.#gateway.command('vm.migrate', { name, to: this.#crowded.id })
      await this.#waitProtected(name)
    }
    const starts = VMS.map(async (name, at) => {
      const init = { host: addresses[at] ?? '', port: REDIS_PORT, busy: true }
      const writer = new WriterProcess(init, this.#gatewayPrefix, this.#deps.signal)
      const { runId } = await this.#progressOf({ writer: this.#writers.use(writer) })
      return { name, writer, runId }
    })
    return await Promise.all(starts)
  }

  /** Waits until a VM is protected, and returns its active host. */
  async #waitProtected(name: string): Promise<DrillNode> {
    let host: DrillNode | undefined
    const check = async (): Promise<string | undefined> => {
      const { vm } = await this.#gateway.command('vm.show', { name })
      host = this.#formation.nodes.find(({ id }) => id === vm.node)
      return host && vm.isProtected ? undefined : vm.message
    }
    const what = `the protection of ${name}`
    await this.#formation.wait(() => check().catch(String), what, PROTECTED_MS_MAX)
    if (host === undefined) throw new DrillFailedError(`no node runs ${name}`)
    return host
  }

  #withNames(text: string): string {
    return this.#formation.nodes.reduce((all, { id, name }) => all.replaceAll(id, name), text)
  }

  async #rebalance(): Promise<Plan> {
    const line = ['rebalance', '--load', '--yes', '-o', 'json']
    return JSON.parse(await this.#gateway.type(line)) as Plan
  }

  /** Waits until every machine reports its load, and returns the plan. */
  async #untilPlanned(needsMove: boolean): Promise<Plan> {
    let plan: Plan = { moves: [], obstacles: [] }
    const check = async (): Promise<string | undefined> => {
      plan = await this.#gateway.command('placement.plan', { byLoad: true })
      const unmeasured = plan.obstacles.find((line) => line.includes(' is left out'))
      if (unmeasured !== undefined || !needsMove || plan.moves.length > 0) return unmeasured
      return ['no move is proposed.', ...plan.obstacles].join(' ')
    }
    await this.#formation.wait(() => check().catch(String), 'measuring the load', MEASURED_MS_MAX)
    return plan
  }

  /** Fails if the next plan would bring the guests together again. */
  async #expectSettled(hosts: readonly DrillNode[]): Promise<void> {
    const { moves } = await this.#untilPlanned(false)
    const back = moves.find(({ kind, to }) => kind === 'guest' && hosts.some(({ id }) => id === to))
    if (back) throw new DrillFailedError(`the guests would be put together again: ${back.message}`)
  }

  #progressOf({ writer }: Pick<Guest, 'writer'>): ReturnType<WriterProcess['report']> {
    return writer.report(BOOT_MS_MAX * this.#init.slack)
  }

  /** Returns the requests a second that each guest answers while `work` runs. */
  async #ratesDuring(guests: readonly Guest[], work: () => Promise<unknown>): Promise<number[]> {
    const counts = (): Promise<number[]> =>
      Promise.all(guests.map(async (one) => (await this.#progressOf(one)).acknowledged))
    const [from, startedAt] = [await counts(), performance.now()]
    await work()
    const to = await counts()
    const seconds = (performance.now() - startedAt) / 1_000
    return to.map((count, at) => round((count - (from[at] ?? 0)) / seconds))
  }
}
