import { expect, test } from 'vitest'
import { programOf } from '../../src/core/container-program.ts'
import {
  type ContainerConfig,
  LAYERS_MAX,
  readConfig,
  readPlatform,
  readManifest,
} from '../../src/core/oci.ts'

const digest = 'a'.repeat(64)
const part = { mediaType: 'application/x', digest: `sha256:${digest}`, size: 7 }
const json = (value: unknown): Buffer => Buffer.from(JSON.stringify(value))

test("reads an image's platform, including aliases and missing fields", () => {
  expect(readPlatform(json({ os: 'windows', architecture: 'amd64' }))).toBe('windows/amd64')
  expect(readPlatform(json({ architecture: 'aarch64' }))).toBe('linux/arm64')
  expect(readPlatform(json({ os: '', architecture: '' }))).toBeUndefined()
})

const config = { os: 'linux', architecture: 'amd64', rootfs: { diff_ids: [part.digest] } }

test("reads an image's configuration, with defaults for missing fields", () => {
  expect(readConfig(json(config))).toEqual({
    ...{ layerDigests: [digest], entrypoint: [], command: [], environment: [] },
    ...{ user: '', directory: '' },
  })
  const runs = { Entrypoint: null, Cmd: ['sh'], Env: ['A=b'], User: 'web', WorkingDir: '/data' }
  expect(readConfig(json({ ...config, config: runs }))).toMatchObject({
    ...{ entrypoint: [], command: ['sh'], environment: ['A=b'], user: 'web', directory: '/data' },
  })
})

test.each<[string, () => unknown, RegExp]>([
  ['no JSON', () => readManifest(Buffer.from('{')), /not JSON/],
  ['a list', () => readManifest(json([])), /not an object/],
  ['no layers', () => readManifest(json({ config: part })), /layers is not a list/],
  [
    'another digest',
    () => readManifest(json({ config: { ...part, digest: 'sha512:a' }, layers: [] })),
    /digest other than SHA-256/,
  ],
  [
    'a negative size',
    () => readManifest(json({ config: { ...part, size: -1 }, layers: [] })),
    /invalid size/,
  ],
  [
    'too many layers',
    () => readManifest(json({ config: part, layers: Array(LAYERS_MAX + 1).fill(part) })),
    /513 layers, more than 512/,
  ],
  ['schema 1', () => readManifest(json({ schemaVersion: 1 })), /schema 1/],
  [
    'a command that is no list',
    () => readConfig(json({ ...config, config: { Cmd: 'sh' } })),
    /Cmd is not a list/,
  ],
])('%s is refused', (_name, read, message) => {
  expect(read).toThrow(message)
})

test('accepts the maximum number of layers', () => {
  const layers = Array(LAYERS_MAX).fill(part) as object[]
  expect(readManifest(json({ config: part, layers })).layers).toHaveLength(LAYERS_MAX)
})

const files = {
  passwd: 'root:x:0:0:root:/root:/bin/sh\nweb:x:7:8::/home/web:/bin/sh\n',
  group: 'root:x:0:\nweb:x:8:\nlog:x:9:other,web\n',
}
const runs = (user: string, more: Partial<ContainerConfig> = {}): ContainerConfig => {
  const base = { layerDigests: [], entrypoint: ['/run'], command: ['a'], environment: [] }
  return { ...base, user, directory: '', ...more }
}

test('resolves entrypoint, command, environment and working directory', () => {
  expect(programOf(runs(''), files)).toEqual({
    arguments: ['/run', 'a'],
    environment: [
      'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
      'HOME=/root',
    ],
    directory: '/',
    user: { uid: 0, gid: 0, groups: [] },
  })
  const environment = ['PATH=/bin', 'HOME=/x']
  expect(programOf(runs('', { environment, directory: '/data' }), files)).toMatchObject({
    environment,
    directory: '/data',
  })
  expect(programOf(runs('', { entrypoint: [''] }), files).arguments).toEqual(['a'])
  expect(() => programOf(runs('', { entrypoint: [], command: [] }), files)).toThrow(
    /no entrypoint or command/,
  )
})

test.each([
  ['web', { uid: 7, gid: 8, groups: [9] }],
  ['7', { uid: 7, gid: 8, groups: [9] }],
  ['web:log', { uid: 7, gid: 9, groups: [] }],
  ['1000', { uid: 1_000, gid: 0, groups: [] }],
  ['1000:1001', { uid: 1_000, gid: 1_001, groups: [] }],
])('resolves the user %s', (name, user) => {
  expect(programOf(runs(name), files).user).toEqual(user)
})

test.each(['nobody', 'web:nobody', '-1', '4294967295'])('the user %s is refused', (name) => {
  expect(() => programOf(runs(name), files)).toThrow(/does not know its user/)
})
