import { createHash } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import {
  createBridgeKey,
  createInvitation,
  fingerprintOfKey,
  formatBridgeAddress,
  readToken,
} from '../src/index.ts'

const key = createBridgeKey()
const addresses = [
  { host: 'parents.example.org', port: 7753 },
  { host: '2001:db8::1', port: 65_535 },
]
const expiresAt = 1_800_000_000_000
const { token } = createInvitation({ key, addresses, expiresAt })
const contents = { addresses, expiresAt, fingerprint: fingerprintOfKey(key) }

describe('a token', () => {
  it('tells the addresses, the fingerprint and the expiry, and does not contain the key', () => {
    expect(readToken(token)).toEqual(contents)
    expect(Buffer.from(token.slice(11), 'base64url').includes(Buffer.from(key))).toBe(false)
    expect(addresses.map(formatBridgeAddress)).toEqual([
      'parents.example.org:7753',
      '[2001:db8::1]:65535',
    ])
  })

  it.each([
    ['a byte order mark and CRLF', `\uFEFF${token}\r\n`],
    ['wrapped lines', token.replaceAll(/(.{40})/g, '$1\r\n  ')],
    ['quotes', `“${token}”`],
    ['a capital first letter', `M${token.slice(1)}`],
  ])('is read with %s', (_, saved) => {
    expect(readToken(saved)).toEqual(contents)
  })

  it.each([
    [' \n', 'it is empty'],
    [`x${token}`, 'does not begin with mycbridge1_'],
    [token.slice(0, -4), 'incomplete'],
    [token.toLowerCase(), 'was changed'],
    [token.padEnd(16_385), 'more than 16384 characters'],
  ])('is refused with the cause (%#)', (text, cause) => {
    expect(() => readToken(text)).toThrow(cause)
  })

  it('is refused if its checksum is right and a host has control characters', () => {
    const body = Buffer.concat([Buffer.alloc(70), Buffer.of(0, 80, 4), Buffer.from('\u001b[2J')])
    const checksum = createHash('sha256').update(body).digest().subarray(0, 4)
    const forged = `mycbridge1_${Buffer.concat([checksum, body]).toString('base64url')}`
    expect(() => readToken(forged)).toThrow('its addresses are malformed')
  })

  it('holds 1 to 16 addresses', () => {
    const longest = { host: 'a'.repeat(253), port: 1 }
    const make = (length: number) =>
      createInvitation({ key, expiresAt, addresses: Array.from({ length }, () => longest) })
    expect(readToken(make(16).token).addresses).toHaveLength(16)
    for (const length of [0, 17]) expect(() => make(length)).toThrow(RangeError)
  })
})
