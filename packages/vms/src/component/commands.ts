import {
  type Client,
  clientOf,
  type CommandSpecs,
  type InputOf,
  name,
  nodeId,
  nothing,
  type OptionsOf,
  type ResultOf,
} from '@mycelium/component'
import * as z from 'zod'
import { memoryComparison, vmHost, vmTakeover, vmTraffic } from './host-figures.ts'
import { IMAGE_COMMANDS } from './images/commands.ts'
import { applianceFields, port } from './appliance.ts'

/** A file name, a host name, and with its node short enough for the holder of a lease. */
export const vmName = z
  .string()
  .regex(/^[a-z][a-z0-9-]{0,31}$/, 'must be 1 to 32 of a-z, 0-9 and -, the first a letter')

/**
 * Of a VM's lease. Longer than the nodes take to agree on another leader, 1 to 2 s, in which nobody
 * can renew it. Shorter: a host that died with its whole machine is missed sooner.
 */
export const VM_TTL_MS = 3_500

/** How many checkpoints `vm verify` compares. Each pauses the guest for about 0.2 s per GiB. */
export const VERIFIED_CHECKPOINTS = { usual: 3, max: 100 } as const

/** Of what a VM says while no other node holds it: seen all the same, or held back. */
export const UNPROTECTED_POLICIES = ['continue', 'hold'] as const
export const unprotectedPolicy = z.enum(UNPROTECTED_POLICIES).default('continue')

/** What is left of a VM when its host dies: all, or what it has flushed, from which it boots. */
export const SURVIVALS = ['memory', 'disk'] as const
/** `restart`: as `disk`, with a scratch disk beside it, of which each host has its own. */
const survival = z.enum([...SURVIVALS, 'restart'])
/** 4 TiB, as volumes have at most. */
export const DISK_MEBIBYTES_MAX = 4_194_304

/** Of a guest that has ended by itself. `on-failure`: unless its program ended well. */
export const restartPolicy = z.enum(['always', 'on-failure', 'no'])

/**
 * How a VM is slowed down while its backups do not keep up, as `@mycelium/ram` paces it. What is
 * not said follows the round trip to them.
 */
export const vmPacing = z.lazy(() =>
  z.object({
    /** What may wait for them. Hosts reckon with the default, 1 GiB, which is the most. */
    bufferBytes: z
      .int()
      .min(2 ** 20)
      .max(2 ** 30)
      .exactOptional(),
    throttle: z
      .object({
        /** Part of the buffer up to which it is not slowed down. */
        threshold: z.number().min(0).max(1).exactOptional(),
        curve: z.object({ type: z.enum(['linear', 'exponential']) }).exactOptional(),
      })
      .exactOptional(),
    /** It stands still while the buffer is full. */
    emergencyPause: z.boolean().exactOptional(),
    /**
     * `best-effort`: while the buffer is full and it does not stand still, what it says is seen
     * before a backup holds it, so that a failover may undo it.
     */
    outputCommit: z.enum(['strict', 'best-effort']).exactOptional(),
  }),
)

/** What a VM may send, in Mbit/s; its gateways drop the rest. Absent: as much as it can. */
export const sendMbitMax = z.int().min(1).max(100_000).exactOptional()

/** Ports of a VM, and those of a gateway's machine that lead to them where it has no interface. */
export const vmPorts = z.lazy(() =>
  z
    .array(z.object({ own: port, guest: port }))
    .max(16, 'at most 16')
    .refine((ports) => new Set(ports.map(({ own }) => own)).size === ports.length, {
      message: 'a port leads to one of the guest, this names it twice',
    }),
)

const unable = z.array(
  z.object({
    node: nodeId,
    /** In words, for people. */
    why: z.string(),
  }),
)

