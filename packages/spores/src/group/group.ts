/**
 * The names and directories of Raft groups. A restore after a loss of quorum starts a group of a
 * higher generation, and members of lower ones leave theirs. Each group has its own directory,
 * named after it, so that their data never mixes.
 */
import { readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { removeFile, replaceFile, syncFolder } from '@mycelium/disk'
import type { Random } from '@mycelium/interface'
import { checkType } from '@mycelium/interface/arguments'
import { ignoring } from '@mycelium/interface/errors'
import { GENERATION_MAX } from '../constants.ts'

const NAME = /^(0|[1-9][0-9]{0,9})\.([0-9a-f]{16})$/
const ID_BYTES = 8
/** The suffix of a log directory that has been moved aside. */
const ASIDE = /\.aside-[0-9a-f]+$/
/**
 * A file in the founder's log directory, for as long as the group has only ever had one voter.
 * Groups of releases that did not write it count as having had more.
 */
const SOLO_FILE = 'solo'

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
  checkType('random', random, ['bytes'])
  checkType('nowMs', nowMs, 'number')
  const seconds = Math.floor(nowMs / 1_000)
  const [low = 0] = random.bytes(1)
  return Math.min(seconds - (seconds % 256) + low, GENERATION_MAX)
}

/** Returns a group's generation, or `undefined` if the name is invalid. */
export function generationOf(name: GroupName): number | undefined {
  const generation = Number(NAME.exec(name)?.[1])
  return generation <= GENERATION_MAX ? generation : undefined
}

/** Returns whether `one` replaces `other`, which takes a higher generation. */
export function supersedes(one: GroupName, other: GroupName): boolean {
  const [ours, theirs] = [generationOf(one), generationOf(other)]
  return ours !== undefined && (theirs === undefined || ours > theirs)
}

/** Returns whether two different groups have the same generation. See `rival-groups.ts`. */
export function areRivals(one: GroupName, other: GroupName | undefined): boolean {
  return other !== undefined && one !== other && generationOf(one) === generationOf(other)
}

/** Durably records whether the group of a log directory has only ever had one voter. */
export async function markSolo(logFolder: string, isSolo: boolean): Promise<void> {
  const file = join(logFolder, SOLO_FILE)
  await (isSolo ? replaceFile(file, new Uint8Array()) : removeFile(file))
}

export async function isMarkedSolo(logFolder: string): Promise<boolean> {
  return (await readdir(logFolder)).includes(SOLO_FILE)
}

/**
 * Durably renames all directories of a group's generation to `NAME.yielded-ID`, so that
 * {@link findGroup} no longer finds them. The group's own is the last, in case of a crash.
 */
export async function retireGeneration(
  { random }: { readonly random: Random },
  { folder, group }: { readonly folder: string; readonly group: GroupName },
): Promise<string> {
  const suffix = `.yielded-${Buffer.from(random.bytes(ID_BYTES)).toString('hex')}`
  const others = (await readdir(folder)).filter(
    (name) => name !== group && generationOf(name.replace(ASIDE, '')) === generationOf(group),
  )
  for (const name of [...others, group]) {
    await rename(join(folder, name), join(folder, name + suffix))
    await syncFolder(folder)
  }
  return join(folder, group + suffix)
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
  // An earlier attempt may have moved it, but failed to make that durable.
  await rename(path, aside).catch(ignoring('ENOENT'))
  await syncFolder(folder)
  return aside
}

/**
 * Returns the newest group in a directory, even if its log was moved aside. Older groups stay until
 * an operator deletes them. Of two of one generation, earlier releases used the greater name.
 */
export async function findGroup(folder: string): Promise<GroupName | undefined> {
  const names = (await readdir(folder).catch(ignoring('ENOENT'))) ?? []
  return names
    .map((name) => name.replace(ASIDE, ''))
    .filter((name) => generationOf(name) !== undefined)
    .reduce<string | undefined>((best, name) => {
      if (best === undefined) return name
      return (areRivals(name, best) ? name > best : supersedes(name, best)) ? name : best
    }, undefined)
}
