import type { MonotonicMs } from '@mycelium/interface'
import type { LinkSender } from './link-sender.ts'
import type { LinkSet } from './link-set.ts'
import type { SessionConfig } from './session-config.ts'
import type { SessionLanes } from './session-lanes.ts'
import type { SessionLink } from './session-link.ts'
import type { LossReason, SessionPaths } from './session-paths.ts'
import type { SessionReports } from './session-reports.ts'
import type {
  OutgoingMessage,
  ReceivedFrame,
  RefusalReason,
  SessionEffect,
  SessionEnd,
  SessionFrame,
  SessionInput,
  SessionLimits,
  SessionState,
} from './session-types.ts'
import { SessionViolation } from './session-violation.ts'
import type { SessionMessages } from './session-messages.ts'

type InputOf<Type> = SessionInput<never> & { readonly type: Type }

export interface LifecycleParts<Message extends OutgoingMessage> {
  readonly config: SessionConfig
  readonly paths: SessionPaths
  readonly links: LinkSet
  readonly sender: LinkSender<Message>
  readonly lanes: SessionLanes<Message>
  readonly reports: SessionReports<Message>
  readonly messages: SessionMessages<Message>
  readonly effects: SessionEffect<Message>[]
}

/**
 * Connects, greets, watches and drops the links of a session. The session opens with its first
 * link, is suspended while it has none, and is over when none returns within the grace time.
 */
export class SessionLifecycle<Message extends OutgoingMessage> {
  phase: 'opening' | 'live' | 'over' = 'opening'
  /** The negotiated limits, or this end's own before `opened`. */
  limits: SessionLimits
  readonly #parts: LifecycleParts<Message>
  #suspendedAt: MonotonicMs | undefined

  constructor(parts: LifecycleParts<Message>) {
    this.#parts = parts
    this.limits = parts.config
  }

