/** A table of calls, in execution order. Each returns what its client has observed. */
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { vi } from 'vitest'
import { openWatch, PATIENCE, type Target } from './etcd-kit.ts'

export type Call = readonly [name: string, make: (target: Target) => Promise<unknown>]

const b = (latin1: string): Buffer => Buffer.from(latin1, 'latin1')
const ALL = { key: b('\0'), range_end: b('\0') }
const under = (prefix: string) => ({ key: b(`${prefix}/`), range_end: b(`${prefix}0`) })
const put = (key: string, value = 'v', more = {}) => ({ key: b(key), value: b(value), ...more })
const now = async ({ client }: Target): Promise<number> =>
  Number((await client.kv.range({ key: b('any') })).header.revision)

const SERVICES = {
  range: 'kv',
  put: 'kv',
  deleteRange: 'kv',
  txn: 'kv',
  compact: 'kv',
  leaseGrant: 'leaseClient',
  leaseRevoke: 'leaseClient',
} as const

export function rpc(method: keyof typeof SERVICES, request: object, name?: string): Call {
  const shown = JSON.stringify(request, (_, value: { type?: string; data: number[] } | undefined) =>
    value?.type === 'Buffer' ? Buffer.from(value.data.slice(0, 20)).toString('latin1') : value,
  )
  return [
    `etcd3 ${method} ${name ?? shown}`,
    ({ client }) => {
      const service = client[SERVICES[method]] as unknown as Record<string, (_: object) => never>
      return Promise.resolve(service[method]?.(request)).catch((error: Error) => {
        // Rethrow client-side errors, because a mistake in a call would look the same on both
        // servers.
        if (!error.message.includes('etcdserver: ')) throw error
        return error
      })
    },
  ]
}

function ctl(line: string, input?: string): Call {
  return [
    `etcdctl ${line}`,
    async (target) => {
      const { code, out, err } = await target.etcdctl(line.split(' '), input)
      const error = /^Error: .*/m.exec(err)?.[0]
      return { code, error, out: out.startsWith('{') ? (JSON.parse(out) as unknown) : out }
    },
  ]
}

/** @param lines - the number of response lines to wait for */
function json(path: string, body: object, lines = 1): Call {
  return [
    `JSON ${path} ${JSON.stringify(body)}`,
    async (target) => {
      const response = await target.http(`/v3/${path}`, JSON.stringify(body))
      const seen: unknown[] = []
      for await (const line of createInterface(response)) {
        if (seen.push(JSON.parse(line)) === lines) break
      }
      response.on('error', () => {}).destroy()
      return { status: response.statusCode, seen }
    },
  ]
}

/**
 * Builds a call that interleaves requests on one watch stream with changes. Each step gives the
 * number of responses to expect.
 */
function watch(name: string, ...steps: readonly (readonly [object | Call, number])[]): Call {
  return [
    `etcd3 watch: ${name}`,
    async (target) => {
      using stream = await openWatch(target)
      const seen = []
      for (const [step, count] of steps) {
        if (Array.isArray(step)) await (step as unknown as Call)[1](target)
        else stream.write(step)
        const responses = []
        while (responses.length < count) responses.push(await stream.next())
        seen.push(responses.sort((one, other) => Number(one.watch_id) - Number(other.watch_id)))
      }
      return seen
    },
  ]
}

const create = (request: object) => ({ create_request: request })
const puts = (count: number) =>
  Array.from({ length: count }, (_, at) => ({ request_put: put(`many/${at}`) }))
const base64 = (plain: string): string => b(plain).toString('base64')

const BY_ETCDCTL: readonly Call[] = [
  ...[
    'get a -w json',
    'put a 1 -w json',
    'put a 2 --prev-kv -w json',
    'put b/1 z',
    'put b/2 y',
    'put b/0 x',
    'put grüße/😀 €',
    'get a --rev 2 -w json',
    'get a --rev 99',
    'get b/ --prefix --limit 2 -w json',
    'get b/ --prefix --sort-by MODIFY --order DESCEND',
    'get b/ --prefix --sort-by VALUE',
    'get b/1 --from-key --keys-only --consistency s',
    'del b/0 b/2 --prev-kv -w json',
    'del nothing -w json',
    'put missing --ignore-value',
    'put a 3 --lease 7',
    'lease revoke 7',
    'lease timetolive 7',
    'lease keep-alive 7 --once',
    'lease list',
    'compaction 3',
    'compaction 3',
    'compaction 99',
    'get a --rev 2',
    'get a --rev 3 -w json',
    'watch a --rev 2',
    'alarm list',
  ].map((line) => ctl(line)),
  ctl('txn -w json', 'mod("a") > "0"\nvalue("a") = "2"\n\nput a 4\nget a\n\nget b/2\n\n'),
  ctl('txn -w json', 'version("a") = "1"\n\nput a 5\n\ndel b/2\nget b/ --prefix\n\n'),
]

