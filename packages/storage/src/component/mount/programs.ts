/** Finds and runs the system programs that a mount needs. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { open, readFile } from 'node:fs/promises'
import { basename } from 'node:path'
import { text } from 'node:stream/consumers'
import { NotReadyError, requirePrograms } from '@mycelium/component'
import { findProgram, pause } from '@mycelium/interface/system'

/** The Debian and Ubuntu package of each program. */
const PACKAGES = {
  e2fsck: 'e2fsprogs',
  'mkfs.ext4': 'e2fsprogs',
  resize2fs: 'e2fsprogs',
  fuse2fs: 'fuse2fs',
  fusermount3: 'fuse3',
  losetup: 'mount',
  mount: 'mount',
  umount: 'mount',
  sync: 'coreutils',
  modprobe: 'kmod',
  'nbd-client': 'nbd-client',
  nbdfuse: 'libnbd-bin',
} as const
const START_MS_MAX = 60_000
const POLL_MS = 20

type Program = keyof typeof PACKAGES

/** Returns the path of a program. It throws `ERR_NODE_NOT_READY` if that is not installed. */
export function requireProgram(name: Program): string {
  requirePrograms({ [name]: PACKAGES[name] })
  return findProgram(name) ?? name
}

/**
 * Runs a program in its own session, so Ctrl-C cannot leave a file system half created or half
 * grown.
 *
 * @param exitCodeMax - the highest exit code that means success
 */
export async function run(
  name: Program,
  args: readonly string[],
  exitCodeMax = 0,
): Promise<string> {
  const child = spawn(requireProgram(name), args, {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const [out, said] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, 'exit'),
  ])
  if (child.exitCode !== null && child.exitCode <= exitCodeMax) return out.trim()
  throw failed(name, said || out)
}

/** Starts a program that outlives this one. */
export async function leaveRunning(
  [path = '', ...args]: readonly string[],
  { log, isReady, signal }: { log: string; isReady: () => boolean; signal: AbortSignal },
): Promise<void> {
  await using file = await open(log, 'a', 0o600)
  const child = spawn(path, args, { cwd: '/', detached: true, stdio: ['ignore', file.fd, file.fd] })
  await once(child, 'spawn')
  child.unref()
  for (let waitedMs = 0; !isReady(); waitedMs += POLL_MS) {
    if (
      signal.aborted ||
      (child.exitCode ?? child.signalCode) !== null ||
      waitedMs > START_MS_MAX
    ) {
      child.kill()
      signal.throwIfAborted()
      throw failed(basename(path), await readFile(log, 'utf8'))
    }
    await pause(POLL_MS, signal)
  }
}

const failed = (name: string, said: string): NotReadyError =>
  new NotReadyError(`${name} failed: ${said.trim().replaceAll(/\s+/g, ' ').slice(-400)}`)
