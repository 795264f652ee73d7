/**
 * The control protocol between a daemon and a VM's host process: JSON messages over a dedicated
 * channel. Either side may be the older one. Unknown fields are ignored, and a change that the
 * other side must understand needs a new version in `controlPurpose`.
 */
import * as z from 'zod'
import type { NodeId } from '@mycelium/interface'
import { guestCpus, guestHardware } from '../schemas/hardware.ts'
import { unprotectedPolicy, vmPacing } from '../schemas/vm-schemas.ts'
import { memoryComparison, vmBoot, vmDelay, vmPace } from '../schemas/host-figures.ts'
import { cloudFields, deviceFields, FIRMWARES } from '../schemas/own-loader.ts'
import { memoryClaim, memoryGrant } from '../schemas/memory.ts'
import { vmTuning } from '../schemas/tuning.ts'

const node = z.string().transform((id) => id as NodeId)
const base64 = z
  .string()
  .transform((text): Uint8Array => new Uint8Array(Buffer.from(text, 'base64')))

/**
 * The recipient of an introduction request on another node: its daemon, or its host process of the
 * same VM.
 */
export type IntroducerOf = 'node' | 'vm'

const failure = z.object({ code: z.string(), message: z.string() })

const stall = z.object({
  cause: z.enum(['cpu', 'memory', 'disk', 'busy', 'paused']).catch('paused'),
  ...{ ms: z.number(), ranMs: z.number(), waitedMs: z.number(), majorFaults: z.number() },
  ...{ cpuPressure: z.number(), memoryPressure: z.number(), ioPressure: z.number() },
})

/** The VM's state on this host, for logs and `vm` commands. */
const hostState = z.object({
  role: z.enum(['starting', 'backup', 'active', 'ended']),
  /** The latest status message. */
  text: z.string(),
  /** How it finds the guest's dirty pages. A host that names one understands `verify`. */
  tier: z.string().optional(),
  checkpoints: z.int().optional(),
  epochMs: z.number().optional(),
  pauseMs: z.number().optional(),
  lagMs: z.number().optional(),
  backlogPages: z.number().optional(),
  pace: vmPace.optional(),
  delay: vmDelay.optional(),
  boot: vmBoot.optional(),
  /** The bytes of all messages to the VM's other hosts. Earlier releases name none. */
  sentBytes: z.int().optional(),
  /** What a guest with `survive: memory` has written here. Earlier releases name none. */
  writtenBytes: z.int().optional(),
  /** The number of in-sync standbys. Only the active host reports it. */
  backupCount: z.int().optional(),
  /** The percentage that has been copied to each standby that is being filled. */
  copies: z.record(z.string(), z.number()).optional(),
  /** Whether this process has memory from which the guest runs or could resume. */
  hasMemory: z.boolean().exactOptional(),
  /** The migration attempt that failed, and why. */
  notMoved: z.object({ attempt: z.string(), why: z.string() }).optional(),
  /** QEMU's reason why the guest cannot resume here. */
  unfit: z.string().exactOptional(),
  /** True if the process ended before it had a role, or because of its disk. `text` says why. */
  hasFailed: z.boolean().exactOptional(),
  /** The remedy that `text` shows after a failure. */
  remedy: z.string().exactOptional(),
  /** The files of the disk were removed or replaced since it opened them. */
  isDiskMissing: z.boolean().exactOptional(),
  /** A request to the disk has waited for 10 s. It stays set if the guest was handed over then. */
  isDiskHung: z.boolean().exactOptional(),
  /** The standbys that were dropped for a stall and may not return yet, each with the reason. */
  excluded: z.record(z.string(), z.string()).optional(),
  /** The process id of its QEMU, while that hangs. */
  hungQemuPid: z.int().optional(),
  /** True while the guest is paused because its lease is late. */
  isLeaseLate: z.boolean().optional(),
  /** True once a standby without memory has got the lease. It is `active` only after the boot. */
  isBooting: z.boolean().optional(),
  /** Set while the guest waits for the memory to boot, or is paused for passing its grant. */
  memory: z.enum(['awaited', 'exceeded']).optional(),
  /** A port that it has picked because all of `portRange` were taken. */
  fallbackPort: z.int().optional(),
  /** A stall that has just ended. Only one message has it. */
  stall: stall.optional(),
  /** The phases of a reboot after a failure, which has just ended. Only one message has it. */
  reboot: z
    .object({
      fencing: z.string(),
      phasesMs: z.record(z.string(), z.number()),
      isUnfinished: z.boolean().optional(),
    })
    .optional(),
  /** The daemons and host processes to which its connections keep failing. */
  failing: z
    .array(z.object({ node, port: z.int(), addresses: z.array(z.string()).readonly() }))
    .optional(),
})
export type HostState = z.output<typeof hostState>

