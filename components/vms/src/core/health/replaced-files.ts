/** Finds the guests that still run programs or libraries which an update has replaced. */
import type { Finding } from '@mycelium/component/core'
import { FINDINGS } from '../findings.ts'

/** The service that a node offers while it has such guests. The detail `vms` has their names. */
export const REPLACED_FILES_SERVICE = 'replaced-files'

/** A line of proc_pid_maps(5) for executable memory whose file has lost its name. */
const DELETED_CODE = /^\S+ ..x. \S+ \S+ \d+ +(\/.*) \(deleted\)$/gm
/**
 * The kernel lists shared memory as deleted files too. Our own native code is left out, because a
 * new release shows in the version, and a build in a checkout rewrites it unchanged.
 */
const IGNORED = /^\/(?:memfd:|dev\/|SYSV)|\/prebuilds\/linux-/

/** Returns whether a process runs a replaced file, given the text of its /proc/PID/maps. */
export function mapsReplacedFile(maps: string): boolean {
  return [...maps.matchAll(DELETED_CODE)].some(([, path = '']) => !IGNORED.test(path))
}

/** Returns the advice for the guests that machines have reported, if there are any. */
export function replacedFilesAdvice(
  reports: readonly { readonly node: string; readonly vms: readonly string[] }[],
): Finding | undefined {
  const names = [...new Set(reports.flatMap(({ vms }) => vms))].sort()
  if (names.length === 0) return undefined
  const places = names.map((name) => {
    const nodes = reports.filter(({ vms }) => vms.includes(name)).map(({ node }) => node)
    return `${name} on ${nodes.sort().join(' and ')}`
  })
  return FINDINGS['replaced-files']({ places: places.join('; ') })
}
