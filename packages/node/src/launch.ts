/** How this process was started, and how it becomes another program of this node. */
import { realpathSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import {
  environmentOf,
  type Launch,
  LAUNCH_VARIABLE,
  type Program,
} from '@mycelium/management/releases'
import { version } from './version.ts'

const given = process.env[LAUNCH_VARIABLE]
// Child processes must not take it for their own.
Reflect.deleteProperty(process.env, LAUNCH_VARIABLE)

/** True if another program of this node has started this one. */
export const IS_LAUNCHED: boolean = given !== undefined

/** Returns how this process was started. */
export function ownLaunch(): Launch {
  if (given !== undefined) return JSON.parse(given) as Launch
  return {
    installed: { node: process.execPath, script: process.argv[1] ?? '', version: version() },
  }
}

/** Returns the installed program. It launches the slots of later releases, so a unit names none. */
export function serviceCommand(): readonly string[] {
  const { installed } = ownLaunch()
  return IS_LAUNCHED
    ? [installed.node, realpathSync(installed.script)]
    : [process.execPath, fileURLToPath(new URL('bin.js', import.meta.url))]
}

/** Replaces this process with a program. It keeps its id, so an init system notices nothing. */
export function replaceProcess(
  { node, script }: Program,
  args: readonly string[],
  launch: Omit<Launch, 'installed'>,
): never {
  if (process.execve === undefined) throw new TypeError('this Node cannot replace its process')
  const env = environmentOf({ installed: ownLaunch().installed, ...launch })
  return process.execve(node, [node, ...process.execArgv, script, ...args], env)
}
