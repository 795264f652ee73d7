/** Probes the ports and HTTPS names of projects as a client would. See ADR 128. */
import { isDeepStrictEqual } from 'node:util'
import { isFullNode, type Offer, ReconcileLoop } from '@mycelium/component'
import {
  FirstAnswers,
  idleServices,
  isOwnProxy,
  mustAnswer,
  portTargets,
  Silences,
  siteTargets,
  type Target,
} from '../core/client-view.ts'
import type { Conditions } from '../core/project-health.ts'
import { untilNextRound } from '../core/round-times.ts'
import { askForHttp, ownSubnets, probe, PROBES_SERVICE, probersOf } from './client-probes.ts'
import type { Context, Lan, Vm } from './context.ts'
import { stateOf } from './describe.ts'
import { findGuest } from './guest.ts'
import { offeredHealth, offeredSigns, unansweredOffer } from './health-offers.ts'
import { hasRoute, siteOf } from './https/sites.ts'
import type { ProjectRecord } from './store.ts'
import { isInFirstDeploy } from './troubles.ts'

/** The time between the starts of two rounds after a failure. */
const RETRY_MS = 5_000

interface Probed {
  readonly silences: Silences
  readonly firstAnswers: FirstAnswers
  dueAt: number
  /** It changes when the guest changes its host, or a container starts. */
  generation?: string
  offer?: Offer | undefined
}

/** The background loop of a full node that probes projects, and publishes what does not answer. */
export class Prober {
  readonly #context: Context
  /** The state of each project, by its id. */
  readonly #probed = new Map<string, Probed>()
  #subnets: readonly string[] = ownSubnets()

  constructor(context: Context) {
    this.#context = context
  }

