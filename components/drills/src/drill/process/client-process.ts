import { Child, ownProgram } from '../../demo/child.ts'
import type { Formation } from '../formation.ts'
import { DrillFailedError } from '../until.ts'
import type { CounterEvent, CounterProgress } from './counter-client.ts'
import { COUNTER_ADDRESS, type CounterNetwork } from './counter-network.ts'

/** A handle on the counter's client, which runs in its own process on the entry node's machine. */
export class ClientProcess implements AsyncDisposable {
  readonly #formation: Formation
  readonly #child: Child<object, CounterEvent>
  readonly #events: CounterEvent[] = []

  constructor({ formation, entryPrefix }: CounterNetwork) {
    const { host, port } = COUNTER_ADDRESS
    this.#formation = formation
    this.#child = new Child(
      ['counter-client', '--host', host, '--port', `${port}`],
      (event) => this.#events.push(event),
      { ...ownProgram(), prefix: entryPrefix },
    )
  }

  /** Returns the progress at the next response. Rejects if one was wrong, or none comes. */
  async report(): Promise<CounterProgress> {
    this.#child.tell({})
    return await this.#next('report', 'the next response')
  }

  /** Waits for the end of the connection, and returns how far the client has come. */
  async ended(): Promise<CounterProgress> {
    return await this.#next('ended', 'the end of the connection')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child.stop()
  }

  async #next(type: CounterEvent['type'], what: string): Promise<CounterProgress> {
    await this.#formation.wait(
      async () =>
        this.#events.length > 0 ? undefined : this.#child.complaint || 'the client waits',
      what,
    )
    const event = this.#events.shift()!
    if (event.type !== type && 'problem' in event) throw new DrillFailedError(event.problem)
    return event
  }
}
