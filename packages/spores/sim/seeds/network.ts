/** The nodes of the seed simulation. Connections, gossip and key rotation are modelled. */
import assert from 'node:assert'
import { createSigner, type NetworkId, nodeIdOf, type Signer } from '@mycelium/identity'
import { type NodeId, type Place, PlaceUnavailableError } from '@mycelium/interface'
import { createMemoryPlace } from '@mycelium/interface/testing'
import type { World } from '@mycelium/simulator'
import type { Entry } from '../../src/core/discovery/entry.ts'
import { signEntry } from '../../src/discovery/entry-wire.ts'
import { KeyFiles, type KeyFilesDeps } from '../../src/discovery/key-files.ts'
import { SeedFiles } from '../../src/discovery/seed-files.ts'
import { type SeedGossip, SeedLoop } from '../../src/discovery/seed-loop.ts'

export const NETWORK = 'QmSimulated' as NetworkId
export const CONTENT = { epoch: 0, nodeType: 'full', cores: 1, memoryBytes: 1, services: [] }

const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

export class SeedNode implements SeedGossip {
  readonly id: NodeId
  readonly signer: Signer
  readonly book: Map<NodeId, Entry> = new Map()
  /** The number of the newest key that the node has. */
  rotation = 0
  /** The nodes that it can reach, directly or not. */
  group: ReadonlySet<SeedNode> = new Set()
  readonly #network: SeedNetwork
  #loop: SeedLoop | undefined

  constructor(network: SeedNetwork) {
    this.#network = network
    this.signer = createSigner(network.world.random.bytes(32))
    this.id = nodeIdOf(this.signer.publicKey)
    this.move()
  }

  get own(): Entry {
    return this.book.get(this.id) as Entry
  }

  get entries(): readonly Entry[] {
    return [...this.book.values()].filter(({ node }) => !this.#network.revoked.has(node))
  }

  get isUp(): boolean {
    return this.#loop !== undefined
  }

  get hasWritten(): boolean {
    const status = this.#loop?.status
    return status?.writtenAt !== undefined && status.failure === undefined
  }

  stateOf(node: NodeId): string {
    return [...this.group].some(({ id }) => id === node) ? 'alive' : 'away'
  }

  merge(bytes: Uint8Array): boolean {
    const entry = this.#network.genuine.get(hexOf(bytes))
    const { revoked, violations } = this.#network
    if (entry === undefined) violations.push('an entry that no member has published was merged')
    else if (revoked.has(entry.node)) violations.push('the entry of a revoked node was merged')
    else this.learn(entry)
    this.#network.connect()
    return true
  }

  learn(entry: Entry): void {
    if (entry.version > (this.book.get(entry.node)?.version ?? 0)) this.book.set(entry.node, entry)
  }

  move(): void {
    const { world, genuine } = this.#network
    const addresses = [`/ip4/192.0.2.1/tcp/${genuine.size}`]
    const version = Math.floor(world.clock.unixMs()) + genuine.size
    const entry = signEntry(this.signer, NETWORK, version, { ...CONTENT, addresses })
    genuine.set(hexOf(entry.bytes), entry)
    this.learn(entry)
    world.trace.add(`${this.id} moves`)
  }

  start({ isMoved = false } = {}): void {
    const { world, place, revoked, nodes } = this.#network
    const { clock } = world
    if (isMoved) this.move()
    const deps = { place, clock, signer: this.signer }
    const init = { network: NETWORK, isRevoked: (node: NodeId) => revoked.has(node) }
    const recipients = (): NodeId[] => nodes.map(({ id }) => id)
    const isAuthority = (node: NodeId): boolean => recipients().includes(node)
    this.#loop = new SeedLoop({
      clock,
      gossip: this,
      state: () => ({ group: '0.0000000000000000', revision: String(Math.floor(clock.now())) }),
      files: new SeedFiles(deps, init),
      keys: new KeyFiles({ ...deps, recipients, isAuthority, recovery: this.#recovery() }, init),
    })
    this.#network.connect()
  }

  async stop(): Promise<void> {
    const loop = this.#loop
    this.#loop = undefined
    await loop?.[Symbol.asyncDispose]()
    this.#network.connect()
  }

  #recovery(): KeyFilesDeps['recovery'] {
    return {
      rotation: () => (this.rotation === 0 ? undefined : String(this.rotation).padStart(3, '0')),
      sealKeys: (node) => {
        const { revoked, violations } = this.#network
        if (revoked.has(node)) violations.push('keys were sealed for a revoked node')
        return Uint8Array.of(this.rotation)
      },
      acceptKeys: ([rotation = 0]) => {
        const isNew = rotation > this.rotation
        if (isNew) this.#network.world.coverage.hit('key is fetched')
        this.rotation = Math.max(this.rotation, rotation)
        this.#network.connect()
        return Promise.resolve(isNew)
      },
    }
  }
}

