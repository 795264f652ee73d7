import assert from 'node:assert/strict'
import type { World } from '@mycelium/simulator'
import {
  type ChannelDecoder,
  encodeFrame,
  encodeHello,
  type WireFrame,
} from '../src/channel-wire.ts'
import type { Session } from '../src/core/session.ts'
import type { LinkFrame, SessionEffect, SessionInput } from '../src/core/session-types.ts'
import { FrameError } from '../src/errors.ts'
import type { SimMessage, SimStream } from './sim-stream.ts'

const INTRODUCTION = { sessionId: new Uint8Array(16), from: 'o', to: 'a', purpose: 'sim' }

/** What happens to the bytes of one connection on their way, in both directions. */
export interface SimPath {
  /** May corrupt a frame header, in a way that the receiver must reject. */
  damage(head: Uint8Array): void
  isDamaged: boolean
}

/** One end's view of a connection. */
export interface SimLink {
  readonly out: SimStream
  readonly decoder: ChannelDecoder
  readonly path: SimPath
  /** Notifies the other side of the close, after a delay. */
  readonly hangUp: () => void
}

/**
 * Drives a session: it holds the links by number, executes effects in order, and runs one timer.
 */
export class SimEnd {
  readonly name: string
  readonly session: Session<SimMessage>
  readonly #world: World
  readonly #links = new Map<number, SimLink>()
  readonly #onEffect: (effect: SessionEffect<SimMessage>) => void
  readonly #onFree: (message: SimMessage) => void
  #cancelTimer: () => void = () => {}
  /** For each fragment: its last link, its resends since the last loss, and the loss count then. */
  readonly #went = new Map<string, { readonly link: number; again: number; losses: number }>()
  /** The number of link losses and stalls so far. */
  #losses = 0
  /** How often each link stalled, and how many bytes it had sent by then. */
  readonly #stood = new Map<number, { readonly stalls: number; readonly sentBytes: number }>()
  isAlive = true

  constructor(
    world: World,
    name: string,
    session: Session<SimMessage>,
    on: {
      readonly effect: (effect: SessionEffect<SimMessage>) => void
      /** Called when nothing reads the message's memory any more. */
      readonly free: (message: SimMessage) => void
    },
  ) {
    this.#world = world
    this.name = name
    this.session = session
    this.#onEffect = on.effect
    this.#onFree = on.free
  }

  step(input: SessionInput<SimMessage>): void {
    if (!this.isAlive) return
    const effects = this.session.step(input, this.#world.clock.now())
    if (input.type === 'tick') this.#watchStalls()
    this.execute(effects)
  }

  execute(effects: readonly SessionEffect<SimMessage>[]): void {
    for (const effect of effects) {
      this.#world.trace.add(`${this.#world.clock.now()} ${this.name} ${effect.type}`)
      if (effect.type === 'disconnect') this.#checkBlame(effect)
      if (effect.type === 'disconnect') this.drop(effect.link)
      if (effect.type === 'link-down') this.#losses++
      if (effect.type === 'over') this.#letGo()
      this.#onEffect(effect)
      if (effect.type === 'released') this.#free(effect.message)
      if (effect.type === 'over') for (const message of effect.unreleased) this.#free(message)
    }
    this.pump()
    this.#arm()
  }

  /** Checks that only a link that corrupted a frame is blamed for a protocol violation. */
  #checkBlame({ link, why }: SessionEffect<SimMessage> & { readonly type: 'disconnect' }): void {
    if (!/broke the protocol/.test(why)) return
    assert.ok(this.#links.get(link)?.path.isDamaged, `${this.name}: ${why}`)
    this.#world.coverage.hit('damage refused by the session')
  }

  #free(message: SimMessage): void {
    message.isFree = true
    if (message.holds === 0) this.#onFree(message)
  }

  attach(number: number, link: SimLink): void {
    this.#links.set(number, link)
  }

  drop(number: number): void {
    const link = this.#links.get(number)
    this.#links.delete(number)
    link?.out.close()
    link?.hangUp()
  }

  has(number: number): boolean {
    return this.#links.has(number)
  }

  /** Handles bytes that arrived on a link. */
  read(number: number, bytes: Uint8Array): void {
    const link = this.#links.get(number)
    if (link === undefined || !this.isAlive) return
    this.decode(number, link.decoder, bytes, (frame: WireFrame) => {
      if (frame.type === 'hello') throw new Error('a second hello')
      this.step({ type: 'frame', link: number, frame })
    })
  }

