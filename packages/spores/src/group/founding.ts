/** Bootstraps a Raft group: a network's first, or one that starts from a backup. */
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { lockFolder, makeFolders, syncFolder } from '@mycelium/disk'
import type { NodeId, Random, Revision } from '@mycelium/interface'
import { checkFactory, checkType } from '@mycelium/interface/arguments'
import { createSystemRandom } from '@mycelium/interface/system'
import { type Entry, openDiskLog } from '@mycelium/raft'
import { GENERATION_MAX } from '../constants.ts'
import { PrimaryState } from '../core/state/primary-state.ts'
import { NotKeeperError, PrimaryExistsError, SporesWireError } from '../errors.ts'
import { findGroup, generationOf, type GroupName, markSolo, newGroupName } from './group.ts'
import { encodeCommand } from '../wire.ts'

export interface FoundInit {
  /** The directory of the node's replica. See {@link PrimaryInit}. */
  readonly folder: string
  /** The first member, and only voter. */
  readonly self: NodeId
}

const FOUND_INIT = { folder: 'string', self: 'string' } as const

/** The name of a group's directory until it is complete. */
const UNFINISHED = 'unfinished'

/** The position at which a new log starts. */
const START = { term: 1, index: 1 } as const

/**
 * Creates a network's first group. The founding node calls it once. A node that later loses its
 * directory must not call it again: its new group yields to the old one when they meet, and what it
 * has acknowledged until then is lost. `openStore` makes this decision by itself.
 *
 * @throws {PrimaryExistsError} `ERR_SPORES_EXISTS` if the directory already holds one
 */
export async function foundGroup(
  deps: { readonly random?: Random },
  init: FoundInit,
): Promise<GroupName> {
  checkFactory('foundGroup', [deps, { random: 'object?' }], [init, FOUND_INIT])
  const { folder, self } = init
  return await alone(folder, async () => {
    const found = await findGroup(folder)
    if (found !== undefined) throw new PrimaryExistsError(folder, found)
    const data = Buffer.concat([...new PrimaryState().capture()])
    return await begin(deps, { folder, self, generation: 0, data, entries: [] })
  })
}

/**
 * Creates a group of this node alone from a given state, after a permanent loss of quorum. It
 * supersedes every older group, and whatever those acknowledged beyond this state is lost. Fencing
 * epochs and ids continue above all that were ever issued.
 *
 * @param init - `state` is from {@link Primary.capture}. `generation` should exceed the state's;
 * {@link newGeneration} keeps two restores apart.
 * @throws {SporesWireError} `ERR_SPORES_WIRE` if the state is truncated or altered
 * @throws {RangeError} if there is no higher generation
 */
export async function restoreGroup(
  deps: { readonly random?: Random },
  init: FoundInit & { readonly state: Uint8Array; readonly generation: number },
): Promise<{ readonly group: GroupName; readonly revision: Revision }> {
  const shape = { ...FOUND_INIT, state: 'bytes', generation: 'number' } as const
  checkFactory('restoreGroup', [deps, { random: 'object?' }], [init, shape])
  const { folder, self, state: data, generation } = init
  // Reject it now, not at the first start, where Raft would take no bytes for the empty state.
  if (data.length === 0) throw new SporesWireError('the captured state is empty')
  const state = new PrimaryState()
  state.restore(data)
  const lowest = checkGeneration(Math.max(generation, state.generation + 1))
  return await alone(folder, async () => {
    const found = await findGroup(folder)
    const before = found === undefined ? 0 : (generationOf(found) ?? 0)
    const next = checkGeneration(Math.max(lowest, before + 1))
    const command = encodeCommand({ type: 'restored', generation: next })
    const entry: Entry = { term: 1, index: 2, kind: 'normal', data: command }
    const parts = { folder, self, generation: next, data, entries: [entry] }
    return { group: await begin(deps, parts), revision: state.revision }
  })
}

function checkGeneration(generation: number): number {
  if (generation <= GENERATION_MAX) return generation
  throw new RangeError(`generation must be lower, got ${generation}`)
}

/**
 * Returns the state in this node's own log, including entries not known to be committed. It is for
 * {@link restoreGroup} when there is no backup, and lacks what only other nodes had. The daemon
 * must be stopped.
 *
 * @returns the state in the format of {@link Primary.capture}
 * @throws {NotKeeperError} `ERR_SPORES_NOT_KEEPER` if the node has no replica
 */
export async function readOwnState(folder: string): Promise<Uint8Array> {
  checkType('folder', folder, 'string')
  const group = await findGroup(folder)
  if (group === undefined) throw new NotKeeperError()
  await using log = await openDiskLog({ folder: join(folder, group) })
  const { storage } = log
  const snapshot = storage.snapshot()
  // A new replica that has received nothing has no state, which differs from an empty state.
  if (snapshot === undefined) throw new NotKeeperError()
  const state = new PrimaryState()
  state.restore(snapshot.data)
  const first = Math.max(storage.firstIndex, snapshot.id.index + 1)
  for (const entry of storage.entries(first, storage.lastIndex + 1, Infinity)) {
    if (entry.kind === 'normal' && entry.data.length > 0) state.apply(entry)
  }
  return Buffer.concat([...state.capture()])
}

/**
 * Runs `work` under a directory lock, so that two bootstraps do not share the unfinished directory.
 */
async function alone<T>(folder: string, work: () => Promise<T>): Promise<T> {
  await makeFolders(folder)
  const release = await lockFolder(folder, 'mycelium-spores-founding')
  if (release === undefined) throw new PrimaryExistsError(folder)
  try {
    return await work()
  } finally {
    await release()
  }
}

/** Creates a group atomically: it is written under a temporary name and then renamed. */
async function begin(
  { random = createSystemRandom() }: { readonly random?: Random },
  init: FoundInit & {
    readonly generation: number
    readonly data: Uint8Array
    readonly entries: readonly Entry[]
  },
): Promise<GroupName> {
  const { folder, self, generation, data, entries } = init
  const group = newGroupName(random, generation)
  const unfinished = join(folder, UNFINISHED)
  await rm(unfinished, { recursive: true, force: true })
  {
    await using log = await openDiskLog({ folder: unfinished })
    const voters = [`${self}/${log.diskId}`]
    const others = { votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false }
    const snapshot = { id: START, membership: { voters, ...others }, data }
    const commit = START.index + entries.length
    const hardState = { term: START.term, vote: undefined, commit }
    await new Promise<void>((resolve, reject) => {
      log.failed.addEventListener('abort', () => reject(log.failed.reason as Error))
      log.append({ hardState, snapshot, entries }, true, resolve)
    })
  }
  await markSolo(unfinished, true)
  await rename(unfinished, join(folder, group))
  await syncFolder(folder)
  return group
}
