import { UsageError } from '@mycelium/component'
import { unquoted } from '@mycelium/component/core'
import { KEY } from '../core/cluster.ts'

const DEFAULT_USER = 'mycelium'

/**
 * Reads a bare key or a keyring. Its errors never quote the text.
 * @param wanted - the user whose key to take, with or without `client.`
 */
export function credentialsIn(
  text: string,
  wanted: string | undefined,
): { user: string; key: string } {
  const keys = new Map<string | undefined, string>()
  let section: string | undefined
  for (const raw of unquoted(text).split(/[\r\n]+/)) {
    const line = raw.replace(/[#;].*/, '').trim()
    section = /^\[\s*(?:client\.)?(.+?)\s*\]$/.exec(line)?.[1] ?? section
    const value = unquoted(line.replace(/^key\s*[=:]/, ''))
    if (KEY.test(value)) keys.set(section, value)
  }
  const users = [...keys.keys()]
  const user =
    wanted?.replace(/^client\./, '') ?? (users.length === 1 ? users[0] : undefined) ?? DEFAULT_USER
  const key = keys.get(user) ?? keys.get(undefined)
  if (key !== undefined) return { user, key }
  throw new UsageError(
    users.length > 0
      ? `the keyring has no key of client.${user}: give --user with one of ${users.join(', ')}`
      : 'that is neither a complete key nor a keyring: ' +
          `give the output of ceph auth get client.${user}`,
  )
}
