/**
 * Writes and checks the directories of `openStore`, `openStorage` and `consensus()`, and the disk
 * of a standby. Each `write` function takes the code of a release, and each `check` runs this
 * checkout. Addresses are the identities of members, so all this needs its own network namespace.
 */
import assert from 'node:assert/strict'
import { join, resolve } from 'node:path'
import * as consensusPackage from '../../packages/consensus/src/index.ts'
import { createHost, createSite } from '../../packages/consensus/test/service/plain-host.ts'
import * as diskModule from '../../packages/endophyte/src/disk/disk-folder.ts'
import * as sporesPackage from '../../packages/spores/src/index.ts'
import * as storagePackage from '../../packages/storage/src/index.ts'
import { DIRECTORY, eventually } from '../support/released-network.ts'

type Code = Pick<typeof sporesPackage, 'openStore'> &
  Pick<typeof storagePackage, 'openStorage'> &
  Pick<typeof consensusPackage, 'consensus'> &
  Pick<typeof diskModule, 'DiskFolder'>

const CURRENT: Code = { ...sporesPackage, ...storagePackage, ...consensusPackage, ...diskModule }
const MODULES = ['spores/src/index', 'storage/src/index', 'consensus/src/index'].concat(
  'endophyte/src/disk/disk-folder',
)

/** The directories that {@link writeLibraries} fills. */
export const LIBRARY_FOLDERS: readonly string[] = ['stores', 'ledger', 'standby']

const BLOCK = 4_096
const MEBIBYTE = 2 ** 20
const SECRET = 'the secret of the released stores, which protects nothing'
const [SOLO_PORTS, GROUP_PORTS] = [[7100], [7101, 7102, 7103]]
const LEDGER_PORTS = [7201, 7202, 7203, 7204]
const VOLUMES = { plain: {}, secret: { key: new Uint8Array(64).map((_, index) => index) } }
const VOLUME_BYTES = 8 * MEBIBYTE
const STANDBY = { folder: join(DIRECTORY, 'standby'), sizeBytes: 8 * MEBIBYTE }

/** Bounds a wait. It takes seconds, unless the machine is overloaded. */
const patience = (): { readonly signal: AbortSignal } => ({ signal: AbortSignal.timeout(180_000) })
const filled = (value: number, bytes = BLOCK): Uint8Array => new Uint8Array(bytes).fill(value)

/** Opens the members of a store, each with its storage. */
async function openMembers(code: Code, stack: AsyncDisposableStack, ports: readonly number[]) {
  const members = ports.map((port) => `127.0.0.1:${port}`)
  const opened = []
  for (const port of ports) {
    const [directory, listen] = [join(DIRECTORY, 'stores', `${port}`), `127.0.0.1:${port}`]
    const store = stack.use(await code.openStore({ directory, listen, members, secret: SECRET }))
    opened.push({
      store,
      storage: stack.use(await code.openStorage({ directory, cluster: store })),
    })
  }
  await Promise.all(opened.map(({ store }) => store.ready({ voters: ports.length, ...patience() })))
  return { first: opened[0] ?? assert.fail(), last: opened.at(-1) ?? assert.fail(), all: opened }
}

/** The first block of each volume holds 1 in its snapshot, and 3 in the end. */
async function writeStore(code: Code, stack: AsyncDisposableStack, ports: readonly number[]) {
  const { store, storage } = (await openMembers(code, stack, ports)).first
  for (const value of ['first', 'second']) await store.put('changed', value)
  await store.put('deleted', 'gone')
  await store.delete('deleted')
  for (const [id, options] of Object.entries(VOLUMES)) {
    const create = { sizeBytes: VOLUME_BYTES }
    await using volume = await storage.open(id, { create, ...options, ...patience() })
    await volume.write(0, filled(1))
    await volume.write(5 * MEBIBYTE, filled(2))
    await volume.takeSnapshot('first')
    await volume.write(0, filled(3))
  }
}

