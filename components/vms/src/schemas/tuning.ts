/** How the hosts of a VM are chosen, and how they run it. Commands and definitions share this. */
import * as z from 'zod'

export const vmTuning = z.lazy(() =>
  z.object({
    /** The order in which new hosts are chosen. The default prefers those with few VMs. */
    selection: z.enum(['latency-optimized', 'trust', 'spread']).exactOptional(),
    /** Set if it shares no machine with another VM, as long as there are enough machines. */
    isDedicated: z.literal(true).exactOptional(),
    /** Set if each vCPU thread is bound to one CPU of the host. */
    cpuPinning: z.literal(true).exactOptional(),
    /** Set if all its memory is allocated at boot, in huge pages. It must not be replicated. */
    hugePages: z.literal(true).exactOptional(),
    /** The number of connections of each channel between its hosts. */
    linkCount: z.int().min(1).max(16).exactOptional(),
    linkStrategy: z
      .enum(['latency', 'weighted-round-robin', 'least-connections', 'redundant'])
      .exactOptional(),
  }),
)

export type VmTuning = z.output<typeof vmTuning>
