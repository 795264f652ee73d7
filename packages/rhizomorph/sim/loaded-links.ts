import type { World } from '@mycelium/simulator'
import type { Strategy } from '../src/core/link-scheduler.ts'
import { Session } from '../src/core/session.ts'
import type { SessionConfig } from '../src/core/session-config.ts'
import type { OutgoingMessage, SessionEffect } from '../src/core/session-types.ts'
import { BusyEnd } from './busy-end.ts'
import { PacedStream, type PacedStreamInit } from './paced-stream.ts'

const FRAGMENT_BYTES = 64
const MESSAGE_BYTES: number = 4 * FRAGMENT_BYTES
/** The default configuration, with sizes scaled down by 1024. */
const CONFIG: Omit<SessionConfig, 'role' | 'strategy'> = {
  messageBytesMax: MESSAGE_BYTES,
  bufferBytesMax: 64 * 1024,
  keepAliveMs: 1_000,
  silenceMs: 5_000,
  graceMs: 30_000,
  connectMs: 5_000,
  backoffMs: 10,
  backoffMsMax: 1_000,
  retryMs: 5_000,
  fragmentBytes: FRAGMENT_BYTES,
}

export interface LoadedLinksInit {
  readonly links: readonly PacedStreamInit[]
  readonly strategy: Strategy
  /** Returns the extra time that a turn of `end` takes. */
  readonly pauseMs: (end: 'sender' | 'receiver') => number
  readonly effect?: (effect: SessionEffect<OutgoingMessage>) => void
}

/** A sender that saturates links of known speed, and its receiver. */
export class LoadedLinks {
  readonly #world: World
  readonly #init: LoadedLinksInit
  readonly sender: BusyEnd
  readonly receiver: BusyEnd
  /** The forward and return streams of each link. */
  readonly streams: (readonly PacedStream[])[] = []

  constructor(world: World, init: LoadedLinksInit) {
    this.#world = world
    this.#init = init
    this.sender = this.#makeEnd('sender')
    this.receiver = this.#makeEnd('receiver')
    this.sender.perform(
      this.sender.session.start(
        0,
        init.links.map(() => ({})),
      ),
    )
    const parts = [new Uint8Array(MESSAGE_BYTES)]
    this.sender.sendAlways(() => ({ priority: 'bulk', bytes: MESSAGE_BYTES, parts }))
  }

  #makeEnd(name: 'sender' | 'receiver'): BusyEnd {
    const { strategy, pauseMs } = this.#init
    const role = name === 'sender' ? 'opener' : 'acceptor'
    const deps = {
      random: this.#world.random.fork(name),
      allocate: (bytes: number): Uint8Array => new Uint8Array(bytes),
    }
    return new BusyEnd(this.#world, {
      session: new Session<OutgoingMessage>(deps, { ...CONFIG, role, strategy }),
      pauseMs: () => pauseMs(name),
      effect: (effect) => {
        this.#init.effect?.(effect)
        if (effect.type === 'connect') this.#connect(effect.link, effect.path)
      },
    })
  }

  /** Connects each path only once. Later attempts never complete. */
  #connect(link: number, path: number): void {
    const init = this.#init.links[path]
    if (init === undefined || this.streams[path] !== undefined) return
    const [there, back] = [new PacedStream(this.#world, init), new PacedStream(this.#world, init)]
    this.streams[path] = [there, back]
    const { clock } = this.#world
    clock.schedule(clock.now(), () => {
      this.sender.attach(link, there, this.receiver)
      this.receiver.attach(link, back, this.sender)
      this.sender.step({ type: 'connected', link })
    })
  }
}