const vm = z.lazy(() =>
  z.object({
    name: z.string(),
    image: z.string(),
    imageDigest: z.string().optional(),
    belongsTo: z.string().optional(),
    /** Why it may not reach the world, and what to do. */
    noWayOut: z.string().optional(),
    /** `lost`: nobody runs it, though somebody should. */
    state: z.enum(['starting', 'running', 'stopped', 'lost']),
    /** Where it runs. */
    node: nodeId.optional(),
    hosts: z.array(nodeId),
    /** Wanted beside the node that runs it. */
    backups: z.int(),
    /** Nodes that can go on with it at any moment. */
    protectedBy: z.array(nodeId),
    /** It goes on if the node that runs it dies now: by a backup, and by enough votes. */
    isProtected: z.boolean().optional(),
    diskMebibytes: z.int().optional(),
    unprotected: z.enum(UNPROTECTED_POLICIES),
    address: z.string().optional(),
    /** Where programs of the node that answers reach it, if they do not by its own address. */
    reachedAt: z.array(z.string()).optional(),
    /** Why they cannot, for people. */
    unreachable: z.string().optional(),
    memoryMebibytes: z.int(),
    /** Absent, as the next, where a node of the first release answers. */
    cpus: z.int().optional(),
    /** Nodes that host VMs, and cannot go on with this one. */
    unable: unable.optional(),
    /** Why it runs more slowly than it could, and what to do. Absent: nothing. */
    warnings: z.array(z.string()).optional(),
    pacing: vmPacing.exactOptional(),
    /** Absent: `memory`. */
    survive: survival.optional(),
    /** Its disk, where that is what survives. */
    volume: z.object({ name: z.string(), mebibytes: z.int(), isEncrypted: z.boolean() }).optional(),
    accelerator: z.enum(['kvm', 'tcg']),
    /** Of its lease: grows with each host that runs it. */
    epoch: z.string(),
    /** In words, for people. */
    message: z.string(),
  }),
)

/** VMs that share no machine with it where there are enough: one death should not hit both. */
export const apartFrom = z.array(vmName).max(16).default([])

/** One that is wanted. */
const newVm = z.lazy(() =>
  z.object({
    name: vmName,
    image: name,
    memoryMebibytes: z.int().min(64).max(1_048_576).default(256),
    /** Processors; no more than its hosts have. */
    cpus: z.int().min(1).max(255).default(1),
    /** Absent: `kvm`, if as many nodes share it as are wanted. */
    accelerator: z.enum(['kvm', 'tcg']).optional(),
    backups: z.int().min(0).max(4).default(1),
    unprotected: unprotectedPolicy,
    /** IPv4, in the network of a gateway. Absent: the next free one. */
    address: z.string().max(32).optional(),
    /** Whether it has one. */
    network: z.boolean().default(true),
    /** Absent: what an image that is made here serves, or none. */
    ports: vmPorts.optional(),
    sendMbitMax,
    /** Of its lease: so long a silent host may count as alive. */
    ttlMs: z.int().min(500).max(60_000).default(VM_TTL_MS),
    pacing: vmPacing.exactOptional(),
    apartFrom,
    restart: restartPolicy.default('no'),
    /** Absent: `memory`. */
    survive: survival.optional(),
    /** Of its volume, or the blank disk beside a system disk. Absent: as its image, or 16 GiB. */
    diskMebibytes: z.int().min(1).max(DISK_MEBIBYTES_MAX).optional(),
    encrypt: z.boolean().optional(),
    /** The disk of its image is read-only, and its second. `compose` is made here then. */
    systemDisk: z.boolean().optional(),
    ...applianceFields(),
  }),
)

