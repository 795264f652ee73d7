import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { directoriesOf } from '@mycelium/component'
import { createTestNetwork } from '@mycelium/component/testing'
import { expect, it, onTestFinished } from 'vitest'
import { createStoreFolder } from '../../src/backups/layout.ts'
import { directoryOf, HostedStores } from '../../src/component/backups/hosted-stores.ts'
import type { BridgesDeps } from '../../src/component/context.ts'
import { BridgeStore } from '../../src/component/store.ts'

const NAMED = { bridge: 'parents', name: 'backups' }

/** Starts a node whose records name a store in a directory that it does not allow. */
async function start() {
  const home = mkdtempSync(join(tmpdir(), 'stores-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  const network = await createTestNetwork({}, { components: [] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const node = network.nodes[0]!
  const context = await node.contextWith<BridgesDeps>(['state'])
  const store = new BridgeStore(context)
  const following = store.follow(() => {})
  onTestFinished(async () => await following[Symbol.asyncDispose]())
  const folder = join(home, 'git')
  const target = { type: 'backups', node: node.id, folder, sizeBytes: 1 } as const
  const link = { fingerprint: 'a'.repeat(64), copies: {}, addresses: [] }
  const exports = [{ name: NAMED.name, target }]
  await store.changeAll(
    () => [{ name: NAMED.bridge, id: 'id', kind: 'full', link, exports, imports: [] }],
    {},
  )
  const stores = new HostedStores({ ...context, store })
  onTestFinished(() => stores[Symbol.asyncDispose]())
  return { node, context, folder, stores }
}

it('creates and serves no store in a directory that another machine chose', async () => {
  const { node, folder, stores } = await start()
  await expect(stores.create(NAMED, folder, {})).rejects.toThrow('allowedDirectories')
  await expect(stores.check(NAMED, {})).rejects.toThrow('allowedDirectories')
  await expect(stores.status(NAMED, {})).rejects.toThrow('allowedDirectories')
  expect(existsSync(folder)).toBe(false)
  expect(node.audit).toMatchObject([{ event: 'directory:refused', detail: { path: folder } }])
})

it('creates a store in a directory that this node chose', async () => {
  const { context, folder, stores } = await start()
  await directoriesOf(context).choose(directoryOf(NAMED, folder), {})
  await stores.create(NAMED, folder, {})
  expect(await stores.status(NAMED, {})).toMatchObject({ folder })
})

it('serves an existing store, but does not let another export take its directory', async () => {
  const { folder, stores } = await start()
  await createStoreFolder(folder, 'parents/backups')
  expect(await stores.status(NAMED, {})).toMatchObject({ folder })
  await expect(stores.create({ ...NAMED, name: 'other' }, folder, {})).rejects.toThrow(
    'allowedDirectories',
  )
})
