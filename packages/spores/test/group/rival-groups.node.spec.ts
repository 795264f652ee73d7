import { readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { describe, expect, it, vi } from 'vitest'
import { readOwnState, restoreGroup } from '../../src/index.ts'
import { createNodeKit, type Node, type NodeKit, PATIENT } from '../node-kit.ts'

/** The name that would win if names decided. */
const GREATEST = '0.ffffffffffffffff'

async function foundGreatest(kit: NodeKit, name: string): Promise<void> {
  const folder = kit.folderOf(name)
  await rename(join(folder, await kit.found(name)), join(folder, GREATEST))
}

async function startThree(kit: NodeKit, names: string): Promise<[Node, Node, Node]> {
  const nodes = await Promise.all(names.split('').map((name) => kit.start(name)))
  await Promise.all(nodes.map((node) => node.ready({ voters: 3 })))
  return nodes as [Node, Node, Node]
}

async function untilRivals(node: Node, group: string): Promise<void> {
  await vi.waitFor(() => expect(node.status().rivals).toMatchObject([{ group }]), PATIENT)
  expect(node.status().message).toContain(`the rival group ${group}`)
}

describe('of two groups of one generation', { timeout: 240_000 }, () => {
  it('that of a founder that lost its directory yields, and keeps its files', async () => {
    const kit = await createNodeKit('abc')
    const group = await kit.found('a')
    const [a, b] = await startThree(kit, 'abc')
    await a.put('key', 'acknowledged')
    await a.stop()
    await rm(kit.folderOf('a'), { recursive: true })
    kit.link('a', false)
    await foundGreatest(kit, 'a')
    const again = await kit.start('a')
    for (const value of ['1', '2', '3']) await again.put('key', value)
    const watch = again.state.watch({ key: 'key' })[Symbol.asyncIterator]()
    await watch.next()
    const ended = expect(watch.next()).rejects.toMatchObject({ code: 'ERR_KV_COMPACTED' })

    kit.link('a', true)
    await b.ready()
    expect(await b.get('key')).toBe('acknowledged')
    await ended
    await again.ready({ voters: 3 })
    expect(await again.get('key', { consistency: 'stale' })).toBe('acknowledged')
    await again.put('key', 'later')
    expect(await b.get('key')).toBe('later')
    const kept = expect.stringContaining(`${GREATEST}.yielded-`) as string
    expect(await readdir(kit.folderOf('a'))).toEqual([group, kept])
    await again.stop()
    expect((await kit.start('a')).status().group).toBe(group)
  })

  it('neither yields if both have one voter, and each serves only its own', async () => {
    const kit = await createNodeKit('ab')
    const group = await kit.found('a')
    await foundGreatest(kit, 'b')
    const [a, b] = [await kit.start('a'), await kit.start('b')]
    await Promise.all([untilRivals(a, GREATEST), untilRivals(b, group)])
    await a.put('key', 'a')
    expect([await a.get('key'), await b.get('key')]).toEqual(['a', undefined])
    await b.stop()
    await vi.waitFor(() => expect(a.status().rivals).toBeUndefined(), PATIENT)
  })

  it('two restores that drew the same generation both warn', async () => {
    const kit = await createNodeKit('ab')
    await kit.found('a')
    const state = await readOwnState(kit.folderOf('a'))
    const restore = async (name: string): Promise<string> => {
      const init = { folder: kit.folderOf(name), self: name as NodeId, state, generation: 7 }
      return (await restoreGroup({}, init)).group
    }
    const [ours, theirs] = [await restore('a'), await restore('b')]
    const [a, b] = [await kit.start('a'), await kit.start('b')]
    await Promise.all([untilRivals(a, theirs), untilRivals(b, ours)])
    expect(a.status().message).toContain('restore one, or delete the directories of the other')
  })

  it('one that has shrunk to one voter does not yield to a larger one', async () => {
    const kit = await createNodeKit('abcdef')
    kit.link('abc', false)
    const group = await kit.found('a')
    await foundGreatest(kit, 'd')
    const [[a, b, c], large] = await Promise.all([startThree(kit, 'abc'), startThree(kit, 'def')])
    for (const node of ['b', 'c'] as NodeId[]) await a.changeMembers({ type: 'remove', node })
    await vi.waitFor(() => expect(a.status().view?.members).toHaveLength(1), PATIENT)
    await Promise.all([a, b, c].map((node) => node.stop()))
    kit.link('a', true)
    const small = await kit.start('a')
    await untilRivals(small, GREATEST)
    await vi.waitUntil(() => large.some((node) => node.status().rivals), PATIENT)
    expect([small, ...large].map((node) => node.status().group)).toEqual([
      group,
      GREATEST,
      GREATEST,
      GREATEST,
    ])
  })

  it('the learner of a lone founder follows it', async () => {
    const kit = await createNodeKit('abcde')
    kit.link('abc', false)
    const group = await kit.found('a')
    await foundGreatest(kit, 'd')
    const [, learner] = [await kit.start('d'), await kit.start('e')]
    await startThree(kit, 'abc')
    await vi.waitUntil(() => learner.status().phase === 'member', PATIENT)
    kit.link('abc', true)
    await vi.waitFor(() => expect(learner.status().group).toBe(group), PATIENT)
  })
})
