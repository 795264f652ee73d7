import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { expect, it } from 'vitest'
import { buildCertificate } from '../src/x509.ts'

const KEY_TYPES = {
  Ed25519: () => generateKeyPairSync('ed25519'),
  'P-256': () => generateKeyPairSync('ec', { namedCurve: 'P-256' }),
}

it.each(Object.entries(KEY_TYPES))('writes a chain that OpenSSL verifies, with %s', (_, create) => {
  const { publicKey, privateKey: issuerKey } = create()
  const issuer = { issuer: 'ca', issuerKey }
  const ca = new X509Certificate(
    buildCertificate({ ...issuer, subject: 'ca', publicKey, usage: 'authority' }),
  )
  const server = new X509Certificate(
    buildCertificate({
      ...issuer,
      subject: 'server',
      organization: 'shop',
      publicKey: create().publicKey,
      usage: 'server',
      hosts: ['shop.example', '10.0.0.1', 'fd00::1'],
      validity: { from: Date.UTC(2020, 0), until: Date.UTC(2050, 0) },
    }),
  )
  expect([ca.ca, server.ca]).toEqual([true, false])
  expect([server.checkIssued(ca), server.verify(publicKey)]).toEqual([true, true])
  expect(server.subject).toBe('O=shop\nCN=server')
  expect(server.checkHost('shop.example')).toBe('shop.example')
  for (const address of ['10.0.0.1', 'fd00::1']) expect(server.checkIP(address)).toBe(address)
  expect([server.validFromDate, server.validToDate].map(Number)).toEqual([
    Date.UTC(2020, 0),
    Date.UTC(2050, 0),
  ])
})

it.each(['', 'x'.repeat(65)])('refuses the subject %j', (subject) => {
  const { publicKey, privateKey: issuerKey } = generateKeyPairSync('ed25519')
  const init = { subject, issuer: 'ca', publicKey, issuerKey }
  expect(() => buildCertificate(init)).toThrow(RangeError)
})
