/** How a group begins: the first of a network, or one with the state of a backup. */
import { rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { lockFolder, makeFolders, syncFolder } from '@mycelium/disk'
import type { NodeId, Random, Revision } from '@mycelium/interface'
import { createSystemRandom } from '@mycelium/interface/system'
import { type Entry, openDiskLog } from '@mycelium/raft'
import { GENERATION_MAX } from './constants.ts'
import { PrimaryState } from './core/primary-state.ts'
import { NotKeeperError, PrimaryExistsError, SporesWireError } from './errors.ts'
import { findGroup, generationOf, type GroupName, newGroupName } from './group.ts'
import { encodeCommand } from './wire.ts'

export interface FoundInit {
  /** Where the node keeps its part: see {@link PrimaryInit}. */
  readonly folder: string
  /** The first member, and only voter. */
  readonly self: NodeId
}

/** A folder with this name was never finished. */
const UNFINISHED = 'unfinished'

/** Where a new log begins. */
const START = { term: 1, index: 1 } as const

/**
 * Makes the first group of a network: once, by its founder, when it is created. Afterwards a node
 * whose folder is gone never makes one by itself, for that would be a second truth.
 *
 * @throws {PrimaryExistsError} `ERR_SPORES_EXISTS` the folder holds one already
 */
export async function foundGroup(
  deps: { readonly random?: Random },
  { folder, self }: FoundInit,
): Promise<GroupName> {
  return await alone(folder, async () => {
    const found = await findGroup(folder)
    if (found !== undefined) throw new PrimaryExistsError(folder, found)
    const data = Buffer.concat([...new PrimaryState().capture()])
    return await begin(deps, { folder, self, generation: 0, data, entries: [] })
  })
}

/**
 * Makes a group of this node alone with a state from elsewhere, after a majority was lost for good.
 * It takes the place of every older group; what those had acknowledged and this state lacks is
 * gone. Epochs of leases and ids go on above all that were ever given.
 *
 * @param init - `state`: as {@link Primary.capture} gives it; `generation`: above that of it;
 *   {@link newGeneration} keeps two restores apart
 * @throws {SporesWireError} `ERR_SPORES_WIRE` the state is cut off or changed
 * @throws {RangeError} there is no higher generation
 */
export async function restoreGroup(
  deps: { readonly random?: Random },
  init: FoundInit & { readonly state: Uint8Array; readonly generation: number },
): Promise<{ readonly group: GroupName; readonly revision: Revision }> {
  const { folder, self, state: data, generation } = init
  // Refused here rather than at the first start. To Raft no bytes are the state before all entries.
  if (data.length === 0) throw new SporesWireError('a captured state has bytes, this one has none')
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
 * All that this node's own log holds, also what it does not know to be committed: for {@link
 * restoreGroup}, when no backup is at hand. What only others had is not in it. No daemon may be at
 * work.
 *
 * @returns as {@link Primary.capture} gives it
 * @throws {NotKeeperError} `ERR_SPORES_NOT_KEEPER` there is none
 */
export async function readOwnState(folder: string): Promise<Uint8Array> {
  const group = await findGroup(folder)
  if (group === undefined) throw new NotKeeperError()
  await using log = await openDiskLog({ folder: join(folder, group) })
  const { storage } = log
  const snapshot = storage.snapshot()
  // A newcomer that nobody has sent anything: no state is not an empty state.
  if (snapshot === undefined) throw new NotKeeperError()
  const state = new PrimaryState()
  state.restore(snapshot.data)
  const first = Math.max(storage.firstIndex, snapshot.id.index + 1)
  for (const entry of storage.entries(first, storage.lastIndex + 1, Infinity)) {
    if (entry.kind === 'normal' && entry.data.length > 0) state.apply(entry)
  }
  return Buffer.concat([...state.capture()])
}

/** Two that make a group in one folder would find each other's unfinished one. */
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

/** Whole or not at all: made beside, then given its name. */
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
  await rename(unfinished, join(folder, group))
  await syncFolder(folder)
  return group
}
