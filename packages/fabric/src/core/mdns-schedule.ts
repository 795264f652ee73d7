/**
 * Decides when a node sends mDNS queries and answers. It asks at the start, when its interfaces
 * change and, with backoff, while it has found nobody. Otherwise the whole LAN asks once an hour.
 */
import type { MonotonicMs, Random } from '@mycelium/interface'

/** The first delay between queries of a node that has found nobody (RFC 6762, section 5.2). */
const ASK_DELAY_MS_MIN = 1_000
/** The longest time between a query and the one that the loss of all connections causes. */
export const ASK_AGAIN_MS_MAX = 300_000
/**
 * The delay between queries of a connected node, which reunite groups that lost each other. It is
 * also where the backoff ends (section 5.2), since a member that starts or moves asks by itself.
 */
export const ASK_IDLE_MS = 3_600_000
/** The shortest random delay of a packet, so that nodes do not send at once (sections 5.2, 6). */
const JITTER_MS_MIN = 20
const JITTER_MS_RANGE = 100

export interface MdnsScheduleConfig {
  /** The name that this node asks for, if any. */
  readonly asksFor: string | undefined
  /** The minimum time between two answers for one name on one interface. */
  readonly answerGapMs: number
}

export type MdnsInput =
  /** The node has started, or its interfaces or their addresses have changed. */
  | { readonly type: 'interfaces' }
  | { readonly type: 'connected'; readonly isConnected: boolean }
  /** A query for a name that this node answers has arrived at the local address `via`. */
  | { readonly type: 'query'; readonly name: string; readonly via: string }
  | { readonly type: 'tick' }

export type MdnsEffect =
  | { readonly type: 'ask'; readonly name: string }
  | { readonly type: 'answer'; readonly name: string; readonly via: string }

interface Answer {
  readonly name: string
  readonly via: string
  /** When the answer is due, or if it has been sent, when the next one may follow. */
  at: MonotonicMs
  isDue: boolean
}

export class MdnsSchedule {
  readonly #random: Random
  readonly #config: MdnsScheduleConfig
  readonly #answers = new Map<string, Answer>()
  #isConnected = false
  #askAt = Infinity
  #askedAt = -Infinity
  #delayMs = ASK_DELAY_MS_MIN
  /** True from a change of interfaces until the next query, which nothing may cancel. */
  #hasMoved = false

  constructor(random: Random, config: MdnsScheduleConfig) {
    this.#random = random
    this.#config = config
  }

  step(input: MdnsInput, now: MonotonicMs): MdnsEffect[] {
    switch (input.type) {
      case 'interfaces':
        this.#hasMoved = true
        this.#delayMs = ASK_DELAY_MS_MIN
        this.#askAt = Math.max(now, this.#askedAt + ASK_DELAY_MS_MIN) + this.#jitterMs()
        break
      case 'connected':
        this.#connected(input.isConnected, now)
        break
      case 'query':
        this.#query(input.name, input.via, now)
        break
      case 'tick':
        break
    }
    return [...this.#dueQuery(now), ...this.#dueAnswers(now)]
  }

  nextDeadline(): MonotonicMs | undefined {
    const answers = [...this.#answers.values()].map(({ at }) => at)
    const deadline = Math.min(this.#askAt, ...answers)
    return deadline === Infinity ? undefined : deadline
  }

  #connected(isConnected: boolean, now: MonotonicMs): void {
    if (isConnected === this.#isConnected) return
    this.#isConnected = isConnected
    if (this.#hasMoved) return
    if (isConnected) return this.#rest(now)
    // A connection that keeps breaking does not reset the backoff.
    const hasRested = now - this.#askedAt > ASK_AGAIN_MS_MAX
    this.#delayMs = hasRested ? ASK_DELAY_MS_MIN : Math.min(this.#delayMs, ASK_AGAIN_MS_MAX)
    this.#askAt = Math.max(now, this.#askedAt + this.#delayMs) + this.#jitterMs()
  }

  #query(name: string, via: string, now: MonotonicMs): void {
    // Everybody hears the answers to another node's query, so it replaces this node's hourly one.
    if (name === this.#config.asksFor && this.#isConnected && !this.#hasMoved) this.#rest(now)
    const key = `${via} ${name}`
    const answer = this.#answers.get(key)
    // A query that comes too soon is answered late, because its sender may not ask again.
    if (answer) answer.isDue = true
    else this.#answers.set(key, { name, via, at: now + this.#jitterMs(), isDue: true })
  }

  #dueQuery(now: MonotonicMs): MdnsEffect[] {
    if (now < this.#askAt) return []
    const { asksFor: name } = this.#config
    this.#askAt = Infinity
    if (name === undefined) return []
    this.#hasMoved = false
    this.#askedAt = now
    if (this.#isConnected) this.#rest(now)
    else this.#askAt = now + this.#delayMs + this.#jitterMs()
    this.#delayMs = Math.min(2 * this.#delayMs, ASK_IDLE_MS)
    return [{ type: 'ask', name }]
  }

  #dueAnswers(now: MonotonicMs): MdnsEffect[] {
    const effects: MdnsEffect[] = []
    for (const [key, answer] of this.#answers) {
      if (now < answer.at) continue
      if (answer.isDue) effects.push({ type: 'answer', name: answer.name, via: answer.via })
      else this.#answers.delete(key)
      answer.isDue = false
      answer.at = now + this.#config.answerGapMs
    }
    return effects
  }

  /** Sets the hourly query. The spread lets the first node that asks do so for all. */
  #rest(now: MonotonicMs): void {
    this.#askAt = now + ASK_IDLE_MS + this.#random.below(ASK_IDLE_MS / 10)
  }

  #jitterMs(): number {
    return JITTER_MS_MIN + this.#random.below(JITTER_MS_RANGE)
  }
}
