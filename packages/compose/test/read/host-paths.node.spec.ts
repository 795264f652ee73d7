import { dirname, join } from 'node:path'
import { prepareComposeProgram } from '@mycelium/images'
import { beforeAll, expect, it } from 'vitest'
import { folderWith, read } from './folder-kit.ts'

beforeAll(async () => void (await prepareComposeProgram()), 600_000)

const mounting = (...volumes: readonly string[]): string =>
  `services:\n  web:\n    image: web\n    volumes:\n      - ${volumes.join('\n      - ')}\n`

it('gives each absent or empty host path one place in the guest, and says so', async () => {
  const paths = ['wiki/:/wiki', 'wiki/logs:/logs', 'films:/movies', 'app.db:/app.db']
  const path = folderWith({
    'compose.yaml': `${mounting(...paths.map((one) => `ROOT/${one}`), 'bound:/bound')}
  backup: {image: b, user: "1001:1002", volumes: [{type: bind, source: ROOT/wiki, target: /in}]}
volumes: {bound: {driver_opts: {type: none, o: bind, device: ROOT/disk}}}`,
    '../disk/empty/': '',
  })
  const root = dirname(path)
  const { source, warnings } = await read(path)
  const inGuest = (name: string): string => `/srv/host/root${root}/${name}`
  expect(source.hostDirectories).toMatchObject([
    { guestPath: inGuest('app.db'), kind: 'file', mode: 0o644 },
    { guestPath: inGuest('disk'), hasFiles: false },
    { guestPath: inGuest('films'), kind: 'folder', mode: 0o755, uid: 0 },
    { guestPath: inGuest('wiki'), uid: 1_001, gid: 1_002, spot: { file: 'compose.yaml' } },
    { guestPath: inGuest('wiki/logs') },
  ])
  const { services, volumes } = source.model
  expect(services['web']?.volumes?.[0]).toEqual({
    type: 'bind',
    source: inGuest('wiki'),
    target: '/wiki',
    bind: {},
  })
  expect(services['backup']?.volumes?.[0]?.source).toBe(inGuest('wiki'))
  expect(volumes?.['bound']?.driver_opts?.['device']).toBe(inGuest('disk'))
  expect(warnings).toEqual([
    expect.stringMatching(/:7: .*films has no files here.*Media.*--share \S+films=NAME$/),
    expect.stringMatching(/:8: .*app.db has no content here.*--import/),
    expect.stringMatching(/wiki has no files here: .* which starts empty$/),
    expect.stringMatching(/:12: .*disk has no files here/),
  ])
})

it('gives ../ and ~/ the same place from any machine', async () => {
  const placesFrom = async (home: string): Promise<unknown> => {
    const files = { 'compose.yaml': mounting('../data/a:/a', '${B:-../b}:/b', '~/c:/c') }
    const path = folderWith(files)
    const { source } = await read(path, { environment: { HOME: join(path, home) } })
    return source.model.services['web']?.volumes?.map((mount) => mount.source)
  }
  const places = ['/srv/host/up-1/data/a', '/srv/host/up-1/b', '/srv/host/home/c']
  expect(await placesFrom('../ann')).toEqual(places)
  expect(await placesFrom('..')).toEqual(places)
})

it('reads the files of a host path only if the user names it', async () => {
  const path = folderWith({
    'compose.yaml': mounting('../old/db:/db', '../old/db/logs:/logs', '../other:/other'),
    '../old/db/logs/today': 'rows',
    '../other/secret': 'secret',
  })
  const { source } = await read(path, { imports: [join(path, '../old')] })
  expect(source.files).toEqual([])
  expect(
    source.hostDirectories?.map(({ hasFiles, imported }) => [
      hasFiles,
      imported?.map((one) => one.path),
    ]),
  ).toEqual([
    [true, ['db', 'db/logs', 'db/logs/today']],
    [false, undefined],
    [true, undefined],
  ])
  const imports = ['../old/db/logs', '../none'].map((one) => join(path, one))
  await expect(read(path, { imports })).rejects.toThrow(
    /logs: it is part of .*\n.*none: no service mounts/,
  )
})

it('refuses the system of a machine, and a path that lacks its variable', async () => {
  const file = mounting('/:/host', '/run/user/1000/podman.sock:/s', '${DATA}/db:/db')
  await expect(read({ 'compose.yaml': file })).rejects.toThrow(
    /:5: \/ is part of one.*\n.*:6: .* is part of.*\n.*:7: DATA is not set.* would be \/db/,
  )
})

it('leaves out habitual system paths, and says what a writable socket does not get', async () => {
  const { source, warnings } = await read({
    'compose.yaml': mounting('/run/dbus:/run/dbus:ro', '/usr/src/:/usr/src', '/run/docker.sock:/s'),
  })
  expect(source.model.services['web']?.volumes).toMatchObject([{ target: '/s' }])
  expect(warnings).toEqual([
    "compose.yaml:5: /run/dbus is left out, so web lacks Bluetooth and the host's services",
    expect.stringMatching(/:6: .* lacks the files to build kernel modules$/),
    expect.stringMatching(/:7: .*get no published ports, and no memory is planned/),
  ])
})

it("gives a read-only root directory the guest's own", async () => {
  const { source, warnings } = await read({ 'compose.yaml': mounting('/:/host:ro,rslave') })
  expect(source.model.services['web']?.volumes).toMatchObject([{ source: '/', read_only: true }])
  expect(warnings).toEqual([expect.stringContaining("/ is the guest's own")])
})
