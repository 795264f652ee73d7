/** The fields of a VM, and the schemas that several `vm.*` commands share. */
import { name, nameOfNode, nodeId, placementRules } from '@mycelium/component'
import { vmName } from '@mycelium/lan'
import { VM_TTL_MS } from '@mycelium/lan/core'
import * as z from 'zod'
import { costSummary } from './costs.ts'
import { diskScrub } from './disk-scrub.ts'
import { applianceFields, port } from './appliance.ts'
import { delayReport, hostLink } from './host-figures.ts'
import { cloudFields, deviceFields, extraFields, FIRMWARES } from './own-loader.ts'
import { vmTuning } from './tuning.ts'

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
export const survival = z.enum([...SURVIVALS, 'restart'])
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

export const MAX_DELAY_MS = { min: 50, max: 60_000 } as const
/** How long output should wait for the standbys at most. With 0, their round trip decides. */
export const maxDelayMs = z.lazy(() =>
  z.union([z.literal(0), z.int().min(MAX_DELAY_MS.min).max(MAX_DELAY_MS.max)]),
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

/** The nodes that cannot host a VM. */
export const unable = z.array(
  z.object({
    node: nodeId,
    name: nameOfNode,
    /** The reason, as a message for users. */
    why: z.string(),
  }),
)

/** The status of a VM. */
export const vm = z.lazy(() =>
  z.object({
    name: z.string(),
    image: z.string(),
    imageDigest: z.string().optional(),
    /** For the guest of a project: the days since its system was last known to be the newest. */
    systemAgeDays: z.int().optional(),
    /** Set if that system is due for an update. It gives the age and the command. */
    updateDue: z.string().optional(),
    belongsTo: z.string().optional(),
    /** Set if it boots by its own loader. It then has a screen. */
    firmware: z.enum(FIRMWARES).optional(),
    ...extraFields(),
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
    /** The last comparison of its disk with those of its standbys. */
    scrub: diskScrub.optional(),
    unprotected: z.enum(UNPROTECTED_POLICIES),
    address: z.string().optional(),
    /** The MAC address of its second card, if it is a device on the LAN. */
    lanMac: z.string().optional(),
    /**
     * The addresses at which programs on the responding node reach it, if not at its own address.
     */
    reachedAt: z.array(z.string()).optional(),
    /** Why those programs cannot reach it. */
    unreachable: z.string().optional(),
    memoryMebibytes: z.int(),
    /** If it is below `memoryMebibytes`, that size was guessed, and may serve as a ceiling. */
    memoryFloorMebibytes: z.int().optional(),
    /** True if a guessed size is reserved in full, until its system is renewed. */
    lacksCeiling: z.boolean().optional(),
    /** With `withUsage`: what it reserves on each host, and what it uses if the host reports it. */
    hostMemory: z
      .object({
        hosts: z.array(
          z.object({
            node: nodeId,
            reservedMebibytes: z.int(),
            usedMebibytes: z.int().optional(),
            /** The part of `usedMebibytes` that an emulator's translated code takes. */
            translatedMebibytes: z.int().optional(),
          }),
        ),
        /** The size to which it may grow, if it reserves only what it needs. */
        ceilingMebibytes: z.int().optional(),
        message: z.string(),
      })
      .optional(),
    /** What it has cost the machines that ran it, once that is measured. It needs `withUsage`. */
    cost: costSummary.optional(),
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
    /** What `survive: memory` costs and why, if only the other modes get KVM on its hosts. */
    emulationCost: z.string().optional(),
    pacing: vmPacing.exactOptional(),
    /** The target delay, if its owner has set one. */
    maxDelayMs: z.int().optional(),
    /** What replication costs its clients, as its active host has published it. */
    delay: delayReport.unwrap().extend({ message: z.string() }).optional(),
    link: hostLink.optional(),
    /** What it costs that its hosts are in several sites, if they are. */
    siteDelay: z.string().optional(),
    tuning: vmTuning.optional(),
    ...deviceFields(),
    /** What survives a host failure. Absent means `memory`. */
    survive: survival.optional(),
    /** The mode to which it is being changed. */
    convertsTo: survival.optional(),
    /** True if it is a clone that has no route out of its subnet yet. */
    isIsolated: z.boolean().optional(),
    /** True if it is stopped for a change, after which its hosts boot it again. */
    startsAgain: z.boolean().optional(),
    /** True until a rollback of its disk has ended. */
    isRollingBack: z.boolean().optional(),
    /** Its volume, if only its disk survives. */
    volume: z.object({ name: z.string(), mebibytes: z.int(), isEncrypted: z.boolean() }).optional(),
    accelerator: z.enum(['kvm', 'tcg']),
    /** The fencing epoch of its lease, which grows with each host that runs it. */
    epoch: z.string(),
    /** Its status, as a message for users. */
    message: z.string(),
    /** The first remedy that the message shows. */
    remedy: z.string().optional(),
  }),
)

/**
 * Anti-affinity: the VMs with which it shares no machine if there are enough, so that one failure
 * does not hit both.
 */
export const apartFrom = z.array(vmName).max(16).default([])

/** The input of `vm.create` and `vm.plan`. */
export const newVm = z.lazy(() =>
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
    /** If true, it has a second card, by which it is a device on the LAN. */
    lanDevice: z.boolean().optional(),
    /** The default is the port of a built-in image, or none. */
    ports: vmPorts.optional(),
    sendMbitMax,
    /** The duration of its lease, which is how long a silent host may count as alive. */
    ttlMs: z.int().min(500).max(60_000).default(VM_TTL_MS),
    pacing: vmPacing.exactOptional(),
    maxDelayMs: maxDelayMs.optional(),
    apartFrom,
    /** The machines that may host it, as active host or standby. */
    rules: placementRules.optional(),
    restart: restartPolicy.default('no'),
    /** What survives a host failure. The default is `memory`. */
    survive: survival.optional(),
    /**
     * The size of its disk (default: that of the image), or of the blank disk next to a system disk
     * or an ISO (default: 16 GiB).
     */
    diskMebibytes: z.int().min(1).max(DISK_MEBIBYTES_MAX).optional(),
    encrypt: z.boolean().optional(),
    /**
     * If true, the image's disk is attached read-only as the second disk, and the image `compose`
     * is built on demand.
     */
    systemDisk: z.boolean().optional(),
    tuning: vmTuning.optional(),
    /** If true, the settings of a manifest that cannot be met are lowered or omitted. */
    fits: z.boolean().optional(),
    ...applianceFields(),
    ...extraFields(),
    ...deviceFields(),
    ...cloudFields(),
  }),
)
