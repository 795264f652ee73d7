/** The schemas of the `vm.*` commands. */
import {
  type Client,
  clientOf,
  type CommandSpecs,
  type InputOf,
  name,
  nameOfNode,
  nodeId,
  nothing,
  type OptionsOf,
  placementRules,
  type ResultOf,
} from '@mycelium/component'
import * as z from 'zod'
import { memoryComparison, vmHost, vmTakeover, vmTraffic } from './host-figures.ts'
import { IMAGE_COMMANDS } from './images/commands.ts'
import { applianceFields, port } from './appliance.ts'

/**
 * A VM's name. It must work as a file name and a host name, and fit into a lease's holder name with
 * the node id.
 */
export const vmName = z
  .string()
  .regex(/^[a-z][a-z0-9-]{0,31}$/, 'must be 1 to 32 of a-z, 0-9 and -, the first a letter')

/**
 * The default duration of a VM's lease. It exceeds a leader election (1 to 2 s), during which no
 * lease can be renewed. A shorter lease detects the failure of a whole machine sooner.
 */
export const VM_TTL_MS = 3_500

/** How many checkpoints `vm verify` compares. Each pauses the guest for about 0.2 s per GiB. */
export const VERIFIED_CHECKPOINTS = { usual: 3, max: 100 } as const

/** What happens to a VM's output while no standby is in sync: it is released or held. */
export const UNPROTECTED_POLICIES = ['continue', 'hold'] as const
export const unprotectedPolicy = z.enum(UNPROTECTED_POLICIES).default('continue')

/**
 * What survives a host failure: the whole running VM, or only the flushed disk, from which it
 * reboots.
 */
export const SURVIVALS = ['memory', 'disk'] as const
/** `restart` is like `disk`, with an additional scratch disk that is local to each host. */
const survival = z.enum([...SURVIVALS, 'restart'])
/** The largest disk: 4 TiB, the size limit of a volume. */
export const DISK_MEBIBYTES_MAX = 4_194_304

/**
 * When a guest that has exited by itself is restarted. `on-failure` restarts it unless its program
 * succeeded.
 */
export const restartPolicy = z.enum(['always', 'on-failure', 'no'])

/**
 * How `@mycelium/ram` throttles a VM while its standbys fall behind. The defaults depend on the
 * round trip to the standbys.
 */
export const vmPacing = z.lazy(() =>
  z.object({
    /**
     * The size of the replication buffer. Hosts reserve memory for the default, 1 GiB, which is
     * also the maximum.
     */
    bufferBytes: z
      .int()
      .min(2 ** 20)
      .max(2 ** 30)
      .exactOptional(),
    throttle: z
      .object({
        /** The fill level of the buffer, from 0 to 1, at which throttling begins. */
        threshold: z.number().min(0).max(1).exactOptional(),
        curve: z.object({ type: z.enum(['linear', 'exponential']) }).exactOptional(),
      })
      .exactOptional(),
    /** If true, the guest is paused while the buffer is full. */
    emergencyPause: z.boolean().exactOptional(),
    /**
     * With `best-effort`, while the buffer is full and the guest is not paused, output is released
     * before a standby has its checkpoint. A failover may then undo that output.
     */
    outputCommit: z.enum(['strict', 'best-effort']).exactOptional(),
  }),
)

/**
 * A VM's outbound rate limit in Mbit/s, beyond which its gateways drop frames. If absent, there is
 * no limit.
 */
export const sendMbitMax = z.int().min(1).max(100_000).exactOptional()

/**
 * Port forwardings from a gateway's machine (`own`) to the VM (`guest`), for gateways without a TAP
 * interface.
 */
export const vmPorts = z.lazy(() =>
  z
    .array(z.object({ own: port, guest: port }))
    .max(16, 'at most 16')
    .refine((ports) => new Set(ports.map(({ own }) => own)).size === ports.length, {
      message: 'a port is listed twice, but can be forwarded to only one guest port',
    }),
)

const unable = z.array(
  z.object({
    node: nodeId,
    name: nameOfNode,
    /** The reason, as a message for users. */
    why: z.string(),
  }),
)

