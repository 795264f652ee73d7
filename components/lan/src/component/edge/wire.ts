/** The control messages between a node and the edge. Neither end trusts those of the other. */
import { EDGE_PORTS } from '@mycelium/gateway'
import { nodeIdOf, publicKeyIn } from '@mycelium/identity'
import type { NodeId } from '@mycelium/interface'
import type { NodeKeys } from '@mycelium/rhizomorph'
import * as z from 'zod'
import { ROSTER_NODES_MAX } from '../../core/edge-roster.ts'

/** The TCP ports at which nodes reach an edge: those of a member's fabric and links. */
export const RELAY_PORTS = { fabric: 7_752, links: 7_755 } as const

export const NODE_KEYS: NodeKeys = { nodeOf: nodeIdOf, keyOf: publicKeyIn }

export const nodeSchema = z
  .string()
  .max(64)
  .refine((text) => publicKeyIn(text as NodeId) !== undefined)
  .transform((text) => text as NodeId)
const nodes = z.array(nodeSchema).max(ROSTER_NODES_MAX).readonly()
export const rosterSchema = z.object({ fullNodes: nodes, members: nodes, revoked: nodes })

const ports: readonly number[] = Object.values(EDGE_PORTS)
const port = z.int().refine((one) => ports.includes(one))

export const toEdge = z.object({
  /** Replaces the claims of the sender. */
  claims: z
    .array(z.object({ port, epoch: z.string().regex(/^\d{1,20}$/) }))
    .max(ports.length)
    .optional(),
  /** Only a full node may send it. */
  roster: rosterSchema.optional(),
  /** Replaces the list of the sender. It counts only while the sender is a full node. */
  list: z.object({ fullNodes: nodes, members: nodes, gateways: nodes }).optional(),
})
export type ToEdge = z.input<typeof toEdge>

const status = z.object({
  /** The edge's address on its interface, which behind one-to-one NAT is not the public one. */
  address: z.ipv4(),
  mtu: z.int().min(576).max(1_500),
  /** The ports that any gateway has claimed. */
  served: z.array(port).max(ports.length),
  /** True if the receiver is connected to the edge's relay for the fabric. */
  isRelaying: z.boolean(),
})
export type EdgeStatus = z.output<typeof status>

export const fromEdge = z.object({
  status: status.optional(),
  /** Only full nodes get it. An older edge does not say which members no full node lists. */
  roster: rosterSchema.omit({ revoked: true }).extend({ unlisted: nodes.optional() }).optional(),
})
export type FromEdge = z.output<typeof fromEdge>
