/**
 * What a daemon and the host process of a VM say to each other, as lines of JSON over a channel of
 * their own. Either may be older than the other: fields that one does not know are ignored, and a
 * change that the other must understand takes another {@link CONTROL_PURPOSE}.
 */
import * as z from 'zod'
import type { NodeId } from '@mycelium/interface'
import { guestCpus, guestHardware } from './hardware.ts'
import { unprotectedPolicy, vmPacing } from './commands.ts'
import { memoryComparison, vmBoot, vmPace } from './host-figures.ts'

const node = z.string().transform((id) => id as NodeId)
const base64 = z
  .string()
  .transform((text): Uint8Array => new Uint8Array(Buffer.from(text, 'base64')))

/** Whose introducer a question is for: that of a daemon, or of the same VM's host there. */
export type IntroducerOf = 'node' | 'vm'

const failure = z.object({ code: z.string(), message: z.string() })

/** Of the VM on this host, for people and for `vm` commands. */
const hostState = z.object({
  role: z.enum(['starting', 'backup', 'active', 'ended']),
  /** What it said last. */
  text: z.string(),
  /** How it finds the guest's dirty pages. A host that names one understands `verify`. */
  tier: z.string().optional(),
  epochMs: z.number().optional(),
  pauseMs: z.number().optional(),
  lagMs: z.number().optional(),
  backlogPages: z.number().optional(),
  pace: vmPace.optional(),
  boot: vmBoot.optional(),
  /** Others that can go on with it; of who runs it. */
  backupCount: z.int().optional(),
  /** It did not give the guest away, as this attempt wanted. */
  notMoved: z.object({ attempt: z.string(), why: z.string() }).optional(),
  /** Why the guest cannot go on here: what QEMU said. */
  unfit: z.string().exactOptional(),
  /** It has ended before it had a role, or by its disk; the text says why. */
  hasFailed: z.boolean().exactOptional(),
  /** The files of the disk were removed or replaced since it opened them. */
  isDiskMissing: z.boolean().exactOptional(),
  /** The process id of its QEMU, while that hangs. */
  hungQemuPid: z.int().optional(),
})
export type HostState = z.output<typeof hostState>

const takeover = z.object({
  epoch: z.string(),
  missedAt: z.number(),
  grantedAt: z.number(),
  loadedAt: z.number(),
  /** Of a guest that was moved, where it can be measured. */
  blackoutMs: z.number().optional(),
})

export type Takeover = z.output<typeof takeover>

const fromHost = z.discriminatedUnion('type', [
  z.object({ type: z.literal('hello'), pid: z.int(), publicKey: z.string() }),
  z.object({ type: z.literal('state'), state: hostState }),
  z.object({
    type: z.literal('machine'),
    pid: z.int(),
    vcpuThreads: z.array(z.int()).default([]),
  }),
  z.object({ type: z.literal('output'), lines: z.array(z.string()) }),
  z.object({ type: z.literal('takeover'), takeover }),
  z.object({
    type: z.literal('ask'),
    id: z.int(),
    of: z.enum(['node', 'vm']),
    to: node,
    question: base64,
  }),
  z.object({ type: z.literal('answered'), id: z.int(), answer: base64 }),
  z.object({ type: z.literal('refused'), id: z.int(), failure }),
  /** The response to `verify`: the comparison, or why there is none. */
  z.object({
    type: z.literal('verified'),
    id: z.int(),
    result: z.union([memoryComparison, z.string()]),
  }),
])

