/** Parses and formats the URL of a share. */
import { toDo } from '@mycelium/interface/errors'

export type ShareProtocol = 'nfs' | 'smb'

/** Where a share is. */
export interface ShareLocation {
  readonly protocol: ShareProtocol
  /** The server's name or IPv4 address, in lower case. */
  readonly host: string
  readonly port: number
  /** The decoded absolute path, without a trailing slash. For SMB it begins with the share. */
  readonly path: string
}

const DEFAULT_PORTS = { nfs: 2_049, smb: 445 } as const
const PORT_MAX = 65_535
const FORM = /^(nfs|smb|cifs):\/\/([\w.-]+)(?::(\d*))?(\/.*)$/is

/**
 * Parses `nfs://HOST[:PORT]/PATH` or `smb://HOST[:PORT]/SHARE[/PATH]`.
 * @returns the location, or an error message that does not quote the text, which may be secret
 */
export function parseShareUrl(text: string): ShareLocation | string {
  if (/^\w+:\/\/[^/]*@/.test(text))
    return toDo('the URL must not contain credentials', 'give --user, which asks for the password')
  const [, scheme, host = '', portText, encoded = ''] = FORM.exec(text) ?? []
  if (scheme === undefined)
    return 'the URL must be like nfs://192.168.1.5/export/media or smb://192.168.1.5/media'
  const protocol = scheme.toLowerCase() === 'nfs' ? 'nfs' : 'smb'
  const port = portText ? Number(portText) : DEFAULT_PORTS[protocol]
  if (port < 1 || port > PORT_MAX) return `the port must be from 1 to ${PORT_MAX}`
  const parts = decoded(encoded).split('/').filter(Boolean)
  if (parts.some((part) => /^\.\.?$|[,\\\p{Cc}]/u.test(part)))
    return 'the path must not contain . or .., commas, backslashes or control characters'
  if (protocol === 'smb' && parts.length === 0) return 'the URL must name a share of the server'
  return { protocol, host: host.toLowerCase(), port, path: `/${parts.join('/')}` }
}

export function formatShareUrl({ protocol, host, port, path }: ShareLocation): string {
  const encoded = path.split('/').map(encodeURIComponent).join('/')
  return `${protocol}://${host}${port === DEFAULT_PORTS[protocol] ? '' : `:${port}`}${encoded}`
}

/** Returns the rest of `path` below `directory`, which is empty or begins with a slash. */
export function pathBelow(path: string, directory: string): string | undefined {
  const [inner = '', outer = ''] = [path, directory].map((one) => one.replace(/\/+$/, ''))
  return inner === outer || inner.startsWith(`${outer}/`) ? inner.slice(outer.length) : undefined
}

/** Decodes percent signs. A text that is not validly encoded is taken literally. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
