/** Probes the ports and HTTPS names of projects as a client would. See ADR 128. */
import { isDeepStrictEqual } from 'node:util'
import { isFullNode, type Offer, ReconcileLoop } from '@mycelium/component'
import {
  type Answered,
  FirstAnswers,
  idleServices,
  isOptional,
  isOwnProxy,
  mustAnswer,
  type Outage,
  portTargets,
  Silences,
  siteTargets,
  type Target,
} from '../../core/status/client-view.ts'
import type { Conditions } from '../../core/status/project-health.ts'
import { untilNextRound } from '../../core/status/round-times.ts'
import { askForHttp, ownSubnets, probe, PROBES_SERVICE, probersOf } from './client-probes.ts'
import type { Context, Lan, Vm } from '../context.ts'
import { stateOf } from './describe.ts'
import { findGuest } from '../guest/vm.ts'
import { offeredHealth, offeredSigns, unansweredOffer } from './health-offers.ts'
import { hasRoute, siteOf } from '../https/sites.ts'
import type { ProjectRecord } from '../store.ts'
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

/** What a round has shown of this node's targets. */
interface Known {
  readonly answered: Answered
  readonly unused: readonly string[]
  /** The labels of the other targets, whose entries are kept. */
  readonly others: readonly string[]
}

/** The background loop of a full node that probes projects, and publishes what does not answer. */
export class Prober {
  readonly #context: Context
  readonly #intervalMs: number
  /** The state of each project, by its id. */
  readonly #probed = new Map<string, Probed>()
  #subnets: readonly string[] = ownSubnets()

  /** @param intervalMs - the time between two rounds while everything answers */
  constructor(context: Context, intervalMs: number) {
    this.#context = context
    this.#intervalMs = intervalMs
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
    const calmMs = untilNextRound(record.id, clock.unixMs(), this.#intervalMs)
    const vm = await findGuest(this.#context, record, { signal })
    const conditions = offeredHealth(directory, record.name)
    const state = stateOf(record, vm, conditions)
    const isOff = !vm || vm.isIsolated || (vm.state === 'stopped' && !vm.startsAgain)
    const targets = isOff || state === 'stopped' ? [] : targetsOf(record, lan, conditions)
    const { own, unprobed } = this.#divide(targets, vm, probed.silences)
    const answers = await Promise.all(own.map(probe))
    const idle = idleServices(conditions)
    const { answered: before = {}, unused: wasUnused = [], optionalPorts } = record
    const silent = own.filter((_, index) => !answers[index])
    const failed = silent.filter((one) => mustAnswer(one, before, idle))
    const untried = silent.filter((one) => !failed.includes(one) && !(one.label in before))
    const awaited = untried.filter(
      ({ label }) => !wasUnused.includes(label) && !isOptional(label, optionalPorts),
    )
    const generation = `${vm?.epoch} ${offeredSigns(directory, record.name)?.startedAt}`
    const isSettled = state === 'running' || state === 'degraded'
    const isChanging = !isSettled || !!record.pending || generation !== probed.generation
    const round = { startedAt, endedAt: clock.now(), isChanging }
    // No client waits for a project that has never run.
    const unanswered = probed.silences.note({
      ...round,
      failed: isInFirstDeploy(record) ? [] : failed,
      hasAnswer: own.length > 0 ? answers.includes(true) : undefined,
    })
    const first = probed.firstAnswers.note({ ...round, failed: awaited })
    const outage = probed.silences.takeEnded()
    if (outage) this.#recordOutage(record, outage)
    probed.generation = generation
    probed.offer = unansweredOffer(record.name, {
      ...unanswered,
      late: [...unanswered.late, ...first.late],
      unprobed,
    })
    probed.dueAt = startedAt + (failed.length + awaited.length > 0 ? RETRY_MS : calmMs)
    // A change may have closed ports that it opens again.
    if ((own.length === 0 && targets.length > 0) || !isSettled || record.pending) return
    const answered = own.flatMap((one, index) => {
      const idleThen = answers[index] ? idle : before[one.label]
      return idleThen && !isOwnProxy(one) ? [[one.label, idleThen] as const] : []
    })
    const unused = untried
      .map(({ label }) => label)
      .filter((label) => [...wasUnused, ...first.unused].includes(label))
    const others = targets.filter((one) => !own.includes(one)).map(({ label }) => label)
    await this.#remember(record, { answered: Object.fromEntries(answered), unused, others }, signal)
    if (record.underway) return
    const answering = own.filter((_, index) => answers[index])
    await askForHttp(this.#context, record, { lan, answering }, { signal })
  }

  /** Unlike the silence of a takeover or a boot, this includes the start of the services. */
  #recordOutage({ name }: ProjectRecord, { msMin, msMax }: Outage): void {
    const least = `at least ${Math.floor(msMin / 1_000)} s`
    const waited =
      msMax === undefined
        ? 'How long its clients waited is unknown, because it was already silent when its ' +
          `probes began. It was ${least}, and perhaps much longer.`
        : `Its clients waited ${least}, and its last answer was ${Math.ceil(msMax / 1_000)} s ago.`
    const message = `The project ${name} answers again. ${waited}`
    this.#context.history?.record({ type: 'project.outage', subject: name, message })
  }

  /** Stores what has answered, so that the next prober expects the same. */
  async #remember(record: ProjectRecord, known: Known, signal: AbortSignal): Promise<void> {
    const isOthers = (label: string): boolean => known.others.includes(label)
    const merged = ({ answered = {}, unused = [] }: ProjectRecord) => ({
      answered: {
        ...Object.fromEntries(Object.entries(answered).filter(([label]) => isOthers(label))),
        ...known.answered,
      },
      unused: [...unused.filter(isOthers), ...known.unused].sort(),
    })
    const { answered = {}, unused = [] } = record
    if (isDeepStrictEqual(merged(record), { answered, unused })) return
    await this.#context.records.change(record, merged, { signal })
  }

  /**
   * Returns the targets that this node probes, and the labels of those that no node can. Each goes
   * to the lowest id on its subnet. The guest's own host counts only if there is no other.
   */
  #divide(targets: readonly Target[], vm: Vm | undefined, silences: Silences) {
    const self = this.#context.membership.node
    const own: Target[] = []
    const unprobed: string[] = []
    for (const target of targets) {
      const able = probersOf(this.#context, this.#subnets, [target])
      const chosen = able.find((node) => node !== vm?.node) ?? able[0]
      // A node that has seen a failure follows it to its end, so that a handover leaves no gap.
      if (chosen === self || (able.includes(self) && silences.has(target.label))) own.push(target)
      else if (chosen === undefined) unprobed.push(target.label)
    }
    return { own, unprobed }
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
