/** An in-process network of storage engines, and helpers for tests. */
import { readdirSync } from 'node:fs'
import { mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { BlockVolume, FencingLease, NodeId } from '@mycelium/interface'
import { createMemoryDisk, type MemoryDisk } from '@mycelium/interface/testing'
import {
  createLeaseClient,
  createLeaseServer,
  type LeaseClient,
  type LeaseServer,
} from '@mycelium/lease'
import { decodeRecord } from '../src/core/record.ts'
import type {
  EmbeddedEngine,
  EmbeddedEngineDeps,
  EmbeddedEngineInit,
  OpenOptions,
  ReplicatedVolume,
} from '../src/index.ts'
import { startNode, type TestNode } from './start-node.ts'

export const MIB: number = 2 ** 20
export const ID = 'disk'
export const A = 'a' as NodeId
export const B = 'b' as NodeId
export const C = 'c' as NodeId

/** Engines in this process, over real sockets and a real lease server. */
export class Network implements AsyncDisposable {
  readonly root: string
  readonly socketPath: string
  /** The in-memory disks. Nodes without one keep their blocks in files. */
  readonly disks: Map<NodeId, MemoryDisk> = new Map()
  readonly nodes: Map<NodeId, TestNode> = new Map()
  readonly logged: string[] = []
  writer: FencingLease | undefined
  readonly #server: LeaseServer
  readonly #leases: LeaseClient
  #boots = 0

  private constructor(root: string, server: LeaseServer) {
    this.root = root
    this.socketPath = server.socketPath
    this.#server = server
    this.#leases = createLeaseClient({}, { self: 'test' as NodeId, socketPath: this.socketPath })
  }

  static async of(nodes: readonly NodeId[], memoryBytes?: number): Promise<Network> {
    const root = await mkdtemp(join(tmpdir(), 'storage-'))
    const server = createLeaseServer({}, { folder: join(root, 'leases') })
    await server.start()
    const network = new Network(root, server)
    for (const node of nodes) {
      if (memoryBytes) network.disks.set(node, createMemoryDisk({ sizeBytes: memoryBytes }))
      await network.start(node)
    }
    return network
  }

  engine(node: NodeId): EmbeddedEngine {
    return this.nodes.get(node)!.engine
  }

  async start(
    self: NodeId,
    init: Partial<EmbeddedEngineInit> = {},
    more: Partial<EmbeddedEngineDeps> = {},
  ): Promise<void> {
    const disk = this.disks.get(self)
    const logger = { log: (...line: unknown[]) => void this.logged.push(JSON.stringify(line)) }
    const deps = {
      logger,
      ...more,
      ...(disk && { openBlocks: () => Promise.resolve(disk.open({ writer: 1n })) }),
    }
    this.nodes.set(self, await startNode(this, { self, boot: `boot${this.#boots}`, ...init }, deps))
  }

  /** Restarts a node so that it never drops a slow replica, which could not repair the others. */
  async makePatient(node: NodeId): Promise<void> {
    await this.stop(node)
    await this.start(node, { slowMs: 600_000 })
  }

  async stop(node: NodeId): Promise<void> {
    await this.nodes.get(node)?.stop()
  }

  async losePower(nodes: readonly NodeId[]): Promise<void> {
    this.#boots++
    for (const node of nodes) this.disks.get(node)!.losePower()
    await Promise.all(nodes.map((node) => this.stop(node)))
    for (const node of nodes) await this.start(node)
  }

  /** Releases the lease, which fences the last writer without closing it. */
  async release(): Promise<void> {
    while (this.writer) {
      try {
        await this.writer.release()
        this.writer = undefined
      } catch (error) {
        // Its owner may be writing the record just now.
        if (!String(error).includes('one change of a lease at a time')) throw error
        await setImmediate()
      }
    }
  }

  async open(node: NodeId, options?: OpenOptions): Promise<ReplicatedVolume> {
    await this.release()
    this.writer = await this.engine(node).acquire(ID, { ttlMs: 60_000 })
    return await this.engine(node).open(ID, { writer: this.writer }, options)
  }

  /** Waits until the record has these replica states, given as a space-separated list. */
  async until(states: string | RegExp): Promise<void> {
    await this.#leases.ready()
    for await (const { record } of this.#leases.watch(`volume/${ID}`)) {
      const found = decodeRecord(record)
        .copies.map(({ state }) => state)
        .join(' ')
      if (typeof states === 'string' ? found === states : states.test(found)) return
    }
  }

  copiesOn(node: NodeId): string[] {
    const folder = join(this.root, node, 'copies')
    return readdirSync(folder).map((name) => join(folder, name))
  }

  fileOf(node: NodeId, name = 'image'): string {
    return join(this.copiesOn(node)[0]!, name)
  }

  async spoil(node: NodeId, offset: number, name?: string): Promise<void> {
    const file = await open(this.fileOf(node, name), 'r+')
    await file.write('rot', offset)
    await file.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.nodes.values(), this.#leases].map((one) => one.stop()))
    await this.#server.stop()
    await rm(this.root, { recursive: true })
  }
}

export async function holds(volume: BlockVolume, offset: number, bytes: Buffer): Promise<boolean> {
  const found = new Uint8Array(bytes.length)
  await volume.read(offset, found)
  return bytes.equals(found)
}
