import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { gzipSync } from 'node:zlib'
import { packTar } from '@mycelium/interface/tar'
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest'
import { must, mycelium, type Outcome, Place } from '../../packages/node/test/commands-kit.ts'
import { readFilesIn } from '../../packages/node/test/stored-files.ts'

const PASSWORD = 'correct horse'
const AUTH = btoa(`ada:${PASSWORD}`)

const json = (value: object): Buffer => Buffer.from(JSON.stringify(value))
const sumOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')
const partOf = (bytes: Uint8Array): object => ({
  digest: `sha256:${sumOf(bytes)}`,
  size: bytes.length,
})
const layer = packTar([{ name: 'run', bytes: Buffer.from('x') }], 0)
const config = json({ config: { Cmd: ['/run'] }, rootfs: { diff_ids: [`sha256:${sumOf(layer)}`] } })
const manifest = json({ config: partOf(config), layers: [partOf(layer)] })
const FILES = [
  { name: 'manifest.json', bytes: manifest },
  ...[config, layer].map((bytes) => ({ name: sumOf(bytes), bytes })),
]

const DISK = Buffer.alloc(2 ** 20)
DISK.write('ebfe', 'hex')
DISK.write('55aa', 510, 'hex')
DISK.write('data between holes', 2 ** 19)
const OVF = `<Envelope><File id="f" href="d.img"/><Disk fileRef="f"/>
<Item><ResourceType>3</ResourceType><VirtualQuantity>2</VirtualQuantity></Item>
<Item><ResourceType>4</ResourceType><VirtualQuantity>512</VirtualQuantity></Item></Envelope>`
const OVA = packTar(
  [
    { name: 'vm.ovf', bytes: Buffer.from(OVF) },
    { name: 'd.img', bytes: DISK },
  ],
  0,
)
const canImportDisks = process.arch === 'x64' && spawnSync('qemu-img', ['-V']).status === 0

const registry = createServer(({ url = '', headers }, response) => {
  const content = FILES.find(({ name }) => url.endsWith(name))?.bytes ?? manifest
  if (url.startsWith('/vm.ova')) response.end(OVA)
  else if (headers.authorization === `Basic ${AUTH}`) response.end(content)
  else response.writeHead(401, { 'www-authenticate': 'Basic' }).end()
})

let place: Place
beforeAll(async () => {
  place = new Place()
  // Do not read the registry credentials of the user who runs the tests.
  vi.stubEnv('REGISTRY_AUTH_FILE', place.put('auth.json', '{}'))
  await must('init', '--name', 'garden', '--data-dir', place.path('a'))
  await place.start('a', { vms: false, accessPort: 0 })
  await once(registry.listen(0, '127.0.0.1'), 'listening')
})
afterEach(() => {
  expect(readdirSync(place.path('a/incoming'))).toEqual([])
})
afterAll(async () => {
  vi.unstubAllEnvs()
  registry.close().closeAllConnections()
  await place[Symbol.asyncDispose]()
})

const image = (...args: string[]): Promise<Outcome> =>
  mycelium('image', ...args, '--data-dir', place.path('a'))
const failure = (exitCode: number, text: string): object => {
  return { exitCode, stderr: expect.stringContaining(text) as string }
}

it('an import error names the given file and the option to try', async () => {
  const disk = Buffer.alloc(8_192)
  disk.write('0000000083000000080000000800', 462, 'hex') // partition 2, in the second half
  disk.write('55aa', 510, 'hex')
  disk.write('53ef', 4_096 + 1_080, 'hex')
  const file = place.put('disk.img.gz', gzipSync(disk))
  expect(await image('import', 'a', file)).toMatchObject(failure(2, 'To do: give --format raw'))
  expect((await image('import', 'a', file, '--format', 'raw')).stderr).toBe(
    `mycelium: ${file} is refused: it has no system on /dev/vda; ` +
      'its partitions are /dev/vda2 (1 MiB, ext4). To do: give --root /dev/vda2\n',
  )
  expect(await image('import', 'a', place.folder)).toMatchObject(
    failure(2, `${place.folder} is refused`),
  )
  expect(await image('import', 'a', `${file}x`)).toMatchObject(failure(2, 'gzx cannot be read'))
})

it.each([
  ['x --boot auto --format container', '--boot is for disks'],
  ['x --boot bios --format raw --root /dev/vda1', 'and no --boot'],
  ['x --boot uefi --disk 64', 'vm create --disk'],
  ['x --sha512 abc', '--sha512 takes 128'],
  ['http://127.0.0.1/x', 'without HTTPS needs --sha256'],
])('refuses to import %s', async (line, reason) => {
  expect(await image('import', 'a', ...line.split(' '))).toMatchObject(failure(2, reason))
})

