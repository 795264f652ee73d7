import { codeOf } from '@mycelium/component'
import { shellWord } from '@mycelium/component/core'
import { toDo } from '@mycelium/interface/errors'
import { parsePlaceUrl } from '@mycelium/places'

/** The directories that the node's systemd unit may hide. */
const HIDDEN = /^\/(?:home|root|run\/user|tmp|var\/tmp)(?:\/|$)/

interface Failure {
  readonly url: string
  /** The system's error code. */
  readonly code: string
  /** True if the daemon runs in the sandbox of a systemd unit. */
  readonly isUnit: boolean
  /** The daemon's user id. */
  readonly uid: number | undefined
}

/** Returns the message of an error that this daemon got from a witness, and the remedy if known. */
export function withAccessFix(url: string, error: unknown): string {
  const { message, cause } = error as Error
  const isUnit = process.env['SYSTEMD_EXEC_PID'] === String(process.pid)
  const fix = accessFix({ url, code: codeOf(cause), isUnit, uid: process.getuid?.() })
  return fix === undefined ? message : toDo(message, fix)
}

/** Returns what gives the daemon access to a witness directory that it cannot use, if known. */
export function accessFix({ url, code, isUnit, uid }: Failure): string | undefined {
  const address = parsePlaceUrl(url)
  if (address.kind !== 'folder') return undefined
  const { folder } = address
  const allow = `on that machine, run mycelium install --systemd --writable ${shellWord(folder)}`
  if (code === 'EROFS') {
    return isUnit ? `if it is mounted for writing, then ${allow}` : 'mount it for writing'
  }
  const isHidden = isUnit && HIDDEN.test(folder) && (code === 'ENOENT' || code === 'EACCES')
  if (isHidden) return `the service may not see it: ${allow}`
  if (code === 'EACCES' || code === 'EPERM') {
    return uid === 0
      ? 'an NFS server treats root as the user nobody (root_squash): on the server, give the ' +
          'directory and its files to that user (chown -R nobody DIRECTORY)'
      : `let the user with id ${uid} write to the directory and its files`
  }
  return code === 'ENOENT'
    ? 'mount the share on both machines, and create the directory'
    : undefined
}
