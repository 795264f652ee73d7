/** Mistakes in starting, stopping and writing. */
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { openDiskLog } from '@mycelium/raft'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  createPrimary,
  encodeCommand,
  OPEN_POLICY,
  readOwnState,
  restoreGroup,
} from '../../src/index.ts'
import { put, transact } from '../core/state/state-kit.ts'
import { createNodeKit, type Node } from '../node-kit.ts'

const DENIED = { code: 'ERR_KV_DENIED' }

function spyOnWarnings(): () => unknown[] {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => spy.mockRestore())
  return () => spy.mock.calls.map(([message]) => message)
}

async function alone(): Promise<Node> {
  const kit = await createNodeKit('a')
  await kit.found('a')
  return await kit.start('a')
}

describe('a node', () => {
  it('warns of a second start, and refuses one after it has stopped', async () => {
    const warnings = spyOnWarnings()
    const kit = await createNodeKit('a')
    await kit.found('a')
    const node = kit.create('a')
    await Promise.all([node.start(), node.start()])
    expect(node.status().phase).toBe('member')
    expect(warnings()).toEqual([expect.stringContaining('called twice')])
    await node.stop()
    await expect(node.start()).rejects.toMatchObject({ code: 'ERR_KV_CLOSED' })
    await readOwnState(kit.folderOf('a'))
  })

  it('frees its directory when it is stopped while it starts', async () => {
    const kit = await createNodeKit('a')
    await kit.found('a')
    const node = kit.create('a')
    await Promise.all([node.start(), node.stop()])
    await (await kit.start('a')).ready()
  })

  it('needs a policy to be a replica, and warns of an unknown option', async () => {
    const warnings = spyOnWarnings()
    const kit = await createNodeKit('a')
    const [transports, folder] = [kit.transportsOf('a'), kit.folderOf('a')]
    expect(() => createPrimary({ transports } as never, { folder })).toThrow(/^policy must be/)
    await createPrimary({ transports, policy: OPEN_POLICY }, { directory: folder } as never).stop()
    expect(warnings()).toEqual([expect.stringContaining('directory is not an option')])
  })

  it('names the node that wrote its directory', async () => {
    const kit = await createNodeKit('ab')
    await kit.found('a')
    const other = await kit.start('b', { folder: kit.folderOf('a') })
    const foreign = { code: 'ERR_SPORES_FOREIGN_DIRECTORY', owner: 'a' }
    await expect(other.ready()).rejects.toMatchObject(foreign)
    expect(other.status().message).toContain('written by the node a')
  })

  it('warns if the directory is that of another voter of three', { timeout: 120_000 }, async () => {
    const warnings = spyOnWarnings()
    const kit = await createNodeKit('abcd')
    await kit.found('a')
    const nodes = await Promise.all(['a', 'b', 'c'].map((name) => kit.start(name)))
    await Promise.all(nodes.map((node) => node.ready({ voters: 3 })))
    await nodes[0]?.put('key', 'value')
    await nodes[1]?.stop()
    await (await kit.start('d', { folder: kit.folderOf('b') })).ready()
    expect(warnings()).toEqual([
      expect.stringContaining('holds the replica of b, but this node is d'),
    ])
  })

  it('refuses a value that is no bytes, and copies one that is a Buffer', async () => {
    const node = await alone()
    const write = (value: unknown): Promise<unknown> =>
      node.state.transact({
        compare: [],
        success: [{ type: 'put', key: 'key', value: value as never }],
      })
    for (const value of ['job 12', Uint16Array.of(300), [300]]) {
      await expect(write(value)).rejects.toThrow(/^value must be a Uint8Array/)
    }
    const buffer = Buffer.from('before')
    const written = write(buffer)
    buffer.fill('x')
    await written
    expect(await node.get('key')).toBe('before')
  })
})

describe("the store's own keys", () => {
  it('cannot be changed by a client under the open policy', async () => {
    const node = await alone()
    const { leaseId } = await node.state.grant(60_000)
    for (const key of ['leases/flat-12', 'members/a', 'primary/leases']) {
      await expect(node.put(key, 'removed')).rejects.toMatchObject(DENIED)
      await expect(node.put(key, 'removed', { leaseId })).rejects.toMatchObject(DENIED)
      await expect(node.delete(key)).rejects.toMatchObject(DENIED)
    }
    const success = [{ type: 'delete', range: { prefix: 'leases/' } }] as const
    await expect(node.state.transact({ compare: [], success })).rejects.toMatchObject(DENIED)
  })

  it('survive a delete of everything, so that epochs continue after a restart', async () => {
    const kit = await createNodeKit('a')
    await kit.found('a')
    const node = await kit.start('a')
    for (const key of ['a', 'leases', 'm', '\u{10ffff}'.repeat(256)]) await node.put(key, '')
    const before = await node.lock('lock', ({ epoch }) => epoch)
    await node.state.transact({ compare: [], success: [{ type: 'delete', range: { prefix: '' } }] })
    expect((await node.state.range({ prefix: '' })).items).toMatchObject([{ key: 'leases/lock' }])
    await node.stop()
    expect(await (await kit.start('a')).lock('lock', ({ epoch }) => epoch)).toBe(before + 1n)
  })

  it('do not stop a store if a client of an earlier release has damaged them', async () => {
    const kit = await createNodeKit('a')
    const folder = join(kit.folderOf('a'), await kit.found('a'))
    const damage = transact(put('leases/flat-12'), put('leases/'), put(`leases/${'x'.repeat(900)}`))
    const data = encodeCommand({ type: 'server', operation: damage })
    {
      await using log = await openDiskLog({ folder })
      const entries = [{ term: 1, index: 2, kind: 'normal', data } as const]
      await new Promise<void>((resolve) => log.append({ entries }, true, resolve))
    }
    const node = await kit.start('a')
    expect(await node.lock('other', ({ epoch }) => epoch)).toBe(1n)
    expect(await node.leases.read('flat-12')).toMatchObject({ holder: 'unknown' })
    await node.stop()
    const state = await readOwnState(kit.folderOf('a'))
    await restoreGroup({}, { folder: kit.folderOf('a'), self: 'a' as NodeId, state, generation: 1 })
    await (await kit.start('a')).put('key', 'restored')
  })
})