it.runIf(canImportDisks)(
  'downloads an OVA, and says how to run it (needs x86-64 and qemu-img)',
  async () => {
    const url = `http://127.0.0.1:${(registry.address() as AddressInfo).port}/vm.ova?secret`
    expect(await image('import', 'box', url, '--sha512', '0'.repeat(128))).toMatchObject(
      failure(2, 'vm.ova is refused: it does not match --sha512'),
    )
    const line = ['import', 'box', url, '--sha256', `${sumOf(OVA).toUpperCase()}  vm.ova`]
    const { stdout } = await image(...line)
    expect(stdout).toContain('boots by BIOS, because it has boot code')
    expect(stdout).toContain('--image box --cpus 2 --memory 512 --disk-bus sata --nic e1000')
    expect((await image('list')).stdout).toMatch(/^box .* yes +bios /m)
    expect(await image(...line)).toMatchObject({ ...failure(4, 'box already'), stdout: '' })
  },
  300_000,
)

it('imports a container from a directory or a pipe', async () => {
  for (const { name, bytes } of FILES) place.put(`folder/${name}`, bytes)
  expect(await image('import', 'one', place.path('folder'))).toMatchObject({ exitCode: 0 })
  const pipe = place.path('pipe')
  execFileSync('mkfifo', [pipe])
  using _writer = execFile('cp', [place.put('shop.tgz', gzipSync(packTar(FILES, 0))), pipe])
  expect(await image('import', 'two', pipe)).toMatchObject({ exitCode: 0 })
})

it('pulls a container with credentials, which the node does not store', async () => {
  const host = `127.0.0.1:${(registry.address() as AddressInfo).port}`
  const name = `${host}/team/my_shop`
  expect(await image('pull', name)).toMatchObject(failure(3, 'log in with --user USER'))
  expect(await image('pull', `${host}/Shop`)).toMatchObject(failure(2, 'in lower case'))
  expect(await image('pull', `${host}/2048`)).toMatchObject(failure(2, 'give --as NAME'))
  const inQuotes = ['--user', 'ada', '--password-file', place.put('quoted', `"${PASSWORD}"`)]
  expect(await image('pull', name, ...inQuotes)).toMatchObject(failure(3, 'leave out the quotes'))
  const file = place.put('password', `\ufeff${PASSWORD}\r\n`)
  const first = await image('pull', name, '--user', 'ada', '--password-file', file, '-o', 'json')
  const source = `${name}@sha256:${sumOf(manifest)}`
  expect(JSON.parse(first.stdout)).toMatchObject({ source, image: { name: 'my-shop' } })
  expect(await image('pull', name)).toMatchObject(failure(4, 'my-shop already'))
  place.put('auth.json', json({ auths: { [host]: { auth: AUTH } } }))
  const second = await image('pull', source, '--as', 'again', '--plain-http')
  expect(second.stdout).toMatch(/^again +\d+ MiB/m)
  const all = Buffer.concat([...readFilesIn(place.path('a')).values(), json([first, second])])
  expect([PASSWORD, AUTH].filter((secret) => all.includes(secret))).toEqual([])
})

it('a remote caller pulls a container, and uploads its directory', async () => {
  const token = await must(
    'key',
    'create',
    'ci',
    '--grant',
    'network=admin',
    '--data-dir',
    place.path('a'),
  )
  await must('login', '--token-file', place.put('token', token))
  vi.stubEnv('MYCELIUM_DATA_DIR', place.path('laptop'))
  const image = `127.0.0.1:${(registry.address() as AddressInfo).port}/far`
  const login = ['--user', 'ada', '--password-file', place.put('password', PASSWORD)]
  expect(
    await must('image', 'pull', image, '--plain-http', ...login, '--context', 'garden'),
  ).toMatch(/^far /m)
  expect(readdirSync(place.path('laptop/incoming'))).toEqual([])
})

it.runIf(canImportDisks)(
  'a remote caller uploads a VMDK with its extent (needs x86-64 and qemu-img)',
  async () => {
    place.put('my disk-flat.vmdk', DISK)
    const file = place.put(
      'my disk.vmdk',
      '# Disk DescriptorFile\nRW 2048 VMFS "my disk-flat.vmdk"\n',
    )
    await must('image', 'import', 'flat', file, '--context', 'garden')
    const { stdout } = await image('list')
    const [downloaded, uploaded] = stdout.match(/(?<= bios .* )\w{12}$/gm) ?? []
    expect(uploaded).toHaveLength(12)
    expect(uploaded).toBe(downloaded)
  },
)
