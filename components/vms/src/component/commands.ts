/** The table of the `vm.*` commands. */
import {
  type Client,
  clientOf,
  type CommandSpecs,
  type InputOf,
  nodeId,
  nothing,
  type OptionsOf,
  placementRules,
  type ResultOf,
} from '@mycelium/component'
import { vmName } from '@mycelium/lan'
import * as z from 'zod'
import { diskScrub } from '../schemas/disk-scrub.ts'
import {
  hostLink,
  memoryComparison,
  vmHost,
  vmTakeover,
  vmTraffic,
} from '../schemas/host-figures.ts'
import { IMAGE_COMMANDS } from './images/commands.ts'
import { deviceFields } from '../schemas/own-loader.ts'
import { vmTuning } from '../schemas/tuning.ts'
import {
  DISK_MEBIBYTES_MAX,
  maxDelayMs,
  newVm,
  survival,
  unable,
  VERIFIED_CHECKPOINTS,
  vm,
  vmPacing,
  vmPorts,
} from '../schemas/vm-schemas.ts'

/** True if the VM already was as the command wants it. */
const isUnchanged = z.boolean().optional()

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
    auditedFields: ['name', 'image'],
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
        /** The same with their remedies as fields, if any has one. */
        advisedLacks: z
          .array(z.object({ message: z.string(), remedy: z.string().optional() }))
          .optional(),
        /** A warning: the VM can be made, but a gateway lacks passt for outgoing connections. */
        noWayOut: z.string().optional(),
        /** The VM hosts that cannot host this VM. Nodes of the first release omit it. */
        unable: unable.optional(),
        /** The warnings that the VM would have. */
        warnings: z.array(z.string()).optional(),
        /** Those of the warnings that say that other programs use the memory which it needs. */
        crowded: z.array(z.string()).optional(),
        /** The longest pause of a checkpoint with `survive: memory`, if a host has only `hash`. */
        hashPauseMs: z.int().optional(),
        /** What `survive: memory` costs and why, if only the other modes get KVM on these hosts. */
        emulationCost: z.string().optional(),
        link: hostLink.optional(),
        /** What it costs that the hosts are in several sites, if they are. */
        siteDelay: z.string().optional(),
        /** With `fits`, those settings. The plan of a VM that exists is then that of its change. */
        unmet: z
          .array(z.object({ setting: z.string(), instead: z.int().optional(), why: z.string() }))
          .optional(),
        /** Echoes the input. Nodes of the first release ignore that input and omit this field. */
        survive: survival.optional(),
        /** Echoes the input, which earlier releases ignore. */
        lanDevice: z.boolean().optional(),
        /** True if the input has `tpm`, `secureBoot` or `cdrom`, which earlier releases ignore. */
        hasExtras: z.boolean().optional(),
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
    input: z.object({ name: vmName, withUsage: z.boolean().optional() }),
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
    auditedFields: ['name'],
    waitsFor: 'the VM to start',
    // Its image may still have to be written to its volume.
    silenceMs: 3_600_000,
    input: z.object({ name: vmName }),
    output: z.object({ vm, isUnchanged }),
  },
  'vm.stop': {
    summary: 'Stop a VM on all its hosts',
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name', 'force'],
    waitsFor: 'the VM to shut down',
    // The guest may take minutes, and a host that does not answer is waited for.
    silenceMs: 600_000,
    input: z.object({
      name: vmName,
      /** Counts the guest as ended even if none of its hosts answers. */
      force: z.boolean().optional(),
    }),
    output: z.object({ vm, isUnchanged }),
  },
  'vm.reboot': {
    summary: 'Shut down a VM with its own loader, and boot it again',
    access: { role: 'operate', on: { field: 'name' } },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    waitsFor: 'the VM to shut down',
    silenceMs: 600_000,
    input: z.object({ name: vmName }),
    output: z.object({ vm }),
  },
  'vm.change': {
    summary: 'Change a VM and keep its disk; most changes reboot it',
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    // It may first download the packages of the system disk.
    silenceMs: 3_600_000,
    input: z.lazy(() =>
      z.object({
        name: vmName,
        ports: vmPorts.optional(),
        memoryMebibytes: z.int().min(64).max(1_048_576).optional(),
        /** It takes effect without a reboot. Another size without it is reserved in full. */
        memoryFloorMebibytes: z.int().min(64).max(1_048_576).optional(),
        cpus: z.int().min(1).max(255).optional(),
        ...deviceFields(),
        /** This field and the next replace the former ones as a whole. */
        pacing: vmPacing.optional(),
        tuning: vmTuning.optional(),
        /** It takes effect without a reboot. */
        maxDelayMs: maxDelayMs.optional(),
        /** A larger size for its disk. */
        diskMebibytes: z.int().min(1).max(DISK_MEBIBYTES_MAX).optional(),
        /** Another mode for a VM with a system disk. Its data is copied while it is stopped. */
        survive: survival.optional(),
        /** If true, the system disk is replaced with the newest image of the same name. */
        renewSystem: z.boolean().optional(),
        /** If true, a clone gets its route out. Any VM takes this change. */
        connect: z.boolean().optional(),
        /** Adds or removes its card on the LAN. A project also gets this release's system. */
        lanDevice: z.boolean().optional(),
        /** If true, the reboot of a project's guest ends when its services are ready. */
        awaitsProject: z.boolean().optional(),
      }),
    ),
    output: z.lazy(() =>
      z.object({
        vm,
        isRestarted: z.boolean(),
        isUnchanged,
        /** The project after that reboot. */
        project: z.object({ state: z.string(), urls: z.array(z.string()) }).optional(),
      }),
    ),
  },
  'vm.protect': {
    summary: 'Change the number of standbys of a VM',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name', 'backups'],
    input: z.lazy(() => z.object({ name: vmName, backups: z.int().min(0).max(4) })),
    output: z.object({ vm }),
  },
  'vm.rules': {
    summary: 'Change the placement rules of a VM',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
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
    auditedFields: ['name', 'to'],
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
    auditedFields: ['name'],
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
    auditedFields: ['name'],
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
  'vm.scrub': {
    summary: "Compare a VM's disk with those of its standbys, and repair differences",
    authority: 'operate',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    waitsFor: 'the disks of the VM to be read and compared',
    // A week is enough for the largest disk.
    silenceMs: 7 * 86_400_000,
    input: z.object({ name: vmName }),
    output: z.lazy(() => z.object({ name: z.string(), scrub: diskScrub })),
  },
  'vm.accept-loss': {
    summary: 'Boot a VM or project from an older copy of its disk, if the newest is lost',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name', 'from', 'force'],
    waitsFor: 'the VM to boot from the older copy',
    // It first stops the VM, as `vm.stop` does.
    silenceMs: 600_000,
    input: z.lazy(() =>
      z.object({
        name: vmName,
        from: nodeId.optional(),
        /** Counts the guest as ended even if none of its hosts answers. */
        force: z.boolean().optional(),
      }),
    ),
    /** `ageMs` is the time since the copy on `node` was last written. */
    output: z.lazy(() => z.object({ vm, node: nodeId, ageMs: z.int() })),
  },
  'vm.delete-copy': {
    summary: "Delete the copies of a VM's disk that a node has set aside",
    access: { role: 'admin', on: 'network' },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name', 'on'],
    waitsFor: 'the copy to be deleted',
    // A file system may take minutes to free a large file.
    silenceMs: 600_000,
    input: z.lazy(() => z.object({ name: vmName, on: nodeId })),
    output: z.lazy(() => z.object({ folders: z.array(z.string()) })),
  },
  'vm.delete': {
    summary: 'Delete a stopped VM',
    access: { role: 'admin', on: { field: 'name' } },
    authority: 'admin',
    where: 'daemon',
    isAudited: true,
    auditedFields: ['name'],
    // It waits for replicas of the volume that do not respond.
    silenceMs: 90_000,
    input: z.object({ name: vmName }),
    output: nothing,
  },
} as const satisfies CommandSpecs

type Commands = typeof IMAGE_COMMANDS & typeof VM_COMMANDS
export type CommandOptions<Name extends keyof Commands> = OptionsOf<Commands[Name]>
export type CommandInput<Name extends keyof Commands> = InputOf<Commands[Name]>
export type CommandResult<Name extends keyof Commands> = ResultOf<Commands[Name]>

export const execute: Client<Commands> = clientOf({ ...IMAGE_COMMANDS, ...VM_COMMANDS })