const vm = z.lazy(() =>
  z.object({
    name: z.string(),
    image: z.string(),
    imageDigest: z.string().optional(),
    belongsTo: z.string().optional(),
    /** A warning that the VM may have no Internet access, with the remedy. */
    noWayOut: z.string().optional(),
    /** `lost` means that the VM should be running but no node runs it. */
    state: z.enum(['starting', 'running', 'stopped', 'lost']),
    /** The node that runs it. */
    node: nodeId.optional(),
    hosts: z.array(nodeId),
    /** The desired number of standbys. */
    backups: z.int(),
    /** The standbys that are in sync and can take over. */
    protectedBy: z.array(nodeId),
    /**
     * True if it would survive the failure of its active host now. That takes a standby and enough
     * voters.
     */
    isProtected: z.boolean().optional(),
    diskMebibytes: z.int().optional(),
    unprotected: z.enum(UNPROTECTED_POLICIES),
    address: z.string().optional(),
    /**
     * The addresses at which programs on the responding node reach it, if not at its own address.
     */
    reachedAt: z.array(z.string()).optional(),
    /** Why those programs cannot reach it. */
    unreachable: z.string().optional(),
    memoryMebibytes: z.int(),
    /** The number of CPUs. Nodes of the first release omit this field and the next. */
    cpus: z.int().optional(),
    /** The VM hosts that cannot take over this VM. */
    unable: unable.optional(),
    rules: placementRules.optional(),
    /**
     * Why it runs more slowly than it could or breaks a rule, with remedies. It is absent if there
     * are no warnings.
     */
    warnings: z.array(z.string()).optional(),
    pacing: vmPacing.exactOptional(),
    /** What survives a host failure. Absent means `memory`. */
    survive: survival.optional(),
    /** The mode to which it is being changed. */
    convertsTo: survival.optional(),
    /** True if it is a clone that has no route out of its subnet yet. */
    isIsolated: z.boolean().optional(),
    /** True if it is stopped for a change, after which its hosts boot it again. */
    startsAgain: z.boolean().optional(),
    /** Its volume, if only its disk survives. */
    volume: z.object({ name: z.string(), mebibytes: z.int(), isEncrypted: z.boolean() }).optional(),
    accelerator: z.enum(['kvm', 'tcg']),
    /** The fencing epoch of its lease, which grows with each host that runs it. */
    epoch: z.string(),
    /** Its status, as a message for users. */
    message: z.string(),
  }),
)

/**
 * Anti-affinity: the VMs with which it shares no machine if there are enough, so that one failure
 * does not hit both.
 */
export const apartFrom = z.array(vmName).max(16).default([])

/** The input of `vm.create` and `vm.plan`. */
const newVm = z.lazy(() =>
  z.object({
    name: vmName,
    image: name,
    memoryMebibytes: z.int().min(64).max(1_048_576).default(256),
    /** The number of CPUs, at most as many as its hosts have. */
    cpus: z.int().min(1).max(255).default(1),
    /** The default is `kvm` if enough nodes have compatible KVM. */
    accelerator: z.enum(['kvm', 'tcg']).optional(),
    backups: z.int().min(0).max(4).default(1),
    unprotected: unprotectedPolicy,
    /** An IPv4 address in a gateway's subnet. The default is the next free one. */
    address: z.string().max(32).optional(),
    /** If false, the VM has no network. */
    network: z.boolean().default(true),
    /** The default is the port of a built-in image, or none. */
    ports: vmPorts.optional(),
    sendMbitMax,
    /** The duration of its lease, which is how long a silent host may count as alive. */
    ttlMs: z.int().min(500).max(60_000).default(VM_TTL_MS),
    pacing: vmPacing.exactOptional(),
    apartFrom,
    /** The machines that may host it, as active host or standby. */
    rules: placementRules.optional(),
    restart: restartPolicy.default('no'),
    /** What survives a host failure. The default is `memory`. */
    survive: survival.optional(),
    /**
     * The size of its volume (default: that of the image), or of the blank disk next to a system
     * disk (default: 16 GiB).
     */
    diskMebibytes: z.int().min(1).max(DISK_MEBIBYTES_MAX).optional(),
    encrypt: z.boolean().optional(),
    /**
     * If true, the image's disk is attached read-only as the second disk, and the image `compose`
     * is built on demand.
     */
    systemDisk: z.boolean().optional(),
    ...applianceFields(),
  }),
)

