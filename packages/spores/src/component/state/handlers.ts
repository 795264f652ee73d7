/** The daemon's handlers for the commands of the shared state. */
import { type Handlers, NotReadyError, UsageError } from '@mycelium/component'
import {
  type KeyRange,
  keyRangeAfter,
  type KeyValue,
  type Mutation,
  type NodeId,
  type Revision,
} from '@mycelium/interface'
import { decodeLeaseEntry } from '@mycelium/lease/core'
import { packBackup } from '../../group/backup.ts'
import { KV_PREFIX, LEASES_PREFIX } from '../../constants.ts'
import type { CommandInput, CommandResult } from './commands.ts'
import type { StateManager } from './state-manager.ts'
import { askState } from './state-trouble.ts'
import type { STATE_COMMANDS } from './commands.ts'

export function stateHandlers(part: StateManager): Handlers<typeof STATE_COMMANDS> {
  const { primary } = part
  return {
    'kv.get': (input) => askState(part, () => kvGet(part, input)),
    'kv.txn': (input) => askState(part, () => kvTxn(part, input)),
    'kv.watch': (input) => askState(part, () => kvWatch(part, input)),
    'kv.backup': () => askState(part, () => kvBackup(part)),
    'members.list': () => askState(part, () => membersList(part)),
    'members.change': async ({ change: type, node }) => {
      await askState(part, () => primary.changeMembers({ type, node: node as NodeId }))
      return {}
    },
    'lease.list': () => askState(part, () => leaseList(part)),
  }
}

/** Removes the prefix under which the state stores users' keys. */
const shown = (key: string): string => key.slice(KV_PREFIX.length)

function itemOf({ key, value, createRevision, modRevision }: KeyValue) {
  return {
    key: shown(key),
    value: Buffer.from(value).toString('base64'),
    createRevision: String(createRevision),
    modRevision: String(modRevision),
  }
}

async function kvGet(
  { primary }: StateManager,
  { key, isPrefix, revision, isStale, limit, after }: CommandInput<'kv.get'>,
): Promise<CommandResult<'kv.get'>> {
  if (after !== undefined && !(isPrefix && after.startsWith(key))) {
    throw new UsageError('--after needs --prefix, and a key that starts with that prefix')
  }
  const all: KeyRange = isPrefix ? { prefix: KV_PREFIX + key } : { key: KV_PREFIX + key }
  const range = after === undefined ? all : keyRangeAfter(all, KV_PREFIX + after)
  const found = await primary.state.range(range, {
    limit,
    consistency: isStale ? 'stale' : 'linearizable',
    ...(revision !== undefined && { revision: BigInt(revision) }),
  })
  return {
    items: found.items.map(itemOf),
    more: found.more,
    revision: String(found.revision),
  }
}

type Mutations = CommandInput<'kv.txn'>['success']

async function kvTxn(
  { primary }: StateManager,
  { compare, success, failure }: CommandInput<'kv.txn'>,
): Promise<CommandResult<'kv.txn'>> {
  const mutations = (given: Mutations): Mutation[] =>
    given.map((one) => {
      if (one.type === 'put') {
        return { type: 'put', key: KV_PREFIX + one.key, value: Buffer.from(one.value, 'base64') }
      }
      const range = 'key' in one ? { key: KV_PREFIX + one.key } : { prefix: KV_PREFIX + one.prefix }
      return { type: 'delete', range }
    })
  const { succeeded, revision } = await primary.state.transact({
    compare: compare.map((one) => {
      const key = KV_PREFIX + one.key
      if ('modRevision' in one) return { key, modRevision: BigInt(one.modRevision) }
      return { key, value: Buffer.from(one.value, 'base64') }
    }),
    success: mutations(success),
    failure: mutations(failure),
  })
  return { succeeded, revision: String(revision) }
}

/** Serves one long poll. */
async function kvWatch(
  { primary }: StateManager,
  { prefix, from, waitSeconds }: CommandInput<'kv.watch'>,
): Promise<CommandResult<'kv.watch'>> {
  const range = { prefix: KV_PREFIX + prefix }
  const begin: Revision =
    from === undefined
      ? (await primary.state.range(range, { limit: 1 })).revision + 1n
      : BigInt(from)
  let next = begin
  const signal = AbortSignal.timeout(waitSeconds * 1_000)
  const watch = primary.state.watch(range, { from: begin, signal })
  try {
    for await (const { revision, changes } of watch) {
      next = revision + 1n
      if (changes.length === 0) continue
      return {
        changes: changes.map(({ key, current }) => ({
          revision: String(revision),
          key: shown(key),
          ...(current && { current: itemOf(current) }),
        })),
        next: String(next),
      }
    }
  } catch (error) {
    if (!signal.aborted) throw error
  }
  return { changes: [], next: String(next) }
}

async function kvBackup(part: StateManager): Promise<CommandResult<'kv.backup'>> {
  const { primary, network } = part
  const state = await primary.capture()
  const { group, view } = primary.status()
  if (group === undefined || view === undefined) throw new NotReadyError('this node has no replica')
  const revision = String(view.revision)
  const head = { network, group, revision, at: Date.now() }
  return { backup: Buffer.concat([...packBackup(head, state)]).toString('base64'), revision }
}

async function membersList({ primary }: StateManager): Promise<CommandResult<'members.list'>> {
  const { group, leader, votersWanted, members } = await primary.members()
  return { group, ...(leader && { leader }), votersWanted, members: [...members] }
}

export async function leaseList({ primary }: StateManager): Promise<CommandResult<'lease.list'>> {
  const leases: CommandResult<'lease.list'>['leases'] = []
  let range: KeyRange = { prefix: LEASES_PREFIX }
  for (;;) {
    const page = await primary.state.range(range)
    for (const { value } of page.items) {
      const { name, epoch, holder, ttlMs, version } = decodeLeaseEntry(value)
      const held = holder === undefined ? {} : { holder }
      leases.push({ name, epoch: String(epoch), ...held, ttlMs, version: String(version) })
    }
    const last = page.items.at(-1)
    if (!page.more || last === undefined) return { leases }
    range = keyRangeAfter(range, last.key)
  }
}
