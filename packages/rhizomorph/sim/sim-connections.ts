import assert from 'node:assert/strict'
import type { World } from '@mycelium/simulator'
import { ChannelDecoder, encodeRefusal, type WireFrame } from '../src/channel-wire.ts'
import { FREEZE_MS_MAX, PATHS_MAX, TIMES } from './sim-config.ts'
import type { SimEnd, SimLink, SimPath } from './sim-end.ts'
import { SimStream } from './sim-stream.ts'
import type { SimUser } from './sim-user.ts'

/** The percentage of frames that a corrupting path corrupts. */
const DAMAGED_PERCENT = 2

/** The maximum delay. Connecting and the handshake fit in `connectMs`, so every path can work. */
const DELAY_MS_MAX = 60

/** The behaviour of one path while faults are enabled. */
interface Nature {
  readonly delayMs: number
  /** The pause between two chunks. */
  readonly pauseMs: number
  /** The number of chunks per thousand that freeze the stream. */
  readonly freezes: number
  readonly damages: boolean
}

/** A connection, which the opener knows by `attempt` and the acceptor by `number`. */
interface Connection {
  readonly attempt: number
  readonly number: number
  readonly streams: readonly SimStream[]
}

/** Creates the opener's connections and passes them to the acceptor, as a listener would. */
export class SimConnections {
  readonly #world: World
  readonly #opener: SimUser
  readonly #acceptor: SimUser
  readonly #makeAcceptor: () => SimEnd
  readonly #openingPaths: number
  readonly #natures: readonly Nature[]
  readonly #connections: Connection[] = []
  /** The newest attempt that the acceptor has seen on each path. */
  readonly #newest = new Map<number, number>()
  #faults = true
  #count = 0

