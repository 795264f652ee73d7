/** Generates load with numbered 1 KiB objects, stored as etcd keys or through an API server. */
import { type ClientHttp2Stream, connect } from 'node:http2'
import { json } from 'node:stream/consumers'
import type { Credentials } from '@mycelium/etcd'
import { EtcdConnection } from './etcd-connection.ts'

const TEXT = 'x'.repeat(1_024)
const MAPS = '/api/v1/namespaces/default/configmaps'

/** Each call rejects unless it has changed something. */
export interface Objects extends Disposable {
  create(number: number): Promise<void>
  update(number: number): Promise<void>
  delete(number: number): Promise<void>
  /**
   * Watches all objects, and resolves when it has started. It is absent for an API server, which
   * has its own cache.
   */
  readonly watch?: (tell: (count: number) => void) => Promise<ClientHttp2Stream>
}

export function keysAt(url: string, credentials: Credentials): Objects {
  const connection = new EtcdConnection(url, credentials)
  const revisions = new Map<number, number>()
  const change = async (number: number, value?: Uint8Array): Promise<void> => {
    const key = `/registry/configmaps/default/map-${number}`
    const expected = { revision: revisions.get(number) ?? 0 }
    const revision = await connection.change({ key, expected, ...(value && { value }) })
    if (revision === undefined) throw new Error(`${key} was changed by somebody else`)
    revisions.set(number, value ? revision : 0)
  }
  const value = Buffer.from(TEXT)
  return {
    create: (number) => change(number, value),
    update: (number) => change(number, value),
    delete: (number) => change(number),
    watch: (tell) =>
      new Promise((resolve) => {
        const stream = connection.watch(0, ({ length }) =>
          length ? tell(length) : resolve(stream),
        )
      }),
    [Symbol.dispose]: () => connection[Symbol.dispose](),
  }
}

export function configMapsAt(url: string, credentials: Credentials): Objects {
  const session = connect(url, credentials).on('error', () => {}) // its calls fail
  let round = 0
  const ask = async (method: string, path: string, number?: number): Promise<void> => {
    const stream = session.request({ ':method': method, ':path': path }, { endStream: false })
    const map = { metadata: { name: `map-${number}` }, data: { text: TEXT, round: `${round++}` } }
    const answer = (await json(stream.end(number === undefined ? '' : JSON.stringify(map)))) as {
      readonly status?: string
      readonly message?: string
    }
    if (answer.status === 'Failure') throw new Error(answer.message)
  }
  return {
    create: (number) => ask('POST', MAPS, number),
    update: (number) => ask('PUT', `${MAPS}/map-${number}`, number),
    delete: (number) => ask('DELETE', `${MAPS}/map-${number}`),
    [Symbol.dispose]: () => session.destroy(),
  }
}

const CALLERS = 32
const WATCHES = 20
const EVENTS_MS_MAX = 60_000

/**
 * Runs the loads and returns calls or events per second, by name.
 * @param count - the number of objects
 */
export async function load(objects: Objects, count: number): Promise<Record<string, number>> {
  const all = async (call: (number: number) => Promise<void>, callers = CALLERS, until = count) => {
    let next = 0
    const caller = async (): Promise<void> => {
      while (next < until) await call(next++)
    }
    const startedAt = performance.now()
    await Promise.all(Array.from({ length: callers }, caller))
    return (1_000 * until) / (performance.now() - startedAt)
  }
  const update = (number: number): Promise<void> => objects.update(number)
  const creates = await all((number) => objects.create(number))
  const updates = await all(update)
  const alone = await all(update, 1, count / 10)
  const { watch } = objects
  const events = watch && (await watched(watch, count / 2, () => all(update, CALLERS, count / 2)))
  const deletes = await all((number) => objects.delete(number))
  return {
    creates,
    updates,
    deletes,
    ...(events && { [`events to ${WATCHES} watches`]: events }),
    'updates of 1 caller': alone,
  }
}

async function watched(
  watch: Required<Objects>['watch'],
  count: number,
  change: () => Promise<unknown>,
) {
  const seen = Promise.withResolvers<void>()
  let missing = WATCHES * count
  const tell = (events: number): void => {
    if ((missing -= events) <= 0) seen.resolve()
  }
  const streams = await Promise.all(Array.from({ length: WATCHES }, () => watch(tell)))
  const late = setTimeout(
    () => seen.reject(new Error(`${missing} events are missing`)),
    EVENTS_MS_MAX,
  )
  const startedAt = performance.now()
  await Promise.all([change(), seen.promise]).finally(() => clearTimeout(late))
  const ms = performance.now() - startedAt
  for (const stream of streams) stream.destroy()
  return (1_000 * WATCHES * count) / ms
}
