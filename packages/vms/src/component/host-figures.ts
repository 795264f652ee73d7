/** What `vm.show` tells of the host and the gateway of a VM. */
import * as z from 'zod'

/** How a VM is slowed down at the moment, as `@mycelium/ram` says it. */
export const vmPace = z.lazy(() =>
  z.object({
    state: z.enum(['normal', 'paused', 'degraded', 'best-effort']),
    /** What its backups lack, as a part of the buffer. */
    level: z.number(),
    /** Part of the time in which it shall not run, 0 to 1. */
    intensity: z.number(),
    /** By the round trip to its backups. */
    profile: z.enum(['low', 'medium', 'high']),
  }),
)

/** Of a guest on a volume: its lease came, and QEMU ran, in ms of this machine's uptime. */
export const vmBoot = z.lazy(() => z.object({ grantedAt: z.number(), runningAt: z.number() }))

/** The result of comparing a guest's memory with its standbys, page by page. */
export const memoryComparison = z.object({
  checkpoints: z.int(),
  /** The most pages that differed at one checkpoint, summed over the standbys. */
  differingPagesMax: z.int(),
})
export type MemoryComparison = z.output<typeof memoryComparison>

/** The host process of a VM on this node. Times in milliseconds, of the last checkpoint. */
export const vmHost = z.lazy(() =>
  z.object({
    role: z.enum(['starting', 'backup', 'active', 'ended']),
    text: z.string(),
    pid: z.int().optional(),
    qemuPid: z.int().optional(),
    /** Of QEMU: whether the guest runs can be seen from outside. */
    vcpuThreads: z.array(z.int()).optional(),
    /** How it finds the guest's dirty pages, while it runs the guest. */
    tier: z.string().optional(),
    epochMs: z.number().optional(),
    pauseMs: z.number().optional(),
    lagMs: z.number().optional(),
    backlogPages: z.number().optional(),
    pace: vmPace.optional(),
    boot: vmBoot.optional(),
  }),
)

/** Times in milliseconds since this machine was started. */
export const vmTakeover = z.lazy(() =>
  z.object({
    epoch: z.string(),
    missedAt: z.number(),
    grantedAt: z.number(),
    loadedAt: z.number(),
    /** How long a VM ran nowhere that was moved here; where its hosts have one clock. */
    blackoutMs: z.number().optional(),
  }),
)

/** What one gateway did with what a VM sent. */
export const vmTraffic = z.object({
  packetsReleased: z.int(),
  /** Never seen outside: their checkpoint died with its host. */
  packetsDropped: z.int(),
})
