import { shellWord } from '@mycelium/component/core'
import { parsePlaceUrl } from '@mycelium/places'

/** The directories that the node's systemd unit may hide. */
const HIDDEN = /^\/(?:home|root|run\/user|tmp|var\/tmp)(?:\/|$)/

interface Failure {
  readonly url: string
  /** The system's error code. */
  readonly code: string
  /** True if the daemon runs in the sandbox of a systemd unit. */
  readonly isUnit: boolean
}

/** Returns what gives the daemon access to a witness directory that it cannot use, if known. */
export function accessFix({ url, code, isUnit }: Failure): string | undefined {
  const address = parsePlaceUrl(url)
  if (address.kind !== 'folder') return undefined
  const { folder } = address
  const allow = `on that machine, run mycelium install --systemd --writable ${shellWord(folder)}`
  if (code === 'EROFS') {
    return isUnit ? `if it is mounted for writing, then ${allow}` : 'mount it for writing'
  }
  const isHidden = isUnit && HIDDEN.test(folder) && (code === 'ENOENT' || code === 'EACCES')
  if (isHidden) return `the service may not see it: ${allow}`
  return code === 'ENOENT'
    ? 'mount the share on both machines, and create the directory'
    : undefined
}
