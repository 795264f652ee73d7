import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { readCloudOptions } from '../../../src/component/cli/cloud-options.ts'
import { VM_COMMANDS } from '../../../src/component/commands.ts'
import { cleanCloudFields } from '../../../src/component/own-loader/cloud-init.ts'
import { USER_DATA_BYTES_MAX } from '../../../src/schemas/own-loader.ts'
import { planOwnLoader } from '../../../src/component/own-loader/plan.ts'

const folder = mkdtempSync(join(tmpdir(), 'cloud-options-'))
afterAll(() => rmSync(folder, { recursive: true }))
let files = 0
function saved(text: string, encoding: BufferEncoding = 'utf8'): string {
  const path = join(folder, `${files++}`)
  writeFileSync(path, text, encoding)
  return path
}
const key = (letter: string): string => `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIA${letter.repeat(42)}`
const PRIVATE = '-----BEGIN OPENSSH PRIVATE KEY-----\nsecret\n-----END OPENSSH PRIVATE KEY-----\n'

it.each(['utf8', 'utf16le'] as const)('reads files as people save them, in %s', async (kind) => {
  const cloudInit = saved('\ufeff\r\n#!/bin/sh\r\necho é\r\n', kind)
  const list = saved(`\ufeff# ours\r\n${key('a')} ann\r\n\r\n${key('b')}\r\n`, kind)
  expect(await readCloudOptions({ cloudInit, sshKey: [list, key('c'), key('a')] })).toEqual({
    cloudInit: '#!/bin/sh\necho é\n',
    sshKeys: ['a', 'b', 'c'].map(key),
  })
})

it.each([
  ['a private key', { sshKey: [saved(PRIVATE)] }],
  ['a private key', { sshKey: [PRIVATE] }],
  ['one public key', { sshKey: [saved('')] }],
  ['incomplete', { sshKey: [key('a').slice(0, -4)] }],
  ['cannot be read', { sshKey: [join(folder, 'missing.pub')] }],
  ['begin it with #cloud-config', { cloudInit: saved('password: secret') }],
  ['at most 32768 bytes', { cloudInit: saved('#!secret'.padEnd(USER_DATA_BYTES_MAX + 1)) }],
])('refuses with "%s", and quotes no secret', async (refusal, options) => {
  const message = await readCloudOptions(options).catch(String)
  expect(message).toContain(refusal)
  expect(message).not.toContain('secret')
})

it('limits user data in bytes', () => {
  const cloudInit = '#!é'.padEnd(USER_DATA_BYTES_MAX - 1)
  expect(cleanCloudFields({ cloudInit })).toEqual({ cloudInit })
  expect(() => cleanCloudFields({ cloudInit: `${cloudInit} ` })).toThrow('at most')
})

it('refuses a key for an image that would ignore it', () => {
  const input = VM_COMMANDS['vm.create'].input.parse({ name: 'a', image: 'b', sshKeys: [key('a')] })
  expect(() => planOwnLoader(input, { kernelArguments: '' })).toThrow('gets no cloud-init data')
})
