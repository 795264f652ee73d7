import type { HeavyJob } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { unlessAborted } from '@mycelium/interface/system'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, test } from 'vitest'
import * as z from 'zod'
import { volumesComponent } from '../../src/component/component.ts'
import type { PeerRequest, VolumeJob } from '../../src/component/peer-rpc.ts'
import type { VolumeDefinition } from '../../src/component/definitions/definition.ts'
import type { VolumeDeps } from '../../src/component/deps.ts'
import { ReplicaChecks, SILENT_MS } from '../../src/component/peers/replica-checks.ts'
import { VOLUMES_SHAPE } from '../../src/component/settings.ts'
import { IDLE_MS, Reconciler, REFILLED_MS, UNMONITORED_MS } from '../../src/component/reconciler.ts'
import type { CopyState, VolumeRecord } from '../../src/core/record.ts'

type Fields = Readonly<Record<string, string | number | boolean>>

const NODES = [...'abc'] as NodeId[]
const REPLACE_MS = 60_000
const DAY_MS = 86_400_000
const CONFIG = z.object(VOLUMES_SHAPE).parse({ volumeReplaceSeconds: REPLACE_MS / 1_000 })

/** Takes the replicas as `a b:stale`. The `disk` of each is the name of its node. */
function recordOf(text: string): VolumeRecord {
  const copies = text.split(' ').map((word) => {
    const [node, state = 'in-sync'] = word.split(':') as [NodeId, CopyState?]
    return { node, state, isLeaving: false, disk: node, boot: 'boot' }
  })
  return { uid: '0'.repeat(32), sizeBytes: 4_096, continuity: 0, copiesMin: 1, copies }
}

/** The reconciler on node `a`, in a network of three whose answers a test can change. */
class Scene implements AsyncDisposable {
  readonly clock = createVirtualClock()
  readonly away = new Set<string>()
  readonly removed = new Set<string>()
  readonly silent = new Set<string>()
  /** These run an older release, which has no inventory. */
  readonly older = new Set<string>()
  readonly disks = new Map<string, string>(NODES.map((node) => [node, node]))
  readonly asked: string[] = []
  readonly jobs: { readonly plan: string; readonly signal: AbortSignal }[] = []
  readonly warned: string[] = []
  readonly history: string[] = []
  readonly replicas: ReplicaChecks
  readonly reconciler: Reconciler
  record: VolumeRecord
  discards = 0
  reads = 0
  isFailing = false
  /** Heavy work of this kind gets no turn. */
  waitingKind: HeavyJob['kind'] | undefined

  /** @param self - any other node than `a` runs in a partial mesh */
  constructor(record: string, wish: Partial<VolumeDefinition> = {}, self = 'a') {
    const { clock } = this
    this.record = recordOf(record)
    const deps = {
      self,
      clock,
      random: { below: () => 0 },
      logger: {
        log: (level: string, event: string, fields: Fields) => this.#log(level, event, fields),
      },
      rpc: { ask: async (node: string, request: PeerRequest) => this.#answer(node, request) },
      engine: { discardBrokenCopy: async () => void this.discards++ },
      openVolumes: { has: () => false, useOf: () => ({ isUsed: false, dataPath: '' }) },
      holders: {
        leaseState: async () => {
          this.reads++
          return { record: this.record, version: 1n }
        },
        perform: (_: unknown, errand: VolumeJob, signal: AbortSignal) =>
          this.#perform(errand, signal),
      },
      heavyWork: {
        turn: async ({ kind }: HeavyJob, { signal }: AbortOptions) => {
          if (kind === this.waitingKind) await unlessAborted(new Promise(() => {}), signal)
        },
      },
      members: this.#members(self),
    } as unknown as VolumeDeps
    const volume = { name: 'web', id: 'web', copies: 2, dataClass: 'standard', on: [], allow: [] }
    this.replicas = new ReplicaChecks(deps)
    this.reconciler = new Reconciler({ ...deps, replicas: this.replicas }, CONFIG, {
      ...volume,
      createdAt: clock.unixMs(),
      ...wish,
    } as VolumeDefinition)
  }

  get state(): string {
    return `${this.reconciler.view?.state}: ${this.reconciler.view?.message}`
  }

  /** Lets time pass, and returns all plans that were begun so far. */
  async after(ms: number): Promise<string[]> {
    await this.clock.advance(ms)
    return this.jobs.map(({ plan }) => plan)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.reconciler.stop()
  }

  #log(level: string, event: string, fields: Fields): void {
    if (level === 'warn') this.warned.push(String(fields['why']))
    const texts = Object.entries(fields).map(([name, value]) => [name, String(value)] as const)
    const told = volumesComponent.words?.history?.[event]?.(Object.fromEntries(texts))
    if (told) this.history.push(told.message)
  }