/** What a node can be asked to do about VMs. */
export const VM_COMMANDS = {
  'vm.create': {
    summary: 'Create and start a highly available VM',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'the VM to be created and to start',
    // Packages of the guest may be downloaded first, and gigabytes written to a volume.
    silenceMs: 3_600_000,
    input: newVm,
    output: z.object({ vm }),
  },
  'vm.plan': {
    summary: 'Show which nodes would host a new VM, or why it cannot be created',
    authority: 'read',
    where: 'daemon',
    input: newVm,
    output: z.lazy(() =>
      z.object({
        hosts: z.array(nodeId),
        /** In words, for people. */
        lacks: z.array(z.string()),
        /** A warning: the VM can be made, but a gateway lacks passt for outgoing connections. */
        noWayOut: z.string().optional(),
        /** Nodes that host VMs, and cannot have this one. Absent as in `vm.list`. */
        unable: unable.optional(),
        /** As those of a VM. */
        warnings: z.array(z.string()).optional(),
        /** The longest pause of a checkpoint with `survive: memory`, if a host has only `hash`. */
        hashPauseMs: z.int().optional(),
        /** As it was asked for. A node of the first release ignores that, and leaves this out. */
        survive: survival.optional(),
      }),
    ),
  },
  'vm.list': {
    summary: "List the network's VMs",
    authority: 'read',
    where: 'daemon',
    input: nothing,
    output: z.lazy(() => z.object({ vms: z.array(vm) })),
  },
  'vm.show': {
    summary: "Show a VM's status, with details from its host on this node",
    authority: 'read',
    where: 'daemon',
    input: z.object({ name: vmName }),
    output: z.lazy(() =>
      z.object({
        vm,
        here: vmHost.optional(),
        takeover: vmTakeover.optional(),
        /** Where this node is a gateway. */
        traffic: vmTraffic.optional(),
        /** Of its console, what no failover will undo; on the node that runs it. */
        output: z.array(z.string()),
      }),
    ),
  },
  'vm.reach': {
    summary: 'Wait until a VM is reachable from this machine',
    authority: 'read',
    where: 'daemon',
    input: z.lazy(() => z.object({ name: vmName, waitSeconds: z.int().min(0).max(10).default(0) })),
    output: z.lazy(() =>
      z.object({
        vm,
        /** Addresses with ports; empty: it is not reached from here, or no port is known. */
        endpoints: z.array(z.string()),
        answers: z.boolean(),
        /** Nothing will change if nobody does anything. */
        isSettled: z.boolean(),
      }),
    ),
  },
  'vm.console': {
    summary: "Get a VM's committed console output, wherever it runs",
    authority: 'read',
    where: 'daemon',
    waitsFor: 'output of the VM',
    // Who runs it is asked for first, which takes long while the nodes agree on another leader.
    silenceMs: 30_000,
    input: z.lazy(() =>
      z.object({
        name: vmName,
        /** `next` of an answer before: only what came since then. */
        after: z.string().max(64).optional(),
        /** For something to come. Above 0 the answer is empty while nobody runs the VM. */
        waitSeconds: z.int().min(0).max(5).default(0),
      }),
    ),
    output: z.lazy(() =>
      z.object({
        lines: z.array(z.string()),
        next: z.string(),
        /** Lines before these that were not kept. */
        missed: z.int(),
        /** Who runs it. */
        node: nodeId.optional(),
      }),
    ),
  },
  'vm.start': {
    summary: 'Boot a stopped VM',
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
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'the VM to shut down',
    // A host that does not answer is waited for.
    silenceMs: 90_000,
    input: z.object({ name: vmName }),
    output: z.object({ vm }),
  },
  'vm.change': {
    summary: 'Update a VM that a component owns; any change except ports reboots it',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    // Packages of its system may be downloaded first.
    silenceMs: 3_600_000,
    input: z.lazy(() =>
      z.object({
        name: vmName,
        ports: vmPorts.optional(),
        memoryMebibytes: z.int().min(64).max(1_048_576).optional(),
        cpus: z.int().min(1).max(255).optional(),
        /** It gets the newest image of the name that its system disk has. */
        renewSystem: z.boolean().optional(),
      }),
    ),
    output: z.lazy(() => z.object({ vm, isRestarted: z.boolean() })),
  },
  'vm.protect': {
    summary: 'Change the number of standbys of a VM',
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    input: z.lazy(() => z.object({ name: vmName, backups: z.int().min(0).max(4) })),
    output: z.object({ vm }),
  },
  'vm.migrate': {
    summary: 'Live-migrate a VM to another node',
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'the VM to run on its new host',
    // Its new host may have to be filled first.
    silenceMs: 600_000,
    input: z.lazy(() => z.object({ name: vmName, to: nodeId.optional() })),
    output: z.object({ vm }),
  },
  'vm.failover': {
    summary: "Kill a VM's active host so that a standby takes over",
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    waitsFor: 'a standby to take over',
    // The lease of the dead host may have to run out, which takes up to 60 s.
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
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    // Copies of its volume that do not answer are waited for.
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

export const carryOut: Client<Commands> = clientOf({ ...IMAGE_COMMANDS, ...VM_COMMANDS })
