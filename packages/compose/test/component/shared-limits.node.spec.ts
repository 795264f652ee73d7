/** Lets one namespace take all that it can of everything that is shared. */
import type { Actor } from '@mycelium/component'
import { NAMESPACES_PREFIX, namespaceStore } from '@mycelium/component/records'
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { localCall } from '../../src/component/call.ts'
import { createRecord } from '../../src/component/project-ca.ts'
import { contextOf } from '../../src/component/running.ts'
import { type ProjectRecord, ProjectStore } from '../../src/component/store.ts'
import { withTurn } from '../../src/component/updates/turn.ts'
import { SHARE_LIMITS } from '../../src/core/fair-share.ts'
import { newChange } from '../../src/core/updates/guarded-change.ts'
import { CANNOT_FETCH, GitKit, NEEDS, shopWith } from './git/git-kit.ts'
import { name, ProjectsKit, useSharedState } from './projects-kit.ts'
import { UpdatesKit, windowIn } from './updates/updates-kit.ts'

vi.setConfig({ testTimeout: 300_000 })
useSharedState()
beforeAll(useBundleAsProgram)

const TENANT: Actor = { name: 'eve', keyHash: '', namespace: 'default' }
const UPDATED = 'project.update: The project shop was updated to newer images of web.'

/** Starts more commands than the node has room for, and waits until one of them is refused. */
async function flood(count: number, run: () => Promise<unknown>): Promise<void> {
  const first = await Promise.race(Array.from({ length: count + 1 }, () => run().catch(String)))
  expect(first).toContain('as the namespace default may ask for')
}

/** Returns a store that can put projects into the namespace `eves`. */
async function storeWithNamespace({ deps }: UpdatesKit): Promise<ProjectStore> {
  const value = { version: 1, name: 'eves', quota: {}, reachesLan: false } as const
  await namespaceStore(deps).update(`${NAMESPACES_PREFIX}eves`, () => ({ value }), {})
  return new ProjectStore(deps)
}

/** Adds a project of another namespace. */
async function addNeighbor(kit: UpdatesKit, fields: Partial<ProjectRecord>): Promise<void> {
  const record = { ...createRecord(kit.deps, 'blog'), version: 2, namespace: 'eves' } as const
  await (await storeWithNamespace(kit)).create({ ...record, ...fields }, {})
}

const CASES: Record<keyof typeof SHARE_LIMITS, () => Promise<void>> = {
  async checkouts() {
    const [kit, silent] = [await GitKit.start(), await GitKit.start()]
    silent.server.intercept = () => {}
    kit.server.commit(shopWith('nginx'))
    await flood(SHARE_LIMITS.checkouts.totalMax, () =>
      kit.run('project.plan-git', silent.https, TENANT),
    )
    expect(await kit.run('project.plan-git', kit.https)).toHaveProperty('lines')
  },

  async readers() {
    const kit = new ProjectsKit()
    const input = { name, compose: shopWith('nginx')['compose.yaml']! }
    await flood(SHARE_LIMITS.readers.totalMax, () => kit.run('project.plan-text', input, TENANT))
    expect(await kit.run('project.plan-text', input)).toHaveProperty('lines')
  },

  async hubRequests() {
    const kit = await UpdatesKit.open()
    const check = (actor?: Actor) =>
      kit.run('project.check-updates', { name, only: 'images' }, actor)
    let outcome: unknown
    for (let count = 0; count < SHARE_LIMITS.hubRequests.totalMax; count++)
      outcome = await check(TENANT).catch(String)
    expect(outcome).toContain("the namespace default has used its share of Docker Hub's limit")
    kit.publish(1)
    expect((await check()).images).toEqual(['web'])
    expect(await kit.window()).toEqual([UPDATED])
  },

  async turns() {
    const kit = await UpdatesKit.open()
    const candidate = { kind: 'endless', label: 'a commit', keys: [] }
    await addNeighbor(kit, { guarded: { ...newChange('endless', candidate, Date.now()) } })
    kit.publish(1)
    expect(await kit.window()).toEqual([UPDATED])
  },
}

describe.skipIf(CANNOT_FETCH)(`the owner is served ${NEEDS}`, () => {
  it.each(Object.entries(CASES))('while a namespace takes all %s', (_, run) => run())
})

it("makes a namespace's download give way to the owner's window", async () => {
  const kit = await UpdatesKit.open()
  kit.publish(1)
  const store = await storeWithNamespace(kit)
  const { lookupCount } = kit.vmSystems
  // The same project stands in for both: its attempt begins in a namespace, and it then leaves it.
  await store.change(await kit.record(), () => ({ version: 2, namespace: 'eves' }), {})
  kit.vmSystems.isSilent = true
  await kit.run('project.schedule', { name, part: 'system', window: windowIn(-1) })
  await kit.until(() => expect(kit.vmSystems.lookupCount).toBeGreaterThan(lookupCount))
  await store.change(await kit.record(), () => ({ namespace: undefined }), {})
  // A commit of a followed project would begin like this.
  const begin = vi.fn(async () => {})
  using call = localCall(kit.options.signal, kit.clock)
  await withTurn(contextOf(kit.deps), await kit.record(), call, begin)
  expect(begin).toHaveBeenCalled()
  expect(await kit.window()).toEqual([UPDATED])
  expect((await kit.record()).updates?.attempts?.system?.obstacle).toContain('had to make way')
})