const KEYS: readonly Call[] = [
  rpc('put', put('\xff\xfe\0', '\0\xff')),
  rpc('put', put('\x80', '')),
  rpc('range', ALL),
  rpc('range', { ...ALL, count_only: true, limit: 1 }),
  rpc('range', { ...ALL, limit: '9223372036854775807', revision: -1 }),
  rpc('range', { ...ALL, limit: -1, keys_only: true }),
  rpc('range', { key: b('z'), range_end: b('a') }),
  rpc('range', { key: b('a'), revision: '9223372036854775807' }),
  rpc('range', {}),
  rpc('put', { value: b('v') }),
  rpc('deleteRange', { range_end: b('z') }),
  rpc('put', put('a', 'v', { ignore_value: true })),
  rpc('put', put('a', 'v', { ignore_lease: true, lease: 1 })),
  rpc('put', { key: b('long'), value: Buffer.alloc(1.5 * 2 ** 20 - 64, 7) }, 'of 1.5 MiB'),
  rpc('deleteRange', { key: b('long'), prev_kv: true }),
  rpc('put', { key: b('long'), value: Buffer.alloc(1.6 * 2 ** 20) }, 'of 1.6 MiB'),
  rpc('put', put('k'.repeat(50_000)), 'of a long key'),
  rpc('txn', {}),
  rpc('txn', { success: [{}] }),
  rpc('txn', { compare: [{ target: 'Mod' }] }),
  rpc('txn', { success: puts(128) }, 'of 128'),
  rpc('txn', { success: puts(129) }, 'of 129'),
  rpc('txn', { success: [...puts(64), { request_txn: { failure: puts(64) } }] }, 'of 65 and 64'),
  rpc('txn', { success: [...puts(1), ...puts(1)] }),
  rpc('txn', { failure: [...puts(1), { request_delete_range: under('many') }] }),
  rpc('txn', { success: [{ request_txn: { success: puts(1), failure: puts(1) } }] }),
  rpc('txn', { success: [...puts(1), { request_txn: { failure: puts(1) } }] }),
  rpc('txn', { success: [{ request_delete_range: ALL }, ...puts(1), { request_range: ALL }] }),
]

const LEASES: readonly Call[] = [
  rpc('leaseGrant', { ID: 5, TTL: 600 }),
  rpc('leaseGrant', { ID: 5, TTL: 600 }),
  rpc('leaseGrant', { ID: '-9223372036854775807', TTL: 9_000_000_000 }),
  rpc('leaseRevoke', { ID: '-9223372036854775807' }),
  rpc('leaseGrant', { ID: 6, TTL: 9_000_000_001 }),
  ...['l/2', 'l/1', 'l/3'].map((key) => rpc('put', put(key, 'v', { lease: 5 }))),
  rpc('put', put('l/1', 'kept', { ignore_lease: true })),
  rpc('put', { key: b('l/3'), ignore_value: true }),
  rpc('range', under('l')),
  ctl('lease list'),
  ctl('lease keep-alive 5 --once'),
  [
    'etcd3 leaseTimeToLive',
    async ({ client }) => {
      const { TTL, keys, ...rest } = await client.leaseClient.leaseTimeToLive({ ID: 5, keys: true })
      return { ...rest, isRunning: +TTL > 500 && +TTL <= 600, keys: keys.map(String).sort() }
    },
  ],
  watch(
    'a lease is revoked, and one runs out',
    [create({ ...under('l'), prev_kv: true }), 1],
    [rpc('leaseRevoke', { ID: 5 }), 1],
    [rpc('leaseGrant', { ID: 5, TTL: 1 }), 0],
    [rpc('txn', { success: [{ request_put: put('l/4', 'v', { lease: 5 }) }] }), 2],
  ),
]

