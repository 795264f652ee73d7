/** Sandboxes the programs that read untrusted input. */

/** The memory limit. `qemu-img` needs a tenth of it, and converts a gigabyte in seconds. */
export const CONVERT_MEMORY_BYTES = 1_073_741_824
export const CONVERT_SECONDS = 600
export const CONVERT_TIMEOUT_MS = 3_600_000
/** Debian's and Ubuntu's nobody and nogroup, which own no files. */
export const NOBODY = 65_534

export function isRoot(): boolean {
  return process.geteuid?.() === 0
}

/** Returns a command prefix that limits memory, CPU time and the size of written files. */
export function limited(fileBytes: number): readonly string[] {
  return [
    ...['prlimit', `--as=${CONVERT_MEMORY_BYTES}`, `--cpu=${CONVERT_SECONDS}`],
    `--fsize=${fileBytes}`,
  ]
}

/** Like {@link limited}, but also switches to the user `nobody` if this process is root. */
export function confined(fileBytes: number): readonly string[] {
  return [
    ...[...limited(fileBytes), 'setpriv', '--no-new-privs', '--pdeathsig=KILL'],
    ...(isRoot() ? [`--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'] : []),
    // Each thread would reserve 64 MiB of address space, and a busy machine causes many threads.
    ...['env', 'MALLOC_ARENA_MAX=1'],
  ]
}