  /** Decodes bytes, and drops the link if they are malformed. */
  decode(
    number: number,
    decoder: ChannelDecoder,
    bytes: Uint8Array,
    onFrame: (frame: WireFrame) => void,
  ): void {
    try {
      decoder.push(bytes, onFrame)
    } catch (error) {
      const link = this.#links.get(number)
      if (!(error instanceof FrameError) || link === undefined) throw error
      assert.ok(link.path.isDamaged, `${this.name}: ${error.message}`)
      this.#world.coverage.hit('damage refused by the decoder')
      this.drop(number)
      this.step({ type: 'disconnected', link: number, why: error.message })
    }
  }

  /** Handles a link that the other side closed, or whose cut was noticed. */
  gone(number: number): void {
    if (!this.isAlive || !this.#links.has(number)) return
    this.#links.get(number)?.out.close()
    this.#links.delete(number)
    this.step({ type: 'disconnected', link: number, why: 'cut' })
  }

  pump(): void {
    const { session } = this
    const canTake = (number: number): boolean => this.#links.get(number)?.out.takesMore === true
    for (;;) {
      const { resentBytes } = session.counts
      const next = session.poll(this.#world.clock.now(), canTake)
      if (next === undefined) return
      this.#watchFragment(next, session.counts.resentBytes > resentBytes)
      this.#write(next)
    }
  }

  #write({ link: number, frame, message }: LinkFrame<SimMessage>): void {
    const bytes = frame.type === 'hello' ? [encodeHello(frame, INTRODUCTION)] : encodeFrame(frame)
    const link = this.#links.get(number)
    const isGreeting = frame.type === 'hello' || frame.type === 'welcome'
    if (!isGreeting && bytes[0] !== undefined) link?.path.damage(bytes[0])
    if (message !== undefined) message.holds++
    link?.out.write(bytes, () => {
      if (message === undefined) return
      message.holds--
      if (message.holds === 0 && message.isFree) this.#onFree(message)
    })
  }

  #watchFragment({ link, frame }: LinkFrame<SimMessage>, isAgain: boolean): void {
    if (frame.type !== 'data') return
    const key = `${frame.priority} ${frame.sequence}/${frame.offset}`
    const before = this.#went.get(key)
    const losses = this.#losses
    const again = isAgain && before?.losses === losses ? before.again + 1 : 0
    assert.ok(again <= 1, `${this.name}: ${key} goes again and again`)
    this.#went.set(key, { link, again, losses })
    if (before === undefined || before.link === link || !this.#links.has(before.link)) return
    const { coverage } = this.#world
    if (!isAgain) coverage.hit('went over two links at once')
    else if (this.#stood.has(before.link)) coverage.hit('moved from a link that stands still')
    else coverage.hit('late, went over another link too')
  }

  #watchStalls(): void {
    const { coverage } = this.#world
    for (const { link, stalls, sentBytes } of this.session.links()) {
      const before = this.#stood.get(link)
      if (stalls > (before?.stalls ?? 0)) {
        coverage.hit('a link stood still')
        this.#losses++
        this.#stood.set(link, { stalls, sentBytes })
      } else if (before !== undefined && sentBytes > before.sentBytes) {
        coverage.hit('a link moved again')
        this.#stood.set(link, { stalls, sentBytes: Infinity })
      }
    }
  }

  crash(): void {
    this.isAlive = false
    this.#cancelTimer()
    for (const number of [...this.#links.keys()]) this.drop(number)
  }

  #letGo(): void {
    const last = new Set<number>()
    const { clock } = this.#world
    for (;;) {
      const next = this.session.poll(clock.now(), () => true)
      if (next === undefined || next.frame.type === 'hello') break
      last.add(next.link)
      this.#links.get(next.link)?.out.write(encodeFrame(next.frame))
    }
    for (const number of [...this.#links.keys()]) {
      if (!last.has(number)) this.drop(number)
      else clock.schedule(clock.now() + 50, () => this.drop(number))
    }
  }

  #arm(): void {
    this.#cancelTimer()
    const at = this.session.nextDeadline()
    if (at === undefined || !this.isAlive) return
    this.#cancelTimer = this.#world.clock.schedule(at, () => this.step({ type: 'tick' }))
  }
}
