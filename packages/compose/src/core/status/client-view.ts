/** Decides what is probed of a project, and when its silence counts. See ADR 128. */
import { PROXY_SERVICE } from '../https/proxy-backends.ts'
import { type HttpsSite, urlOf } from '../model/site.ts'
import type { Conditions } from './project-health.ts'
import type { ComposeModel, ComposeService } from '../model/project-source.ts'

/** A silence counts once it has lasted this long, which is longer than a takeover. */
const SILENT_MS_MIN = 20_000
/** A silence during a boot or a change is a failure only after this time. */
export const PATIENCE_MS = 120_000
/** A port that has never answered is awaited for this long after the last boot or change. */
const FIRST_ANSWER_MS_MAX = 300_000
/** The most ports of one project that are probed. */
const PORTS_MAX = 32
/** The label of a service that lists the published ports at which nothing need listen. */
export const OPTIONAL_LABEL = 'mycelium.optional-ports'

/** Something that clients use. */
export type Target = {
  /** Its name in messages and records, such as `port 5432`. */
  readonly label: string
  /** It is absent while no machine holds the address. */
  readonly address: string | undefined
} & (
  | { readonly type: 'port'; readonly port: number; readonly isRelayed: boolean }
  /** A request shows that the service answers too, whereas a handshake ends at the proxy. */
  | {
      readonly type: 'request' | 'handshake'
      readonly url: string
      readonly isPassedThrough: boolean
    }
)

/** The labels of the targets whose silence counts. */
export interface Unanswered {
  /** A gateway holds their address, and they do not answer. */
  readonly silent: readonly string[]
  /** No gateway holds their address, so they cannot be tried. */
  readonly unheld: readonly string[]
  /** A boot or a change still explains their silence. */
  readonly late: readonly string[]
}

/** For each target that has ever answered, the services that were stopped or done at that time. */
export type Answered = Readonly<Record<string, readonly string[]>>

interface Published {
  readonly address?: string | undefined
  readonly host?: string | undefined
  readonly ports: readonly string[]
}

/** Returns the TCP ports at a project's LAN address. Those with another address are left out. */
export function portTargets({ address, host, ports }: Published): Target[] {
  const numbers = ports.flatMap((text) => {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?:[\d-]+\/tcp$/.exec(text) ?? []
    const length = first ? Number(last) - Number(first) + 1 : 0
    return Array.from({ length }, (_, index) => Number(first) + index)
  })
  // Only a virtual IP stays valid when another gateway takes over.
  const isRelayed = host !== address
  return numbers
    .slice(0, PORTS_MAX)
    .map((port) => ({ type: 'port', label: `port ${port}`, address, port, isRelayed }))
}

/** Returns the number in the label of a port. */
export function portIn(label: string): number | undefined {
  return Number(/^port (\d+)$/.exec(label)?.[1]) || undefined
}

/** Returns the entries of a service's list of optional ports, whether they are valid or not. */
export function optionalEntriesOf({ labels }: ComposeService): string[] {
  return (labels?.[OPTIONAL_LABEL]?.split(',') ?? []).map((text) => text.trim()).filter(Boolean)
}

/** True for a port, or for a range that contains one. */
export function isPortRange(text: string): boolean {
  const [, first, last = first] = /^(\d{1,5})(?:-(\d{1,5}))?$/.exec(text) ?? []
  return Math.max(1, Number(first)) <= Math.min(Number(last), 65_535)
}

/** Returns the ports and ranges, such as `7000-7010`, that the services declare as optional. */
export function optionalPortsOf({ services }: ComposeModel): string[] | undefined {
  const found = Object.values(services).flatMap(optionalEntriesOf).filter(isPortRange)
  return found.length > 0 ? found.slice(0, PORTS_MAX) : undefined
}

/** True if a target is one of these ports. It is then not awaited, but counts once it answers. */
export function isOptional(label: string, optionalPorts: readonly string[] = []): boolean {
  const port = portIn(label) ?? Number.NaN
  return optionalPorts.some((text) => {
    const [first, last = first] = text.split('-')
    return Number(first) <= port && port <= Number(last)
  })
}

/** Returns one request for each route, and a handshake for each further name. */
export function siteTargets(
  { routes, isPassedThrough }: HttpsSite,
  address: string | undefined,
  conditions: Conditions = {},
): Target[] {
  if (conditions[PROXY_SERVICE] === 'stopped') return []
  const served = routes.filter(({ service }) => conditions[service] !== 'stopped')
  const further = new Set(served.flatMap(({ names }) => names.slice(1)))
  const targetOf = (type: 'request' | 'handshake', url: string): Target => {
    return { type, label: url, address, url, isPassedThrough }
  }
  return [
    ...served.map((route) => targetOf('request', urlOf(route))),
    ...[...further].map((name) => targetOf('handshake', `https://${name}`)),
  ]
}