  #members(self: string): object {
    const isReached = (node: string): boolean => !this.away.has(node)
    const presenceOf = (node: string): string =>
      this.removed.has(node) ? 'removed' : isReached(node) ? 'reached' : 'away'
    const figures = { nodeClass: 'sclerotium', takesCopies: true, zone: '', load: 0 }
    return {
      isReached,
      isRemoved: (node: string) => this.removed.has(node),
      authorities: NODES,
      get serving() {
        return NODES.filter(isReached)
      },
      get maintainers() {
        return NODES.filter(isReached)
      },
      isMeshPartial: self !== 'a',
      trust: { scoreOf: () => 1, domainOf: (node: string) => node },
      describe: (nodes: string[]) =>
        nodes.map((node) => ({ ...figures, node, freeBytes: 2 ** 30, presence: presenceOf(node) })),
      measure: async (nodes: object[]) => nodes,
      drainOf: () => undefined,
      outdatedFor: () => [],
      checkRules: (_: unknown, nodes: object[]) => nodes,
      wishOf: ({ copies, dataClass, on }: VolumeDefinition) => ({ copies, dataClass, prefer: on }),
    }
  }

  #answer(node: string, { type }: PeerRequest): object {
    this.asked.push(`${node} ${type}`)
    if (this.silent.has(node) || (type === 'inventory' && this.older.has(node)))
      throw new Error('no answer')
    const disk = this.disks.get(node)
    return type === 'inventory' ? { disks: disk ? [disk] : [] } : { disk }
  }

  /** A job runs until it is aborted, unless it fails. */
  #perform(errand: VolumeJob, signal: AbortSignal): Promise<never> {
    this.jobs.push({ plan: errand.type === 'move' ? errand.nodes.join('') : errand.type, signal })
    return new Promise((_, reject) => {
      if (this.isFailing) reject(new Error('it failed'))
      signal.addEventListener('abort', () => reject(new Error('it was aborted')))
    })
  }
}

test('leaves a healthy volume alone, and asks only for inventories', async () => {
  await using scene = new Scene('a b')
  expect(await scene.after(2 * REPLACE_MS)).toEqual([])
  expect([scene.state, scene.warned]).toEqual(['healthy: 2 replicas in sync', []])
  expect(new Set(scene.asked)).toEqual(new Set(['a inventory', 'b inventory']))
})

test('rarely reads the lease of a healthy volume, but at once when it is woken', async () => {
  await using scene = new Scene('a b')
  await scene.after(10_000)
  scene.reads = 0
  await scene.after(2 * IDLE_MS)
  expect(scene.reads).toBe(2)
  scene.record = recordOf('a b:stale')
  scene.reconciler.wake()
  expect(await scene.after(1)).toEqual(['ab'])
})

test('in a large network, a node without a part in the volume asks no replica', async () => {
  await using scene = new Scene('a b', {}, 'light')
  await scene.after(2.5 * UNMONITORED_MS)
  expect([scene.state, scene.asked, scene.reads]).toEqual(['healthy: 2 replicas in sync', [], 3])
  scene.away.add('b')
  expect(scene.state).toMatch(/^degraded: 1 of 2/)
  scene.reconciler.hasLocalFiles = true
  await scene.after(2_000)
  expect(scene.asked).toContain('a inventory')
})

test('in a large network, a full node without a replica stays ready to maintain', async () => {
  await using scene = new Scene('a b', {}, 'c')
  await scene.after(2_000)
  expect(scene.asked).toContain('b inventory')
})

test.for([
  ['catches a stale replica up', 'a b:stale', {}, ['ab']],
  ['adds a replica that is wanted', 'a b', { copies: 3 }, ['abc']],
  ['drops a replica that is not wanted', 'a b c', {}, ['ab']],
  ['scrubs when that is due', 'a b', { createdAt: 7 * DAY_MS }, ['scrub']],
  ['leaves the work to a node with a replica in sync', 'a:stale b', {}, []],
  ['leaves the volume of a VM to its user for longer', 'a b:stale', { belongsTo: 'VM' }, []],
] as const)('%s', async ([, record, wish, plans]) => {
  await using scene = new Scene(record, wish)
  expect(await scene.after(8_000)).toEqual(plans)
})

