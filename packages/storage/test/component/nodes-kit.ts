/** The volumes component on several nodes in this process, with real files, sockets and leases. */
import { randomBytes } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { OptionsOf, ResultOf } from '@mycelium/component'
import { createSigner, nodeIdOf } from '@mycelium/identity'
import type { KeyValueState, NodeId } from '@mycelium/interface'
import { createSystemRandom, createUptimeClock } from '@mycelium/interface/system'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { createUnixChannels } from '@mycelium/rhizomorph'
import { expect, vi } from 'vitest'
import * as z from 'zod'
import { VOLUME_COMMANDS, type VolumeView } from '../../src/component/commands.ts'
import { createVolumes } from '../../src/component/running.ts'
import { VOLUMES_SHAPE } from '../../src/component/settings.ts'
import type { VolumeManagerDeps } from '../../src/component/volume-manager.ts'
import type { UsedVolume, VolumesOfNode } from '../../src/component/volumes.ts'
import { holds } from '../storage-kit.ts'

type Commands = typeof VOLUME_COMMANDS
type Running = ReturnType<typeof createVolumes>

export const NAME = 'web'
/** No replica is left behind only because the machine is busy. */
const CONFIG = z.object(VOLUMES_SHAPE).parse({ volumeSlowMs: 10_000, volumePort: 0 })

export const eventually = <Result>(check: () => Result | Promise<Result>): Promise<Result> =>
  vi.waitFor(check, { timeout: 90_000, interval: 100 })

export class TestNode {
  readonly #nodes: Nodes
  readonly #state: KeyValueState
  readonly #seed = randomBytes(32)
  readonly id: NodeId = nodeIdOf(createSigner(this.#seed).publicKey)
  readonly folder: string
  readonly logged: string[] = []
  #stop: (() => Promise<void>) | undefined
  running!: Running
  isFull = true
  /** While this is true, the node cannot change the shared state. */
  isReadOnly = false
  /** Called with the text of each value that the node has written to the shared state. */
  afterWrite: ((text: string) => void) | undefined

  constructor(nodes: Nodes, state: KeyValueState, folder: string) {
    this.#nodes = nodes
    this.#state = state
    this.folder = folder
  }

  get isUp(): boolean {
    return this.#stop !== undefined
  }

  get provides(): VolumesOfNode {
    return this.running.provides as VolumesOfNode
  }

  get replica(): string {
    const copies = join(this.folder, 'copies')
    return join(copies, readdirSync(copies).sort()[0]!)
  }

  get faults(): string {
    const faults = this.running.findings?.({ isPoll: true }) ?? []
    return faults.map(({ name, message }) => `${name}: ${message}`).join('\n')
  }

  async start(): Promise<void> {
    const { root, socketPath } = this.#nodes
    const clock = createUptimeClock()
    const channels = createUnixChannels({}, { local: this.id, folder: join(root, 'l') })
    const leases = createLeaseClient({ clock }, { self: this.id, socketPath })
    await Promise.all([channels.start(), leases.ready()])
    const context = { ...this.#context(), clock, channels, leases }
    const running = createVolumes(context as unknown as VolumeManagerDeps, CONFIG)
    this.running = running
    this.#stop = async () => {
      await running[Symbol.asyncDispose]?.()
      await Promise.all([channels.stop(), leases.stop()])
    }
    await running.start?.({ signal: new AbortController().signal })
  }

  async stop(): Promise<void> {
    const stop = this.#stop
    this.#stop = undefined
    await stop?.()
  }

  ask<Name extends keyof Commands>(
    name: Name,
    input: OptionsOf<Commands[Name]>,
  ): Promise<ResultOf<Commands[Name]>> {
    const parsed = VOLUME_COMMANDS[name].input.parse(input) as never
    return this.running.handlers[name](parsed, {}) as Promise<ResultOf<Commands[Name]>>
  }

  show(): Promise<VolumeView> {
    return this.ask('volume.show', { name: NAME })
  }

  until(state: VolumeView['state'], message = ''): Promise<VolumeView> {
    return eventually(async () => {
      const view = await this.show()
      expect([view.state, view.message]).toEqual([state, expect.stringContaining(message)])
      return view
    })
  }

  attach(): Promise<UsedVolume> {
    return this.provides.volumes.attach(NAME, { ttlMs: 60_000 })
  }

  async write(data: Buffer): Promise<void> {
    await using used = await this.attach()
    await used.volume.write(0, data, { fua: true })
  }

  async reads(data: Buffer): Promise<boolean> {
    await using used = await this.attach()
    return await holds(used.volume, 0, data)
  }

  #observedState(): KeyValueState {
    const transact: KeyValueState['transact'] = async (transaction, options) => {
      if (this.isReadOnly) throw new Error('the shared state is out of reach')
      const result = await this.#state.transact(transaction, options)
      for (const one of transaction.success ?? [])
        if (one.type === 'put') this.afterWrite?.(Buffer.from(one.value).toString())
      return result
    }
    return new Proxy(this.#state, {
      get: (state, name: keyof KeyValueState) =>
        name === 'transact' ? transact : state[name].bind(state),
    })
  }