/** Images and forwarded ports belong to the machines, and not to a namespace. */
const beyondNamespace = (): string => 'creating a VM from an image of the node'

/** The daemon's commands for VMs. */
export const VM_COMMANDS = {
  'vm.create': {
    summary: 'Create and start a highly available VM',
    access: { role: 'admin', on: { field: 'name', creates: true }, beyondNamespace },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'the VM to be created and to start',
    // It may first download the guest's packages and write gigabytes to a volume.
    silenceMs: 3_600_000,
    input: newVm,
    output: z.object({ vm }),
  },
  'vm.plan': {
    summary: 'Show which nodes would host a new VM, or why it cannot be created',
    access: { role: 'admin', on: { field: 'name', creates: true }, beyondNamespace },
    authority: 'read',
    where: 'daemon',
    input: newVm,
    output: z.lazy(() =>
      z.object({
        hosts: z.array(nodeId),
        /** Why the VM cannot be created, as messages for users. */
        lacks: z.array(z.string()),
        /** A warning: the VM can be made, but a gateway lacks passt for outgoing connections. */
        noWayOut: z.string().optional(),
        /** The VM hosts that cannot host this VM. Nodes of the first release omit it. */
        unable: unable.optional(),
        /** The warnings that the VM would have. */
        warnings: z.array(z.string()).optional(),
        /** The longest pause of a checkpoint with `survive: memory`, if a host has only `hash`. */
        hashPauseMs: z.int().optional(),
        /** Echoes the input. Nodes of the first release ignore that input and omit this field. */
        survive: survival.optional(),
      }),
    ),
  },
  'vm.list': {
    summary: "List the network's VMs",
    access: { role: 'read', on: 'anywhere', lists: { field: 'vms', by: 'name' } },
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ vms: z.array(vm) })),
  },
  'vm.show': {
    summary: "Show a VM's status, with details from its host on this node",
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'read',
    where: 'daemon',
    input: z.object({ name: vmName }),
    output: z.lazy(() =>
      z.object({
        vm,
        here: vmHost.optional(),
        takeover: vmTakeover.optional(),
        /** Present if this node is one of the VM's gateways. */
        traffic: vmTraffic.optional(),
        /**
         * The committed console output, which no failover can undo. Only the active host has it.
         */
        output: z.array(z.string()),
      }),
    ),
  },
  'vm.reach': {
    summary: 'Wait until a VM is reachable from this machine',
    access: { role: 'read', on: { field: 'name' } },
    authority: 'read',
    where: 'daemon',
    input: z.lazy(() => z.object({ name: vmName, waitSeconds: z.int().min(0).max(10).default(0) })),
    output: z.lazy(() =>
      z.object({
        vm,
        /**
         * Its addresses with ports. The list is empty if it is unreachable from here or no port is
         * known.
         */
        endpoints: z.array(z.string()),
        answers: z.boolean(),
        /** True if further waiting will change nothing. */
        isSettled: z.boolean(),
      }),
    ),
  },
  'vm.console': {
    summary: "Get a VM's committed console output, wherever it runs",
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'read',
    where: 'daemon',
    waitsFor: 'output of the VM',
    // It first looks up the active host, which is slow during a leader election.
    silenceMs: 30_000,
    input: z.lazy(() =>
      z.object({
        name: vmName,
        /** The `next` of an earlier response, to get only the output since then. */
        after: z.string().max(64).optional(),
        /**
         * How long to wait for new output. If above 0, a VM that runs nowhere gives an empty
         * response.
         */
        waitSeconds: z.int().min(0).max(5).default(0),
      }),
    ),
    output: z.lazy(() =>
      z.object({
        lines: z.array(z.string()),
        next: z.string(),
        /** The number of earlier lines that were discarded. */
        missed: z.int(),
        /** The active host. */
        node: nodeId.optional(),
      }),
    ),
  },
  'vm.start': {
    summary: 'Boot a stopped VM',
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'the VM to start',
    // Its image may still have to be written to its volume.
    silenceMs: 3_600_000,
    input: z.object({ name: vmName }),
    output: z.object({ vm }),
  },
  'vm.stop': {
    summary: 'Stop a VM on all its hosts',
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'the VM to shut down',
    // A host that does not answer is waited for.
    silenceMs: 90_000,
    input: z.object({
      name: vmName,
      /** Counts the guest as ended even if none of its hosts answers. */
      force: z.boolean().optional(),
    }),
    output: z.object({ vm }),
  },
  'vm.change': {
    summary: 'Update a VM that a component owns; any change except ports reboots it',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    // It may first download the packages of the system disk.
    silenceMs: 3_600_000,
    input: z.lazy(() =>
      z.object({
        name: vmName,
        ports: vmPorts.optional(),
        memoryMebibytes: z.int().min(64).max(1_048_576).optional(),
        cpus: z.int().min(1).max(255).optional(),
        /** A larger size for the disk next to its system disk. */
        diskMebibytes: z.int().min(1).max(DISK_MEBIBYTES_MAX).optional(),
        /** Another mode for a VM with a system disk. Its data is copied while it is stopped. */
        survive: survival.optional(),
        /** If true, the system disk is replaced with the newest image of the same name. */
        renewSystem: z.boolean().optional(),
        /** If true, a clone gets its route out. Any VM takes this change. */
        connect: z.boolean().optional(),
      }),
    ),
    output: z.lazy(() => z.object({ vm, isRestarted: z.boolean() })),
  },
  'vm.protect': {
    summary: 'Change the number of standbys of a VM',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    input: z.lazy(() => z.object({ name: vmName, backups: z.int().min(0).max(4) })),
    output: z.object({ vm }),
  },
  'vm.rules': {
    summary: 'Change the placement rules of a VM',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    /** Each list that is given replaces the former one. */
    input: z.lazy(() => z.object({ name: vmName, rules: placementRules })),
    output: z.object({ vm }),
  },
  'vm.migrate': {
    summary: 'Live-migrate a VM to another node',
    access: { role: 'operate', on: 'network' },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'the VM to run on its new host',
    // The new host may first need a full copy of the VM.
    silenceMs: 600_000,
    input: z.lazy(() => z.object({ name: vmName, to: nodeId.optional() })),
    output: z.object({ vm }),
  },
  'vm.failover': {
    summary: "Kill a VM's active host so that a standby takes over",
    access: { role: 'operate', on: 'network' },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'a standby to take over',
    // The failed host's lease may have to expire, which takes up to 60 s.
    silenceMs: 90_000,
    input: z.object({ name: vmName }),
    output: z.object({ vm }),
  },
  'vm.verify': {
    summary: "Compare a local VM's memory with its standbys, page by page",
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'the memory of the VM to be compared',
    // At each checkpoint the host and its standbys read all of the guest's memory.
    silenceMs: 3_600_000,
    input: z.lazy(() =>
      z.object({
        name: vmName,
        checkpoints: z
          .int()
          .min(1)
          .max(VERIFIED_CHECKPOINTS.max)
          .default(VERIFIED_CHECKPOINTS.usual),
      }),
    ),
    output: z.lazy(() => memoryComparison.extend({ name: z.string(), tier: z.string() })),
  },
  'vm.delete': {
    summary: 'Delete a stopped VM',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    // It waits for replicas of the volume that do not respond.
    silenceMs: 90_000,
    input: z.object({ name: vmName }),
    output: nothing,
  },
} as const satisfies CommandSpecs

type Commands = typeof IMAGE_COMMANDS & typeof VM_COMMANDS
export type CommandName = keyof Commands
export type CommandOptions<Name extends keyof Commands> = OptionsOf<Commands[Name]>
export type CommandInput<Name extends keyof Commands> = InputOf<Commands[Name]>
export type CommandResult<Name extends keyof Commands> = ResultOf<Commands[Name]>

export const execute: Client<Commands> = clientOf({ ...IMAGE_COMMANDS, ...VM_COMMANDS })
