/**
 * Decides when to dial each known peer. An unreachable peer is retried forever, with exponential
 * backoff and full jitter.
 *
 * The core is pure: {@link Reconnect.step} returns effects, and {@link Reconnect.nextDeadline} says
 * when to call it again.
 */
import type { MonotonicMs, NodeId, Random } from '@mycelium/interface'
import { DOUBLINGS_MAX } from '../constants.ts'
import { backoffMs } from './backoff.ts'

const LINKS_WITHOUT_YIELD = 3
const YIELD_MS_PER_LINK = 400
const YIELD_MS_MAX = 4_000

export interface ReconnectConfig {
  readonly peersMax: number
  readonly discoveredMax: number
  readonly addressesMax: number
  readonly dialsMax: number
  readonly delayMsMin: number
  readonly delayMsMax: number
  readonly discoveredDelayMsMax: number
  readonly stableMs: number
}

export type ReconnectInput =
  /** A member and its latest addresses, which replace the earlier ones. */
  | { readonly type: 'learn'; readonly peer: NodeId; readonly addresses: readonly string[] }
  /** A peer from discovery. The information is unauthenticated. */
  | { readonly type: 'discover'; readonly peer: NodeId; readonly addresses: readonly string[] }
  /** The peer is not dialled again. */
  | { readonly type: 'forget'; readonly peer: NodeId }
  | { readonly type: 'up'; readonly peer: NodeId }
  | { readonly type: 'down'; readonly peer: NodeId }
  /** A dial has ended, successfully or not. There is exactly one for each `dial` effect. */
  | { readonly type: 'dialled'; readonly peer: NodeId }
  /** The network has changed, so every peer is retried soon. */
  | { readonly type: 'hurry' }
  /** A message waits for this peer, so it is dialled at once. */
  | { readonly type: 'demand'; readonly peer: NodeId }
  | { readonly type: 'tick' }

export type ReconnectEffect =
  | { readonly type: 'dial'; readonly peer: NodeId; readonly addresses: readonly string[] }
  /** Cancel a pending dial. Its `dialled` input must still follow. */
  | { readonly type: 'cancel'; readonly peer: NodeId }
  /** The peer was ignored because the table of known peers is full. */
  | { readonly type: 'full'; readonly peer: NodeId }

export interface Reconnect {
  /** The known peers and their addresses, sorted by ID. Discovered peers are excluded. */
  readonly known: readonly { readonly peer: NodeId; readonly addresses: readonly string[] }[]
  /** Returns true if the peer is known and has an address. */
  canDial(peer: NodeId): boolean
  step(input: ReconnectInput, now: MonotonicMs): ReconnectEffect[]
  nextDeadline(): MonotonicMs | undefined
}

interface Target {
  readonly peer: NodeId
  isKnown: boolean
  addresses: readonly string[]
  discovered: readonly string[]
  /** True if a new address was discovered since the last dial began. */
  hasMoved: boolean
  failures: number
  dueAt: MonotonicMs
}

export interface ReconnectDeps {
  readonly random: Random
  /** Returns false for a peer that needs no link now. Input `tick` when a result has changed. */
  readonly isWanted?: (peer: NodeId) => boolean
}

export function createReconnect(deps: ReconnectDeps, config: ReconnectConfig): Reconnect {
  return new ReconnectCore(deps, config)
}

class ReconnectCore implements Reconnect {
  readonly #random: Random
  readonly #isLinkWanted: (peer: NodeId) => boolean
  readonly #config: ReconnectConfig
  readonly #targets = new Map<NodeId, Target>()
  readonly #dialling = new Set<NodeId>()
  readonly #upSince = new Map<NodeId, MonotonicMs>()

  constructor({ random, isWanted = () => true }: ReconnectDeps, config: ReconnectConfig) {
    this.#random = random
    this.#isLinkWanted = isWanted
    this.#config = config
  }