/** Returns the services that do not run, and are not meant to. */
export function idleServices(conditions: Conditions = {}): string[] {
  const isIdle = (name: string): boolean => ['stopped', 'done'].includes(conditions[name] ?? '')
  return Object.keys(conditions).filter(isIdle).sort()
}

/** True for a name at which Mycelium's own proxy ends TLS. */
export function isOwnProxy(target: Target): boolean {
  return target.type !== 'port' && !target.isPassedThrough
}

/**
 * True if a target's silence is a failure. Nothing need listen behind a published port, so it must
 * have answered before, and no further service may have stopped since then.
 */
export function mustAnswer(target: Target, answered: Answered, idle: readonly string[]): boolean {
  if (target.address === undefined || isOwnProxy(target)) return true
  const idleThen = answered[target.label]
  return idleThen !== undefined && idle.every((service) => idleThen.includes(service))
}

/** One round of probes. Its times are those of a monotonic clock. */
export interface Round {
  readonly startedAt: number
  readonly endedAt: number
  readonly failed: readonly Target[]
  /** True if the project is booting or being changed, or was since the last round. */
  readonly isChanging: boolean
}

/**
 * Tracks the targets that have never answered. Their service may still be starting, or nothing may
 * ever listen there.
 */
export class FirstAnswers {
  #all = new Map<string, { readonly since: number; readonly changedAt: number }>()

  /** Returns the labels that are `late`, and those that are `unused` and no longer awaited. */
  note(round: Round): Record<'late' | 'unused', readonly string[]> {
    const { startedAt, endedAt, failed, isChanging } = round
    const before = this.#all
    this.#all = new Map()
    const found: Record<'late' | 'unused', string[]> = { late: [], unused: [] }
    for (const { label } of failed) {
      const { since = startedAt, changedAt = startedAt } = before.get(label) ?? {}
      this.#all.set(label, { since, changedAt: isChanging ? startedAt : changedAt })
      if (!isChanging && endedAt - changedAt >= FIRST_ANSWER_MS_MAX) found.unused.push(label)
      else if (endedAt - since >= SILENT_MS_MIN) found.late.push(label)
    }
    return found
  }
}

/** The bounds of the time for which clients got no answer. */
export interface Outage {
  readonly msMin: number
  /** It counts from the last answer, and is absent if this prober has not seen that. */
  readonly msMax: number | undefined
}

/** Tracks for how long the targets of one project have been silent. */
export class Silences {
  #all = new Map<string, { readonly since: number; readonly isExcused: boolean }>()
  /** The first and the last of the rounds in a row in which something was silent. */
  #silence: { readonly since: number; readonly until: number } | undefined
  /** The start of the last round without a failure, if something has answered in it. */
  #answeredAt: number | undefined
  #ended: Outage | undefined

  has(label: string): boolean {
    return this.#all.has(label)
  }

  /** Returns an outage that has counted and has ended, but only once. */
  takeEnded(): Outage | undefined {
    const ended = this.#ended
    this.#ended = undefined
    return ended && ended.msMin >= SILENT_MS_MIN ? ended : undefined
  }

  /** Takes a round. It lacks `hasAnswer` if nothing was probed, which discards an outage. */
  note(round: Round & { readonly hasAnswer?: boolean | undefined }): Unanswered {
    const { startedAt, endedAt, failed, isChanging, hasAnswer } = round
    // Only an answer ends an outage: a restored project's ports fail only without an address.
    if (failed.length > 0 || (this.#silence && hasAnswer === false)) {
      this.#silence = { since: this.#silence?.since ?? startedAt, until: startedAt }
    } else {
      const msMax = this.#answeredAt === undefined ? undefined : endedAt - this.#answeredAt
      const { since = 0, until = 0 } = this.#silence ?? {}
      this.#ended = hasAnswer ? { msMin: until - since, msMax } : undefined
      this.#silence = undefined
      this.#answeredAt = hasAnswer ? startedAt : undefined
    }
    const before = this.#all
    this.#all = new Map()
    const found: Record<keyof Unanswered, string[]> = { silent: [], unheld: [], late: [] }
    for (const { label, address } of failed) {
      const { since = startedAt, isExcused: wasExcused = false } = before.get(label) ?? {}
      const isExcused = wasExcused || isChanging
      this.#all.set(label, { since, isExcused })
      if (endedAt - since < SILENT_MS_MIN) continue
      if (isExcused && endedAt - since < PATIENCE_MS) found.late.push(label)
      else found[address === undefined ? 'unheld' : 'silent'].push(label)
    }
    return found
  }
}
