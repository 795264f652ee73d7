/** Runs system programs for the rig. */
import { type ChildProcess, execFile } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout } from 'node:timers/promises'
import { promisify } from 'node:util'

/** The rig mounts a private tmpfs here, so nothing is left to clean up. */
export const ROOT = '/dev/shm'
export const NODE: readonly string[] = [process.execPath, '--conditions=@mycelium/source']

/** Runs a program. If it fails, the error holds all its output. */
export async function run(
  [program = '', ...args]: readonly string[],
  signal?: AbortSignal,
): Promise<void> {
  const running = promisify(execFile)(program, args, { cwd: ROOT })
  const end = (): void => void running.child.kill('SIGKILL')
  signal?.addEventListener('abort', end)
  try {
    await running
  } catch (cause) {
    const { code, stdout, stderr } = cause as Record<string, string>
    throw new Error(`${program} ended with ${code}: ${stderr}${stdout}`.slice(0, 2_000), { cause })
  } finally {
    signal?.removeEventListener('abort', end)
  }
}

export async function kill(
  child: ChildProcess | undefined,
  signal: NodeJS.Signals = 'SIGKILL',
): Promise<void> {
  if (child?.kill(signal)) await once(child, 'exit')
}

/** Polls a condition that has no event. It needs no timeout, because the rig limits each trial. */
export async function until(isSo: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isSo())) await setTimeout(5)
}

export async function makeExt4(file: string, sizeBytes: number): Promise<void> {
  const options = 'nodiscard,lazy_itable_init=0,lazy_journal_init=1'
  await run([
    'mkfs.ext4',
    '-qF',
    '-b4096',
    '-N2048',
    '-m0',
    '-E',
    options,
    file,
    `${sizeBytes / 1024}k`,
  ])
}

/**
 * Returns a command prefix that mounts a FUSE-backed file in its own mount namespace. If the FUSE
 * server were the last process in the namespace, its exit would deadlock, and no signal could end
 * it.
 */
export function withMounted(file: string, folder: string): string[] {
  const script = 'mount -t ext4 -o loop "$1" "$2" && chmod 700 "$2" && shift 2 && exec "$@"'
  return ['unshare', '--mount', '--propagation', 'slave', 'sh', '-c', script, 'sh', file, folder]
}