async function checkStore(ports: readonly number[]): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const { all, last } = await openMembers(CURRENT, stack, ports)
  for (const { store } of all) {
    const read = () => Promise.all([store.get('changed'), store.get('deleted')])
    assert.deepEqual(await eventually('a read', read), ['second', undefined])
  }
  for (const [id, options] of Object.entries(VOLUMES)) {
    const first = { id: 'first', sizeBytes: VOLUME_BYTES }
    const block = filled(9)
    await eventually(`the snapshot of ${id}`, async () => {
      await using snapshot = await last.storage.engine.snapshots.open(id, first, options)
      await snapshot.read(0, block)
    })
    assert.deepEqual(block, filled(1))
    await using volume = await last.storage.open(id, { ...options, ...patience() })
    for (const [offset, value] of [
      [0, 3],
      [BLOCK, 0],
      [5 * MEBIBYTE, 2],
    ] as const)
      assert.deepEqual(new Uint8Array(await volume.read(offset, BLOCK)), filled(value))
    await volume.write(0, filled(4), { fua: true })
  }
}

/** Starts the members of a log that adds up numbers. */
async function openLedger(code: Code, stack: AsyncDisposableStack) {
  const sites = await Promise.all(LEDGER_PORTS.map((port) => createSite(filled(port, 32), port)))
  const services = []
  for (const [index, site] of sites.entries()) {
    const service = code.consensus({
      directory: join(DIRECTORY, 'ledger', `${index}`),
      members: sites.map(({ address }) => address),
      initial: { sum: 0 },
      apply: (state, step: number) => (state.sum += step),
    })
    const host = stack.adopt(await createHost(site, service), async (one) => await one.stop())
    services.push(host.services.service)
  }
  await Promise.all(services.map((service) => service.ready(patience())))
  return services
}

async function writeLedger(code: Code, stack: AsyncDisposableStack): Promise<void> {
  for (const [index, service] of (await openLedger(code, stack)).entries())
    await service.submit(10 ** index, patience())
}

/** A decision needs the vote keys of the release, because all members have been down at once. */
async function checkLedger(): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const services = await openLedger(CURRENT, stack)
  for (const { state } of services) assert.deepEqual(state, { sum: 1_111 })
  assert.equal((await services[0]?.submit(1, patience()))?.result, 1_112)
}

/** A long write goes past the journal, after a mark. The last one has not been committed. */
async function writeStandby(code: Code, stack: AsyncDisposableStack): Promise<void> {
  const disk = stack.use(await code.DiskFolder.open(STANDBY))
  const write = (offset: number, bytes: Uint8Array) => [{ offset, length: bytes.length, bytes }]
  await disk.write(write(0, filled(1)))
  await disk.endFilling(3n, 10)
  await disk.commit(11, write(MEBIBYTE, filled(2, MEBIBYTE / 4)))
  await disk.commit(12, write(MEBIBYTE, filled(3)))
  await disk.drain()
  await disk.write(write(2 * MEBIBYTE, filled(4)))
  await disk.volume.flush()
  assert.partialDeepStrictEqual(disk.state, { isMarked: true })
}

async function checkStandby(): Promise<void> {
  await using disk = await CURRENT.DiskFolder.open(STANDBY)
  assert.partialDeepStrictEqual(disk.state, { kind: 'replica', fencing: 3n })
  assert.equal(disk.history?.epoch, 12)
  const found = []
  for (const offset of [0, MEBIBYTE, MEBIBYTE + BLOCK, 2 * MEBIBYTE]) {
    const block = filled(9)
    await disk.read(offset, block)
    found.push(...new Set(block))
  }
  assert.deepEqual(found, [1, 3, 2, 0])
}

/**
 * Has a release write {@link LIBRARY_FOLDERS}.
 *
 * @param pack - is called while all are still open, so that it gets what a crash would leave
 */
export async function writeLibraries(checkout: string, pack: () => void): Promise<void> {
  const modules = MODULES.map((path) => import(resolve(checkout, `packages/${path}.ts`)))
  const code = Object.assign({}, ...(await Promise.all(modules))) as Code
  await using stack = new AsyncDisposableStack()
  for (const ports of [SOLO_PORTS, GROUP_PORTS]) await writeStore(code, stack, ports)
  await writeLedger(code, stack)
  await writeStandby(code, stack)
  pack()
}

/** Opens the unpacked directories with this checkout, and finds all that was written. */
export async function checkLibraries(): Promise<void> {
  for (const ports of [SOLO_PORTS, GROUP_PORTS]) await checkStore(ports)
  await checkLedger()
  await checkStandby()
}
