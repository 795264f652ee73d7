/** A client of the sample counter. It is the only one, so each count must follow the last. */
import { connect } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'
import type { WriterInit } from '../key-writer.ts'

/** The delay between a response and the next request. It leaves CPU time for restarts. */
const REQUEST_PAUSE_MS = 10

export interface CounterProgress {
  /** The counts in the connection's first and latest response, or 0 before the first. */
  readonly first: number
  readonly count: number
  /** The longest wait for one response since the previous report. */
  readonly waitMs: number
}

export type CounterEvent = CounterProgress &
  (
    | { readonly type: 'report' }
    /** The connection has ended, or a response was wrong. No event follows. */
    | { readonly type: 'ended' | 'wrong'; readonly problem: string }
  )

export class CounterClient {
  readonly #tell: (event: CounterEvent) => void
  readonly #progress = { first: 0, count: 0, waitMs: 0 }
  #isReportDue = false

  constructor(tell: (event: CounterEvent) => void) {
    this.#tell = tell
  }

  /** Asks for a report at the next response, so that it includes a stall that has begun. */
  report(): void {
    this.#isReportDue = true
  }

  /** Sends one request at a time over one connection, until it has told the last event. */
  async run({ host, port }: WriterInit, signal: AbortSignal): Promise<void> {
    const progress = this.#progress
    // The loop over the lines gets the socket's errors.
    const socket = connect({ host, port, noDelay: true, signal }).on('error', () => {})
    const request = (): number => {
      socket.write('\n')
      return performance.now()
    }
    try {
      let sentAt = request()
      for await (const line of createInterface({ input: socket })) {
        progress.waitMs = Math.max(progress.waitMs, Math.round(performance.now() - sentAt))
        const count = Number(/^count ([1-9]\d*)$/.exec(line)?.[1])
        if (Number.isNaN(count) || (progress.count > 0 && count !== progress.count + 1)) {
          const problem = `"${line}" came after the count ${progress.count}`
          return this.#tell({ ...progress, type: 'wrong', problem })
        }
        this.#accept(count)
        await setTimeout(REQUEST_PAUSE_MS)
        sentAt = request()
      }
      this.#tell({ ...progress, type: 'ended', problem: 'the connection was closed' })
    } catch (error) {
      this.#tell({ ...progress, type: 'ended', problem: `the connection broke: ${String(error)}` })
    } finally {
      socket.destroy()
    }
  }

  #accept(count: number): void {
    this.#progress.first ||= count
    this.#progress.count = count
    if (!this.#isReportDue) return
    this.#isReportDue = false
    this.#tell({ ...this.#progress, type: 'report' })
    this.#progress.waitMs = 0
  }
}
