/** Helpers for the disk tests: temporary directories, file checks and child processes. */
import { spawn, spawnSync } from 'node:child_process'
import { constants, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export function makeFolder(): { readonly path: string; remove(): void } {
  const path = mkdtempSync(join(tmpdir(), 'mycelium-disk-'))
  return { path, remove: () => rmSync(path, { recursive: true, force: true }) }
}

/** Returns a file's permissions in octal. */
export function modeOf(path: string): string {
  return (statSync(path).mode & 0o777).toString(8)
}

/** Returns true if the kernel reports that the file was opened with `O_DSYNC`. */
export function writesThrough({ fd }: FileHandle): boolean {
  const info = readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8')
  const flags = Number.parseInt(/^flags:\s+(\d+)$/m.exec(info)?.[1] ?? '', 8)
  return (flags & constants.O_DSYNC) !== 0
}

/** Returns the command line that runs a program in `programs/`. */
export function programOf(name: string, ...args: readonly string[]): [string, ...string[]] {
  const file = new URL(`programs/${name}`, import.meta.url).pathname
  return [process.execPath, '--conditions=@mycelium/source', file, ...args]
}

/**
 * Runs a program until it has printed `lines` lines, then kills it.
 * @returns the lines
 */
export function runUntilKilled(
  [command, ...args]: [string, ...string[]],
  { lines, onLine }: { readonly lines: number; readonly onLine?: () => Promise<void> },
): Promise<readonly string[]> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    const said: string[] = []
    createInterface({ input: child.stdout }).on('line', (line) => {
      said.push(line)
      if (said.length !== lines) return
      const kill = (): void => void child.kill('SIGKILL')
      if (onLine === undefined) kill()
      else onLine().catch(reject).finally(kill)
    })
    child.once('error', reject)
    child.once('close', () => resolve(said))
  })
}

const isPossible = (...command: readonly string[]): boolean =>
  spawnSync('unshare', command).status === 0

/** Why a network namespace cannot be created here, or an empty string if it can. */
export const noNetwork: string = isPossible('--net', 'true')
  ? ''
  : ' (not tried: needs the right to make a network namespace)'

/** Why a small tmpfs cannot be mounted here, or an empty string if it can. */
export const noSmallDisk: string = isPossible('--mount', 'mount', '-t', 'tmpfs', 'none', '/mnt')
  ? ''
  : ' (not tried: needs the right to mount)'
