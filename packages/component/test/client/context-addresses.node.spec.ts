import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import {
  learnAddresses,
  readAddresses,
  saveGivenAddresses,
} from '../../src/client/context-addresses.ts'

const [A, B, C] = ['192.0.2.1:7750', '192.0.2.2:7750', '192.0.2.3:7750']
const FORWARDED = 'home.example:443'

/** Without `given`, the context is one that an earlier release has saved. */
async function openContext(addresses: string[], given?: string[]) {
  const folder = await mkdtemp(join(tmpdir(), 'context-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  if (given) await saveGivenAddresses(folder, given)
  const login = { network: 'garden', ca: '', secret: '', addresses }
  const read = () => readAddresses(folder, login)
  const hear = async (address: string, announced: string[], { isStale = false } = {}) => {
    await learnAddresses(folder, login, { address, announced, isStale })
    return await read()
  }
  return { folder, read, hear }
}

it('an answer with a majority replaces the addresses of the invitation', async () => {
  const { read, hear } = await openContext([B, A], [])
  expect(await read()).toEqual([B, A])
  expect(await hear(A, [C, A])).toEqual([A, C])
  expect(await hear(A, [])).toEqual([A, C])
})

it('a stale answer adds and removes no address, and its node is tried last', async () => {
  const { hear } = await openContext([A, C], [])
  expect(await hear(A, [B, A], { isStale: true })).toEqual([C, A])
  await hear(A, [C, A])
  expect(await hear(A, [B, A], { isStale: true })).toEqual([C, A])
  expect(await hear(B, [A, B], { isStale: true })).toEqual([C, A])
})

it('an address that the user has given stays, although no node announces it', async () => {
  const { hear } = await openContext([FORWARDED, B, A], [FORWARDED])
  expect(await hear(A, [A])).toEqual([A, FORWARDED])
  expect(await hear(FORWARDED, [A])).toEqual([FORWARDED, A])
  expect(await hear(FORWARDED, [A], { isStale: true })).toEqual([A, FORWARDED])
})

it('a context of an earlier release keeps its given address, and forgets a node', async () => {
  const { folder, read, hear } = await openContext([FORWARDED, B, A])
  await writeFile(join(folder, 'addresses'), [C, A].join())
  expect(await read()).toEqual([C, A, FORWARDED, B])
  expect(await hear(C, [A, C])).toEqual([C, A, FORWARDED])
})

it('such a context also keeps a virtual address that has answered', async () => {
  const virtual = '192.0.2.200:7750'
  const { hear } = await openContext([virtual, B, A])
  await hear(virtual, [A])
  expect(await hear(A, [A])).toEqual([A, virtual])
})