const takeover = z.object({
  epoch: z.string(),
  /** The epoch of the new lease. Earlier releases name none. */
  fencing: z.string().optional(),
  missedAt: z.number(),
  grantedAt: z.number(),
  loadedAt: z.number(),
  /** The downtime of a migration, if it can be measured. */
  blackoutMs: z.number().optional(),
})

export type Takeover = z.output<typeof takeover>

const fromHost = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('hello'),
    pid: z.int(),
    publicKey: z.string(),
    /** The version of the daemon that started it. Earlier releases name none. */
    release: z.string().exactOptional(),
    /** True if it understands `heard`. */
    sharesKeepAlive: z.boolean().exactOptional(),
    /** True if it understands `stalled`. */
    followsStalls: z.boolean().exactOptional(),
  }),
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
  /** Ask all hosts of the VM for memory. Only a daemon that names `bootMebibytes` gets it. */
  z.object({ type: z.literal('claim-memory'), claim: memoryClaim }),
  /** Queue heavy work. Only a daemon that says `hasQueue` gets it, and `end-turn`. */
  z.object({
    type: z.literal('ask-turn'),
    id: z.int(),
    kind: z.enum(['boot', 'copy']),
    /** True for a boot before the lease. Only a daemon that names `volumeBytes` gets it. */
    isEarly: z.boolean().optional(),
  }),
  z.object({ type: z.literal('end-turn'), id: z.int() }),
  /** The response to `verify`: the comparison, or why there is none. */
  z.object({
    type: z.literal('verified'),
    id: z.int(),
    result: z.union([memoryComparison, z.string()]),
  }),
])

const setup = z.object({
  self: node,
  /** The id of the VM or of its volume, since a later VM may have the same name. */
  id: z.string(),
  /**
   * A PEM certificate that lets the host's key open links in this node's name, for this VM only.
   */
  certificate: z.string(),
  /**
   * True if this host boots the guest when needed. With a disk, any host with a complete copy may
   * boot it.
   */
  isFirst: z.boolean(),
  /** True if the VM has never run. */
  isNew: z.boolean(),
  /** The fencing epoch at the last boot request. */
  bootEpoch: z.string(),
  /** What survives a host failure. Absent means its memory. */
  survive: z.enum(['disk']).exactOptional(),
  disk: z
    .object({
      folder: z.string(),
      sizeBytes: z.int(),
      earlierSizes: z.array(z.int()).readonly().exactOptional(),
      imagePath: z.string().exactOptional(),
      variablesPath: z.string().exactOptional(),
    })
    .optional(),
  systemDiskPath: z.string().exactOptional(),
  cdromPath: z.string().exactOptional(),
  secondCdromPath: z.string().exactOptional(),
  firmware: z.enum(FIRMWARES).exactOptional(),
  hasSecureBoot: z.boolean().exactOptional(),
  /** The key of its TPM's state, in Base64. */
  tpmKey: z.string().exactOptional(),
  ...deviceFields(),
  seed: z.object({ name: z.string(), ...cloudFields() }).exactOptional(),
  hasColdCeiling: z.boolean().exactOptional(),
  scratch: z.object({ folder: z.string(), sizeBytes: z.int() }).exactOptional(),
  shutdownSeconds: z.int().exactOptional(),
  shape: z.int().exactOptional(),
  accelerator: z.enum(['kvm', 'tcg']),
  /** If absent, the newest machine type of the host's QEMU is used. */
  hardware: guestHardware.exactOptional(),
  cpus: guestCpus.default(1),
  memoryMebibytes: z.int(),
  kernelPath: z.string(),
  initrdPath: z.string(),
  kernelArguments: z.string(),
  mac: z.string().optional(),
  lanMac: z.string().exactOptional(),
  /** What a guest with its own loader is told by DHCP. */
  dhcp: z
    .object({
      address: z.string(),
      router: z.string(),
      hostName: z.string(),
      isIsolated: z.boolean(),
    })
    .exactOptional(),
  gateways: z.array(node),
  ttlMs: z.int(),
  unprotected: unprotectedPolicy,
  pacing: vmPacing.exactOptional(),
  tuning: vmTuning.exactOptional(),
  /** The guest's ports whose connections are ours, and do not count as clients. */
  ownPorts: z.array(z.int()).exactOptional(),
})
export type HostSetup = z.output<typeof setup>

/**
 * What a host process needs to know about the network. Without a daemon it keeps using the last
 * version.
 */
