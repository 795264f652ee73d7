/** Builds the calls for keys on a client of the replicas. */
import {
  checkRange,
  type Compare,
  type KeyValueState,
  type Mutation,
  type Transaction,
  type TransactionResult,
} from '@mycelium/interface'
import {
  ABORT_OPTIONS,
  checkOptions,
  checkType,
  givenOptions,
  type Shape,
} from '@mycelium/interface/arguments'
import { checkKey, checkTransaction, READ_OPTIONS } from '../client/check-arguments.ts'
import { type GroupClient, unexpected } from '../client/primary-client.ts'
import { KEY_TTL_MS_MAX } from '../core/protocol/extensions.ts'
import { deleteKey, PUT_OPTIONS, putOf } from './simple-calls.ts'
import { deletePrefix, readPage } from './key-pages.ts'
import type { IncrementOptions, KeyCalls, TtlOptions, ValueCalls } from './key-types.ts'
import { createJsonCodec, TEXT_CODEC, type ValueCodec } from './value-codecs.ts'
import { watchPrefix } from './watch-prefix.ts'

/** What the calls need of a `GroupClient`. */
export type KeyClient = KeyValueState & Pick<GroupClient, 'execute'>

const TTL_OPTIONS = { ...ABORT_OPTIONS, ttlMs: 'number?' } as const
const TIMED_PUT_OPTIONS = { ...PUT_OPTIONS, ...TTL_OPTIONS } as const
const INCREMENT_OPTIONS = { ...TTL_OPTIONS, by: 'number?' } as const
const LIST_OPTIONS = {
  ...ABORT_OPTIONS,
  after: 'string?',
  limit: 'number?',
  revision: 'bigint?',
} as const
/** An upper estimate of what an operation's encoding adds to its keys and values. */
const OPERATION_HEAD_BYTES = 128

/** Unlike the client's own calls, these refuse unknown options. */
export function createKeyCalls(client: KeyClient): KeyCalls {
  return {
    ...createValueCalls(client, TEXT_CODEC),
    delete: async (key, options) =>
      await deleteKey(client, key, checked('delete', options, ABORT_OPTIONS)),
    deletePrefix: async (prefix, options) =>
      await deletePrefix(client, prefix, checked('deletePrefix', options, ABORT_OPTIONS)),
    increment: async (key, options) =>
      await increment(client, key, checked('increment', options, INCREMENT_OPTIONS)),
    json: <T>(parse = (value: unknown): T => value as T) => {
      checkType('parse', parse, 'function')
      return createValueCalls(client, createJsonCodec(parse))
    },
  }
}

function createValueCalls<Written, Read, Item, Change>(
  client: KeyClient,
  codec: ValueCodec<Written, Read, Item, Change>,
): ValueCalls<Written, Read, Item, Change> {
  return {
    put: async (key, value, given) => {
      const { leaseId, ...options } = checked('put', given, TIMED_PUT_OPTIONS)
      const success = [putOf(key, codec.encode(value), leaseId)]
      return (await transact(client, { compare: [], success }, options)).revision
    },
    get: async (key, options) => {
      checkOptions('get', options, READ_OPTIONS)
      const found = await client.get(key, options)
      return found && codec.decode(key, found.value)
    },
    compareAndSwap: async (key, expected, value, given) => {
      const options = checked('compareAndSwap', given, TTL_OPTIONS)
      const compare: Compare =
        expected === undefined ? { key, modRevision: 0n } : { key, value: codec.encode(expected) }
      const swap: Mutation =
        value === undefined ? { type: 'delete', range: { key } } : putOf(key, codec.encode(value))
      return (await transact(client, { compare: [compare], success: [swap] }, options)).succeeded
    },
    list: async (prefix, options) => {
      const page = await readPage(client, prefix, checked('list', options, LIST_OPTIONS))
      return { ...page, items: page.items.map(({ key, value }) => codec.itemOf(key, value)) }
    },
    watch: (prefix, given) => {
      checkType('prefix', prefix, 'string')
      const options = checked('watch', given, ABORT_OPTIONS)
      return watchPrefix({ state: client, changeOf: codec.changeOf }, prefix, options)
    },
  }
}

/** Returns the options that have a value. */
function checked<Fields extends object>(
  caller: string,
  options: Fields | undefined,
  shape: Shape<Fields>,
): Fields {
  checkOptions<Fields | undefined>(caller, options, shape)
  return givenOptions(caller, options, shape)
}

async function transact(
  client: KeyClient,
  given: Transaction,
  { ttlMs, ...options }: TtlOptions,
): Promise<TransactionResult> {
  if (ttlMs === undefined) return await client.transact(given, options)
  checkRange('ttlMs', ttlMs, [1, KEY_TTL_MS_MAX])
  const { transaction, bytes } = checkTransaction(given)
  const operation = { type: 'timed-transact', transaction, ttlMs, atMs: 0 } as const
  const result = await client.execute(operation, bytes + OPERATION_HEAD_BYTES, options)
  if (result.type !== 'transacted') throw unexpected(result)
  return result
}

async function increment(
  client: KeyClient,
  key: string,
  { by = 1, ttlMs, ...options }: IncrementOptions,
): Promise<number> {
  const bytes = checkKey(key) + OPERATION_HEAD_BYTES
  checkRange('by', by, [Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER])
  if (ttlMs !== undefined) checkRange('ttlMs', ttlMs, [1, KEY_TTL_MS_MAX])
  const operation = { type: 'increment', key, by, ...(ttlMs && { ttlMs }), atMs: 0 } as const
  const result = await client.execute(operation, bytes, options)
  if (result.type !== 'incremented') throw unexpected(result)
  return result.value
}
