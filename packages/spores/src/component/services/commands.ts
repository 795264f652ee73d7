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

const label = z.lazy(() =>
  z.string().regex(/^[a-z0-9][a-z0-9.-]{0,62}$/, 'must be 1 to 63 of a-z, 0-9, . and -'),
)
const health = z.lazy(() => z.enum(['passing', 'failing', 'unchecked']))
const tier = z.lazy(() => z.enum(['primary', 'seed', 'latent']))

/** One instance, as it is registered and stored. The library checks the values. */
export const registration = z.lazy(() =>
  z.object({
    service: label,
    instance: label.default('default'),
    endpoints: z.array(z.string()).default([]),
    probe: z
      .strictObject({
        http: z.string().exactOptional(),
        tcp: z.string().exactOptional(),
        command: z.array(z.string()).exactOptional(),
        everyMs: z.int().exactOptional(),
        timeoutMs: z.int().exactOptional(),
        failAfter: z.int().exactOptional(),
        passAfter: z.int().exactOptional(),
      })
      .optional(),
  }),
)
export type StoredRegistration = z.output<typeof registration>

const ownInstance = z.lazy(() =>
  z.object({
    service: z.string(),
    instance: z.string(),
    endpoints: z.array(z.string()),
    health,
    /** Why its last probe failed. */
    failure: z.string().optional(),
    /** False if it comes only from the setting `services`. */
    isRegistered: z.boolean(),
    /** The URLs of this node's seed file for the service, one for each witness. */
    seedUrls: z.array(z.string()),
  }),
)
export type OwnInstance = z.output<typeof ownInstance>

const foundInstance = z.lazy(() =>
  z.object({
    node: nodeId,
    name: nameOfNode,
    instance: z.string(),
    endpoints: z.array(z.string()),
    /** The multiaddrs of its node. */
    addresses: z.array(z.string()),
    isHealthy: z.boolean(),
    health,
    presence: z.enum(['alive', 'unknown', 'away']),
    source: tier,
    /** When the source is known to have been right, in Unix ms. */
    asOf: z.number(),
  }),
)

export const SERVICE_COMMANDS = {
  'service.register': {
    summary: 'Register an instance of a service on this node, or replace it',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    // A probe's URL and arguments may hold a password.
    auditedFields: ['service', 'instance'],
    waitsFor: 'the instance to be probed and published',
    silenceMs: 75_000,
    input: registration,
    output: ownInstance,
  },
  'service.deregister': {
    summary: 'Remove an instance of a service from this node',
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['service', 'instance'],
    input: z.lazy(() => z.object({ service: label, instance: label.default('default') })),
    output: nothing,
  },
  'service.list': {
    summary: "List this node's service instances",
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ instances: z.array(ownInstance) })),
  },
  'service.find': {
    summary: 'Find the instances of a service, the healthy ones first',
    authority: 'read',
    where: 'daemon',
    silenceMs: 30_000,
    input: z.lazy(() => z.object({ service: label })),
    output: z.lazy(() =>
      z.object({
        service: z.string(),
        instances: z.array(foundInstance),
        /** The tiers that answered. */
        tiers: z.array(tier),
        /** The seed files that failed verification. */
        dropped: z.array(z.object({ path: z.string(), why: z.string() })),
      }),
    ),
  },
} as const satisfies CommandSpecs

export type FoundService = ResultOf<(typeof SERVICE_COMMANDS)['service.find']>

/** The client for {@link SERVICE_COMMANDS}. */
export const runCommand: Client<typeof SERVICE_COMMANDS> = clientOf(SERVICE_COMMANDS)
