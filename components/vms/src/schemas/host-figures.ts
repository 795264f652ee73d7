/** The schemas of the host and gateway statistics in `vm.show`. */
import * as z from 'zod'

/** A VM's current throttling, as `@mycelium/ram` reports it. */
export const vmPace = z.lazy(() =>
  z.object({
    state: z.enum(['normal', 'paused', 'degraded', 'best-effort']),
    /** The standbys' backlog, as a fraction of the buffer. */
    level: z.number(),
    /** The fraction of time for which the guest is paused, from 0 to 1. */
    intensity: z.number(),
    /** The latency class of the round trip to the standbys. */
    profile: z.enum(['low', 'medium', 'high']),
  }),
)

/** A `ReplicationDelay` of `@mycelium/endophyte`, which covers the last 10 seconds. */
export const vmDelay = z.lazy(() =>
  z.object({
    delayMs: z.number(),
    maxDelayMs: z.number(),
    slowdown: z.number(),
    cause: z.string().optional(),
    linkBytesPerSecond: z.number().optional(),
  }),
)

/** A `DelayReport`. */
export const delayReport = z.lazy(() => {
  const figures = vmDelay.unwrap()
  return figures.partial({ delayMs: true }).extend({
    lasting: figures.extend({ kind: z.enum(['delayed', 'slowed']) }).optional(),
  })
})

/** A `HostLink`. It is present for a VM whose memory is copied to a standby. */
export const hostLink = z.lazy(() =>
  z.object({ bytesPerSecond: z.number(), source: z.enum(['measured', 'ports', 'assumed']) }),
)

/** When a guest on a volume got its lease and when QEMU ran, in ms of this machine's uptime. */
export const vmBoot = z.lazy(() => z.object({ grantedAt: z.number(), runningAt: z.number() }))

/** The result of comparing a guest's memory with its standbys, page by page. */
export const memoryComparison = z.object({
  checkpoints: z.int(),
  /** The most pages that differed at one checkpoint, summed over the standbys. */
  differingPagesMax: z.int(),
})
export type MemoryComparison = z.output<typeof memoryComparison>

/**
 * The state of a VM's host process on this node. Times are in milliseconds and refer to the last
 * checkpoint.
 */
export const vmHost = z.lazy(() =>
  z.object({
    role: z.enum(['starting', 'backup', 'active', 'ended']),
    text: z.string(),
    pid: z.int().optional(),
    qemuPid: z.int().optional(),
    /** The ids of QEMU's vCPU threads, which show from outside whether the guest runs. */
    vcpuThreads: z.array(z.int()).optional(),
    /** How it finds the guest's dirty pages, while it runs the guest. */
    tier: z.string().optional(),
    /** How many checkpoints it has taken of the guest. */
    checkpoints: z.int().optional(),
    epochMs: z.number().optional(),
    pauseMs: z.number().optional(),
    lagMs: z.number().optional(),
    backlogPages: z.number().optional(),
    pace: vmPace.optional(),
    delay: vmDelay.optional(),
    boot: vmBoot.optional(),
  }),
)

/** The timeline of a takeover, in ms of this machine's uptime. */
export const vmTakeover = z.lazy(() =>
  z.object({
    epoch: z.string(),
    missedAt: z.number(),
    grantedAt: z.number(),
    loadedAt: z.number(),
    /** The downtime of a migration to this node. It is known only if both hosts share a clock. */
    blackoutMs: z.number().optional(),
    /** The epoch of the new lease. */
    fencing: z.string().optional(),
  }),
)

/** One gateway's counters of a VM's outbound packets. */
export const vmTraffic = z.object({
  packetsReleased: z.int(),
  /**
   * Packets that were never released, because a failover undid their checkpoint or the buffer was
   * full.
   */
  packetsDropped: z.int(),
  /** How often this gateway heard a deposed copy of the guest release output. It should be 0. */
  secondCopies: z.int().exactOptional(),
})
