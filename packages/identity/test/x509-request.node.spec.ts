/** Checks certificate requests that OpenSSL has made. */
import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { checkRequest } from '../src/x509.ts'

const WANTED = { subject: 'shop.test', hosts: ['shop.test'] }
const OWN = '-subj /CN=shop.test -addext subjectAltName=DNS:shop.test'

function requestWith(options: string, key = 'ec -pkeyopt ec_paramgen_curve:P-256'): string {
  const words = `req -config /dev/null -new -newkey ${key} -noenc -keyout /dev/null ${options}`
  return String(execFileSync('openssl', words.split(' '), { stdio: 'pipe' }))
}

it('only the first request of a text is passed on', () => {
  const own = requestWith(OWN)
  expect(checkRequest(own + requestWith('-subj /CN=bank.test'), WANTED)?.request).toBe(own)
})

it.for([
  `${OWN},DNS:bank.test`,
  `${OWN},IP:10.0.0.1`,
  `${OWN} -addext basicConstraints=CA:true`,
  OWN.replace('CN=shop', 'CN=bank'),
  OWN.replace('DNS:shop', 'DNS:bank'),
])('a request with %s is refused', (options) => {
  expect(checkRequest(requestWith(options), WANTED)).toBeUndefined()
})

it('another kind of key, and each change of a byte, is refused', () => {
  expect(checkRequest(requestWith(OWN, 'ed25519'), WANTED)).toBeUndefined()
  const bytes = Buffer.from(requestWith(OWN).replaceAll(/-----.*/g, ''), 'base64')
  for (const [at, byte] of bytes.entries()) {
    const changed = Buffer.from(bytes.with(at, byte ^ 1)).toString('base64')
    expect(checkRequest(`REQUEST-----${changed}-----END`, WANTED)).toBeUndefined()
  }
})
