/**
 * The programs that can be this node: the installed one, and those in slots. One starts another
 * with a variable that says why. Installed programs live for years, so its fields only ever grow.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Paths, Release, TrustedKeys } from '@mycelium/component'

export const LAUNCH_VARIABLE = '_MYCELIUM_LAUNCH'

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

/** What the code of releases needs to know of the program that it runs in. */
export interface OwnProgram {
  readonly launch: Launch
  /** The directory of its package. */
  readonly packageUrl: URL
  /** Reads the keys whose releases this machine runs. */
  trustedKeysOf(paths: Paths): Promise<TrustedKeys>
}

/** The path in a release of its own Node for an architecture. */
export const nodeFileOf = (arch: string): string => `node/linux-${arch}`

/** Returns the program of an unpacked release. Without its own Node, it uses the installed one. */
export function programIn(folder: string, installed: Program): Program {
  const own = join(folder, nodeFileOf(process.arch))
  const node = existsSync(own) ? own : installed.node
  return { node, script: join(folder, 'dist/bin.js') }
}

/** Returns the environment with which to start a program. */
export function environmentOf(launch: Launch): NodeJS.ProcessEnv {
  return { ...process.env, [LAUNCH_VARIABLE]: JSON.stringify(launch) }
}
