import { readPublicKey } from '@mycelium/component/ssh-key'
import ssh2 from 'ssh2'
import { expect, it } from 'vitest'
import { knownHostsLine } from '../../src/component/describe.ts'
import { fingerprintOf, hostKeyOf } from '../../src/component/keys.ts'

/** The seed of the first test of RFC 8032, section 7.1. */
const SEED = '9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60'
const { publicKey, privateKey, fingerprint } = hostKeyOf(Buffer.from(SEED, 'hex'))
const wrapped = publicKey.slice('ssh-ed25519 '.length).replace(/.{40}/, '$&\r\n')

it('derives the host key from its seed', () => {
  expect(readPublicKey(publicKey).bytes.toString('hex')).toMatch(/d75a9801.{48}f707511a$/)
})

it.each([
  `\ufeff# laptop\r\n\r\n  ${publicKey} ann@her laptop\r\n`,
  `"${publicKey}"`,
  `---- BEGIN SSH2 PUBLIC KEY ----\r\nComment: a\\\r\nb\r\n` +
    `${wrapped}\r\n---- END SSH2 PUBLIC KEY ----`,
])('reads a key as people save it: %#', (text) => {
  expect(fingerprintOf(readPublicKey(text).bytes)).toBe(fingerprint)
})

it.each([
  ['a private key', privateKey],
  ['one public key', ''],
  ['one public key', `${publicKey}\n${publicKey}`],
  ['without options', `restrict ${publicKey}`],
  ['incomplete', publicKey.slice(0, -4)],
  ['must be Ed25519', 'ssh-dss AAAAB3NzaC1kc3M='],
  ['at least 2048 bits', ssh2.utils.generateKeyPairSync('rsa', { bits: 1_024 }).public],
])('refuses with "%s"', (refusal, text) => {
  expect(() => readPublicKey(text)).toThrow(refusal)
})

it('writes hosts as OpenSSH looks them up', () => {
  expect(knownHostsLine(['a:22', 'a:2222', '[::1]:2222'], 'key')).toBe('a,[a]:2222,[::1]:2222 key')
})