  get known(): readonly { readonly peer: NodeId; readonly addresses: readonly string[] }[] {
    return [...this.#targets.values()]
      .filter(({ isKnown }) => isKnown)
      .map(({ peer, addresses }) => ({ peer, addresses }))
      .sort((a, b) => compare(a.peer, b.peer))
  }

  canDial(peer: NodeId): boolean {
    return (this.#targets.get(peer)?.addresses.length ?? 0) > 0
  }

  step(input: ReconnectInput, now: MonotonicMs): ReconnectEffect[] {
    const effects: ReconnectEffect[] = []
    switch (input.type) {
      case 'learn':
        this.#learn(input.peer, input.addresses, now, effects)
        break
      case 'discover':
        this.#discover(input.peer, input.addresses, now)
        break
      case 'forget':
        this.#targets.delete(input.peer)
        if (this.#dialling.has(input.peer)) effects.push({ type: 'cancel', peer: input.peer })
        break
      case 'up':
        this.#upSince.set(input.peer, now)
        break
      case 'down':
        this.#down(input.peer, now)
        break
      case 'dialled':
        this.#dialled(input.peer, now)
        break
      case 'hurry':
        for (const target of this.#targets.values()) {
          target.dueAt = Math.min(target.dueAt, now + this.#delayMs(target, 0))
        }
        break
      case 'demand': {
        const target = this.#targets.get(input.peer)
        if (target !== undefined) Object.assign(target, { dueAt: now, failures: 0 })
        break
      }
      case 'tick':
        break
    }
    this.#dial(now, effects)
    return effects
  }

  nextDeadline(): MonotonicMs | undefined {
    if (this.#dialling.size >= this.#config.dialsMax) return undefined
    let deadline: MonotonicMs | undefined
    for (const target of this.#targets.values()) {
      if (!this.#isWanted(target)) continue
      if (deadline === undefined || target.dueAt < deadline) deadline = target.dueAt
    }
    return deadline
  }

  #learn(
    peer: NodeId,
    addresses: readonly string[],
    now: MonotonicMs,
    effects: ReconnectEffect[],
  ): void {
    const told = [...new Set(addresses)].slice(0, this.#config.addressesMax)
    const target = this.#targets.get(peer)
    if (target?.isKnown !== true && this.#count(true) >= this.#config.peersMax) {
      effects.push({ type: 'full', peer })
      return
    }
    if (target === undefined) {
      this.#add(peer, { isKnown: true, addresses: told, discovered: [] }, now)
      return
    }
    const isNews = !target.isKnown || told.some((address) => !target.addresses.includes(address))
    target.isKnown = true
    target.addresses = told
    // Try a new address soon, but keep the failure count in case it fails too.
    if (isNews) target.dueAt = Math.min(target.dueAt, now + this.#delayMs(target, 0))
  }

  /**
   * Adds discovered addresses. Anyone on the LAN can fake them, so they never replace known ones.
   */
  #discover(peer: NodeId, addresses: readonly string[], now: MonotonicMs): void {
    const discovered = [...new Set(addresses)].slice(0, this.#config.addressesMax)
    const target = this.#targets.get(peer)
    if (target !== undefined) {
      const isNews = discovered.some(
        (address) => !target.discovered.includes(address) && !target.addresses.includes(address),
      )
      target.discovered = discovered
      if (!isNews) return
      target.hasMoved = true
      target.dueAt = Math.min(target.dueAt, now + this.#delayMs(target, 0))
      return
    }
    if (this.#count(false) >= this.#config.discoveredMax && !this.#evictDiscovered()) return
    this.#add(peer, { isKnown: false, addresses: [], discovered }, now)
  }

  /** Evicts the discovered peer with the most failures, the oldest among equals. */
  #evictDiscovered(): boolean {
    let worst: Target | undefined
    for (const target of this.#targets.values()) {
      if (target.isKnown || this.#upSince.has(target.peer)) continue
      if (this.#dialling.has(target.peer)) continue
      if (worst === undefined || target.failures > worst.failures) worst = target
    }
    return worst !== undefined && this.#targets.delete(worst.peer)
  }

  #count(isKnown: boolean): number {
    let count = 0
    for (const target of this.#targets.values()) if (target.isKnown === isKnown) count++
    return count
  }

  #add(
    peer: NodeId,
    what: Pick<Target, 'isKnown' | 'addresses' | 'discovered'>,
    now: MonotonicMs,
  ): void {
    const target = { peer, ...what, hasMoved: false, failures: 0, dueAt: now }
    // Even the first dial has jitter, so that nodes that start together do not dial together.
    target.dueAt = now + this.#delayMs(target, 0) + yieldMs(this.#upSince.size)
    this.#targets.set(peer, target)
  }

  #down(peer: NodeId, now: MonotonicMs): void {
    const upSince = this.#upSince.get(peer)
    if (upSince === undefined) return
    this.#upSince.delete(peer)
    const target = this.#targets.get(peer)
    if (target === undefined) return
    // A short-lived connection counts as a failure, or such a peer would be redialled in a loop.
    if (now - upSince >= this.#config.stableMs) target.failures = 0
    else target.failures++
    target.dueAt = now + this.#delayMs(target, target.failures)
  }

  #dialled(peer: NodeId, now: MonotonicMs): void {
    this.#dialling.delete(peer)
    const target = this.#targets.get(peer)
    if (target === undefined || this.#upSince.has(peer)) return
    target.failures++
    target.dueAt = now + this.#delayMs(target, target.hasMoved ? 0 : target.failures)
  }

  #delayMs({ isKnown }: Pick<Target, 'isKnown'>, failures: number): number {
    const { delayMsMin, delayMsMax, discoveredDelayMsMax } = this.#config
    const range = { delayMsMin, delayMsMax: isKnown ? delayMsMax : discoveredDelayMsMax }
    return backoffMs(this.#random, failures, range)
  }

  #isWanted(target: Target): boolean {
    const { peer, addresses, discovered } = target
    if (this.#upSince.has(peer) || this.#dialling.has(peer)) return false
    return (addresses.length > 0 || discovered.length > 0) && this.#isLinkWanted(peer)
  }

  /** Dials due peers, fewest failures first, so that permanently lost peers do not delay others. */
  #dial(now: MonotonicMs, effects: ReconnectEffect[]): void {
    const free = this.#config.dialsMax - this.#dialling.size
    if (free <= 0) return
    const due: Target[] = []
    for (const target of this.#targets.values()) {
      if (target.dueAt <= now && this.#isWanted(target)) due.push(target)
    }
    const rank = ({ failures }: Target): number => Math.min(failures, DOUBLINGS_MAX)
    due.sort((a, b) => rank(a) - rank(b) || a.dueAt - b.dueAt || compare(a.peer, b.peer))
    for (const target of due.slice(0, free)) {
      const { peer } = target
      this.#dialling.add(peer)
      effects.push({ type: 'dial', peer, addresses: this.#addressesOf(target) })
      target.hasMoved = false
    }
  }

  /**
   * Rotates the addresses on each attempt, because the first one may use up the dial's timeout. A
   * newly discovered address goes before them once.
   */
  #addressesOf({ addresses, discovered, failures, hasMoved }: Target): string[] {
    const { addressesMax } = this.#config
    const all = [...new Set([...addresses, ...discovered])].slice(0, addressesMax)
    const first = failures % all.length
    const fresh = hasMoved ? discovered.filter((one) => !addresses.includes(one)).slice(0, 1) : []
    const ordered = new Set([...fresh, ...all.slice(first), ...all.slice(0, first)])
    return [...ordered].slice(0, addressesMax)
  }
}

/**
 * Returns how much longer a node with this many links waits before it first dials a new peer. A
 * node that has just joined has few links and dials at once, so the handshake is rarely done twice.
 */
function yieldMs(links: number): number {
  return Math.min(Math.max(0, links - LINKS_WITHOUT_YIELD) * YIELD_MS_PER_LINK, YIELD_MS_MAX)
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
