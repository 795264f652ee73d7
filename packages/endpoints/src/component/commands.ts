import {
  type Client,
  clientOf,
  type CommandSpecs,
  nameOfNode,
  nodeId,
  nothing,
  type ResultOf,
} from '@mycelium/component'
import * as z from 'zod'

/** The name of a service. */
export const serviceName = z.string().regex(/^[a-z0-9][a-z0-9.-]{0,62}$/, 'is not a service name')

/** The strategies for which a node has enough information about its peers. */
export const ENDPOINT_STRATEGIES = ['round-robin', 'least-connections', 'latency'] as const
export const ENDPOINT_POLICIES = ['immediate', 'drain', 'wait'] as const

/** An endpoint of this node. */
const endpoint = z.lazy(() =>
  z.object({
    id: z.string(),
    service: z.string(),
    address: z.string(),
    protocol: z.enum(['tcp', 'http']),
    connections: z.int(),
    waiting: z.int(),
    instances: z.array(
      z.object({
        node: nodeId,
        name: nameOfNode,
        isHealthy: z.boolean(),
        /** Why it is not healthy. */
        why: z.string().optional(),
        streams: z.int(),
      }),
    ),
  }),
)

/** The schemas of the endpoint commands. */
export const ENDPOINTS_COMMANDS = {
  'endpoint.open': {
    summary: 'Open a local address for a service anywhere in the network',
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['service', 'listen', 'protocol'],
    input: z.lazy(() =>
      z.object({
        service: serviceName,
        listen: z.string().min(1).max(300),
        protocol: z.enum(['tcp', 'http']).default('tcp'),
        strategy: z.enum(ENDPOINT_STRATEGIES).default('round-robin'),
        policy: z.enum(ENDPOINT_POLICIES).default('wait'),
        timeoutSeconds: z.int().min(1).max(3_600).default(10),
      }),
    ),
    output: z.lazy(() => z.object({ id: z.string(), address: z.string(), instances: z.int() })),
  },
  'endpoint.list': {
    summary: "List this node's endpoints",
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ endpoints: z.array(endpoint) })),
  },
  'endpoint.close': {
    summary: 'Close an endpoint and its connections',
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['id'],
    input: z.lazy(() => z.object({ id: z.string().max(16) })),
    output: nothing,
  },
} as const satisfies CommandSpecs

type Commands = typeof ENDPOINTS_COMMANDS
export type CommandResult<Name extends keyof Commands> = ResultOf<Commands[Name]>

/** Sends an endpoint command to the daemon. */
export const execute: Client<Commands> = clientOf(ENDPOINTS_COMMANDS)
