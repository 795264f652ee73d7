/** What the process table says about a process. */
import type { NodeId, UnixMs } from '@mycelium/interface'

/** A node's part in a process. A node has at most one replica of a process. */
export interface ReplicaSlot {
  readonly node: NodeId
  /** A `joining` replica catches up, and a `leaving` one serves until Raft has removed it. */
  readonly role: 'voter' | 'joining' | 'leaving'
  /** The id of its log, once it has reported one. A replica that loses its log gets a new id. */
  readonly disk?: string | undefined
  /** The node whose place a joining replica takes. */
  readonly replaces?: NodeId | undefined
}

/**
 * A row of the process table. It has no secrets: those are in the image, which only replicas get.
 */
export interface ProcessDefinition {
  /** 32 random hexadecimal digits, which tell processes of the same name apart. */
  readonly id: string
  readonly name: string
  /** The number of changes to this definition, from 1. */
  readonly generation: number
  /** The name of the blob with the module, files, arguments, environment and seed. */
  readonly image: string
  /** The node that has the image until the first replicas have fetched it. */
  readonly origin: NodeId
  readonly startMs: UnixMs
  readonly listens: boolean
  readonly memoryBytesMax: number
  readonly computeMsMax: number
  /** The replicas. There are none until the process is placed. */
  readonly replicas: readonly ReplicaSlot[]
  /** The Raft ids of the first replicas, once all have reported their logs. */
  readonly founders: readonly string[]
  /** The process that gets the standard output, and whether it also gets its end. */
  readonly pipe?: { readonly to: string; readonly closes: boolean } | undefined
  /** Where a daemon accepts clients: on one node, or without `node` on all. */
  readonly address?: ProcessAddress | undefined
}

export interface ProcessAddress {
  readonly host: string
  readonly port: number
  readonly node?: NodeId | undefined
}

export function nodesOf({ replicas }: ProcessDefinition): NodeId[] {
  return replicas.map(({ node }) => node)
}

/** Returns the sorted Raft ids of the replicas in a role that have reported their logs. */
export function raftIdsOf(replicas: readonly ReplicaSlot[], role: ReplicaSlot['role']): string[] {
  return replicas
    .filter((slot) => slot.role === role && slot.disk !== undefined)
    .map(({ node, disk }) => `${node}/${disk}`)
    .sort()
}