test.for([false, true])('finds a missing replica within 10 s; older node: %s', async (isOlder) => {
  await using scene = new Scene('a b')
  if (isOlder) scene.older.add('b')
  await scene.after(10_000)
  expect(scene.state).toContain('healthy')
  scene.disks.delete('b')
  expect(await scene.after(10_000)).toEqual(['ab'])
  expect(scene.state).toBe('degraded: 1 of 2 replicas in sync: the replica on b is missing')
  expect(scene.warned).toHaveLength(1)
})

test('does not report a replica as missing if it moved after the record was read', async () => {
  await using scene = new Scene('a b')
  await scene.after(10_000)
  scene.record = recordOf('a c')
  scene.disks.delete('b')
  expect([await scene.after(10_000), scene.warned]).toEqual([[], []])
})

test('does not trust a returning node until it has responded', async () => {
  await using scene = new Scene('a b')
  await scene.after(10_000)
  scene.away.add('b')
  await scene.after(1_000)
  scene.away.clear()
  expect(scene.state).toContain('degraded: 2 of 2 replicas in sync: b has not confirmed')
  await scene.after(1_000)
  expect(scene.state).toContain('healthy')
})

test('does not trust an earlier response when status requests a fresh one', async () => {
  await using scene = new Scene('a b')
  await scene.after(10_500)
  scene.silent.add('b')
  await scene.replicas.refresh([scene.reconciler.recorded!], new AbortController().signal)
  expect(scene.state).toContain('degraded')
})

test.for(['away', 'silent'] as const)('replaces a replica that stays %s', async (how) => {
  await using scene = new Scene('a b')
  scene[how].add('b')
  expect(await scene.after(REPLACE_MS - 2_000)).toEqual([])
  expect(scene.state).toContain('degraded: 1 of 2')
  expect(await scene.after(SILENT_MS + 10_000)).toEqual(['ac'])
})

test('replaces the replica of a removed node at once', async () => {
  await using scene = new Scene('a b')
  scene.removed.add('b')
  expect(await scene.after(8_000)).toEqual(['ac'])
})

test.for([
  ['a c', 'The volume web is healthy again.'],
  ['a', 'The volume web works, but has only 1 replica.'],
] as const)('tells the history what a removed node leaves: %s', async ([left, message]) => {
  await using scene = new Scene('a b')
  scene.removed.add('b')
  await scene.after(8_000)
  scene.record = recordOf(left)
  await scene.after(8_000)
  expect(scene.history).toEqual([expect.stringContaining('is degraded'), message])
})

test('aborts a job whose plan is obsolete', async () => {
  await using scene = new Scene('a b:stale')
  await scene.after(8_000)
  scene.away.add('b')
  expect(await scene.after(2_000)).toEqual(['ab'])
  expect(scene.jobs[0]?.signal.aborted).toBe(true)
})

test('pauses after a job has failed', async () => {
  await using scene = new Scene('a b:stale')
  scene.isFailing = true
  expect([await scene.after(4_000), await scene.after(5_000)]).toEqual([['ab'], ['ab', 'ab']])
})

test('starts no job and keeps its open files when no replica is left', async () => {
  await using scene = new Scene('a b')
  await scene.after(10_000)
  scene.disks.clear()
  await scene.after(2 * REPLACE_MS)
  expect([scene.jobs, scene.discards, scene.reconciler.ownTrouble]).toEqual([[], 0, 'last'])
  expect(scene.state).toMatch(/^unavailable: .* on a and b is missing.*volume delete web$/)
})

test('reports its own replica while it is missing, and for a while after the repair', async () => {
  await using scene = new Scene('a b')
  scene.disks.delete('a')
  await scene.after(10_000)
  expect([scene.reconciler.ownTrouble, scene.discards > 0]).toEqual(['missing', true])
  scene.disks.set('a', 'new')
  const [own, other] = scene.record.copies
  scene.record = { ...scene.record, copies: [{ ...own!, disk: 'new' }, other!] }
  await scene.after(REFILLED_MS - 10_000)
  expect([scene.state, scene.reconciler.ownTrouble]).toEqual([
    'healthy: 2 replicas in sync',
    'refilled',
  ])
  await scene.after(20_000)
  expect(scene.reconciler.ownTrouble).toBeUndefined()
})

test('a scrub that waits for its turn does not hold up a replica that must catch up', async () => {
  await using scene = new Scene('a b', { createdAt: 7 * DAY_MS })
  scene.waitingKind = 'upkeep'
  expect(await scene.after(10_000)).toEqual([])
  scene.record = recordOf('a b:stale')
  expect(await scene.after(10_000)).toEqual(['scrub'])
  // Once it has begun, the scrub goes on whatever becomes of the replica.
  scene.record = recordOf('a b')
  await scene.after(10_000)
  expect(scene.jobs.map(({ signal }) => signal.aborted)).toEqual([false])
})
