import {
  hasPasst,
  openPasst,
  type PasstWay,
  type Segment,
  type EgressInit,
  withEgress,
} from '@mycelium/gateway'
import type { Clock, Logger } from '@mycelium/interface'

/** Between two checks for a missing passt, each of which tries to start a process. */
const POLL_INTERVAL_MS = 2_000

type Deps = { readonly clock: Clock; readonly logger: Logger }
type Init = EgressInit & { readonly mac: string }

/** A TAP interface whose guests reach the Internet through passt, as soon as that is installed. */
export class OptionalPasst implements Segment {
  readonly #deps: Deps
  readonly #init: Init
  #segment: Segment
  #passt: PasstWay | undefined
  #listeners: Parameters<Segment['receive']> | undefined
  #pollAt = -Infinity

  /** Takes ownership of `tap`. */
  constructor(deps: Deps, tap: Segment, init: Init) {
    this.#deps = deps
    this.#init = init
    this.#segment = tap
    this.poll()
  }

  /** Undefined until {@link poll} has found the program. */
  get passt(): PasstWay | undefined {
    return this.#passt
  }

  /** Starts to use passt if it was installed since the last check. */
  poll(): void {
    const now = this.#deps.clock.now()
    if (this.#passt !== undefined || now < this.#pollAt) return
    this.#pollAt = now + POLL_INTERVAL_MS
    if (!hasPasst()) return
    const { address, mac } = this.#init
    this.#passt = openPasst(this.#deps, { address, mac })
    this.#segment = withEgress(this.#segment, this.#passt, this.#init)
    if (this.#listeners) this.#passt.receive(...this.#listeners)
  }

  send(frames: Uint8Array): void {
    this.#segment.send(frames)
  }

  receive(...listeners: Parameters<Segment['receive']>): void {
    this.#listeners = listeners
    this.#segment.receive(...listeners)
  }

  close(): void {
    this.#segment.close()
  }
}
