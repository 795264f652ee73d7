/** A test rig that steps one session by hand, and builders for its frames. */
import { createSeededRandom } from '@mycelium/simulator'
import { expect } from 'vitest'
import { Session } from '../../src/core/session.ts'
import type { SessionConfig } from '../../src/core/session-config.ts'
import type {
  LinkFrame,
  OutgoingMessage,
  ReceivedFrame,
  SessionEffect,
  SessionFrame,
  SessionInput,
  SessionState,
} from '../../src/core/session-types.ts'

export type Effect = SessionEffect<OutgoingMessage>

const config: SessionConfig = {
  role: 'opener',
  strategy: 'adaptive',
  messageBytesMax: 100,
  bufferBytesMax: 160, // Control gets 10 bytes, and bulk 150.
  keepAliveMs: 100,
  silenceMs: 300,
  graceMs: 1_000,
  connectMs: 50,
  backoffMs: 10,
  backoffMsMax: 40,
  retryMs: 200,
  fragmentBytes: 16,
}
const nothing = { delivered: 0, consumedBytes: 0 }
export const zero: SessionState = { control: nothing, bulk: nothing, ended: false }
export const welcome = {
  type: 'welcome',
  state: zero,
  messageBytesMax: 100,
  bufferBytesMax: 160,
} as const

export function message(bytes: number, priority: 'control' | 'bulk' = 'bulk'): OutgoingMessage {
  return { priority, bytes, parts: [new Uint8Array(bytes)] }
}

export function data(init: Partial<ReceivedFrame & { type: 'data' }> = {}): ReceivedFrame {
  return {
    type: 'data',
    priority: 'bulk',
    sequence: 0,
    offset: 0,
    totalBytes: 4,
    bytes: new Uint8Array(4),
    ...init,
  }
}

/** Returns all fragments of a bulk message, in order. */
export function fragments(sequence: number, totalBytes: number): ReceivedFrame[] {
  const { fragmentBytes } = config
  return Array.from({ length: Math.ceil(totalBytes / fragmentBytes) }, (_, index) => {
    const offset = index * fragmentBytes
    const bytes = new Uint8Array(Math.min(fragmentBytes, totalBytes - offset))
    return data({ sequence, offset, totalBytes, bytes })
  })
}

/** Returns the state of a peer that has `delivered` bulk messages and consumed `consumedBytes`. */
export function bulkState(delivered: number, consumedBytes = 0): SessionState {
  return { ...zero, bulk: { delivered, consumedBytes } }
}

export function typesOf(effects: readonly { readonly type: string }[]): string[] {
  return effects.map(({ type }) => type)
}

/** Returns a filter for {@link SessionRig.next} that treats all other links as full. */
export const only = (number: number) => (link: number) => link === number

/** A session whose links accept every frame, on a manual clock that starts at 0. */
export class SessionRig {
  readonly session: Session<OutgoingMessage>
  /** The link on which the peer's frames arrive by default. */
  link = 1
  now = 0
  /** The total memory allocated for messages, including memory since released. */
  allocatedBytes = 0
  /** The message bytes written to each link. */
  readonly sentBytes = new Map<number, number>()

  constructor(init: Partial<SessionConfig> = {}) {
    const allocate = (bytes: number): Uint8Array => {
      this.allocatedBytes += bytes
      return new Uint8Array(bytes)
    }
    const deps = { random: createSeededRandom(1), allocate }
    this.session = new Session(deps, { ...config, ...init })
  }

  /** Returns a session with links 1 to `links`, each on its own path, and no pending frames. */
  static opened(links = 1, init: Partial<SessionConfig> = {}): SessionRig {
    const rig = new SessionRig(init)
    const numbers = Array.from({ length: links }, (_, index) => index + 1)
    const connects = numbers.map((link) => ({ type: 'connect', link, path: link - 1 }))
    expect(
      rig.session.start(
        0,
        numbers.map(() => ({})),
      ),
    ).toEqual(connects)
    for (const link of numbers) rig.greet(link)
    rig.step({ type: 'tick' })
    expect(rig.poll().sort()).toEqual([...numbers.map(() => 'ping'), ...numbers.map(() => 'state')])
    return rig
  }

  /**
   * Returns a session at time 20 whose links have a 20 ms round trip, so they stall after 90 ms.
   */
  static measured(links: number, init: Partial<SessionConfig> = {}): SessionRig {
    const times = { keepAliveMs: 10_000, silenceMs: 30_000 }
    // Avoid the adaptive strategy, which holds fragments back while a better link is busy.
    const rig = SessionRig.opened(links, { ...times, strategy: 'least-connections', ...init })
    rig.now = 20
    for (let link = 1; link <= links; link++) rig.frame({ type: 'pong', token: 0 }, link)
    return rig
  }

  /** Completes the connection and handshake of `link`. */
  greet(link: number, state = zero): Effect[] {
    expect(this.step({ type: 'connected', link })).toEqual([])
    expect(this.session.poll(this.now, (number) => number === link)).toMatchObject({
      link,
      frame: { type: 'hello', attempt: link },
    })
    const effects = this.frame({ ...welcome, state }, link)
    expect(typesOf(effects)).toContain('link-up')
    return effects
  }

  step(input: SessionInput<OutgoingMessage>): Effect[] {
    return this.session.step(input, this.now)
  }

  send(bytes: number, priority: 'control' | 'bulk' = 'bulk'): OutgoingMessage {
    const sent = message(bytes, priority)
    this.step({ type: 'send', message: sent })
    return sent
  }

  frame(frame: ReceivedFrame, link = this.link): Effect[] {
    return this.step({ type: 'frame', link, frame })
  }

  /** Delivers the peer's `state`, which also acknowledges everything written to `link`. */
  acknowledge(state: SessionState, link = this.link): Effect[] {
    return this.frame({ type: 'state', state, linkBytes: this.sentBytes.get(link) ?? 0 }, link)
  }

  cut(link = this.link): Effect[] {
    return this.step({ type: 'disconnected', link, why: 'cut' })
  }

  next(canTake: (link: number) => boolean = () => true): LinkFrame<OutgoingMessage> | undefined {
    const next = this.session.poll(this.now, canTake)
    if (next?.frame.type === 'data') {
      const bytes = next.frame.parts.reduce((sum, part) => sum + part.byteLength, 0)
      this.sentBytes.set(next.link, (this.sentBytes.get(next.link) ?? 0) + bytes)
    }
    return next
  }

  /** Returns all frames that are ready for the links that `canTake` allows. */
  all(canTake?: (link: number) => boolean): LinkFrame<OutgoingMessage>[] {
    const all: LinkFrame<OutgoingMessage>[] = []
    for (let next = this.next(canTake); next !== undefined; next = this.next(canTake)) {
      all.push(next)
    }
    return all
  }

  frames(): SessionFrame[] {
    return this.all().map(({ frame }) => frame)
  }

  poll(): string[] {
    return typesOf(this.frames())
  }

  /** Returns each fragment that is ready, as `link sequence/offset`. */
  fragments(canTake?: (link: number) => boolean): string[] {
    return this.all(canTake).flatMap(({ link, frame }) =>
      frame.type === 'data' ? `${link} ${frame.sequence}/${frame.offset}` : [],
    )
  }

  tickAt(now: number): Effect[] {
    this.now = now
    return this.step({ type: 'tick' })
  }
}