const setup = z.object({
  self: node,
  /** Of the VM: a later one may have its name. */
  id: z.string(),
  /** PEM: lets the key that the host named own links of this node for its VM. */
  certificate: z.string(),
  /** Boots the guest if it must be booted; of a VM with a disk whoever has all of it does. */
  isFirst: z.boolean(),
  /** It has never run. */
  isNew: z.boolean(),
  /** Of its lease when it was last to be booted. */
  bootEpoch: z.string(),
  /** Absent: its memory. */
  survive: z.enum(['disk']).exactOptional(),
  disk: z
    .object({ folder: z.string(), sizeBytes: z.int(), imagePath: z.string().exactOptional() })
    .optional(),
  systemDiskPath: z.string().exactOptional(),
  scratch: z.object({ folder: z.string(), sizeBytes: z.int() }).exactOptional(),
  shutdownSeconds: z.int().exactOptional(),
  shape: z.int().exactOptional(),
  accelerator: z.enum(['kvm', 'tcg']),
  /** Absent: the newest that its QEMU has. */
  hardware: guestHardware.exactOptional(),
  cpus: guestCpus.default(1),
  memoryMebibytes: z.int(),
  kernelPath: z.string(),
  initrdPath: z.string(),
  kernelArguments: z.string(),
  mac: z.string().optional(),
  gateways: z.array(node),
  ttlMs: z.int(),
  unprotected: unprotectedPolicy,
  pacing: vmPacing.exactOptional(),
})
export type HostSetup = z.output<typeof setup>

/** What a host needs to know of the network; it goes on with the last it heard. */
const surroundings = z.object({
  /** Hosts of the VM but this one. */
  peers: z.array(node),
  /** Where links are listened for, and under which hosts this node is reached. */
  listen: z.array(z.string()),
  reachable: z.array(z.string()),
  /** Who may have links, until when, in milliseconds since 1970. */
  members: z.array(z.object({ node, until: z.number() })),
  /** Who is connected to this node. */
  connected: z.array(node),
  /** Who votes on leases. */
  keepers: z.array(node),
  /** Who leads to the VM. Absent: those of the setup. */
  gateways: z.array(node).optional(),
})
export type Surroundings = z.output<typeof surroundings>

const toHost = z.discriminatedUnion('type', [
  z.object({ type: z.literal('setup'), setup }),
  z.object({ type: z.literal('surroundings'), surroundings }),
  z.object({ type: z.literal('asked'), id: z.int(), from: node, question: base64 }),
  z.object({ type: z.literal('answer'), id: z.int(), answer: base64 }),
  z.object({ type: z.literal('refusal'), id: z.int(), failure }),
  /** The guest is to go on elsewhere, if it runs here under this epoch of its lease. */
  z.object({
    type: z.literal('move'),
    to: node,
    epoch: z.string(),
    attempt: z.string().default(''),
  }),
  /** It is to die if it runs the guest under this epoch of its lease and a backup has it. */
  z.object({ type: z.literal('fail'), epoch: z.string() }),
  /** It is to compare the guest's memory with its standbys at so many checkpoints. */
  z.object({ type: z.literal('verify'), id: z.int(), checkpoints: z.int() }),
  /** Nobody waits for that comparison any more. */
  z.object({ type: z.literal('cancel-verify') }),
  /** `guest`: the VM ends, nobody takes it over. `host`: this host alone gives up its part. */
  z.object({ type: z.literal('end'), what: z.enum(['guest', 'host']) }),
])

export type FromHost = z.output<typeof fromHost>
export type ToHost = z.output<typeof toHost>

/** The daemon's name among the unix sockets of a machine's VMs. */
export const DAEMON = 'daemon' as NodeId

export function hostSocketName(vm: string): NodeId {
  return `vm-${vm}` as NodeId
}

export function encodeControl(message: FromHost | ToHost): Uint8Array {
  const text = JSON.stringify(message, function (this: Record<string, unknown>, key, value) {
    const bytes = this[key] // a Buffer has made something else of itself: `value`
    return bytes instanceof Uint8Array ? Buffer.from(bytes).toString('base64') : (value as unknown)
  })
  return new TextEncoder().encode(text)
}

/** @throws {SyntaxError | z.ZodError} it is none */
export function decodeFromHost(bytes: Uint8Array): FromHost {
  return fromHost.parse(JSON.parse(new TextDecoder().decode(bytes)))
}

/** @throws {SyntaxError | z.ZodError} it is none */
export function decodeToHost(bytes: Uint8Array): ToHost {
  return toHost.parse(JSON.parse(new TextDecoder().decode(bytes)))
}