const surroundings = z.object({
  /** The VM's other hosts. */
  peers: z.array(node),
  /** The addresses on which to listen for links, and those at which others reach this node. */
  listen: z.array(z.string()),
  reachable: z.array(z.string()),
  /** The ports to listen on. If absent, any free ones are used. */
  portRange: z.object({ first: z.int(), last: z.int() }).optional(),
  /** The relays at which this machine meets those that it cannot reach directly. */
  rendezvous: z.array(z.object({ node, host: z.string(), port: z.int() })).optional(),
  /** The nodes that may open links, each until a Unix time in milliseconds. */
  members: z.array(z.object({ node, until: z.number() })),
  /** The reachable nodes among the VM's hosts and gateways and the voters. */
  connected: z.array(node),
  /** The voters of the shared state, which grant leases. */
  keepers: z.array(node),
  /** The VM's gateways. If absent, those of the setup apply. */
  gateways: z.array(node).optional(),
  /** False while a full node or a host is of a version that ends a VM without asking its hosts. */
  areHostsAsked: z.boolean().optional(),
  /** The VM's target delay. It is not part of the setup, since it changes while the guest runs. */
  maxDelayMs: z.int().optional(),
  /** What the guest needs for a boot, if its size is a ceiling. */
  bootMebibytes: z.int().optional(),
  /** The size of the guest's volume, if it has one. */
  volumeBytes: z.int().optional(),
  daemonPid: z.int().optional(),
  /** True if the daemon understands `ask-turn`. */
  hasQueue: z.boolean().optional(),
  /** True if new snapshots of the VM's disk may have format 2. */
  mayLogBlocks: z.boolean().optional(),
})
export type Surroundings = z.output<typeof surroundings>

const toHost = z.discriminatedUnion('type', [
  z.object({ type: z.literal('setup'), setup }),
  z.object({ type: z.literal('surroundings'), surroundings }),
  /** The nodes whose machines the daemon hears now. It holds until the next one. */
  z.object({ type: z.literal('heard'), nodes: z.array(node).readonly() }),
  /** A process of this machine has just stalled for lack of CPU time or memory. */
  z.object({ type: z.literal('stalled'), ms: z.number() }),
  z.object({ type: z.literal('asked'), id: z.int(), from: node, question: base64 }),
  z.object({ type: z.literal('answer'), id: z.int(), answer: base64 }),
  z.object({ type: z.literal('refusal'), id: z.int(), failure }),
  /** Migrate the guest, if it runs here under this fencing epoch. */
  z.object({
    type: z.literal('move'),
    to: node,
    epoch: z.string(),
    attempt: z.string().default(''),
    /** True if this process should go on as a standby. Those of earlier releases always end. */
    isStaying: z.boolean().exactOptional(),
  }),
  /** Kill this process, if it runs the guest under this fencing epoch and a standby is in sync. */
  z.object({ type: z.literal('fail'), epoch: z.string() }),
  /** Compare the guest's memory with its standbys at this many checkpoints. */
  z.object({ type: z.literal('verify'), id: z.int(), checkpoints: z.int() }),
  /** Cancel that comparison. */
  z.object({ type: z.literal('cancel-verify') }),
  /** The answers to the claim with this epoch and serial number. */
  z.object({
    type: z.literal('grants'),
    epoch: z.string(),
    serial: z.int(),
    grants: z.array(z.tuple([node, memoryGrant])),
  }),
  /** The work of an `ask-turn` may begin. */
  z.object({ type: z.literal('turn'), id: z.int() }),
  /** Claim the guest's memory again, if it runs here. */
  z.object({ type: z.literal('review-memory') }),
  /** With `guest` the VM ends without a takeover. With `host` only this host process ends. */
  z.object({
    type: z.literal('end'),
    what: z.enum(['guest', 'host']),
    isForced: z.boolean().optional(),
  }),
])

export type FromHost = z.output<typeof fromHost>
export type ToHost = z.output<typeof toHost>

/** The name of the daemon's socket in the directory of the VMs' Unix sockets. */
export const DAEMON = 'daemon' as NodeId

export function hostSocketName(vm: string): NodeId {
  return `vm-${vm}` as NodeId
}

export function encodeControl(message: FromHost | ToHost): Uint8Array {
  const text = JSON.stringify(message, function (this: Record<string, unknown>, key, value) {
    const bytes = this[key] // for a Buffer, `value` is already its `toJSON()`
    return bytes instanceof Uint8Array ? Buffer.from(bytes).toString('base64') : (value as unknown)
  })
  return new TextEncoder().encode(text)
}

/** @throws {SyntaxError | z.ZodError} the message is invalid */
export function decodeFromHost(bytes: Uint8Array): FromHost {
  return fromHost.parse(JSON.parse(new TextDecoder().decode(bytes)))
}

/** @throws {SyntaxError | z.ZodError} the message is invalid */
export function decodeToHost(bytes: Uint8Array): ToHost {
  return toHost.parse(JSON.parse(new TextDecoder().decode(bytes)))
}
