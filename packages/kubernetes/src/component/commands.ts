import {
  type CommandSpecs,
  type InputOf,
  nameOfNode,
  nodeId,
  nothing,
  type ResultOf,
} from '@mycelium/component'
import * as z from 'zod'

/** The file in the component's directory that exists while this machine is in the cluster. */
export const ENABLED_FILE = 'machine.json'

/** A Node name. With the prefix `system:node:`, it must fit a certificate's 64-byte subject. */
export const machineName = z.lazy(() =>
  z
    .string()
    .regex(/^[a-z0-9]([a-z0-9-]{0,50}[a-z0-9])?$/, 'must be 1 to 52 of a-z, 0-9 and, within, -'),
)
export const role = z.lazy(() => z.enum(['server', 'agent']))
export const distribution = z.lazy(() => z.enum(['k3s', 'stock']))

const status = z.lazy(() =>
  z.object({
    /** This machine's state. `fenced` means that it has no lease and runs no pods. */
    state: z.enum(['disabled', 'starting', 'running', 'fenced']),
    /** Human-readable problems. */
    troubles: z.array(z.string()),
    distribution: distribution.optional(),
    machines: z.array(
      z.object({
        name: z.string(),
        node: nodeId,
        role,
        address: z.string(),
        isSelf: z.boolean(),
        isReached: z.boolean(),
      }),
    ),
    /** The members that may become agents, each with an expiry in Unix milliseconds. */
    admissions: z.array(z.object({ node: nodeId, name: nameOfNode, until: z.number() })),
    programs: z.array(z.object({ name: z.string(), isRunning: z.boolean(), ends: z.int() })),
    /** The directory of the programs' logs. */
    logs: z.string(),
  }),
)

/** The Kubernetes commands of a node. */
export const KUBERNETES_COMMANDS = {
  'kubernetes.enable': {
    summary: "Add this machine to the network's Kubernetes cluster",
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name', 'isAgent', 'isExposed', 'binaries'],
    waitsFor: 'Kubernetes to be set up on this machine',
    silenceMs: 90_000,
    input: z.lazy(() =>
      z.object({
        name: machineName.optional(),
        isAgent: z.boolean().default(false),
        isExposed: z.boolean().default(false),
        binaries: z.string().startsWith('/', 'must be an absolute path').max(4_096).optional(),
      }),
    ),
    output: status,
  },
  'kubernetes.admit': {
    summary: 'Allow a node that is not a full node to join as an agent within a day',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['node'],
    input: z.lazy(() => z.object({ node: nodeId })),
    output: status,
  },
  'kubernetes.status': {
    summary: 'Show Kubernetes status here and which other machines run it',
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: status,
  },
  'kubernetes.disable': {
    summary: "Stop this machine's pods and remove it from the cluster",
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['isErasing'],
    waitsFor: 'the pods of this machine to end',
    silenceMs: 180_000,
    input: z.lazy(() => z.object({ isErasing: z.boolean().default(false) })),
    output: status,
  },
  'kubernetes.kubeconfig': {
    summary: 'Print a kubeconfig for a cluster administrator',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: [],
    input: z.lazy(() =>
      z.object({
        server: z.url({ protocol: /^https$/, error: 'must be like https://HOST:6443' }).optional(),
      }),
    ),
    output: z.lazy(() => z.object({ kubeconfig: z.string() })),
  },
} as const satisfies CommandSpecs

export type Commands = typeof KUBERNETES_COMMANDS
export type Input<Name extends keyof Commands> = InputOf<Commands[Name]>
export type Status = ResultOf<Commands['kubernetes.status']>

/** How the error of `kubernetes.enable` begins if only the unit's sandbox prevents it. */
export const SANDBOX_REFUSAL = 'the daemon runs in a sandbox, in which pods cannot run'
