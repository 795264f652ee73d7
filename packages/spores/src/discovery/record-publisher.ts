/** Keeps a node's service records in the registry equal to the instances that it runs. */
import type { Clock, Logger, UnixMs } from '@mycelium/interface'
import { Serial } from '@mycelium/interface/serial'
import { pause } from '@mycelium/interface/system'
import type { InstanceEntry } from '../core/discovery/entry.ts'
import type { KnownService, Registry } from './registry.ts'

export type OwnRecord = Omit<KnownService, 'node' | 'at'>

/** Returns the registry's record of an instance. `version` is that of its software. */
export function ownRecordOf({ health, ...instance }: InstanceEntry, version: string): OwnRecord {
  return { ...instance, version, ...(health !== 'unchecked' && { health }) }
}

export interface RecordPublisherDeps {
  readonly registry: Registry
  readonly logger: Logger
}

/** What this process last wrote at a key, and the newest record that the registry showed there. */
interface Written {
  readonly text: string
  seenAt: UnixMs
}

const WITHDRAWN = 'withdrawn'
/** How long a caller waits for the tiers to store a change. */
const PUBLISH_WAIT_MS = 2_000

/** Waits for a publication, but only briefly, since it is retried if a tier is unavailable. */
export async function untilPublished(published: Promise<unknown>, clock: Clock): Promise<void> {
  const done = new AbortController()
  void published.then(() => done.abort())
  await pause(PUBLISH_WAIT_MS, done.signal, clock)
}

/** It writes only changes, one at a time, and skips those that were overtaken while it waited. */
export class RecordPublisher implements AsyncDisposable {
  readonly #deps: RecordPublisherDeps
  readonly #stopped = new AbortController()
  readonly #written = new Map<string, Written>()
  #wanted = new Map<string, OwnRecord>()
  readonly #serial = new Serial()
  /** The pass that has not started yet. Calls share it, so that an outage queues only one. */
  #next: Promise<void> | undefined

  constructor(deps: RecordPublisherDeps) {
    this.#deps = deps
  }

  /**
   * Publishes these records and withdraws the node's others. Resolves when each write has been
   * tried once, and never rejects. Call it regularly, because the next call retries what failed.
   */
  publish(records: readonly OwnRecord[]): Promise<void> {
    this.#wanted = new Map(records.map((record) => [keyOf(record), record]))
    this.#next ??= this.#serial.run(() => this.#pass())
    return this.#next
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort(new Error('the publisher has stopped'))
    await this.#serial.run(() => {})
  }

  async #pass(): Promise<void> {
    this.#next = undefined
    const { registry } = this.#deps
    const { signal } = this.#stopped
    const listed = new Map(registry.ownServices.map((record) => [keyOf(record), record]))
    this.#forgetLost(listed)
    for (const key of new Set([
      ...listed.keys(),
      ...this.#written.keys(),
      ...this.#wanted.keys(),
    ])) {
      const wanted = this.#wanted.get(key)
      const text = wanted ? JSON.stringify(wanted) : WITHDRAWN
      if (signal.aborted || this.#written.get(key)?.text === text) continue
      const [service = '', name = ''] = key.split('/')
      try {
        if (wanted) await registry.publish(wanted, { signal })
        else await registry.deregister(service, name, { signal })
        this.#written.set(key, { text, seenAt: listed.get(key)?.at ?? 0 })
      } catch (error) {
        this.#written.delete(key)
        this.#deps.logger.log('debug', 'service not registered', { key, error: String(error) })
      }
    }
  }

  /** A restore of the shared state can lose a record or bring back an older one. */
  #forgetLost(listed: ReadonlyMap<string, KnownService>): void {
    for (const [key, written] of this.#written) {
      const at = listed.get(key)?.at ?? 0
      // A withdrawal is remembered only while the mirror still shows the withdrawn record.
      const isSettled = written.text === WITHDRAWN && (at === 0 || at !== written.seenAt)
      if (isSettled || at < written.seenAt) this.#written.delete(key)
      else written.seenAt = at
    }
  }
}

function keyOf({ service, name }: Pick<OwnRecord, 'service' | 'name'>): string {
  return `${service}/${name}`
}
