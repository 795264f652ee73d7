import type { MuxEffect, MuxFrame, MuxInput, MuxRole } from '../../src/core/mux-types.ts'
import { StreamMux } from '../../src/core/stream-mux.ts'

export const DATA_BYTES = 5_000
export const PRIORITIES = ['control', 'bulk'] as const

/** Both ends of a multiplexed channel, and the frames in flight between them. */
export class MuxPair {
  readonly ends: Readonly<Record<MuxRole, StreamMux>>
  readonly wires: Readonly<Record<MuxRole, Record<'control' | 'bulk', MuxFrame[]>>> = {
    opener: { control: [], bulk: [] },
    acceptor: { control: [], bulk: [] },
  }
  /** Called with each effect, and the end that produced it. */
  onEffect: (at: MuxRole, effect: MuxEffect) => void = () => {}
  /** Called with each frame that an end puts on the wire. */
  onSent: (from: MuxRole, frame: MuxFrame) => void = () => {}
  /** Called when all data written to a stream has been sent. */
  onDrained: (at: MuxRole, id: number) => void = () => {}

  constructor(streamsMax = 4) {
    const make = (role: MuxRole): StreamMux =>
      new StreamMux({ role, streamsMax, dataBytesMax: DATA_BYTES })
    this.ends = { opener: make('opener'), acceptor: make('acceptor') }
  }

  step(at: MuxRole, input: MuxInput): void {
    for (const effect of this.ends[at].step(input)) this.onEffect(at, effect)
  }

  /** Puts one frame from an end on the wire. */
  send(from: MuxRole, priority: 'control' | 'bulk'): boolean {
    const send = this.ends[from].next(priority)
    if (send === undefined) return false
    this.wires[from][priority].push(send.frame)
    this.onSent(from, send.frame)
    if (send.isDrained) this.onDrained(from, send.frame.id)
    return true
  }

  /** Delivers the next frame that an end has sent. */
  deliver(from: MuxRole, priority: 'control' | 'bulk'): boolean {
    const frame = this.wires[from][priority].shift()
    if (frame === undefined) return false
    this.step(from === 'opener' ? 'acceptor' : 'opener', { type: 'frame', frame })
    return true
  }

  /** Sends and delivers frames until none are left. */
  settle(): void {
    let isMoving = true
    while (isMoving) {
      isMoving = false
      for (const from of ['opener', 'acceptor'] as const) {
        for (const priority of PRIORITIES) {
          while (this.send(from, priority)) isMoving = true
          while (this.deliver(from, priority)) isMoving = true
        }
      }
    }
  }
}