  constructor(
    world: World,
    opener: SimUser,
    acceptor: SimUser,
    makeAcceptor: () => SimEnd,
    openingPaths: number,
  ) {
    this.#world = world
    this.#openingPaths = openingPaths
    const { random } = world
    const oneIn = (count: number): boolean => random.below(count) === 0
    this.#natures = Array.from({ length: PATHS_MAX }, () => ({
      delayMs: oneIn(3) ? random.below(DELAY_MS_MAX) : 0,
      pauseMs: oneIn(3) ? random.below(60) : 0,
      freezes: oneIn(3) ? random.below(60) : 0,
      damages: oneIn(8),
    }))
    this.#opener = opener
    this.#acceptor = acceptor
    this.#makeAcceptor = makeAcceptor
  }

  stopFaults(): void {
    this.#faults = false
    for (const { streams } of this.#connections) for (const stream of streams) stream.heal()
  }

  /** True if both ends share a link that works in both directions. */
  get areGood(): boolean {
    const near = linksOf(this.#opener)
    const far = linksOf(this.#acceptor)
    return this.#connections.some(({ attempt, number, streams }) => {
      return near.has(attempt) && far.has(number) && !streams.some(({ isCut }) => isCut)
    })
  }

  connect(attempt: number, path: number): void {
    const { clock, random, coverage } = this.#world
    const chance = (percent: number): boolean => this.#faults && random.below(100) < percent
    // First attempts rarely fail, because a session that never opens tests little.
    if (chance(attempt <= this.#openingPaths ? 2 : 20)) {
      coverage.hit('connect failed')
      clock.schedule(clock.now() + random.below(50), () => {
        const why = 'refused'
        this.#opener.end?.step({ type: 'disconnected', link: attempt, why })
      })
      return
    }
    const delayMs = chance(10) ? random.below(400) : random.below(20)
    if (delayMs > TIMES.connectMs) coverage.hit('connect too late')
    clock.schedule(clock.now() + delayMs, () => this.#connected(attempt, path))
  }

  #connected(attempt: number, path: number): void {
    const { random } = this.#world
    const near = this.#opener.end
    if (near === undefined || !near.isAlive) return
    const number = 1_000 + ++this.#count
    const far: { end: SimEnd | undefined; decoder: ChannelDecoder } = {
      end: undefined,
      decoder: new ChannelDecoder(),
    }
    const endless = Number.MAX_SAFE_INTEGER
    const life = (): number => {
      if (!this.#faults) return endless
      if (attempt <= this.#openingPaths) return 300 + random.below(8_000)
      return random.below(6) === 0 ? 1 + random.below(120) : 1 + random.below(8_000)
    }
    // Some connections are slow, so that their hello may arrive after that of a newer one.
    const isLate = this.#faults && attempt > this.#openingPaths && random.below(8) === 0
    const nature = this.#natures[path]
    const delayMs = (isLate ? random.below(400) : 0) + (nature?.delayMs ?? 0)
    const pauseMs = (): number => this.#pauseMs(nature)
    const way = this.#way(nature)
    const toOpener = new SimStream(this.#world, {
      bytesLeft: life(),
      delayMs,
      pauseMs,
      arrive: (bytes) => near.read(attempt, bytes),
      writable: () => far.end?.pump(),
    })
    const toAcceptor = new SimStream(this.#world, {
      bytesLeft: life(),
      delayMs,
      pauseMs,
      arrive: (bytes) => {
        if (far.end !== undefined) return far.end.read(number, bytes)
        const link = { out: toOpener, decoder: far.decoder, path: way }
        const onFrame = (frame: WireFrame): void => {
          // The frames after a hello belong to the session, even those in the same chunk.
          if (far.end === undefined) far.end = this.#greet(frame, number, link)
          else if (frame.type !== 'hello') far.end.step({ type: 'frame', link: number, frame })
        }
        const known = this.#acceptor.end
        if (known === undefined) far.decoder.push(bytes, onFrame)
        else known.decode(number, far.decoder, bytes, onFrame)
      },
      writable: () => near.pump(),
    })
    this.#connections.push({ attempt, number, streams: [toOpener, toAcceptor] })
    this.#wireCuts(attempt, number, near, far, toAcceptor, toOpener)
    near.attach(attempt, {
      out: toAcceptor,
      decoder: new ChannelDecoder(),
      path: way,
      hangUp: () => this.#later(() => far.end?.gone(number)),
    })
    near.step({ type: 'connected', link: attempt })
  }

  #pauseMs(nature: Nature | undefined): number {
    const { random, coverage } = this.#world
    if (!this.#faults || nature === undefined) return 0
    if (random.below(1_000) >= nature.freezes) return nature.pauseMs
    coverage.hit('froze')
    return 100 + random.below(FREEZE_MS_MAX - 100)
  }

  /** Creates a path that may corrupt frames, as a relay could, but only in detectable ways. */
  #way(nature: Nature | undefined): SimPath {
    const { random, coverage } = this.#world
    const way: SimPath = {
      isDamaged: false,
      damage: (head) => {
        if (!this.#faults || nature?.damages !== true) return
        if (random.below(100) >= DAMAGED_PERCENT) return
        way.isDamaged = true
        coverage.hit('damaged')
        damage(head, random.below(2) === 0)
      },
    }
    return way
  }

  /** Makes both sides, one or neither notice a cut. If neither does, only silence reveals it. */
  #wireCuts(
    attempt: number,
    number: number,
    near: SimEnd,
    far: { end: SimEnd | undefined },
    ...streams: SimStream[]
  ): void {
    const { random, coverage } = this.#world
    for (const stream of streams) {
      stream.onCut = () => {
        const noticed = random.below(4)
        coverage.hit(['cut unnoticed', 'cut seen here', 'cut seen there', 'cut'][noticed] ?? '')
        const others = streams.filter((other) => other !== stream)
        if (noticed === 0 && !others.some(({ isCut }) => isCut)) coverage.hit('one way silent')
        if ((noticed & 1) !== 0) this.#later(() => near.gone(attempt))
        if ((noticed & 2) !== 0) this.#later(() => far.end?.gone(number))
      }
    }
  }

  /** Breaks all connections at once, and both ends notice. */
  breakAll(): void {
    for (let number = 1; number <= this.#count; number++) this.#acceptor.end?.gone(1_000 + number)
    for (const attempt of this.#newest.values()) this.#opener.end?.gone(attempt)
  }

  #later(action: () => void): void {
    const { clock, random } = this.#world
    clock.schedule(clock.now() + 1 + random.below(40), action)
  }

  #greet(frame: WireFrame, number: number, link: Omit<SimLink, 'hangUp'>): SimEnd | undefined {
    assert.equal(frame.type, 'hello')
    if (frame.type !== 'hello') return undefined
    const known = this.#acceptor.end
    if (known === undefined ? !frame.fresh : !known.isAlive || this.#acceptor.over !== undefined) {
      link.out.write([encodeRefusal('unknown-session')])
      return undefined
    }
    const end = known ?? this.#makeAcceptor()
    this.#acceptor.end = end
    const hangUp = (): void => this.#later(() => this.#opener.end?.gone(frame.attempt))
    end.attach(number, { ...link, hangUp })
    const { path, attempt, state } = frame
    end.step({ type: 'attached', link: number, path, attempt, state })
    const newest = this.#newest.get(path) ?? 0
    assert.equal(end.has(number), attempt > newest, `attempt ${attempt} after ${newest}`)
    this.#newest.set(path, Math.max(attempt, newest))
    this.#acceptor.sendAll()
    return end
  }
}

function linksOf({ end }: SimUser): ReadonlySet<number> {
  return new Set(end?.session.links().map(({ link }) => link))
}

const TYPE_DATA = 4
const TYPE_STATE = 5

/** Corrupts a frame header so that the receiver's decoder or session must reject it. */
function damage(head: Uint8Array, forSession: boolean): void {
  const flip = (at: number, bits: number): void => {
    head[at] = (head[at] ?? 0) ^ bits
  }
  // For the session, misalign a fragment or acknowledge more bytes than were sent. For the decoder,
  // set a reserved bit.
  if (forSession && head[0] === TYPE_DATA) flip(8 + 8, 1)
  else if (forSession && head[0] === TYPE_STATE) flip(8 + 5, 1)
  else flip(3, 0x80)
}