  get offers(): readonly Offer[] {
    const found = [...this.#probed.values()].flatMap(({ offer }) => offer ?? [])
    return [{ service: PROBES_SERVICE, details: { subnets: this.#subnets } }, ...found]
  }

  /** Runs until `signal` aborts. Never rejects. */
  async run(signal: AbortSignal): Promise<void> {
    const times = { intervalMs: () => this.#untilNextPass(), retryMs: RETRY_MS }
    const init = { name: 'probes', ...times, failureLevel: 'debug', signal } as const
    await new ReconcileLoop(this.#context, init).run(() => this.#pass(signal))
  }

  /** A new project is found within `RETRY_MS`. */
  #untilNextPass(): number {
    const dueAt = Math.min(...Array.from(this.#probed.values(), (one) => one.dueAt))
    return Math.max(0, Math.min(RETRY_MS, dueAt - this.#context.clock.now()))
  }

  async #pass(signal: AbortSignal): Promise<void> {
    const { records, clock, call } = this.#context
    const all = isFullNode(this.#context) ? records.all.filter(({ stage }) => stage !== 'new') : []
    for (const id of this.#probed.keys())
      if (!all.some((one) => one.id === id)) this.#probed.delete(id)
    const due = all.filter((record) => clock.now() >= this.#probedOf(record).dueAt)
    if (due.length === 0) return
    this.#subnets = ownSubnets()
    const lan = await call('house.list', {}, { signal })
    const rounds = due.map((record) => this.#round(record, lan, signal))
    for (const one of await Promise.allSettled(rounds))
      if (one.status === 'rejected') throw one.reason
  }

  #probedOf({ id }: ProjectRecord): Probed {
    const probed = this.#probed.get(id) ?? {
      silences: new Silences(),
      firstAnswers: new FirstAnswers(),
      dueAt: -Infinity,
    }
    this.#probed.set(id, probed)
    return probed
  }

  async #round(record: ProjectRecord, lan: Lan, signal: AbortSignal): Promise<void> {
    const { clock, directory } = this.#context
    const probed = this.#probedOf(record)
    const startedAt = clock.now()
    const calmMs = untilNextRound(record.id, clock.unixMs())
    const vm = await findGuest(this.#context, record, { signal })
    const conditions = offeredHealth(directory, record.name)
    const state = stateOf(record, vm, conditions)
    const isOff = !vm || vm.isIsolated || (vm.state === 'stopped' && !vm.startsAgain)
    const targets = isOff || state === 'stopped' ? [] : targetsOf(record, lan, conditions)
    // A node that has seen a failure follows it to its end, so that a handover leaves no gap.
    const own = this.#isProber(vm, targets) || !probed.silences.isEmpty ? targets : []
    const answers = await Promise.all(own.map(probe))
    const idle = idleServices(conditions)
    const { answered: before = {}, unused: wasUnused = [] } = record
    const silent = own.filter((_, index) => !answers[index])
    const failed = silent.filter((one) => mustAnswer(one, before, idle))
    const untried = silent.filter((one) => !failed.includes(one) && !(one.label in before))
    const awaited = untried.filter(({ label }) => !wasUnused.includes(label))
    const generation = `${vm?.epoch} ${offeredSigns(directory, record.name)?.startedAt}`
    const isSettled = state === 'running' || state === 'degraded'
    const isChanging = !isSettled || !!record.pending || generation !== probed.generation
    const round = { startedAt, endedAt: clock.now(), isChanging }
    // No client waits for a project that has never run.
    const unanswered = probed.silences.note({
      ...round,
      failed: isInFirstDeploy(record) ? [] : failed,
    })
    const first = probed.firstAnswers.note({ ...round, failed: awaited })
    const outageMs = probed.silences.takeEndedMs()
    if (outageMs !== undefined && own.length > 0) this.#recordOutage(record, outageMs)
    probed.generation = generation
    probed.offer = unansweredOffer(record.name, {
      ...unanswered,
      late: [...unanswered.late, ...first.late],
    })
    probed.dueAt = startedAt + (failed.length + awaited.length > 0 ? RETRY_MS : calmMs)
    // A change may have closed ports that it opens again.
    if (own.length === 0 || !isSettled || record.pending) return
    const answered = own.flatMap((one, index) => {
      const idleThen = answers[index] ? idle : before[one.label]
      return idleThen && !isOwnProxy(one) ? [[one.label, idleThen] as const] : []
    })
    const unused = untried
      .map(({ label }) => label)
      .filter((label) => [...wasUnused, ...first.unused].includes(label))
    await this.#remember(record, { answered: Object.fromEntries(answered), unused }, signal)
    if (record.underway) return
    const answering = own.filter((_, index) => answers[index])
    await askForHttp(this.#context, record, { lan, answering }, { signal })
  }

  /** Unlike the silence of a takeover or a boot, this includes the start of the services. */
  #recordOutage({ name }: ProjectRecord, ms: number): void {
    const waited = `Its clients waited at least ${Math.floor(ms / 1_000)} s.`
    const message = `The project ${name} answers again. ${waited}`
    this.#context.history?.record({ type: 'project.outage', subject: name, message })
  }

  /** Stores what has answered, so that the next prober expects the same. */
  async #remember(
    record: ProjectRecord,
    known: Pick<ProjectRecord, 'answered' | 'unused'>,
    signal: AbortSignal,
  ): Promise<void> {
    const { answered = {}, unused = [] } = record
    if (isDeepStrictEqual(known, { answered, unused })) return
    await this.#context.records.change(record, () => known, { signal })
  }

  /**
   * True if this node has the lowest id of those on the targets' subnet. The guest's own host
   * counts only if there is no other.
   */
  #isProber(vm: Vm | undefined, targets: readonly Target[]): boolean {
    const able = probersOf(this.#context, this.#subnets, targets)
    return (able.find((node) => node !== vm?.node) ?? able[0]) === this.#context.membership.node
  }
}

function targetsOf(record: ProjectRecord, lan: Lan, conditions: Conditions | undefined): Target[] {
  const published = lan.vms.find(({ vm }) => vm === record.name)
  const site = hasRoute(record, lan) ? siteOf(record) : undefined
  const shared = lan.shared?.holder && lan.shared.address
  return [
    ...(published ? portTargets(published) : []),
    ...(site ? siteTargets(site, shared, conditions) : []),
  ]
}
