/** Lets one namespace take all that it can of everything that is shared. */
import { readFileSync } from 'node:fs'
import { type Actor, askCommand } from '@mycelium/component'
import { pathsOf } from '@mycelium/component/cli'
import { NAMESPACES_PREFIX, namespaceStore } from '@mycelium/component/records'
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { CHANGES_BURST } from '../../packages/component/src/toolkit/refusal-audit.ts'
import { localCall } from '../../packages/compose/src/component/call.ts'
import { createRecord } from '../../packages/compose/src/component/project-ca.ts'
import { contextOf } from '../../packages/compose/src/component/running.ts'
import { type ProjectRecord, ProjectStore } from '../../packages/compose/src/component/store.ts'
import { withTurn } from '../../packages/compose/src/component/updates/turn.ts'
import { SHARE_LIMITS } from '../../packages/compose/src/core/fair-share.ts'
import { newChange } from '../../packages/compose/src/core/updates/guarded-change.ts'
import {
  CANNOT_FETCH,
  GitKit,
  NEEDS,
  shopWith,
} from '../../packages/compose/test/component/git/git-kit.ts'
import {
  name,
  ProjectsKit,
  useSharedState,
} from '../../packages/compose/test/component/projects-kit.ts'
import { UpdatesKit, windowIn } from '../../packages/compose/test/component/updates/updates-kit.ts'
import { must, mycelium, Place } from '../../packages/node/test/commands-kit.ts'
import { PATIENCE } from '../../packages/node/test/volumes-kit.ts'
import { ECHO } from '../../packages/tasks/test/kit/wasm.ts'

vi.setConfig({ testTimeout: 600_000 })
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

/** Starts a daemon with the namespace `eves`. `run` runs a command as its owner. */
async function startGarden(place: Place) {
  const wordsOf = (line: string) => [...line.split(' '), '--data-dir', place.path('node')]
  const run = (line: string) => must(...wordsOf(line))
  await run('init --name garden')
  await place.start('node', { vms: false, accessPort: 0 })
  await run('status --wait')
  await run('namespace create eves')
  return { run, attempt: (line: string) => mycelium(...wordsOf(line)) }
}

/** The last two have budgets of their own. The test of the edge's budget is in `fabric`. */
type Shared = keyof typeof SHARE_LIMITS | 'auditEntries' | 'taskBytes'

const CASES: Record<Shared, () => Promise<void>> = {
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

  async auditEntries() {
    await using place = new Place()
    const { run } = await startGarden(place)
    await run('person add eve --grant eves=admin')
    await must('login', '--token-file', place.put('token', await run('person invite eve')))
    const { socket } = pathsOf({ loginContext: 'garden' })
    const ask = () => askCommand(socket, 'key.remove', { name: 'eve/none' }, { silenceMs: 60_000 })
    for (let count = 0; count < CHANGES_BURST + 100; count++)
      await expect(ask()).rejects.toThrow('eve/none')
    await run('person add ann --grant default=read')
    // Without a budget, the flood would have pushed the owner's first entry out of this many.
    const log = await run(`audit show --last ${CHANGES_BURST + 50}`)
    expect(log.match(/command:(?:person-add|key-remove)/g)?.length).toBeGreaterThan(CHANGES_BURST)
    expect(log).toMatch(/person-add .*name=eve[^]*person-add .*name=ann/)
  },

  async taskBytes() {
    await using place = new Place()
    const { run, attempt } = await startGarden(place)
    const worker = ['--data-dir', place.path('worker')]
    await must('join', '--token-file', place.put('token', await run('token create')), ...worker)
    await place.start('worker', { vms: false, taskThreads: 1, taskMemoryMebibytes: 1 })
    const lineOf = (input: string | Uint8Array) =>
      `task run ${place.put('echo.wasm', ECHO)} --memory 1 --input ${place.put('input', input)}`
    await vi.waitFor(() => run(lineOf('ready')), PATIENCE)
    const greedy = await attempt(`${lineOf(new Uint8Array(16 * 2 ** 20))} --namespace eves`)
    expect(greedy.stderr).toContain('pages of memory')
    const result = place.path('result')
    await run(`${lineOf('served')} --result ${result}`)
    expect(readFileSync(result, 'utf8')).toBe('served')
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
