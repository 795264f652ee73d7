/** The race test, which checks that a witness lets exactly one writer create each name. */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { AbortOptions, Place } from '@mycelium/interface'
import { RACE_LANES_COUNT, RACE_NAMES_DEFAULT, RACE_WRITERS_COUNT } from './constants.ts'
import { PlaceUnfitError } from './errors.ts'
import { isSame } from './known-files.ts'

export interface PlaceRaceOptions extends AbortOptions {
  /**
   * The number of names to race for.
   * @default 50
   */
  readonly namesCount?: number
  /**
   * Also tests that a machine sees a new file in a subdirectory after a failed lookup of it. Pass
   * `false` for views that accept only top-level names.
   *
   * @default true
   */
  readonly hasSubfolders?: boolean
}

/** The size of a race test that passed. */
export interface PlaceProof {
  readonly namesCount: number
  /** The number of writers that tried each name at once. */
  readonly writersCount: number
}

type View = Pick<Place, 'create' | 'read' | 'remove'>

/**
 * Tests a witness: machines race to create names, which are then removed. A pass means that all saw
 * the same files and each name had one winner. A rare flaw can go undetected.
 *
 * @param views - the witness as each machine opened it. Calls may be forwarded over a network
 * @throws {PlaceUnfitError} and any error of a view
 */
export async function provePlace(
  views: readonly Pick<Place, 'create' | 'read' | 'remove'>[],
  options: PlaceRaceOptions = {},
): Promise<PlaceProof> {
  const { namesCount = RACE_NAMES_DEFAULT, hasSubfolders = true, ...abort } = options
  if (views.length === 0) throw new RangeError('views must not be empty')
  if (!Number.isSafeInteger(namesCount) || namesCount < 1) {
    throw new RangeError(`namesCount must be an integer of at least 1, got ${namesCount}`)
  }
  let readsMs: readonly number[] = []
  for (const view of views) {
    readsMs = await withName([view], (path) => checkVisibility({ views, path, abort }, view))
    if (hasSubfolders)
      await withName([view], (path) => checkMissCaching({ views, path, abort }, view))
  }
  for (let first = 0; first < namesCount; first += RACE_LANES_COUNT) {
    const length = Math.min(RACE_LANES_COUNT, namesCount - first)
    const rounds = Array.from({ length }, (_, at) => first + at)
    await allOf(rounds, (round) => {
      // The nearest machine would always win, so delay it by anything up to its whole lead.
      const waitsMs = readsMs.map((ms) => ((Math.max(...readsMs) - ms) * round) / namesCount)
      return withName(views, (path) => race({ views, path, abort }, waitsMs))
    })
  }
  return { namesCount, writersCount: views.length * RACE_WRITERS_COUNT }
}

interface Round {
  readonly views: readonly View[]
  readonly path: string
  readonly abort: AbortOptions
}

async function withName<T>(owners: readonly View[], use: (path: string) => Promise<T>): Promise<T> {
  const path = `race-${randomBytes(12).toString('hex')}`
  try {
    return await use(path)
  } finally {
    // Ignore errors: credentials need no right to delete, and an earlier failure matters more.
    await Promise.allSettled(owners.map((view) => view.remove(path)))
  }
}

/** Has one view create a file and all views read it. Returns the duration of each read. */
async function checkVisibility({ views, path, abort }: Round, owner: View): Promise<number[]> {
  const data = randomBytes(16)
  // Read a missing file first: Amazon returns 403 for it if the key may not list the bucket.
  if ((await owner.read(path, abort)) !== undefined) throw new PlaceUnfitError('wrong-content')
  await owner.create(path, data, abort)
  if (!isSame(data, await owner.read(path, abort))) throw new PlaceUnfitError('wrong-content')
  const begun = performance.now()
  return allOf(views, async (view) => {
    if (!isSame(data, await view.read(path, abort))) throw new PlaceUnfitError('not-shared')
    return performance.now() - begun
  })
}

/**
 * Has all views look up two files of a subdirectory in turn, before and after one view creates
 * each. Machines follow a series of records in this way, and a client that caches misses fails.
 */
async function checkMissCaching({ views, path, abort }: Round, owner: View): Promise<void> {
  const [first, next] = [`${path}/1`, `${path}/2`]
  try {
    for (const file of [first, next]) {
      const before = await allOf(views, (view) => view.read(file, abort))
      if (before.some((found) => found !== undefined)) throw new PlaceUnfitError('wrong-content')
      const data = randomBytes(16)
      await owner.create(file, data, abort)
      const after = await allOf(views, (view) => view.read(file, abort))
      if (!after.every((found) => isSame(data, found))) throw new PlaceUnfitError('not-shared')
    }
  } finally {
    await Promise.allSettled([owner.remove(first), owner.remove(next)])
  }
}

async function race({ views, path, abort }: Round, waitsMs: readonly number[]): Promise<void> {
  const byView = await allOf(views, async (view, at) => {
    await delay(waitsMs[at])
    const contents = Array.from({ length: RACE_WRITERS_COUNT }, () => randomBytes(16))
    return allOf(contents, async (data) => ({ data, hasWon: await view.create(path, data, abort) }))
  })
  const writers = byView.flat()
  const winners = writers.filter(({ hasWon }) => hasWon)
  if (winners.length > 1) throw new PlaceUnfitError('two-winners')
  const found = await allOf(views, (view) => view.read(path, abort))
  // A winner whose response was lost gets `false` when the request is retried.
  const possible = winners.length > 0 ? winners : writers
  if (!possible.some(({ data }) => found.every((one) => isSame(data, one)))) {
    throw new PlaceUnfitError('wrong-content')
  }
}

/** Like `Promise.all`, but waits for all first, so that nothing is created after its removal. */
async function allOf<T, R>(
  items: readonly T[],
  work: (item: T, at: number) => Promise<R>,
): Promise<R[]> {
  const all = items.map(work)
  await Promise.allSettled(all)
  return Promise.all(all)
}
