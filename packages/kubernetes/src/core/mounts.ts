/** A mount from `/proc/self/mountinfo`: see proc_pid_mountinfo(5). */

export interface Mount {
  readonly path: string
  /** True if mounts below it propagate to its copies in other namespaces. */
  readonly isShared: boolean
}

/** Parses mountinfo, and returns the mounts in the order of their creation. */
export function readMounts(mountinfo: string): Mount[] {
  return mountinfo.split('\n').flatMap((line) => {
    const [, , , , escaped, , ...optional] = (line.split(' - ')[0] ?? '').split(' ')
    if (escaped === undefined) return []
    const path = escaped.replaceAll(/\\(\d{3})/g, (_, octal: string) =>
      String.fromCharCode(Number.parseInt(octal, 8)),
    )
    return { path, isShared: optional.some((field) => field.startsWith('shared:')) }
  })
}

export function isBelow(path: string, folder: string): boolean {
  return `${path}/`.startsWith(folder === '/' ? folder : `${folder}/`)
}

/** Returns the mount that contains a path. */
export function mountOf(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts
    .filter((mount) => isBelow(path, mount.path))
    .toSorted((one, other) => one.path.length - other.path.length)
    .at(-1)
}