export class SeedNetwork {
  readonly world: World
  readonly nodes: readonly SeedNode[]
  readonly files: Map<string, Uint8Array> = new Map()
  readonly place: Place
  /** The entries that members have published, by their bytes in hex. */
  readonly genuine: Map<string, Entry> = new Map()
  readonly revoked: Set<NodeId> = new Set()
  /** The broken rules. They are not thrown, because the loop would catch them. */
  readonly violations: string[] = []
  isWitnessUp = true
  callsCount = 0

  constructor(world: World, count: number) {
    this.world = world
    this.place = createMemoryPlace({
      files: this.files,
      around: async ({ path }, perform) => {
        this.callsCount++
        if (!this.isWitnessUp) throw new PlaceUnavailableError('memory:', 'it is off')
        const before = this.#rotationAt(path)
        const result = perform()
        if (this.files.has(path) && this.#rotationAt(path) < before) {
          this.violations.push('a key file was replaced by an older one')
        }
        return result
      },
    })
    this.nodes = Array.from({ length: count }, () => new SeedNode(this))
    for (const node of this.nodes) for (const { own } of this.nodes) node.learn(own)
    for (const node of this.nodes) node.start()
  }

  get members(): readonly SeedNode[] {
    return this.nodes.filter(({ id }) => !this.revoked.has(id))
  }

  /** Connects running nodes that share a key if one knows the other's address. */
  connect(): void {
    const running = this.members.filter(({ isUp }) => isUp)
    for (const node of this.nodes) node.group = new Set([node])
    for (const [one, other] of running.flatMap(() => pairsOf(running))) {
      const canConnect = one.rotation === other.rotation && one.book.get(other.id) === other.own
      if (!canConnect || one.group === other.group) continue
      const group = new Set([...one.group, ...other.group])
      const entries = [...group].flatMap((node) => node.entries)
      for (const node of group) {
        node.group = group
        for (const entry of entries) node.learn(entry)
      }
    }
  }

  /** Gives all nodes new addresses. Only nodes with the same label still find each other. */
  moveGroups(label: () => number): void {
    const labels = new Map(this.members.map((node) => [node, label()]))
    for (const node of this.members) node.move()
    for (const [one, other] of pairsOf(this.members)) {
      if (labels.get(one) === labels.get(other)) one.learn(other.own)
    }
    this.connect()
  }

  /** Rotates the key in one group that has the newest. */
  rotate(): void {
    const newest = Math.max(...this.members.map(({ rotation }) => rotation))
    const rotator = this.members.find(({ isUp, rotation }) => isUp && rotation === newest)
    for (const node of rotator?.group ?? []) node.rotation = newest + 1
    this.connect()
  }

  /** Revokes a node, unless it is one of the last two or may be the only one with the key. */
  async revoke(node: SeedNode): Promise<void> {
    const heirs = this.members.filter((one) => one !== node && one.rotation >= node.rotation)
    if (this.members.length <= 2 || heirs.length === 0) return
    this.revoked.add(node.id)
    await node.stop()
  }

  /** Returns the rotation in a key file, or 0 if there is none that a member wrote. */
  #rotationAt(path: string): number {
    const bytes = this.files.get(path)
    if (bytes === undefined) return 0
    const file = JSON.parse(Buffer.from(bytes).toString()) as { node: NodeId; rotation?: string }
    return this.revoked.has(file.node) ? 0 : Number(file.rotation ?? 0)
  }

  expectWhole(withinMs: number, when: string): Promise<void> {
    const isWhole = (): boolean => this.members[0]?.group.size === this.members.length
    return this.expect(isWhole, withinMs, `the nodes stay apart ${when}`)
  }

  async expect(holds: () => boolean, withinMs: number, failure: string): Promise<void> {
    const { clock } = this.world
    const end = clock.now() + withinMs
    await clock.runUntil(() => holds() || clock.now() > end)
    assert.ok(this.violations.length === 0, this.violations[0])
    assert.ok(holds(), failure)
  }
}

function pairsOf(nodes: readonly SeedNode[]): (readonly [SeedNode, SeedNode])[] {
  return nodes.flatMap((one) => nodes.map((other) => [one, other] as const))
}
