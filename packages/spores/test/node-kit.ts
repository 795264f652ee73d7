/** Nodes of `createPrimary` with real directories, on a network in memory. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { onTestFinished } from 'vitest'
import { MESSAGE_BYTES_MAX } from '../src/constants.ts'
import {
  createPrimary,
  foundGroup,
  OPEN_POLICY,
  type PrimaryDeps,
  type PrimaryInit,
} from '../src/index.ts'

export type Node = ReturnType<typeof createPrimary>

/** The options of `vi.waitFor`. */
export const PATIENT = { timeout: 90_000, interval: 20 } as const

export interface NodeKit {
  folderOf(name: string): string
  transportsOf(name: string): PrimaryDeps['transports']
  found(name: string): Promise<string>
  /** Creates a node, which is stopped when the test ends. */
  create(name: string, init?: PrimaryInit): Node
  start(name: string, init?: PrimaryInit): Promise<Node>
  /** Connects or disconnects each of these nodes and each other one. */
  link(names: string, isUp: boolean): void
}

/** @param names - one letter for each node */
export async function createNodeKit(names: string): Promise<NodeKit> {
  const root = await mkdtemp(join(tmpdir(), 'mycelium-nodes-'))
  const ids = names.split('') as NodeId[]
  const networks = [1, 2, 3].map(() =>
    createMemoryTransports({}, ids, { messageBytesMax: MESSAGE_BYTES_MAX }),
  )
  const nodes: Node[] = []
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.stop()))
    await rm(root, { recursive: true })
  })
  const kit: NodeKit = {
    folderOf: (name) => join(root, name),
    transportsOf: (name) => {
      const [raft, primary, leases] = networks.map((one) => one.transports[names.indexOf(name)])
      if (!raft || !primary || !leases) throw new Error(`there is no node ${name}`)
      return { raft, primary, leases }
    },
    found: (name) => foundGroup({}, { folder: kit.folderOf(name), self: name as NodeId }),
    create: (name, init) => {
      const deps = { transports: kit.transportsOf(name), policy: OPEN_POLICY }
      const node = createPrimary(deps, { folder: kit.folderOf(name), ...init })
      nodes.push(node)
      return node
    },
    start: async (name, init) => {
      const node = kit.create(name, init)
      await node.start()
      return node
    },
    link: (some, isUp) => {
      for (const one of ids.filter((id) => some.includes(id))) {
        for (const other of ids.filter((id) => !some.includes(id))) {
          for (const network of networks) network[isUp ? 'connect' : 'disconnect'](one, other)
        }
      }
    },
  }
  return kit
}