  nextDeadline(): MonotonicMs | undefined {
    if (this.phase === 'over') return undefined
    const lostAt = (this.#suspendedAt ?? Infinity) + this.#parts.config.graceMs
    const at = Math.min(lostAt, this.#parts.links.deadline(this.phase === 'live'))
    return at === Infinity ? undefined : at
  }

  finish(end: SessionEnd): void {
    const { messages, lanes, effects } = this.#parts
    this.phase = 'over'
    // A loss during a fully acknowledged close is a clean end: the peer may have got the `close`.
    const how = end.by === 'loss' && messages.isCloseComplete ? ({ by: 'local' } as const) : end
    effects.push({ type: 'over', end: how, unreleased: lanes.takeAccepted() })
    messages.rejectWaiting()
  }

  connectDue(now: MonotonicMs): void {
    for (const { number: link, path } of this.#parts.links.connectDue(now)) {
      this.#parts.effects.push({ type: 'connect', link, path })
    }
  }

  connected(
    { link: number, rank, isRankShared = false }: InputOf<'connected'>,
    now: MonotonicMs,
  ): void {
    const link = this.#parts.links.get(number)
    if (link === undefined) {
      this.#parts.effects.push({ type: 'disconnect', link: number, why: 'it came too late' })
      return
    }
    link.phase = 'greeting'
    link.rank = rank
    link.isRankShared = isRankShared
    link.owesGreeting = true
    link.heard(now)
  }

  attached(
    { link: number, path, attempt, rank, state }: InputOf<'attached'>,
    now: MonotonicMs,
  ): void {
    const { links, effects } = this.#parts
    if (!links.isNewest(path, attempt)) {
      const why = 'a newer connection came before it'
      effects.push({ type: 'disconnect', link: number, why })
      return
    }
    const link = links.add(number, path, now)
    link.rank = rank
    link.owesGreeting = true
    this.#linkReady(link, state, now)
    // Drop the old link only now, so that the session is never without one.
    const older = links.ready.filter((other) => other.path === path && other !== link)
    for (const other of older) this.dropLink(other.number, 'a newer connection came', now)
  }

  /** Marks a link as ready. `state` is what the peer has received so far. */
  #linkReady(link: SessionLink, state: SessionState, now: MonotonicMs): void {
    const { links, reports, effects, messages } = this.#parts
    links.up(link, now)
    reports.repeat()
    if (this.phase === 'opening') {
      this.phase = 'live'
      effects.push({ type: 'opened' })
    }
    effects.push({ type: 'link-up', link: link.number, path: link.path })
    if (this.#suspendedAt !== undefined) {
      effects.push({ type: 'resumed', gapMs: now - this.#suspendedAt })
      this.#suspendedAt = undefined
    }
    messages.acknowledge(state)
  }

  dropLink(number: number, why: string, now: MonotonicMs): void {
    const link = this.#parts.links.get(number)
    if (link === undefined) return
    this.#parts.effects.push({ type: 'disconnect', link: number, why })
    this.linkLost(number, { why }, now, link.heardAt)
  }

  linkLost(number: number, loss: LossReason, now: MonotonicMs, heardAt: MonotonicMs = now): void {
    const { links, sender, lanes, reports, effects, paths } = this.#parts
    const link = links.get(number)
    if (link === undefined) return
    sender.forget(number)
    const { wasUp, isLast } = links.down(link, loss, now)
    if (this.phase === 'opening') {
      if (links.size === 0) this.finish({ by: 'loss', why: loss.why })
      return
    }
    if (wasUp) {
      for (const fragment of link.underWay()) lanes.lost(fragment)
      reports.repeat()
      effects.push({ type: 'link-down', link: number, path: link.path, why: loss.why })
    }
    if (wasUp && isLast) {
      this.#suspendedAt = now
      effects.push({ type: 'suspended', since: heardAt })
    }
    const isOver = this.#suspendedAt !== undefined && paths.isPeerGone
    if (isOver) return this.finish({ by: 'loss', why: 'nobody listens there any more' })
    this.connectDue(now)
  }

  tick(now: MonotonicMs): void {
    const { config, links, effects } = this.#parts
    const { graceMs } = config
    if (this.#suspendedAt !== undefined && now >= this.#suspendedAt + graceMs) {
      for (const { number } of links.all) {
        effects.push({ type: 'disconnect', link: number, why: 'the grace time is over' })
      }
      return this.finish({ by: 'loss', why: `no link for ${graceMs} ms` })
    }
    for (const link of links.all) {
      if (link.phase === 'ready') this.#watch(link, now)
      else if (config.role === 'opener' && now >= link.readyBy) {
        this.dropLink(link.number, 'the peer did not answer in time', now)
      }
    }
    if (this.phase === 'live') this.connectDue(now)
  }

  #watch(link: SessionLink, now: MonotonicMs): void {
    const { links, config } = this.#parts
    const hasOther = links.hasOther(link)
    if (now >= (link.stallsAt(hasOther, links.delayMs) ?? Infinity)) {
      link.restartPing(now)
      if (hasOther) this.#moveAway(link)
      else links.stayAlone(link, now)
    }
    if (now >= (link.acknowledgeAt ?? Infinity)) {
      link.acknowledgeAt = undefined
      link.owesState = true
    }
    if (now >= link.pingAt) {
      link.ask(config, now)
      // A report over another link may have been lost, so every link repeats it periodically.
      if (links.ready.length > 1) link.owesState = link.owesEnd = true
    }
    if (now >= link.silentAt(config)) {
      return this.dropLink(link.number, 'the peer is silent', now)
    }
    if (now >= (link.failsAt ?? Infinity)) this.dropLink(link.number, 'the link stalled', now)
  }

  #moveAway(link: SessionLink): void {
    for (const fragment of link.stall()) this.#parts.lanes.lost(fragment)
    this.#parts.reports.repeat()
  }

  /** Handles the acceptor's response to the hello. */
  greeted(link: SessionLink, frame: ReceivedFrame, now: MonotonicMs): void {
    if (link.phase !== 'greeting' || link.owesGreeting) {
      throw new SessionViolation('speaks before it was greeted')
    }
    if (frame.type === 'refused') return this.#refused(link, frame.reason, now)
    if (frame.type !== 'welcome') throw new SessionViolation(`answers with ${frame.type}`)
    this.#agree(frame)
    this.#linkReady(link, frame.state, now)
  }

  #refused(link: SessionLink, reason: RefusalReason, now: MonotonicMs): void {
    if (this.#parts.links.ready.length > 0)
      return this.dropLink(link.number, `refused: ${reason}`, now)
    if (this.phase === 'opening') return this.finish({ by: 'refusal', reason })
    // A peer that confirmed a close has forgotten the session: so the close has worked.
    if (this.#parts.messages.isCloseComplete) return this.finish({ by: 'local' })
    this.finish({ by: 'loss', why: `the peer refuses to go on (${reason})` })
  }

  #agree({ messageBytesMax, bufferBytesMax }: SessionLimits): void {
    const own = this.limits
    if (messageBytesMax > own.messageBytesMax || bufferBytesMax > own.bufferBytesMax) {
      throw new SessionViolation('answers with larger limits than it was offered')
    }
    if (this.phase !== 'opening') return
    this.limits = { messageBytesMax, bufferBytesMax }
    this.#parts.lanes.narrow(this.limits)
  }

  greeting(link: SessionLink, state: SessionState): SessionFrame {
    const { messageBytesMax, bufferBytesMax } = this.limits
    const agreed = { state, messageBytesMax, bufferBytesMax }
    if (this.#parts.config.role === 'acceptor') return { type: 'welcome', ...agreed }
    const fresh = this.phase === 'opening'
    const { path, number: attempt, rank, isRankShared } = link
    return { type: 'hello', path, attempt, fresh, ...(isRankShared && { rank }), ...agreed }
  }
}
