import { expect, it, onTestFinished } from 'vitest'
import type { OptionsOf, ResultOf } from '@mycelium/component'
import {
  SHARE_COMMANDS,
  type ShareCommands,
  SHARES_PREFIX,
} from '../../../src/component/shares/commands.ts'
import { createShares } from '../../../src/component/shares/running.ts'
import { SHARE_PASSWORD } from '../../../src/component/shares/secret.ts'
import { ShareStore } from '../../../src/component/shares/store.ts'
import type { ProjectSource } from '../../../src/core/model/project-source.ts'
import { SHARES_FOLDER } from '../../../src/core/model/share-mount.ts'
import { sourceOf } from '../../engine/engine-kit.ts'
import { OTHER, ProjectsKit, useSharedState } from '../projects-kit.ts'

useSharedState()

const login = { user: 'HOME\\ann', password: 'top secret' }
const PAPERS = { name: 'papers', url: 'smb://192.0.2.5/papers', login }

function withShares() {
  const kit = new ProjectsKit()
  const component = createShares(kit.deps)
  onTestFinished(async () => {
    await component[Symbol.asyncDispose]?.()
    const all = { type: 'delete', range: { prefix: SHARES_PREFIX } } as const
    await kit.state.transact({ compare: [], success: [all] })
  })
  const run = async <Name extends keyof ShareCommands>(
    name: Name,
    input: OptionsOf<ShareCommands[Name]>,
  ): Promise<ResultOf<ShareCommands[Name]>> => {
    const handler = component.handlers[name] as (...args: unknown[]) => Promise<never>
    return await handler(SHARE_COMMANDS[name].input.parse(input), {})
  }
  return { kit, run }
}

const using = ({ name, revision }: { name: string; revision: string }): ProjectSource => ({
  ...sourceOf({ web: { volumes: [{ type: 'bind', source: `${SHARES_FOLDER}/a`, target: '/a' }] } }),
  shares: [{ name, revision, options: ['uid=7'], paths: [''] }],
  sharePaths: { '/mnt/papers': name },
})

it('a share is mounted through a route of the project, and stays while it is used', async () => {
  const { kit, run } = withShares()
  kit.lan.range = 'dhcp'
  const { share } = await run('share.add', PAPERS)
  await kit.deploy(using(share))
  expect(kit.lan.vms).toMatchObject([{ outgoing: [{ address: '192.0.2.5', port: 445 }] }])
  expect(kit.engine.files.get('shares')).toMatch(
    / cifs hard,.*uid=7,domain=HOME,username=ann,password=top\\040secret$/m,
  )
  expect((await run('share.list', {})).shares).toMatchObject([
    { url: PAPERS.url, usedBy: [{ project: 'shop', paths: ['/mnt/papers'] }] },
  ])
  await expect(run('share.remove', { name: 'papers' })).rejects.toThrow('is used by shop')
  await kit.deploy()
  expect(kit.lan.vms).toEqual([])
  expect(kit.engine.files.get('shares')).not.toContain('secret')
  await run('share.remove', { name: 'papers' })
  await expect(run('share.remove', { name: 'papers' })).rejects.toThrow('there is no share')
})

it('a deploy is refused without the share or an address of its own', async () => {
  const { kit, run } = withShares()
  const { share } = await run('share.add', { name: 'media', url: 'nfs://192.0.2.5/media' })
  await expect(kit.deploy(using(share))).rejects.toThrow('mycelium lan range dhcp')
  kit.lan.range = 'dhcp'
  await expect(kit.deploy(using(share), { isShared: true })).rejects.toThrow('--no-shared')
  await expect(kit.deploy(using({ ...share, name: 'other' }))).rejects.toThrow('no share other')
  const url = `nfs://192.0.2.5/${'a'.repeat(480)}`
  const replaced = await run('share.add', { name: 'media', url, replace: true })
  await expect(kit.deploy(using(share))).rejects.toThrow('has just changed')
  await expect(kit.deploy(using(replaced.share))).rejects.toThrow('too long')
  expect(kit.changes).toEqual([])
})

it.each([
  [{}, 'give --replace'],
  [{ url: 'nas:/papers' }, 'the URL must be like'],
  [{ url: 'nfs://192.0.2.5/papers' }, 'leave out --user'],
  [{ url: 'smb://127.0.0.1/papers' }, 'a guest cannot reach 127.0.0.1'],
  [{ login: { ...login, password: 'a,b' } }, 'without commas'],
])('share add with %j is refused', async (change, message) => {
  const { run } = withShares()
  await run('share.add', PAPERS)
  await expect(run('share.add', { ...PAPERS, ...change })).rejects.toThrow(message)
})

it('the password is stored sealed, and is sealed for a new full node', async () => {
  const { kit, run } = withShares()
  await run('share.add', PAPERS)
  const stored = await kit.state.get(`${SHARES_PREFIX}papers`)
  expect(Buffer.from(stored!.value).toString()).toMatch(/^(?!.*secret).*ann/s)
  await kit.addFullNode(SHARE_PASSWORD)
  await kit.until(async () => {
    const [share] = await new ShareStore(kit.deps).list({})
    expect(Object.keys(share?.keys ?? {})).toEqual([kit.self, OTHER])
  })
})
