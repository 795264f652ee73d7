/** Reads and follows the logs of services. */
import { PassThrough } from 'node:stream'
import { Serial } from '@mycelium/interface/serial'
import { OutputDemultiplexer, LineReader } from '../../core/engine-api/engine-output.ts'
import { checkServices } from '../../core/status/service-status.ts'
import {
  type Container,
  containerChanges,
  listContainers,
  serviceOf,
} from '../resources/containers.ts'
import { type EngineApi, unless } from '../api/engine-api.ts'

export interface LogsRequest {
  /** The services to read. If empty or absent, all are read. */
  readonly services?: readonly string[] | undefined
  /** Keeps streaming, also across restarts and replacements. */
  readonly follow?: boolean | undefined
  /** Limits the existing output to this many of each container's last lines. */
  readonly tail?: number | undefined
}

export interface LogLine {
  readonly service: string
  readonly stream: 'stdout' | 'stderr'
  readonly line: string
}

/** How far the log of a container has been read. */
interface Cursor {
  /** The query for the next read. */
  query: Readonly<Record<string, string>>
  /** The start time of the last run whose read has been started or queued. */
  startedAt?: string
  isQueued?: boolean
  readonly reads: Serial
}

/** The timestamp before each message. A long line is several messages with the same timestamp. */
const TIME = /^(\d{4}-\d\d-\d\dT[\d:]{8})\.(\d{9})Z /

/** The line, without a timestamp, with which the engine ends a log that it cannot read further. */
const DAMAGE = 'Error grabbing logs: '
/** The most lines that are read after a damaged record. */
const TAIL_MAX = 16_384

export async function* logs(
  api: EngineApi,
  { services = [], follow, tail }: LogsRequest,
): AsyncGenerator<LogLine> {
  const containers = await listContainers(api)
  checkServices(services, { known: containers.map(serviceOf) })
  const isWanted = (one: Container): boolean =>
    services.length === 0 || services.includes(serviceOf(one))
  const cursors = new Map<string, Cursor>()
  for (const container of containers.filter(isWanted)) {
    const cursor = { query: { tail: `${tail ?? 'all'}` }, reads: new Serial() }
    if (!follow) yield* linesOf(api, container, cursor, false)
    cursors.set(container.Id, cursor)
  }
  if (!follow) return
  const ended = new AbortController()
  // the stream's reader sees errors
  const lines = new PassThrough({ objectMode: true }).on('error', () => {})
  followAll(api.until(ended.signal), { isWanted, cursors, lines }).catch((error: unknown) =>
    lines.destroy(error as Error),
  )
  try {
    yield* lines
  } finally {
    ended.abort()
  }
}

/**
 * Follows all logs. The engine ends a log when its container stops, so each new run is requested.
 */
async function followAll(
  api: EngineApi,
  {
    isWanted,
    cursors,
    lines,
  }: { isWanted: (one: Container) => boolean; cursors: Map<string, Cursor>; lines: PassThrough },
): Promise<void> {
  for await (const _ of containerChanges(api)) {
    const containers = (await listContainers(api)).filter(isWanted)
    for (const id of cursors.keys()) if (!containers.some(({ Id }) => Id === id)) cursors.delete(id)
    for (const container of containers) {
      const cursor = cursors.get(container.Id) ?? { query: {}, reads: new Serial() }
      cursors.set(container.Id, cursor)
      if (cursor.isQueued || cursor.startedAt === container.State.StartedAt) continue
      const isLater = cursor.startedAt !== undefined
      cursor.startedAt = container.State.StartedAt
      cursor.isQueued = true
      cursor.reads
        .run(async () => {
          cursor.isQueued = false
          if (isLater && 'tail' in cursor.query) {
            // No line has given a timestamp yet. The start time can be later than a run's first
            // lines.
            cursor.query = {
              since: (Math.max(0, Date.parse(container.State.FinishedAt)) / 1000).toFixed(3),
            }
          }
          for await (const line of linesOf(api, container, cursor, true)) {
            await new Promise((written) => lines.write(line, written))
          }
        })
        .catch((error: unknown) => lines.destroy(error as Error))
    }
  }
}

/**
 * Reads a log, and skips a damaged record, as a power failure can leave one. The engine cannot read
 * past it, but finds a tail from the end. So ever shorter tails are tried, until one is after it.
 */
async function* linesOf(
  api: EngineApi,
  container: Container,
  cursor: Cursor,
  follow: boolean,
): AsyncGenerator<LogLine> {
  let tail = Math.min(Number(cursor.query['tail']) || Infinity, 2 * TAIL_MAX)
  let damage = yield* readLog(api, container, cursor, { follow: `${follow}` })
  if (damage === undefined) return
  const line = `(the log is damaged here, so lines may be missing: ${damage})`
  yield { service: serviceOf(container), stream: 'stderr', line }
  while (damage !== undefined && tail > 0) {
    tail = Math.floor(tail / 2)
    damage = yield* readLog(api, container, cursor, { follow: `${follow}`, tail: `${tail}` })
  }
}

/** Returns the engine's error if a damaged record has ended the log. */
async function* readLog(
  api: EngineApi,
  container: Container,
  cursor: Cursor,
  more: Cursor['query'],
): AsyncGenerator<LogLine, string | undefined> {
  const query = { ...cursor.query, stdout: '1', stderr: '1', timestamps: '1', ...more }
  let damage: string | undefined
  // These statuses mean that the container is being removed or keeps no log.
  const chunks = await api
    .stream(`GET /containers/${container.Id}/logs`, { query })
    .catch(unless(404, 409, 501))
  const frames = new OutputDemultiplexer()
  const readers = { stdout: new LineReader(), stderr: new LineReader() }
  let newest = 0n
  const lineOf = (stream: LogLine['stream'], text: string): LogLine => {
    const [stamp = '', seconds, nanoseconds = ''] = TIME.exec(text) ?? []
    const next =
      stamp === '' ? 0n : BigInt(`${Date.parse(`${seconds}Z`) / 1000}${nanoseconds}`) + 1n
    if (next > newest) {
      newest = next
      cursor.query = { since: `${next}`.replace(/\d{9}$/, '.$&') }
    }
    return {
      service: serviceOf(container),
      stream,
      line: text.replaceAll(stamp, '').replace(/\r$/, ''),
    }
  }
  for await (const chunk of chunks ?? []) {
    const pieces = container.Config.Tty
      ? [{ stream: 'stdout', bytes: chunk } as const]
      : frames.push(chunk)
    for (const { stream, bytes } of pieces)
      for (const text of readers[stream].push(bytes)) {
        if (text.startsWith(DAMAGE)) damage = text.slice(DAMAGE.length)
        else yield lineOf(stream, text)
      }
  }
  for (const stream of ['stdout', 'stderr'] as const)
    for (const text of readers[stream].end()) yield lineOf(stream, text)
  return damage
}
