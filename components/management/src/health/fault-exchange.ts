/**
 * Exchanges machine faults between members. They are sent directly, because a fault may be the
 * reason why the shared state cannot be written.
 */
import { type Fault, isDiskFault } from '@mycelium/component'
import type { History } from '@mycelium/component/core'
import { type PeerDeps, PeerMessage, type TransportDeps } from '@mycelium/component/peers'
import type {
  Clock,
  Defaulted,
  Logger,
  MessageTransport,
  MonotonicMs,
  NodeId,
} from '@mycelium/interface'
import { withClock } from '@mycelium/interface/system'
import * as z from 'zod'

const COLLECT_EVERY_MS = 1_000
/** Messages may be lost, so faults are sent again. A member without faults sends nothing. */
export const REPEAT_EVERY_MS = 5_000
/** A report that is not repeated for this long is dropped. */
export const REPORT_LIFE_MS: number = 3 * REPEAT_EVERY_MS
/** A member sends at most this many faults, and cuts their texts to this many characters. */
export const FAULTS_MAX = 16
const TEXT_CHARS_MAX = 500

/** A peer's text is shown on terminals, so control characters are removed. */
const text = z
  .string()
  .max(TEXT_CHARS_MAX)
  .transform((one) => one.replaceAll(/\p{C}+/gu, ' '))
const fault = z.object({
  ...{ name: text, message: text, fix: text },
  ...{ subject: text.exactOptional(), isCritical: z.boolean().exactOptional() },
  wording: z.object({ headline: text }).exactOptional(),
})

export const FAULT_REPORTS = new PeerMessage<readonly Fault[]>({
  name: 'faults',
  summary: 'report the faults of its own machine',
  callers: 'members',
  message: z.array(fault).max(FAULTS_MAX),
})

export interface NodeFault extends Fault {
  readonly node: NodeId
}

export interface FaultExchangeDeps extends PeerDeps, TransportDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly history?: History
  /** The faults of this machine, the most important first. */
  readonly own: () => readonly Fault[]
}

/** Opens the transport of the reports, which a fabric does only once. */
export function faultPeersOf(
  {
    membership,
    audit,
    refusals,
  }: Pick<PeerDeps, 'membership' | 'audit'> & {
    readonly refusals: { readonly append: NonNullable<PeerDeps['auditRefusal']> }
  },
  fabric: TransportDeps,
): PeerDeps & TransportDeps {
  const transport = FAULT_REPORTS.transportOf(fabric)
  return {
    membership,
    audit,
    auditRefusal: (...args) => refusals.append(...args),
    transport: () => transport,
  }
}

interface Report {
  readonly faults: readonly Fault[]
  readonly until: MonotonicMs
}

/** The faults of this member and of all members that are connected to it. */
export class FaultExchange implements Disposable {
  readonly #deps: FaultExchangeDeps
  readonly #transport: MessageTransport
  readonly #stopped = new AbortController()
  readonly #reports = new Map<NodeId, Report>()
  #own: readonly Fault[] = []
  #sent = '[]'
  #repeatAt: MonotonicMs = Infinity
  #cancel = (): void => {}

  constructor(given: Defaulted<FaultExchangeDeps>) {
    const deps = (this.#deps = withClock(given))
    const { clock, logger } = deps
    const transport = (this.#transport = FAULT_REPORTS.transportOf(deps))
    const options = { signal: this.#stopped.signal }
    const onMalformed = (from: NodeId): void =>
      logger.log('debug', 'a report of faults is malformed', { from })
    FAULT_REPORTS.listen(
      deps,
      (faults, from) => this.#reports.set(from, { faults, until: clock.now() + REPORT_LIFE_MS }),
      { ...options, onMalformed },
    )
    transport.addEventListener(
      'peer:down',
      ({ detail }) => this.#reports.delete(detail.peer),
      options,
    )
    this.#collectLater()
  }

  /** All faults, starting with this member's. */
  get all(): readonly NodeFault[] {
    const { own } = this.#deps
    const peers = [...this.#reports.keys()].sort()
    return [
      ...own().map((fault) => ({ ...fault, node: this.#transport.self })),
      ...peers.flatMap((node) => this.#reportedBy(node).map((fault) => ({ ...fault, node }))),
    ]
  }

  hasDiskFault(node: NodeId): boolean {
    const isSelf = node === this.#transport.self
    return (isSelf ? this.#own : this.#reportedBy(node)).some(isDiskFault)
  }

  [Symbol.dispose](): void {
    this.#stopped.abort()
    this.#cancel()
  }

  #reportedBy(node: NodeId): readonly Fault[] {
    const { faults = [], until = 0 } = this.#reports.get(node) ?? {}
    return this.#deps.clock.now() < until ? faults : []
  }

  #collectLater(): void {
    const { clock } = this.#deps
    this.#cancel = clock.schedule(clock.now() + COLLECT_EVERY_MS, () => {
      this.#collect()
      this.#collectLater()
    })
  }

  #collect(): void {
    const { clock, own } = this.#deps
    const before = this.#own
    this.#own = own()
    this.#tellChanges(before)
    const faults = bounded(this.#own)
    const json = JSON.stringify(faults)
    if (json === this.#sent && clock.now() < this.#repeatAt) return
    this.#sent = json
    this.#repeatAt = this.#own.length > 0 ? clock.now() + REPEAT_EVERY_MS : Infinity
    FAULT_REPORTS.send(this.#deps, faults)
  }

  #tellChanges(before: readonly Fault[]): void {
    const { logger, history } = this.#deps
    const subject = this.#transport.self
    const onlyIn = (faults: readonly Fault[], others: readonly Fault[]): Fault[] =>
      faults.filter(
        ({ name, subject }) =>
          !others.some((other) => other.name === name && other.subject === subject),
      )
    for (const { message } of onlyIn(before, this.#own)) {
      const over = `A fault of ${subject} is over. It was: ${message}.`
      history?.record({ type: 'fault.ended', subject, message: over })
    }
    for (const { message, fix } of onlyIn(this.#own, before)) {
      logger.log('warn', message, { fix })
      const begun = `${subject} has a fault: ${message}.`
      history?.record({ type: 'fault.begun', subject, message: begun, isTrouble: true })
    }
  }
}

function bounded(faults: readonly Fault[]): readonly Fault[] {
  const more = faults.length - FAULTS_MAX + 1
  const rest: Fault = {
    name: 'more',
    message: `${more} more faults`,
    fix: 'run mycelium status there',
  }
  const cut = (one: string): string => one.slice(0, TEXT_CHARS_MAX)
  return (more > 1 ? [...faults.slice(0, FAULTS_MAX - 1), rest] : faults).map((fault) => ({
    name: cut(fault.name),
    message: cut(fault.message),
    fix: cut(fault.fix),
    ...(fault.subject !== undefined && { subject: cut(fault.subject) }),
    ...(fault.isCritical && { isCritical: true }),
    ...(fault.wording && { wording: { headline: cut(fault.wording.headline) } }),
  }))
}