  #context(): object {
    const { all, removed, root } = this.#nodes
    const up = (): TestNode[] => all.filter(({ isUp }) => isUp)
    const offersOf = (): object[] =>
      up().flatMap(({ id, running }) =>
        (running.offers?.() ?? []).map((offer) => ({ ...offer, node: id, isReached: true })),
      )
    return {
      folder: this.folder,
      paths: { dataFolder: root },
      seed: this.#seed,
      signer: createSigner(this.#seed),
      random: createSystemRandom(),
      logger: { log: (...line: unknown[]) => void this.logged.push(JSON.stringify(line)) },
      network: 'network',
      state: this.#observedState(),
      askState: (ask: () => unknown) => ask(),
      links: { hosts: { listen: ['127.0.0.1'], reachable: ['127.0.0.1'] } },
      fabric: {
        nodeId: this.id,
        get peers() {
          return up().map(({ id }) => ({ peer: id }))
        },
      },
      membership: {
        node: this.id,
        status: () => ({
          network: { authorities: all.filter((one) => one.isFull).map(({ id }) => id) },
        }),
        state: { isNodeRevoked: (key: Uint8Array) => removed.has(nodeIdOf(key)) },
      },
      members: () => all.map(({ id }) => ({ node: id })),
      directory: { offersOf, node: () => ({}) },
      trust: { standingOf: () => ({ rank: 'trusted' }), policy: () => undefined },
    }
  }
}

export interface Nodes {
  readonly root: string
  readonly socketPath: string
  readonly all: TestNode[]
  readonly removed: Set<NodeId>
}

/** Starts two nodes, which both have a replica of a volume that holds `data`. */
export async function startPair(
  data: Buffer,
  wish: Partial<OptionsOf<Commands['volume.create']>> = {},
): Promise<Nodes & AsyncDisposable & { readonly ann: TestNode; readonly bob: TestNode }> {
  const root = await mkdtemp(join(tmpdir(), 'volumes-'))
  const server = createLeaseServer({}, { folder: join(root, 'leases') })
  await server.start()
  const shared = createMemoryKeyValueStates({}, { clientsCount: 2 })
  const nodes: Nodes = { root, socketPath: server.socketPath, all: [], removed: new Set() }
  for (const [at, state] of shared.states.entries())
    nodes.all.push(new TestNode(nodes, state, join(root, String(at))))
  const [ann, bob] = nodes.all as [TestNode, TestNode]
  for (const node of nodes.all) await node.start()
  for (const node of nodes.all) await node.ask('volume.list', {})
  await ann.ask('volume.create', { name: NAME, sizeBytes: 2 ** 23, copies: 2, ...wish })
  await ann.write(data)
  await ann.until('healthy')
  const dispose = async (): Promise<void> => {
    await Promise.all(nodes.all.map((node) => node.stop()))
    await Promise.all([server.stop(), shared.stop()])
    await rm(root, { recursive: true })
  }
  return { ...nodes, ann, bob, [Symbol.asyncDispose]: dispose }
}
