/**
 * The protocol by which a host process asks its daemon for the VM's volume: one JSON request and
 * one response on a dedicated channel. The volume is served while the channel lasts, so a dead or
 * frozen host keeps none.
 */
import * as z from 'zod'
import type { BulkChannel, NodeId } from '@mycelium/interface'

export const volumeRequest = z.object({
  /** The id in the volume's name, since a later VM may have the same name. */
  id: z.string(),
  /** The duration of the VM's lease. */
  ttlMs: z.int(),
  resume: z.int().exactOptional(),
  away: z
    .string()
    .transform((id) => id as NodeId)
    .exactOptional(),
})
export type VolumeRequest = z.output<typeof volumeRequest>

export const volumeResponse = z.discriminatedUnion('type', [
  z.object({
    type: z.literal('served'),
    socketPath: z.string(),
    exportName: z.string(),
    continuity: z.int(),
    /** Earlier releases name none. */
    sizeBytes: z.int().optional(),
  }),
  /** `isFinal` means that a retry cannot succeed. */
  z.object({
    type: z.literal('refused'),
    why: z.string(),
    remedy: z.string().optional(),
    isFinal: z.boolean(),
  }),
])
export type VolumeResponse = z.output<typeof volumeResponse>

export function encodeDiskMessage(message: VolumeRequest | VolumeResponse): Uint8Array {
  return Buffer.from(JSON.stringify(message))
}

/**
 * Receives the other side's single message. Rejects if the channel fails or the message is invalid.
 * `ended` resolves when the channel ends, and never rejects.
 */
export async function receiveDiskMessage<Schema extends z.ZodType>(
  channel: BulkChannel,
  schema: Schema,
): Promise<{ readonly message: z.output<Schema>; readonly ended: Promise<void> }> {
  const messages = channel.receive()[Symbol.asyncIterator]()
  const first = await messages.next()
  if (first.done === true) throw new Error('the channel has ended')
  const message = schema.parse(JSON.parse(Buffer.from(first.value.bytes).toString()))
  const nothing = (): void => {}
  return { message, ended: messages.next().then(nothing, nothing) }
}
