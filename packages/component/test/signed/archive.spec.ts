import { execFileSync } from 'node:child_process'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import {
  archiveOf,
  checkSignatures,
  createKey,
  describeFolder,
  readArchive,
  unpack,
  verifyFolder,
  withSignature,
} from '../../src/signed.ts'
import { parseHead } from '../../src/signed/manifest.ts'

const [KEY, OTHER] = [createKey(), createKey()]
const TRUSTED = { keys: [KEY.publicKey], needed: 1 }
const LONG = `${'long/'.repeat(30)}name`

async function packed() {
  const root = fs.mkdtempSync(join(tmpdir(), 'signed-'))
  onTestFinished(() => fs.rmSync(root, { recursive: true }))
  const from = join(root, 'from')
  fs.mkdirSync(join(from, LONG, '..'), { recursive: true })
  fs.writeFileSync(join(from, LONG), '')
  fs.writeFileSync(join(from, 'run'), 'program', { mode: 0o755 })
  const about = { kind: 'release', name: 'toy', version: '1.0.0' } as const
  const head = withSignature(await describeFolder(from, about), KEY.privateKey)
  const to = join(root, 'to')
  const take = async (bytes: Buffer) => {
    await using archive = await readArchive(Readable.from([bytes]))
    checkSignatures(archive.head, TRUSTED)
    await unpack(archive, to)
  }
  return { root, from, to, head, take, bytes: await buffer(archiveOf(head, from)) }
}

it('unpacks to the same directory as tar does', async () => {
  const { root, to, head, take, bytes } = await packed()
  await take(bytes)
  expect(await verifyFolder(to)).toEqual(head)
  expect(fs.statSync(join(to, 'run')).mode & 0o777).toBe(0o755)
  fs.mkdirSync(join(root, 'tar'))
  execFileSync('tar', ['-xC', join(root, 'tar')], { input: bytes })
  expect(await verifyFolder(join(root, 'tar'))).toEqual(head)
})

it('leaves nothing of an archive with a changed byte, or of a part of one', async () => {
  const { root, take, bytes } = await packed()
  const places = ['manifest.json', '1.0.0', 'ed25519-', 'path=run', 'program']
  for (const at of places.map((text) => bytes.indexOf(text))) {
    const changed = Buffer.from(bytes)
    changed[at] = (changed[at] ?? 0) ^ 2
    await expect(take(changed), `byte ${at}`).rejects.toThrow(/^it/)
    await expect(take(bytes.subarray(0, at))).rejects.toThrow('it is incomplete')
  }
  expect(fs.readdirSync(root)).toEqual(['from'])
})

it('finds a changed and an added file, and repairs the directory', async () => {
  const { to, take, bytes } = await packed()
  await take(bytes)
  const { ino } = fs.statSync(to)
  await take(bytes)
  expect(fs.statSync(to).ino).toBe(ino)
  fs.writeFileSync(join(to, 'run'), 'pragram')
  await expect(verifyFolder(to)).rejects.toThrow('its file run differs from the manifest')
  await take(bytes)
  fs.writeFileSync(join(to, 'more'), '')
  await expect(verifyFolder(to)).rejects.toThrow('its file more is not in the manifest')
})

it('counts each trusted key once', async () => {
  const { head } = await packed()
  const keys = [KEY.publicKey, KEY.publicKey, OTHER.publicKey]
  expect(() => checkSignatures(head, { keys, needed: 2 })).toThrow('1 of the 2 signatures')
  const twice = withSignature(head, OTHER.privateKey.replaceAll('\n', '\r\n'))
  expect(twice.id).toBe(head.id)
  checkSignatures(twice, { keys, needed: 2 })
  const untrusted = { keys: [OTHER.publicKey], needed: 1 }
  expect(() => checkSignatures(head, untrusted)).toThrow('not signed by a key that this machine')
  expect(() => withSignature(head, KEY.publicKey)).toThrow('not an unencrypted Ed25519 private')
})

it.each(['../up', '/root', 'a//b', 'a/./b', 'manifest.json'])(
  'refuses the path %s',
  async (path) => {
    const { manifest } = (await packed()).head
    const text = JSON.stringify({ ...manifest, files: [{ ...manifest.files[0], path }] })
    expect(() => parseHead(text, '{}')).toThrow('must be a relative path')
  },
)
