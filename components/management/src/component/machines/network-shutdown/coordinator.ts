/** Leads all machines through the phases of a shutdown, within a time limit (ADR 171). */
import {
  codeOf,
  isReachable,
  joinProgress,
  SHUTDOWN_PHASES,
  type ShutdownPhase,
  type ShutdownProgress,
  withRemedy,
} from '@mycelium/component'
import type { MonotonicMs, NodeId } from '@mycelium/interface'
import { pause, unlessAborted, withTimeout } from '@mycelium/interface/system'
import type { ShutdownReport } from '../commands.ts'
import type { Context } from '../context.ts'
import { isMachine } from '../is-machine.ts'
import { MACHINES } from '../peer-rpc.ts'
import { SHUTDOWN, type ShutdownRequest, type ShutdownResponse } from './peer-rpc.ts'

/** The share of the whole time after which each phase ends. The rest is for the stop orders. */
const PHASE_ENDS: Readonly<Record<ShutdownPhase, number>> = {
  prepare: 0.15,
  stop: 0.65,
  force: 0.8,
  flush: 0.95,
}
/** The most time for one request, and the share of the whole time that limits it further. */
const REQUEST_MS_MAX = 10_000
const REQUEST_SHARE = 0.1
/** The time for a read of the shared state after one has failed. */
const RETRY_MS_MAX = 1_000
const POLL_INTERVAL_MS = 250

const UNREACHABLE = 'is unreachable, and was not shut down'
const NO_MAJORITY =
  'there was no majority, so guests may have ended as in a power cut, after which only those ' +
  'with a disk return by themselves'

export class Coordinator {
  readonly #context: Context
  readonly #startedAt: MonotonicMs
  readonly #totalMs: number
  readonly #requestMs: number
  readonly #problems = new Set<string>()
  /** The machines that take part. */
  #nodes: readonly NodeId[] = []
  /** The machines that have refused to. */
  readonly #running: NodeId[] = []
  #hasMajority = true

  constructor(context: Context, totalMs: number) {
    this.#context = context
    this.#startedAt = context.clock.now()
    this.#totalMs = totalMs
    this.#requestMs = Math.min(REQUEST_MS_MAX, totalMs * REQUEST_SHARE)
  }

  /** Resolves when the daemons have their order to stop. Rejects only if this one stops first. */
  async run(): Promise<ShutdownReport> {
    const { logger, membership } = this.#context
    logger.log('warn', 'the network shuts down')
    await this.#begin()
    for (const phase of SHUTDOWN_PHASES) {
      const waits = await this.#runPhase(phase)
      // A later phase takes over what an earlier one has left.
      if (phase === 'flush')
        for (const one of waits) this.#problems.add(`the time ran out while waiting for ${one}`)
    }
    if (!this.#hasMajority) this.#problems.add(NO_MAJORITY)
    const ms = Math.min(this.#requestMs, this.#totalMs * (1 - PHASE_ENDS.flush))
    const stop = (node: NodeId) => this.#ask(node, { type: 'stop', report: this.#report }, ms)
    const others = this.#nodes.filter((node) => node !== membership.node)
    await Promise.all(
      others.map(async (node) => {
        if ((await stop(node)) === undefined) this.#drop(node, 'has not confirmed its stop')
      }),
    )
    await stop(membership.node)
    return this.#report
  }

  get #report(): ShutdownReport {
    return { stopped: [...this.#nodes], problems: [...this.#problems] }
  }

  /** Has each machine stop starting guests. Client nodes have none, and keep running. */
  async #begin(): Promise<void> {
    const machines = this.#context.members().filter(isMachine)
    this.#nodes = machines.map(({ node }) => node as NodeId)
    this.#dropUnreachable()
    await Promise.all(
      this.#nodes.map(async (node) => {
        const said = await this.#ask(node, { type: 'begin' }, this.#requestMs)
        if (said === undefined) this.#drop(node, UNREACHABLE)
        else if (said.error !== undefined) {
          this.#running.push(node)
          this.#drop(node, `keeps running, because ${said.error}`)
        }
      }),
    )
  }

  /** Repeats a phase until it is done or its time is up, and returns what it still waits for. */
  async #runPhase(phase: ShutdownPhase): Promise<readonly string[]> {
    const { clock, shutdown } = this.#context
    const endAt = this.#startedAt + this.#totalMs * PHASE_ENDS[phase]
    let waits: readonly string[] = ['the disks to be synced']
    while (clock.now() < endAt) {
      shutdown.stopped.throwIfAborted()
      const progress = await this.#runRound(phase, endAt)
      for (const problem of progress.problems) this.#problems.add(problem)
      if (progress.waits.length === 0) return []
      // The requests of a round that was cut short say nothing about the work.
      if (clock.now() >= endAt) break
      waits = progress.waits
      await pause(POLL_INTERVAL_MS, shutdown.stopped, clock)
    }
    return waits
  }

  async #runRound(phase: ShutdownPhase, endAt: MonotonicMs): Promise<ShutdownProgress> {
    const { clock, store, workload } = this.#context
    const timeLeft = (ms = this.#requestMs): number =>
      Math.max(0, Math.min(ms, endAt - clock.now()))
    const readMs = this.#hasMajority ? timeLeft() : timeLeft(RETRY_MS_MAX)
    const isRead = await this.#within(readMs, (signal) => store.read({ signal })).then(
      () => true,
      () => false,
    )
    if (isRead || clock.now() < endAt) this.#hasMajority = isRead
    this.#dropUnreachable()
    const step = {
      phase,
      nodes: this.#nodes,
      running: this.#running,
      hasMajority: this.#hasMajority,
    }
    const machines = await Promise.all(
      this.#nodes.map(async (node) => {
        const said = await this.#ask(node, { type: 'step', ...step }, timeLeft())
        const error = said ? said.error : 'no answer'
        return said && error === undefined ? said : { waits: [`${node} (${error})`] }
      }),
    )
    if (!step.hasMajority) return joinProgress(machines)
    const network = await this.#within(timeLeft(), async (signal) =>
      workload?.shutDown?.({ ...step, scope: 'network' }, { signal }),
    ).catch((error: unknown) => ({ waits: [`the shared state (${withRemedy(error)})`] }))
    return joinProgress([...machines, network ?? {}])
  }

  #dropUnreachable(): void {
    for (const node of this.#nodes)
      if (!isReachable(this.#context, node)) this.#drop(node, UNREACHABLE)
  }

  #drop(node: NodeId, words: string): void {
    this.#nodes = this.#nodes.filter((one) => one !== node)
    this.#problems.add(`${node} ${words}`)
  }

  /** Resolves with undefined if the node gives no answer. */
  async #ask(
    node: NodeId,
    asked: ShutdownRequest,
    timeoutMs: number,
  ): Promise<ShutdownResponse | undefined> {
    const context = this.#context
    return await this.#within(timeoutMs, async (signal) => {
      try {
        return await SHUTDOWN.ask(context, node, asked, { signal })
      } catch (error) {
        if (asked.type !== 'begin' || codeOf(error) !== 'ERR_TRANSPORT_UNREACHABLE') throw error
        // A node that lacks the protocol fails like a dead one, but answers an older request.
        await MACHINES.ask(context, node, { type: 'check-reboot' }, { signal })
        return { error: 'it runs an earlier release' }
      }
    }).catch(() => undefined)
  }

  /** Limits the time of work, even if that ignores its signal. */
  #within<Result>(ms: number, work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const { clock, shutdown } = this.#context
    return withTimeout({ clock, ms, signal: shutdown.stopped }, (signal) =>
      unlessAborted(work(signal), signal),
    )
  }
}
