import { type CommandSpecs, nodeId } from '@mycelium/component'
import * as z from 'zod'
import { SAMPLES_MAX } from '../../constants.ts'

const sample = z.lazy(() =>
  z.object({
    /** The time in ms since 1970. */
    at: z.int(),
    cpuPercent: z.int(),
    /** The memory and the part of the data disk that are not available. */
    memoryBytes: z.int(),
    diskBytes: z.int(),
    networkBytesPerSecond: z.int(),
  }),
)

export const machineLoad = z.lazy(() =>
  z.object({
    node: nodeId,
    version: z.string(),
    uptimeSeconds: z.int(),
    cores: z.int(),
    memoryTotalBytes: z.int(),
    diskTotalBytes: z.int(),
    now: sample,
    /** One sample for each minute, the oldest first. It is empty unless the input has `node`. */
    day: z.array(sample).max(SAMPLES_MAX),
    /** The members that this machine is connected to. */
    peers: z.array(z.object({ node: nodeId, rttMs: z.number().optional() })),
  }),
)

export const LOAD_COMMANDS = {
  'load.show': {
    summary: 'Show the load of the connected machines, or that of one over the last day',
    authority: 'read',
    access: { role: 'read', on: 'network' },
    where: 'daemon',
    input: z.lazy(() => z.object({ node: nodeId.optional() })),
    /** A machine that does not answer is left out. */
    output: z.lazy(() => z.object({ machines: z.array(machineLoad) })),
  },
} as const satisfies CommandSpecs

export type Sample = z.output<typeof sample>
export type MachineLoad = z.output<typeof machineLoad>
