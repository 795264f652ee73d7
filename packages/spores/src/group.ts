/**
 * The names and directories of Raft groups. A restore after a loss of quorum starts a group of a
 * higher generation, and members of lower ones leave theirs. Each group has its own directory,
 * named after it, so that their data never mixes.
 */
import { readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { syncFolder } from '@mycelium/disk'
import type { Random } from '@mycelium/interface'
import { GENERATION_MAX } from './constants.ts'

const NAME = /^(0|[1-9][0-9]{0,9})\.([0-9a-f]{16})$/
const ID_BYTES = 8
/** The suffix of a log directory that has been moved aside. */
const ASIDE = /\.aside-[0-9a-f]+$/

/** A group's name: `<generation>.<16 hexadecimal digits>`. */
export type GroupName = string

export function newGroupName(random: Random, generation: number): GroupName {
  return `${generation}.${Buffer.from(random.bytes(ID_BYTES)).toString('hex')}`
}

/**
 * Returns the generation for a restore: the Unix time in seconds, with the lowest eight bits
 * random. So two independent restores rarely share an epoch floor, even if simultaneous, and those
 * more than 256 s apart are ordered.
 *
 * @param nowMs - the Unix time in milliseconds
 */
export function newGeneration(random: Random, nowMs: number): number {
  const seconds = Math.floor(nowMs / 1_000)
  const [low = 0] = random.bytes(1)
  return Math.min(seconds - (seconds % 256) + low, GENERATION_MAX)
}

/** Returns a group's generation, or `undefined` if the name is invalid. */
export function generationOf(name: GroupName): number | undefined {
  const generation = Number(NAME.exec(name)?.[1])
  return generation <= GENERATION_MAX ? generation : undefined
}

/**
 * Returns whether `one` replaces `other`. Within a generation, the greater name wins on every node.
 */
export function supersedes(one: GroupName, other: GroupName): boolean {
  const [ours, theirs] = [generationOf(one), generationOf(other)]
  if (ours === undefined) return false
  if (theirs === undefined || ours > theirs) return true
  return ours === theirs && one > other
}

/**
 * Returns whether a group's log files are gone. An open log does not notice, and keeps writing to
 * files that no restart would find.
 */
export async function isLogMissing(folder: string, group: GroupName): Promise<boolean> {
  return await readdir(join(folder, group)).then(
    (names) => !names.some((name) => name.startsWith('log-')),
    (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
  )
}

/**
 * Durably moves a group's log aside, to make room for a new one.
 * @returns the old log's new path
 */
export async function putAside(
  { random }: { readonly random: Random },
  { folder, group }: { readonly folder: string; readonly group: GroupName },
): Promise<string> {
  const path = join(folder, group)
  const aside = `${path}.aside-${Buffer.from(random.bytes(ID_BYTES)).toString('hex')}`
  await rename(path, aside).catch((error: NodeJS.ErrnoException) => {
    // An earlier attempt moved it, but failed to make that durable.
    if (error.code !== 'ENOENT') throw error
  })
  await syncFolder(folder)
  return aside
}

/**
 * Returns the newest group in a directory, even if its log was moved aside. Older groups stay until
 * an operator deletes them.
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
