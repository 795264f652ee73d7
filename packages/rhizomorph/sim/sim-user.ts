import assert from 'node:assert/strict'
import type { BulkPriority } from '@mycelium/interface'
import type { World } from '@mycelium/simulator'
import { windowBytes } from '../src/core/session-lanes.ts'
import type { SessionEffect } from '../src/core/session-types.ts'
import { HEALED_MS, LIMITS, MESSAGES_PER_CLASS, PRIORITIES, SENDING_END_MS } from './sim-config.ts'
import type { SimEnd } from './sim-end.ts'
import { contentOf, type SimMessage } from './sim-stream.ts'

/** The application at one end, which sends, consumes slowly, and checks what it receives. */
export class SimUser {
  readonly #world: World
  readonly name: string
  readonly sent: Record<BulkPriority, SimMessage[]> = { control: [], bulk: [] }
  readonly got: Record<BulkPriority, number> = { control: 0, bulk: 0 }
  readonly unread: Record<BulkPriority, number> = { control: 0, bulk: 0 }
  readonly #outbox: SimMessage[] = []
  end: SimEnd | undefined
  peer: SimUser | undefined
  /** The memory of messages that are partly received or not yet consumed. */
  #heldBytes = 0
  #acceptedCount = 0
  #ended = false
  #isSuspended = false
  linksUp = 0
  over: (SessionEffect<SimMessage> & { type: 'over' })['end'] | undefined
  peerEnded = false

  constructor(world: World, userName: string) {
    this.#world = world
    this.name = userName
  }

  begin(): void {
    const { clock, random } = this.#world
    for (const priority of PRIORITIES) {
      const bytesMax = Math.min(
        LIMITS.messageBytesMax,
        windowBytes(priority, LIMITS.bufferBytesMax),
      )
      for (let number = 0; number < MESSAGES_PER_CLASS; number++) {
        const bytes = 1 + random.below(random.below(4) === 0 ? bytesMax : 60)
        const whole = contentOf(priority, number, bytes)
        const middle = random.below(bytes)
        const parts = [whole.subarray(0, middle), whole.subarray(middle)]
        const message: SimMessage = {
          priority,
          number,
          bytes,
          parts,
          accepted: false,
          releasedCount: 0,
          rejectedCount: 0,
          holds: 0,
          isFree: false,
        }
        this.sent[priority].push(message)
      }
      const times = Array.from({ length: MESSAGES_PER_CLASS }, () => random.below(SENDING_END_MS))
      times.sort((a, b) => a - b)
      times.forEach((at, number) => {
        const message = this.sent[priority][number]
        clock.schedule(at, () => {
          if (message !== undefined) this.#outbox.push(message)
          this.sendAll()
        })
      })
    }
  }

  /** Sends the queued messages. They wait until there is a session. */
  sendAll(): void {
    if (this.end === undefined) return
    for (const message of this.#outbox.splice(0)) this.end.step({ type: 'send', message })
  }

  on(effect: SessionEffect<SimMessage>): void {
    const { clock, coverage } = this.#world
    switch (effect.type) {
      case 'accepted':
        assert.equal(effect.message.accepted, false, 'accepted twice')
        effect.message.accepted = true
        if (++this.#acceptedCount === 2 * MESSAGES_PER_CLASS) this.#endSoon()
        break
      case 'rejected':
        effect.message.rejectedCount++
        break
      case 'released':
        if (effect.message.holds > 0) coverage.hit('acknowledged while a copy is still written')
        break
      case 'deliver':
        this.#take(effect.priority, effect.bytes)
        break
      case 'peer-ended':
        assert.equal(this.peerEnded, false, 'ended twice')
        this.peerEnded = true
        break
      case 'over':
        assert.equal(this.over, undefined, 'over twice')
        this.over = effect.end
        coverage.hit(`over by ${effect.end.by}`)
        break
      case 'suspended':
      case 'resumed':
        coverage.hit(effect.type)
        assert.equal(this.#isSuspended, effect.type === 'resumed')
        assert.equal(this.linksUp > 0, effect.type === 'resumed', `${effect.type} too early`)
        this.#isSuspended = effect.type === 'suspended'
        break
      case 'disconnect':
        if (clock.now() > HEALED_MS) assert.doesNotMatch(effect.why, /silent|stalled/)
        coverage.hit(`disconnect: ${effect.why.replace(/: it .*/, '').replaceAll(/\d+/g, 'N')}`)
        break
      case 'link-up':
        this.linksUp++
        if (this.linksUp > 1) coverage.hit('several links at once')
        break
      case 'link-down':
        this.linksUp--
        if (this.linksUp > 0) coverage.hit('a link lost beside others')
        break
      case 'connect':
      case 'opened':
        break
    }
  }

  /** On some seeds, finishes sending while the network is still faulty. */
  #endSoon(): void {
    const { clock, random } = this.#world
    if (random.below(2) === 0) return
    clock.schedule(clock.now() + random.below(100), () => this.finishSending())
  }

  finishSending(): void {
    if (this.#ended) return // The session itself must repeat a lost `end`.
    this.#ended = true
    this.end?.step({ type: 'end' })
  }

  /** Takes back a message's memory, and overwrites it at once. */
  release(message: SimMessage): void {
    assert.equal(message.accepted, true, 'released before it was accepted')
    assert.equal(++message.releasedCount, 1, 'released twice')
    for (const part of message.parts) part.fill(0xee)
    if (this.over !== undefined) return
    const delivered = this.peer?.got[message.priority] ?? 0
    assert.ok(message.number < delivered, 'released before it was delivered')
  }

  /** Allocates memory for an incoming message, prefilled so that missing bytes show. */
  allocate(bytes: number): Uint8Array {
    this.#heldBytes += bytes
    assert.ok(this.#heldBytes <= LIMITS.bufferBytesMax, `holds ${this.#heldBytes} bytes`)
    return new Uint8Array(bytes).fill(0xaa)
  }

  #take(priority: BulkPriority, bytes: Uint8Array): void {
    const { clock, random, trace } = this.#world
    const number = this.got[priority]++
    const expected = this.peer?.sent[priority][number]
    assert.ok(expected?.accepted, `${priority} ${number} was never accepted`)
    assert.deepEqual(bytes, contentOf(priority, number, expected.bytes), `${priority} ${number}`)
    assert.equal(this.peerEnded, false, 'a message after the end')
    trace.add(`${clock.now()} ${this.name} got ${priority} ${number}`)
    this.unread[priority] += bytes.byteLength
    assert.ok(this.unread[priority] <= windowBytes(priority, LIMITS.bufferBytesMax), 'unread bound')
    clock.schedule(clock.now() + random.below(60), () => {
      this.unread[priority] -= bytes.byteLength
      this.#heldBytes -= bytes.byteLength
      this.end?.step({ type: 'consumed', priority, bytes: bytes.byteLength })
    })
  }
}
