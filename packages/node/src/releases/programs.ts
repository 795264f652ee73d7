/**
 * The programs that can be this node: the installed one, and those in slots. One starts another
 * with a variable that says why. Installed programs live for years, so its fields only ever grow.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Release } from '@mycelium/component'
import { version } from '../version.ts'

const VARIABLE = '_MYCELIUM_LAUNCH'

export interface Program {
  /** The path of Node. */
  readonly node: string
  readonly script: string
}

/** What a program is told by the one that has started it. */
export interface Launch {
  readonly installed: Program & { readonly version: string }
  /** The release that the started program is, unless it is the installed one. */
  readonly release?: Release | undefined
  /** The id of the try that it has just passed in a child process. It confirms that try itself. */
  readonly passedTry?: string | undefined
}

const given = process.env[VARIABLE]
// Child processes must not take it for their own.
Reflect.deleteProperty(process.env, VARIABLE)

/** True if another program of this node has started this one. */
export const IS_LAUNCHED: boolean = given !== undefined

/** Returns how this process was started. */
export function ownLaunch(): Launch {
  if (given !== undefined) return JSON.parse(given) as Launch
  return {
    installed: { node: process.execPath, script: process.argv[1] ?? '', version: version() },
  }
}

/** The path in a release of its own Node for an architecture. */
export const nodeFileOf = (arch: string): string => `node/linux-${arch}`

/** Returns the program of an unpacked release. Without its own Node, it uses the installed one. */
export function programIn(folder: string): Program {
  const own = join(folder, nodeFileOf(process.arch))
  const node = existsSync(own) ? own : ownLaunch().installed.node
  return { node, script: join(folder, 'dist/bin.js') }
}

/** Returns the environment with which to start a program. */
export function environmentOf(launch: Omit<Launch, 'installed'>): NodeJS.ProcessEnv {
  const { installed } = ownLaunch()
  return { ...process.env, [VARIABLE]: JSON.stringify({ installed, ...launch }) }
}

/** Replaces this process with a program. It keeps its id, so an init system notices nothing. */
export function replaceProcess(
  { node, script }: Program,
  args: readonly string[],
  launch: Omit<Launch, 'installed'>,
): never {
  if (process.execve === undefined) throw new TypeError('this Node cannot replace its process')
  return process.execve(node, [node, ...process.execArgv, script, ...args], environmentOf(launch))
}
