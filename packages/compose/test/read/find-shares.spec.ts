import { advisedOf } from '@mycelium/interface/errors'
import { expect, it } from 'vitest'
import { shareLines } from '../../src/component/cli/deploy/shares.ts'
import type { ComposeModel, ComposeMount } from '../../src/core/model/project-source.ts'
import type { KnownShare } from '../../src/core/model/share-mount.ts'
import { findShares } from '../../src/read/find-shares.ts'
import { sourceOf } from '../engine/engine-kit.ts'

type Texts = Record<string, string>

const NAS = { host: 'nas', address: '192.0.2.5', revision: 'r' }
const known: KnownShare[] = [
  { ...NAS, name: 'media', protocol: 'nfs', port: 2_049, path: '/export/media' },
  { ...NAS, name: 'papers', protocol: 'smb', port: 445, path: '/Papers' },
]
const bind = (source: string, target = '/in'): ComposeMount => ({
  ...{ type: 'bind', source, target },
  bind: { create_host_path: true },
})
const ON_MEDIA = '/srv/mycelium-shares/media.r'

async function read(model: ComposeModel, sharePaths: Texts = {}, paths: Texts = {}) {
  const said: string[] = []
  const at = () => ({
    refuse: (message: unknown) => void said.push(`refusal: ${advisedOf(message).message}`),
    warn: (message: unknown) => void said.push(`warning: ${advisedOf(message).message}`),
  })
  const init = { path: '.', sharePaths, findShares: () => Promise.resolve({ known, paths }) }
  const found = await findShares({ name: 'film', folder: '/home/film', model, at }, init)
  return { ...found, said, mounts: found.model.services['web']?.volumes ?? [] }
}

const binding = (...volumes: ComposeMount[]): ComposeModel => ({ services: { web: { volumes } } })
const withVolume = (options: Texts): ComposeModel => ({
  ...binding({ type: 'volume', source: 'data', target: '/in' }),
  volumes: { data: { driver_opts: options } },
})

it('a host path and those below it move to the innermost share, and are not created', async () => {
  const paths = ['/mnt/a', '/mnt/a/$$b', '/mnt/a/in/c', '/mnt/ab', '/home/film/library']
  const given = { '/mnt/a/': 'media', '/mnt/a/in': 'papers', './library': 'media' }
  const { mounts, shares, sharePaths } = await read(
    binding(...paths.map((one) => bind(one))),
    given,
  )
  expect(mounts.map(({ source }) => source)).toEqual([
    ...[ON_MEDIA, `${ON_MEDIA}/$$b`, '/srv/mycelium-shares/papers.r/c', '/mnt/ab', ON_MEDIA],
  ])
  expect(mounts[0]).not.toHaveProperty('bind')
  expect(shares).toMatchObject([{ name: 'media', paths: ['', '/$b'] }, { name: 'papers' }])
  expect(sharePaths).toEqual(given)
})

it('earlier paths are kept while they are used, and can be withdrawn', async () => {
  const [model, kept] = [binding(bind('/mnt/a')), { '/mnt/a': 'media', '/mnt/gone': 'papers' }]
  const { sharePaths, said } = await read(model, {}, kept)
  expect([sharePaths, said]).toEqual([{ '/mnt/a': 'media' }, []])
  expect(await read(model, { '/mnt/a/': '' }, kept)).toMatchObject({ model, said: [] })
  expect((await read(model, { '/mnt/typo': 'media' })).said).toEqual([
    expect.stringContaining('refusal: --share /mnt/typo: no service mounts this path'),
  ])
})

it.each([
  [{ type: 'nfs', device: ':/export/media/tv', o: 'addr=192.0.2.5,nfsvers=4' }, 'media.r/tv'],
  [{ type: 'nfs4', device: 'NAS:/export/media' }, 'media.r'],
  [{ type: 'cifs', device: '//nas/papers/Tax', o: 'password=hush,uid=7' }, 'papers.r.uid7/Tax'],
  [{ type: 'none', device: '/mnt/a/b', o: 'bind' }, 'media.r/b'],
])('the volume %j becomes a path on its share', async (options, path) => {
  const { mounts, model, said } = await read(withVolume(options), {}, { '/mnt/a': 'media' })
  expect(mounts).toEqual([{ type: 'bind', source: `/srv/mycelium-shares/${path}`, target: '/in' }])
  expect([model.volumes, said]).toEqual([{}, []])
})

it('a read-only volume stays so, and options that are left out are named', async () => {
  const o = 'addr=nas,ro,soft,password=hu,sh'
  const { mounts, said } = await read(withVolume({ type: 'nfs', device: ':/export/media', o }))
  expect(mounts).toMatchObject([{ read_only: true }])
  expect(said).toEqual([expect.stringMatching(/^warning: .* without: soft, others$/)])
})

it.each([
  [{ type: 'nfs', device: 'nas:/export/media2' }, 'share add NAME nfs://nas/export/media2'],
  [{ type: 'cifs', device: '//other/papers' }, 'share add NAME smb://other/papers --user USER'],
  [{ type: 'nfs', device: ':/export/media' }, 'does not name a server'],
])('the volume %j is refused', async (options, remedy) => {
  expect((await read(withVolume(options))).said).toEqual([expect.stringContaining(remedy)])
})

it("the plan names the costs, and warns of a database's directory", async () => {
  const model = binding(bind('/mnt/a/db', '/var/lib/postgresql/data'), bind('/mnt/a/d', '/dumps'))
  const { said, ...found } = await read(model, { '/mnt/a': 'media' })
  expect(said).toEqual([expect.stringContaining("/var/lib/postgresql/data is a database's")])
  const source = { ...sourceOf({}), ...found, mounts: [] }
  expect(shareLines(source, 'memory').join()).toMatch(/media for \/mnt\/a.*no replicas.*standby/)
  expect(shareLines(source, 'disk').join()).toMatch(/not flushed/)
})