const WATCHES: readonly Call[] = [
  watch(
    'ids, filters, previous values, progress',
    [create({ ...under('w'), prev_kv: true }), 1],
    [create({ key: b('w/1'), filters: ['Noput'], watch_id: 1 }), 1],
    [create({ key: b('w/1'), range_end: b('\0'), filters: ['Nodelete'] }), 1],
    [create({ key: b('w/1'), watch_id: 1 }), 1],
    [create({ key: b('z'), range_end: b('a') }), 1],
    [rpc('put', put('w/1', 'one')), 2],
    [rpc('txn', { success: [{ request_put: put('w/2') }, { request_put: put('w/1') }] }), 2],
    [rpc('deleteRange', under('w')), 2],
    [{ cancel_request: { watch_id: 77 } }, 0],
    [{ cancel_request: { watch_id: 2 } }, 1],
    [rpc('put', put('w/1', 'anew')), 1],
    [rpc('put', put('elsewhere')), 0],
    [{ progress_request: {} }, 1],
  ),
  watch('of the past', [create({ ...under('w'), start_revision: 3, prev_kv: true }), 2]),
  watch('of the revision of compaction', [create({ key: b('a'), start_revision: 3 }), 2]),
  watch('of what is compacted', [create({ key: b('a'), start_revision: 2 }), 2]),
  [
    'etcd3 watch: of the future',
    async (target) => {
      const start_revision = (await now(target)) + 2
      const change = rpc('put', put('f'))
      const steps = [
        [create({ key: b('f'), start_revision }), 1],
        [change, 0],
        [change, 1],
      ] as const
      return await watch('', ...steps)[1](target)
    },
  ],
]

const RECIPES: readonly Call[] = [
  ctl('lock the-lock /bin/echo held'),
  [
    'etcd3 lock',
    ({ client }) =>
      client.lock('lock').do(() =>
        client
          .lock('lock')
          .acquire()
          .catch((error: Error) => error),
      ),
  ],
  [
    'etcd3 stm',
    async ({ client }) => {
      const add = () =>
        client
          .stm()
          .transact(async (tx) => tx.put('sum').value(Number(await tx.get('sum').string()) + 1))
      await client.put('sum').value(0)
      await Promise.all([add(), add(), add()])
      return await client.get('sum').exec()
    },
  ],
  [
    'etcd3 election',
    async ({ client }) => {
      const election = client.election('boss')
      const first = await election.campaign('first').wait()
      const second = election.campaign('second')
      const count = () => client.getAll().prefix('election/').count()
      await vi.waitUntil(async () => (await count()) === 2, PATIENCE)
      const leader = () =>
        client
          .getAll()
          .prefix('election/')
          .sort('Create', 'Ascend')
          .limit(1)
          .strings()
          .then(Object.values)
      const before = await leader()
      await Promise.all([second.wait(), first.resign()])
      const after = await leader()
      await second.resign()
      return [before, after]
    },
  ],
]

/** The calls that Patroni makes. */
const BY_JSON: readonly Call[] = [
  json('lease/grant', { TTL: 30, ID: '9', retry: null }),
  json('lease/keepalive', { ID: '9' }),
  json('lease/keepalive', { ID: '10' }),
  ...[0, '0'].map((create_revision) =>
    json('kv/txn', {
      compare: [{ target: 'CREATE', create_revision, key: base64('p/leader') }],
      success: [{ request_put: { key: base64('p/leader'), value: base64('one'), lease: '9' } }],
    }),
  ),
  json('kv/range', { key: base64('p/'), rangeEnd: base64('p0'), serializable: true }),
  json('kv/deleterange', { key: base64('p/leader'), prev_kv: true }),
  json('watch', { create_request: { key: base64('p/leader'), start_revision: 3, filters: [] } }, 2),
  json('kv/put', { key: base64('p/x'), lease: 10 }),
  json('kv/range', { key: base64('a'), revision: 1 }),
  json('lease/revoke', { ID: 9 }),
  [
    'JSON /health',
    async (target) => JSON.parse(await text(await target.http('/health'))) as object,
  ],
]

export const CALLS: readonly Call[] = [
  ...BY_ETCDCTL,
  ...WATCHES,
  ...KEYS,
  ...LEASES,
  ...RECIPES,
  ...BY_JSON,
]
