/** Parses the challenges, tokens and errors that registries and their token services return. */
import { quoteForeign } from '@mycelium/interface/errors'
import { quoted } from './refusal.ts'

export type Challenge =
  | { readonly scheme: 'basic' }
  | { readonly scheme: 'bearer'; readonly realm: string; readonly service: string | undefined }

/** Matches a scheme or one of its parameters (RFC 9110, 11.6.1). */
const CHALLENGE_PART = /([\w-]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*)))?/g

/** @param header - the `WWW-Authenticate` header, which may offer several challenges */
export function readChallenge(header: string): Challenge | undefined {
  const schemes: string[] = []
  const ofBearer = new Map<string, string>()
  for (const [, name = '', inQuotes, bare] of header.matchAll(CHALLENGE_PART)) {
    const value = inQuotes?.replaceAll(/\\(.)/g, '$1') ?? bare
    if (value === undefined) schemes.push(name.toLowerCase())
    else if (schemes.at(-1) === 'bearer') ofBearer.set(name.toLowerCase(), value)
  }
  const realm = ofBearer.get('realm')
  if (realm !== undefined) return { scheme: 'bearer', realm, service: ofBearer.get('service') }
  return schemes.includes('basic') ? { scheme: 'basic' } : undefined
}

/** @returns undefined if the body has no token that is valid in a header */
export function readToken(body: Uint8Array): string | undefined {
  const fields = fieldsOf(body)
  return [fields?.token, fields?.access_token].find((one): one is string => {
    return typeof one === 'string' && /^[!-~]+$/.test(one)
  })
}

/** Formats an HTTP status with the registry's error message. */
export function describeFailure(status: number, body: Uint8Array): string {
  const message = fieldsOf(body)?.errors?.[0]?.message
  return `HTTP ${status}${typeof message === 'string' ? `, ${quoteForeign(quoted(message))}` : ''}`
}

interface Fields {
  readonly token?: unknown
  readonly access_token?: unknown
  readonly errors?: readonly ({ readonly message?: unknown } | null)[] | null
}

function fieldsOf(body: Uint8Array): Fields | null {
  try {
    return JSON.parse(new TextDecoder().decode(body)) as Fields | null
  } catch {
    return null // Proxies respond with HTML.
  }
}
