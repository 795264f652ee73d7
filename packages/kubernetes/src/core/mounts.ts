/** The mounts of a process, as `/proc/self/mountinfo` has them (proc_pid_mountinfo(5)). */

export interface Mount {
  readonly path: string
  /** What is mounted below it in one namespace appears in its copies too. */
  readonly isShared: boolean
}

/** In the order in which they were made. */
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

/** The one in which a path lies. */
export function mountOf(mounts: readonly Mount[], path: string): Mount | undefined {
  return mounts
    .filter((mount) => isBelow(path, mount.path))
    .toSorted((one, other) => one.path.length - other.path.length)
    .at(-1)
}
