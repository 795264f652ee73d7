/**
 * Keeps events in two files of JSON lines. When the newer file is full, it replaces the older one.
 * Each event begins with a line break, so one that was cut off by a power failure spoils no other.
 */
import { createReadStream } from 'node:fs'
import { open, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { codeOf } from '@mycelium/component'
import { jsonCodec } from '@mycelium/component/records'
import { makeFolders } from '@mycelium/disk'
import { Serial } from '@mycelium/interface/serial'
import { EVENTS_PER_FILE } from '../../constants.ts'
import type { NetworkEvent } from '../../core/merge-events.ts'
import { networkEvent } from './commands.ts'

/** No event has a longer line, so the rest of such a line is dropped. */
const LINE_CHARS_MAX = 8_192

const codec = jsonCodec(networkEvent)

export interface EventQuery {
  readonly since: number
  readonly before: number
  readonly limit: number
  readonly type?: string | undefined
  /** An empty list selects all subjects. */
  readonly subjects: readonly string[]
}

/** Returns the newest events that match, the oldest first. */
export function selectEvents(events: readonly NetworkEvent[], query: EventQuery): NetworkEvent[] {
  const { since, before, limit, subjects } = query
  return events
    .filter(({ at }) => at >= since && at < before)
    .filter(({ type }) => type === (query.type ?? type))
    .filter(({ subject }) => subjects.length === 0 || subjects.includes(subject))
    .sort((one, other) => one.at - other.at)
    .slice(-limit)
}

/** The files of one node. Operations run one at a time, so a hung disk blocks only one thread. */
export class EventStore {
  readonly #folder: string
  readonly #newer: string
  readonly #older: string
  readonly #serial = new Serial()
  /** The number of lines in the newer file, once they have been counted. */
  #count: number | undefined

  constructor(folder: string) {
    this.#folder = folder
    this.#newer = join(folder, 'history.jsonl')
    this.#older = join(folder, 'history.1.jsonl')
  }

  /** Resolves when the events are on the disk. */
  append(events: readonly NetworkEvent[], signal: AbortSignal): Promise<void> {
    return this.#serial.run(async () => {
      signal.throwIfAborted()
      await makeFolders(this.#folder)
      let count = this.#count ?? (await countLines(this.#newer))
      this.#count = undefined // After a failure, the lines are counted again.
      if (count >= EVENTS_PER_FILE) {
        await rename(this.#newer, this.#older)
        count = 0
      }
      await using file = await open(this.#newer, 'a', 0o600)
      await file.appendFile(events.map((event) => `\n${JSON.stringify(event)}`).join(''))
      await file.datasync()
      this.#count = count + events.length
    })
  }

  /** Reads in small pieces, so that it neither holds up the daemon nor takes much memory. */
  read(query: EventQuery, signal: AbortSignal): Promise<NetworkEvent[]> {
    return this.#serial.run(async () => {
      let found: NetworkEvent[] = []
      for (const path of [this.#older, this.#newer]) {
        signal.throwIfAborted()
        for await (const lines of linesOf(path)) {
          const events = lines.flatMap((line) => codec.decode(Buffer.from(line), path) ?? [])
          found = selectEvents([...found, ...events], query)
        }
      }
      return found
    })
  }

  /** Resolves when the operations that have begun have ended. */
  idle(): Promise<void> {
    return this.#serial.run(() => {})
  }
}

async function countLines(path: string): Promise<number> {
  let count = 0
  for await (const lines of linesOf(path)) count += lines.filter((line) => line !== '').length
  return count
}

async function* linesOf(path: string): AsyncGenerator<readonly string[]> {
  let rest = ''
  try {
    for await (const piece of createReadStream(path, 'utf8') as AsyncIterable<string>) {
      const lines = (rest + piece).split('\n')
      rest = (lines.pop() ?? '').slice(0, LINE_CHARS_MAX)
      yield lines
    }
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error
  }
  yield [rest]
}
