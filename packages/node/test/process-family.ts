/** Finds the descendants of a process, and checks that they and their resources are gone. */
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'

/** The timeout for all processes to exit. An orphan checks for its parent every 250 ms. */
const END_TIMEOUT_MS = 15_000

/** The timeout for processes to appear, which allows for a network with emulated guests. */
const BEGIN_TIMEOUT_MS = 240_000

/** A process. Its start time distinguishes it from a later one with the same pid. */
export interface Process {
  readonly pid: number
  readonly parent: number
  readonly startedAt: string
  readonly name: string
  readonly isZombie: boolean
}

function look(pid: number): Process | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    const [, name = '', rest = ''] = /^\d+ \((.*)\) (.*)$/s.exec(stat) ?? []
    const fields = rest.split(' ')
    const [state, parent] = fields
    const startedAt = fields[19] ?? ''
    return { pid, name, parent: Number(parent), startedAt, isZombie: state === 'Z' }
  } catch {
    return undefined
  }
}

const isAlive = ({ pid, startedAt }: Process): boolean => {
  const now = look(pid)
  return now !== undefined && !now.isZombie && now.startedAt === startedAt
}

function everybody(): Process[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => look(Number(name)) ?? [])
}

/** Returns the processes whose command line has this word, and a path in this directory. */
export function processesWith(word: string, folder: string): { pid: number; words: string[] }[] {
  return everybody().flatMap(({ pid }) => {
    try {
      const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')
      return words.includes(word) && words.some((one) => one.startsWith(folder))
        ? { pid, words }
        : []
    } catch {
      return []
    }
  })
}

/** Returns the process `pid` and all its descendants. */
export function familyOf(pid: number): Process[] {
  const all = everybody()
  const family = all.filter((process) => process.pid === pid)
  for (const member of family) family.push(...all.filter(({ parent }) => parent === member.pid))
  return family
}

/** Returns the processes whose initial environment contains `text`. */
export function withEnvironment(text: string): Process[] {
  return everybody().filter(({ pid }) => {
    try {
      return readFileSync(`/proc/${pid}/environ`, 'utf8').includes(text)
    } catch {
      return false // the process is gone, or is not ours
    }
  })
}

/** Returns the program and arguments of a process, or an empty list if it is gone. */
export function commandLineOf({ pid }: Process): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0').slice(0, -1)
  } catch {
    return []
  }
}

/**
 * Polls until `look` returns a value.
 * @throws if it times out
 */
export async function until<T>(look: () => T | undefined): Promise<T> {
  const deadline = performance.now() + BEGIN_TIMEOUT_MS
  for (let found = look(); performance.now() < deadline; found = look()) {
    if (found !== undefined) return found
    await delay(50)
  }
  throw new Error(`nothing was found in ${BEGIN_TIMEOUT_MS} ms`)
}

/** Waits for the processes to exit, and returns those that are still alive at the timeout. */
export async function survivors(
  family: readonly Process[],
  timeoutMs: number = END_TIMEOUT_MS,
): Promise<string[]> {
  const deadline = performance.now() + timeoutMs
  while (family.some(isAlive) && performance.now() < deadline) await delay(50)
  return family.filter(isAlive).map(({ name, pid }) => `${name} (${pid})`)
}

/** Sends SIGKILL to those of the processes that are still alive. */
export function killAll(family: readonly Process[]): void {
  for (const { pid } of family.filter(isAlive)) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch {
      // The process has just exited, perhaps because an earlier one was killed.
    }
  }
}

function namespacesOf(pid: number): string[] {
  try {
    const folder = `/proc/${pid}/ns`
    return readdirSync(folder).map((name) => readlinkSync(`${folder}/${name}`))
  } catch {
    return [] // the process is gone, or is not ours
  }
}

/**
 * Returns the family's namespaces, as `net:[4026531840]`, except for this process's own. They are
 * held open until disposal, because Linux reuses the number of an ended namespace, possibly for
 * another test.
 */
export function foreignNamespaces(family: readonly Process[]): ReadonlySet<string> & Disposable {
  const own = new Set(namespacesOf(process.pid))
  const descriptors = family.flatMap(({ pid }) =>
    readdirSync('/proc/self/ns').flatMap((kind) => {
      try {
        return [openSync(`/proc/${pid}/ns/${kind}`, 'r')]
      } catch {
        return [] // The process is gone, or is not ours.
      }
    }),
  )
  const names = descriptors.map((descriptor) => readlinkSync(`/proc/self/fd/${descriptor}`))
  return Object.assign(new Set(names.filter((name) => !own.has(name))), {
    [Symbol.dispose]: () => {
      for (const descriptor of descriptors) closeSync(descriptor)
    },
  })
}

/** Returns those of `namespaces` that a process is in, or that are mounted (as by `ip netns`). */
export function namespacesLeft(namespaces: ReadonlySet<string>): string[] {
  const used = new Set(everybody().flatMap(({ pid }) => namespacesOf(pid)))
  const mounts = readFileSync('/proc/self/mountinfo', 'utf8')
  return [...namespaces].filter((name) => used.has(name) || mounts.includes(` ${name} `))
}

/**
 * Notes what is in /dev/shm, and returns a function that resolves to what was added and stays.
 * Other tests use the directory too: their guests for a moment, and their deploys for minutes.
 */
export function watchSharedMemory(): () => Promise<string[]> {
  const before = new Set(readdirSync('/dev/shm'))
  const isAdded = (name: string): boolean =>
    !before.has(name) && !name.startsWith('mycelium-project-')
  return async () => {
    const added = readdirSync('/dev/shm').filter(isAdded)
    const left = (): string[] => added.filter((name) => existsSync(`/dev/shm/${name}`))
    const deadline = performance.now() + END_TIMEOUT_MS
    while (left().length > 0 && performance.now() < deadline) await delay(50)
    return left()
  }
}
