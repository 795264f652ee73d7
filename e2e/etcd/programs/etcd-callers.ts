/**
 * usage: etcd-callers.ts NAME URL FOLDER
 *
 * Runs clients against one node: two that read and write a few keys, one that only reads, and a
 * watch on all keys. It prints a line of JSON for each call and event, until its input ends.
 */
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ClientCall } from '@mycelium/drills/testing'
import { EtcdConnection } from '../../../packages/node/bench/kubernetes/etcd-connection.ts'

export type Seen =
  | { readonly call: ClientCall; readonly revision: number | undefined }
  | { readonly event: { readonly revision: number; readonly value: string } }

const KEYS = 4
/** The timeout after which the outcome of a call counts as unknown. */
const CALL_MS_MAX = 1_500
/** The pause between calls, which keeps the history short enough to check. */
const PAUSE_MS = 10

const [name = '', url = '', folder = ''] = process.argv.slice(2)
const read = (file: string): string => readFileSync(join(folder, file), 'utf8')
const credentials = { ca: read('ca.crt'), cert: read('client.crt'), key: read('client.key') }
const say = (seen: Seen): void => console.log(JSON.stringify(seen))
/** Returns a monotonic time that all processes of a machine share. */
const now = (): number => Number(process.hrtime.bigint()) / 1e6
const textOf = (value: Uint8Array): string => Buffer.from(value).toString()
let isEnding = false

async function connected(): Promise<EtcdConnection> {
  for (;;) {
    const connection = new EtcdConnection(url, credentials)
    const isUp = await once(connection.session, 'connect').catch(() => undefined)
    if (isUp) return connection
    await delay(100)
  }
}

async function call(client: string, writes: boolean): Promise<void> {
  const last = new Map<string, string>()
  let connection = await connected()
  for (let number = 0; !isEnding; number++) {
    if (connection.session.destroyed) connection = await connected()
    const [key, value] = [`/${randomInt(KEYS)}`, `${client}:${number}`]
    const expected = last.get(key)
    const kinds =
      expected === undefined ? (['get', 'put'] as const) : (['get', 'put', 'cas'] as const)
    const kind = (writes && kinds[randomInt(kinds.length)]) || 'get'
    let revision: number | undefined
    const make = async (): Promise<ClientCall['output']> => {
      if (kind === 'get') return await connection.get(key).then((one) => (one ? textOf(one) : null))
      const compared = kind === 'cas' && { expected: { value: Buffer.from(expected ?? '') } }
      revision = await connection.change({ key, value: Buffer.from(value), ...compared })
      return revision !== undefined
    }
    const invokedAt = now()
    const output = await Promise.race([
      make().catch(() => undefined),
      delay(CALL_MS_MAX, undefined),
    ])
    const what = { client, kind, key, value, ...(kind === 'cas' && { expected: expected ?? '' }) }
    const times = { invokedAt, returnedAt: now() }
    say({ call: { ...what, ...(output !== undefined && { output }), ...times }, revision })
    if (output === true || typeof output === 'string')
      last.set(key, output === true ? value : output)
    await delay(output === undefined ? 20 * PAUSE_MS : PAUSE_MS)
  }
}

async function watch(): Promise<never> {
  for (let from = 1; ; await delay(100)) {
    using connection = await connected()
    const stream = connection.watch(from, (events) => {
      for (const { kv } of events) {
        if (kv) say({ event: { revision: kv.revision, value: textOf(kv.value) } })
        from = (kv?.revision ?? 0) + 1
      }
    })
    await new Promise((resolve) => stream.on('close', resolve))
  }
}

process.stdin.resume().on('end', () => (isEnding = true))
void watch()
await Promise.all(['a', 'b', 'reader'].map((one) => call(`${name}-${one}`, one !== 'reader')))
process.stdout.write('', () => process.exit())
