/** The fixes for the errors of an identity and its audit log. */
import { basename, dirname, join } from 'node:path'
import { codeOf, NEEDS_FULL_NODE, type Words } from '@mycelium/component'

export const MEMBERSHIP_WORDS: Words = {
  remedyOf: (error) => {
    const { path } = error
    switch (codeOf(error)) {
      case 'ERR_IDENTITY_DAMAGED':
        return path && remedyOfIdentity(path)
      case 'ERR_IDENTITY_AUDIT_DAMAGED':
        return path && remedyOfAudit(dirname(path))
      case 'ERR_IDENTITY_NOT_AUTHORITY':
        return NEEDS_FULL_NODE
      default:
        return undefined
    }
  },
}

function remedyOfIdentity(path: string): string {
  const folder = dirname(path)
  const restore =
    `move ${folder} and ${join(dirname(folder), 'audit')} away while the node is stopped, then ` +
    'mycelium identity restore FILE'
  return basename(path) === 'network-key'
    ? `${restore}; without a backup, remove this file, which is only needed to rotate this key`
    : `${restore}; without a backup, run mycelium join with a new token to join as a new node`
}

/** Returns the fix for a damaged audit log. */
export function remedyOfAudit(folder: string): string {
  return `move ${folder} away while the node is stopped, and a new log begins`
}
