/**
 * Groups of members that keep one state. A restore after the loss of a majority begins another
 * group, of a higher generation, and whoever still belongs to a lower one leaves it. A member keeps
 * each group in a folder that bears its name, so that nothing of one ever meets another.
 */
import { readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { syncFolder } from '@mycelium/disk'
import type { Random } from '@mycelium/interface'
import { GENERATION_MAX } from './constants.ts'

const NAME = /^(0|[1-9][0-9]{0,9})\.([0-9a-f]{16})$/
const ID_BYTES = 8
/** Behind the name of a group: a log of it that is used no more. */
const ASIDE = /\.aside-[0-9a-f]+$/

/** `<generation>.<16 hexadecimal digits>` */
export type GroupName = string

export function newGroupName(random: Random, generation: number): GroupName {
  return `${generation}.${Buffer.from(random.bytes(ID_BYTES)).toString('hex')}`
}

/**
 * For a restore: seconds since 1970, the lowest eight bits at random. So two restores that know
 * nothing of each other hardly ever share a floor of epochs, even if made at one moment; and those
 * more than 256 s apart are in order.
 *
 * @param nowMs - since 1970
 */
export function newGeneration(random: Random, nowMs: number): number {
  const seconds = Math.floor(nowMs / 1_000)
  const [low = 0] = random.bytes(1)
  return Math.min(seconds - (seconds % 256) + low, GENERATION_MAX)
}

/** `undefined`: it is no name of a group. */
export function generationOf(name: GroupName): number | undefined {
  const generation = Number(NAME.exec(name)?.[1])
  return generation <= GENERATION_MAX ? generation : undefined
}

/** Does `one` take the place of `other`? Of two of one generation the greater name, everywhere. */
export function supersedes(one: GroupName, other: GroupName): boolean {
  const [ours, theirs] = [generationOf(one), generationOf(other)]
  if (ours === undefined) return false
  if (theirs === undefined || ours > theirs) return true
  return ours === theirs && one > other
}

/**
 * Whether the log of a group is gone. An open log does not notice: it goes on writing to files that
 * no restart would find.
 */
export async function isLogMissing(folder: string, group: GroupName): Promise<boolean> {
  return await readdir(join(folder, group)).then(
    (names) => !names.some((name) => name.startsWith('log-')),
    (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
  )
}

/** Makes room for a new log of a group, durably. @returns where the old one lies */
export async function putAside(
  { random }: { readonly random: Random },
  { folder, group }: { readonly folder: string; readonly group: GroupName },
): Promise<string> {
  const path = join(folder, group)
  const aside = `${path}.aside-${Buffer.from(random.bytes(ID_BYTES)).toString('hex')}`
  await rename(path, aside).catch((error: NodeJS.ErrnoException) => {
    // An attempt before has moved it, and failed to make that durable.
    if (error.code !== 'ENOENT') throw error
  })
  await syncFolder(folder)
  return aside
}

/**
 * The newest group that is kept in a folder, also if its log was put aside; those before it stay
 * until somebody removes them.
 */
export async function findGroup(folder: string): Promise<GroupName | undefined> {
  const names = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return []
    throw error
  })
  return names
    .map((name) => name.replace(ASIDE, ''))
    .filter((name) => generationOf(name) !== undefined)
    .reduce<string | undefined>(
      (best, name) => (best === undefined || supersedes(name, best) ? name : best),
      undefined,
    )
}
